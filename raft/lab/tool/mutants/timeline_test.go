package mutants

import (
	"fmt"
	"regexp"
	"strings"

	"tabraft/raft/lab/harness/rules"
)

// violatingEvents maps each rule to a pattern for the events that violate it, as formatted by describeEvent. The page
// of a failed test must open at such an event.
var violatingEvents = map[rules.Rule]string{
	rules.DoubleVote: "(answers|asks) RequestVote", rules.VoteNotSaved: "answers RequestVote",
	rules.StaleLogVote: "answers RequestVote",
	rules.OldTermVote:  "answers RequestVote", rules.VoteRefused: "answers RequestVote",
	rules.TermNotAdopted: "(answers|asks) RequestVote|follows", rules.ElectionInOldTerm: "asks RequestVote",
	rules.ElectedWithoutMajority: "leads|Start", rules.VotesOfOtherTerms: "leads|Start",
	rules.VoteCountedTwice: "leads|Start", rules.StaysLeader: "leads|Start|asks AppendEntries",

	rules.OldAppendAccepted:  "answers AppendEntries|accepts|follows",
	rules.LogNotChecked:      "answers AppendEntries|accepts|follows",
	rules.HeartbeatTruncates: "answers AppendEntries|asks RequestVote",
	rules.OldAppendTruncates: "answers AppendEntries|asks RequestVote",
	rules.LogMisstated:       "asks",

	rules.TermNotSaved: "asks|answers|accepts|follows",
	rules.LogNotSaved:  "(asks RequestVote|answers AppendEntries|applies)",
	rules.SnapshotLost: "starts|applies", rules.LogNotCompacted: "saves",

	rules.TooManyHeartbeats: "sends|leads|asks AppendEntries",
	rules.ResendsMatched:    "asks",
	rules.SlowBackup:        "receives AppendEntries", rules.NoBackup: "receives AppendEntries",
	rules.NotCommitted: "receives",

	rules.OldTermCommit: "applies", rules.CommitWithoutMajority: "applies", rules.AppliedUncommitted: "applies",
	rules.CommitUnchecked: "applies",
	rules.ConflictKept:    "applies", rules.AppliedTwice: "applies", rules.AppliedGap: "applies",
	rules.SnapshotRollback: "applies",
	rules.SnapshotContent:  "applies", rules.AppliedNotRestored: "applies", rules.StartIndex: "applies",
	rules.StartUnwritten: "Start",
}

// checkOpeningEvent returns "" if the page of a failed run opens at the violating event on the offending server, and an
// error message otherwise. Rules about locks have no such event, so their timeline ends at the deadlock.
func checkOpeningEvent(rule rules.Rule, timeline *rules.Timeline) string {
	if timeline == nil || len(timeline.Events) == 0 {
		return "there is no timeline"
	}
	last := timeline.Events[len(timeline.Events)-1]
	if last["kind"] != "broken" || last["rule"] != string(rule) {
		return fmt.Sprintf("the timeline ends with %v", last)
	}
	proof, _ := last["proof"].([]any)
	want, known := violatingEvents[rule]
	if !known && len(proof) == 0 {
		return ""
	}
	if len(proof) == 0 {
		return "nothing proves it"
	}
	for i, place := range proof {
		if place := place.(float64); int(place) >= len(timeline.Events)-1 || i > 0 && place < proof[i-1].(float64) {
			return fmt.Sprintf("the proof is %v of %d events", proof, len(timeline.Events))
		}
	}
	what, server := describeEvent(timeline, int(proof[len(proof)-1].(float64)))
	offender, _ := last["server"].(float64)
	if !regexp.MustCompile("^("+want+")").MatchString(what) || server != int(offender) {
		return fmt.Sprintf("it opens where server %d %s; server %v broke the rule", server, what, last["server"])
	}
	return ""
}

// describeEvent describes the event at an index of a timeline, and returns its server.
func describeEvent(timeline *rules.Timeline, place int) (what string, server int) {
	e := timeline.Events[place]
	number := func(key string) int {
		n, ok := e[key].(float64)
		if !ok {
			return -1
		}
		return int(n)
	}
	switch e["kind"] {
	case "sent":
		verb := "asks"
		if e["reply"] == true {
			verb = "answers"
		}
		return fmt.Sprint(verb, " ", e["type"]), number("from")
	case "received":
		for _, sent := range timeline.Events[:place] {
			if sent["kind"] == "sent" && sent["message"] == e["message"] {
				return fmt.Sprint("receives ", sent["type"]), int(sent["to"].(float64))
			}
		}
	case "note":
		text, _ := e["text"].(string)
		verb, _, _ := strings.Cut(text, " ")
		return verb, number("server")
	case "server":
		switch {
		case e["up"] != nil:
			return "starts", number("server")
		case e["lastApplied"] != nil:
			return "applies", number("server")
		case e["role"] == "leader":
			return "leads", number("server")
		}
		return "follows", number("server")
	}
	return fmt.Sprint(e["kind"]), number("server")
}
