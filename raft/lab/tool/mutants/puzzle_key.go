package mutants

import (
	"fmt"

	"tabraft/raft/lab/harness/rules"
)

// puzzle_key.go: a puzzle asks for the first step that breaks a rule, and its key is the checker's finding. But the
// checker is cautious, because it must not accuse an unusual Raft. It does not count a candidate's vote for itself, and
// only suspects a heartbeat that was accepted without a matching entry. A student sees both, so a puzzle has neither.

// earlierViolation describes such a step before the finding that ends a timeline, or returns "". The timeline has been
// decoded from JSON.
func earlierViolation(timeline *rules.Timeline) string {
	proof, _ := timeline.Events[len(timeline.Events)-1]["proof"].([]any)
	if len(proof) == 0 {
		return ""
	}
	key := int(proof[len(proof)-1].(float64))
	requests := map[int]rules.TimelineEvent{} // by message
	campaigns := map[[2]int]bool{}            // by server and term
	logEnds := map[int]int{}                  // by server
	for _, e := range timeline.Events[:key] {
		from, term := number(e, "from"), number(e, "term")
		switch request := requests[number(e, "message")-1]; {
		case e["kind"] == "log":
			entries, _ := e["entries"].([]any)
			logEnds[number(e, "server")] = from - 1 + len(entries)
		case e["kind"] != "sent":
		case e["reply"] != true:
			requests[number(e, "message")] = e
			campaigns[[2]int{from, term}] = campaigns[[2]int{from, term}] || e["type"] == "RequestVote"
		case e["yes"] != true:
		case e["type"] == "RequestVote" && campaigns[[2]int{from, term}]:
			return fmt.Sprintf("S%d votes for another server in term %d, in which it is a candidate", from, term)
		case e["type"] == "AppendEntries" && number(request, "index") > logEnds[from]:
			return fmt.Sprintf("S%d accepts prevLogIndex %d beyond its log", from, number(request, "index"))
		}
	}
	return ""
}

// number returns a numeric field of a decoded event, or 0.
func number(e rules.TimelineEvent, field string) int {
	n, _ := e[field].(float64)
	return int(n)
}
