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

// askSendingLine generates questions about which source line sends a message. The wrong choices are lines that send or
// handle other messages.
func askSendingLine(r *run) (all []Question) {
	asked := map[rules.Code]bool{}
	for i, e := range r.Events {
		message, _ := e["message"].(uint64)
		calls := r.Calls[message]
		if e["kind"] != "sent" || e["reply"] == true || len(calls) == 0 || isHeartbeat(e) {
			continue
		}
		// Skip helper functions that every request goes through.
		k := slices.IndexFunc(calls, func(c rules.Code) bool { return !r.isInAllRequests(c) })
		if k < 0 || asked[calls[k]] {
			continue
		}
		lines := []rules.Code{calls[k]}
		for _, other := range r.messageLines() {
			if !slices.Contains(calls, other) && len(lines) < 5 {
				lines = append(lines, other)
			}
		}
		slices.SortFunc(lines, func(a, b rules.Code) int { return cmp.Or(cmp.Compare(a.File, b.File), a.Line-b.Line) })
		var choices []choice
		for _, line := range lines {
			choices = append(choices, choice{location(line), line == calls[k]})
		}
		text := fmt.Sprintf("%s sends %s to %s in term %d. Which line of the code sends it?",
			name(number(e, "from")), e["type"], name(number(e, "to")), number(e, "term"))
		if q, ok := question(i+1, text, "The call stack of this RPC includes "+location(calls[k])+".", choices...); ok {
			all, asked[calls[k]] = append(all, q), true
		}
	}
	return all
}

// decoration matches the receiver prefix and the closure suffix that Go adds to function names.
var decoration = regexp.MustCompile(`^\(?\*?\w+\)?\.|\.(func|gowrap)?\d+`)

// location formats a source line together with its function's name, because students do not remember line numbers.
func location(c rules.Code) string {
	return fmt.Sprintf("%s, line %d, in %s", path.Base(c.File), c.Line, decoration.ReplaceAllString(c.Func, ""))
}

func isHeartbeat(e rules.TimelineEvent) bool {
	entries, _ := e["entries"].([]int)
	return e["type"] == "AppendEntries" && len(entries) == 0
}

// isInAllRequests reports whether a line is on the call stack of every request.
func (r *run) isInAllRequests(c rules.Code) bool {
	for message, calls := range r.Calls {
		if message%2 == 0 && !slices.Contains(calls, c) {
			return false
		}
	}
	return true
}

// messageLines returns the source lines that sent a request or a reply, in the order of the messages.
func (r *run) messageLines() (all []rules.Code) {
	for _, e := range r.Events {
		message, _ := e["message"].(uint64)
		if calls := r.Calls[message]; e["kind"] == "sent" && len(calls) > 0 && !slices.Contains(all, calls[0]) {
			all = append(all, calls[0])
		}
	}
	return all
}

// askVariableValue generates questions about the final value of a student's variable. It uses only variables that equal
// the term on every server, or the last applied index on every server.
func askVariableValue(r *run) (all []Question) {
	end := slices.IndexFunc(r.Events, func(e rules.TimelineEvent) bool { return e["variables"] != nil })
	if end < 0 {
		return nil
	}
	now := r.before[end]
	for _, seen := range []struct {
		name *regexp.Regexp // without this check, votedFor could equal the term by chance
		why  string
		of   func(server) int
	}{
		{regexp.MustCompile(`(?i)term`), "It is the server's current term, %d.", func(s server) int { return s.term }},
		{regexp.MustCompile(`(?i)appl|commit`), "The server has applied the entries up to index %d.",
			func(s server) int { return s.applied }},
	} {
		for variable, values := range r.variables(end) {
			for id, value := range values {
				if !seen.name.MatchString(variable) || !matchesEverywhere(values, now, seen.of) || !now[id].up {
					continue
				}
				text := fmt.Sprintf("The run ends here. What is the value of the variable %s on %s?", variable, name(id))
				why := fmt.Sprintf(seen.why, value)
				choices := numberChoices(value, now[id].term, now[id].applied, value+1, value-1, value+2)
				if q, ok := question(end, text, why, choices...); ok {
					all = append(all, q)
				}
			}
		}
	}
	return all
}

// variables returns the servers' integer variables, by name and server.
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

// matchesEverywhere reports whether, on every running server, a variable's value equals the result of seen for that
// server.
func matchesEverywhere(values map[int]int, now []server, seen func(server) int) bool {
	for id, s := range now {
		if value, ok := values[id]; s.up && (!ok || value != seen(s)) {
			return false
		}
	}
	return true
}
