package exam

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"

	"tabraft/raft/lab/harness/rules"
)

// own.go: questions about the student's own code.

// sendingLine asks for the line that sends a message. The other choices are lines that had no part in it: they send
// other messages, or begin the methods that receive them.
func sendingLine(r *run) (all []Question) {
	asked := map[rules.Code]bool{}
	for i, e := range r.Events {
		message, _ := e["message"].(uint64)
		calls := r.Calls[message]
		if e["kind"] != "sent" || e["reply"] == true || len(calls) == 0 || isHeartbeat(e) {
			continue
		}
		// A function that sends everything says nothing.
		k := slices.IndexFunc(calls, func(c rules.Code) bool { return !r.isInAllRequests(c) })
		if k < 0 || asked[calls[k]] {
			continue
		}
		lines := []rules.Code{calls[k]}
		for _, other := range r.lines() {
			if !slices.Contains(calls, other) && len(lines) < 5 {
				lines = append(lines, other)
			}
		}
		slices.SortFunc(lines, func(a, b rules.Code) int { return cmp.Or(cmp.Compare(a.File, b.File), a.Line-b.Line) })
		var choices []choice
		for _, line := range lines {
			choices = append(choices, choice{place(line), line == calls[k]})
		}
		text := fmt.Sprintf("%s sends %s to %s in term %d. Which line of yours sends it?",
			name(number(e, "from")), e["type"], name(number(e, "to")), number(e, "term"))
		if q, ok := question(i+1, text, "The program says so: "+place(calls[k])+".", choices...); ok {
			all, asked[calls[k]] = append(all, q), true
		}
	}
	return all
}

// aside matches what Go adds to the names of methods and of functions without a name.
var aside = regexp.MustCompile(`^\(?\*?\w+\)?\.|\.(func|gowrap)?\d+`)

// place names a line, with its function: nobody knows line numbers by heart.
func place(c rules.Code) string {
	return fmt.Sprintf("%s, line %d, in %s", path.Base(c.File), c.Line, aside.ReplaceAllString(c.Func, ""))
}

func isHeartbeat(e rules.StoryEvent) bool {
	entries, _ := e["entries"].([]int)
	return e["type"] == "AppendEntries" && len(entries) == 0
}

// isInAllRequests reports whether each request came from a line.
func (r *run) isInAllRequests(c rules.Code) bool {
	for message, calls := range r.Calls {
		if message%2 == 0 && !slices.Contains(calls, c) {
			return false
		}
	}
	return true
}

// lines returns all lines that sent or received something, in the order of the messages.
func (r *run) lines() (all []rules.Code) {
	for _, e := range r.Events {
		message, _ := e["message"].(uint64)
		if calls := r.Calls[message]; e["kind"] == "sent" && len(calls) > 0 && !slices.Contains(all, calls[0]) {
			all = append(all, calls[0])
		}
	}
	return all
}

// ownVariable asks for a variable at the end. It asks for those that follow from what can be seen, in all servers.
func ownVariable(r *run) (all []Question) {
	end := slices.IndexFunc(r.Events, func(e rules.StoryEvent) bool { return e["variables"] != nil })
	if end < 0 {
		return nil
	}
	now := r.before[end]
	for _, seen := range []struct {
		why string
		of  func(server) int
	}{
		{"the last term that it has seen is %d", func(s server) int { return s.term }},
		{"it has applied entries up to %d", func(s server) int { return s.applied }},
	} {
		for variable, values := range r.variables(end) {
			for id, value := range values {
				if !follows(values, now, seen.of) || !now[id].up {
					continue
				}
				text := fmt.Sprintf("The run ends here. Which value does your variable %s have in %s?", variable, name(id))
				why := fmt.Sprintf("That is what your program had there: "+seen.why+".", value)
				choices := numbers(value, now[id].term, now[id].applied, value+1, value-1, value+2)
				if q, ok := question(end, text, why, choices...); ok {
					all = append(all, q)
				}
			}
		}
	}
	return all
}

// variables returns the numbers among the servers' variables, by name and server.
func (r *run) variables(end int) map[string]map[int]int {
	all := map[string]map[int]int{}
	for _, e := range r.Events[end:] {
		values, _ := e["variables"].(rules.Variables)
		for _, v := range values {
			if n, err := strconv.Atoi(v.Value); err == nil {
				if all[v.Name] == nil {
					all[v.Name] = map[int]int{}
				}
				all[v.Name][number(e, "server")] = n
			}
		}
	}
	return all
}

// follows reports whether a variable is what can be seen of each running server.
func follows(values map[int]int, now []server, seen func(server) int) bool {
	for id, s := range now {
		if value, ok := values[id]; s.up && (!ok || value != seen(s)) {
			return false
		}
	}
	return true
}
