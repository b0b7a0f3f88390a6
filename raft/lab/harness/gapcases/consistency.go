package gapcases

import (
	"fmt"
	"reflect"
	"slices"
)

// prev is the input of a case for the consistency check: the PrevLogIndex and PrevLogTerm of an AppendEntries. If log
// is set instead, a leader with that log backs up until the follower accepts its request.
type prev struct {
	index, term int
	log         []int
}

// shortLogs is the input of the case that tries all pairs of short logs. A hint that confuses an index with a term is
// wrong only for some of them.
type shortLogs struct{}

const (
	// maxRejections is how often a follower may reject a leader that backs up. It leaves room for a follower that halves
	// the index, but not for one that steps back through a long log, with which Figure8Unreliable times out.
	maxRejections = 25
	acceptedSoon  = "yes, after a few tries"
)

// longLog returns a log with one entry of term 1, and then 200 entries of another term.
func longLog(term int) []int { return append([]int{0, 1}, slices.Repeat([]int{term}, 200)...) }

// consistency holds the cases of gap 5.
var consistency = []Table{{
	Gap: 5, Question: "Do you accept the request?", Needs: []int{9},
	Rows: []Row{
		{"The request follows entry 2 of term 1, which is your last entry.", "yes",
			state{log: []int{0, 1, 1}}, prev{index: 2, term: 1}},
		{"The request follows entry 3. You have only two entries.", "no",
			state{log: []int{0, 1, 1}}, prev{index: 3, term: 1}},
		{"The request follows entry 2 of term 2. Your entry 2 is from term 1.", "no",
			state{log: []int{0, 1, 1}}, prev{index: 2, term: 2}},
		{"The request follows entry 2 of term 1. Your entry 2 is from term 3.", "no",
			state{log: []int{0, 1, 3}}, prev{index: 2, term: 1}},
		{"The request follows entry 1 of term 1. You have it and two later ones.", "yes",
			state{log: []int{0, 1, 1, 1}}, prev{index: 1, term: 1}},
		{"You have a snapshot of entries 1 to 3, and entry 4 of term 2. The request follows entry 4 of term 2.", "yes",
			state{snapshotIndex: 3, log: []int{2, 2}}, prev{index: 4, term: 2}},
		{"You have a snapshot of entries 1 to 20, and 21 and 22, all of term 2. The request follows 22 of term 3.", "no",
			state{snapshotIndex: 20, log: []int{2, 2, 2}}, prev{index: 22, term: 3}},
		{"Your log has terms 1 1 2 3, the leader's 1 1 2 2 2 2. It backs up as your replies direct.", acceptedSoon,
			state{log: []int{0, 1, 1, 2, 3}}, prev{log: []int{0, 1, 1, 2, 2, 2, 2}}},
		{"Your log has terms 7 8, the leader's 7 9 9 9 9. It backs up likewise.", acceptedSoon,
			state{log: []int{0, 7, 8}}, prev{log: []int{0, 7, 9, 9, 9, 9}}},
		{"You and the leader have any logs of up to three entries. It backs up likewise.", acceptedSoon,
			state{log: []int{0}}, shortLogs{}},
		{"You lack the last 200 of the leader's entries. It backs up likewise.", acceptedSoon,
			state{log: []int{0, 1}}, prev{log: longLog(2)}},
		{"Your last 200 entries are of term 2, the leader's of term 3. It backs up likewise.", acceptedSoon,
			state{log: longLog(2)}, prev{log: longLog(3)}},
		{"Your last 200 entries are of term 3, the leader's of term 2. It backs up likewise.", acceptedSoon,
			state{log: longLog(3)}, prev{log: longLog(2)}},
		{"You have 200 entries of term 2, and then one of term 3. The leader has 200 of term 4. It backs up likewise.",
			acceptedSoon, state{log: append(longLog(2), 3)}, prev{log: longLog(4)}},
	},
	run: func(p *program, given state, input any) string {
		from, isOneCase := input.(prev)
		given.currentTerm, given.votedFor = max(4, slices.Max(slices.Concat(given.log, from.log))), nobody
		s := p.server(given)
		defer s.kill()
		if isOneCase && from.log == nil {
			reply := s.request("AppendEntries", appendEntries{
				Term: given.currentTerm, PrevLogIndex: from.index, PrevLogTerm: from.term, LeaderCommit: from.index})
			if field(reply, "Success").Bool() {
				return "yes"
			}
			return "no" + s.sideEffect(given, reply)
		}
		sender := p.server(state{})
		defer sender.kill()
		if isOneCase {
			return s.backUpUntilAccepted(sender, given.currentTerm, from.log)
		}
		return s.backUpFromShortLogs(sender, given)
	},
}}

// appendEntries holds the arguments of a heartbeat from S0.
type appendEntries struct{ Term, LeaderId, PrevLogIndex, PrevLogTerm, LeaderCommit int }

// sideEffect returns a clause about a number that a rejected request of the current term has changed, or "".
func (s server) sideEffect(given state, reply reflect.Value) string {
	s.Lock()
	defer s.Unlock()
	for _, n := range []struct {
		name      string
		got, want int
	}{
		{"currentTerm", s.number("currentTerm"), given.currentTerm},
		{"reply.Term", int(field(reply, "Term").Int()), given.currentTerm},
		{"snapshotIndex", s.number("snapshotIndex"), given.snapshotIndex},
		{"commitIndex", s.number("commitIndex"), given.snapshotIndex},
	} {
		if n.got != n.want {
			return fmt.Sprintf(", but %s changes from %d to %d", n.name, n.want, n.got)
		}
	}
	return ""
}

// backUpUntilAccepted lets a leader with the given log send AppendEntries to s, and back up with the student's code
// after each rejection. It describes whether s finally accepts a request.
func (s server) backUpUntilAccepted(from server, term int, log []int) string {
	from.setState(state{role: leader, currentTerm: term, log: log, size: 3})
	next := len(log)
	for range maxRejections {
		index := next - 1
		reply := s.request("AppendEntries",
			appendEntries{Term: term, PrevLogIndex: index, PrevLogTerm: log[index], LeaderCommit: len(log) - 1})
		if field(reply, "Success").Bool() {
			return acceptedSoon
		}
		f := from.function("backUp", 2)
		args := reflect.New(f.Type().In(1).Elem())
		setValue(field(args.Elem(), "PrevLogIndex"), reflect.ValueOf(index))
		back := int(f.Call([]reflect.Value{from.value, args, reply.Addr()})[0].Int())
		if back >= next {
			return fmt.Sprintf("no: it retries entry %d forever", index)
		}
		next = max(back, 1)
	}
	return fmt.Sprintf("too slowly: after %d rejections it is still at entry %d", maxRejections, next-1)
}

// backUpFromShortLogs is like backUpUntilAccepted, for all pairs of logs with up to three entries of terms up to 3.
func (s server) backUpFromShortLogs(from server, given state) string {
	const most = 3
	logs := [][]int{{0}}
	for i := 0; len(logs[i]) <= most; i++ {
		for term := max(1, slices.Max(logs[i])); term <= most; term++ {
			logs = append(logs, append(slices.Clone(logs[i]), term))
		}
	}
	for _, given.log = range logs {
		for _, other := range logs {
			if !obeyLogMatching(given.log, other) {
				continue
			}
			s.setState(given)
			if text := s.backUpUntilAccepted(from, given.currentTerm, other); text != acceptedSoon {
				return fmt.Sprintf("%s, if your log is %s and the leader's %s", text, terms(given.log), terms(other))
			}
		}
	}
	return acceptedSoon
}

// obeyLogMatching reports whether two logs are equal up to each index at which they have the same term (Figure 3).
func obeyLogMatching(a, b []int) bool {
	for i := range min(len(a), len(b)) {
		if a[i] == b[i] && !slices.Equal(a[:i], b[:i]) {
			return false
		}
	}
	return true
}
