package gapcases

import (
	"fmt"
	"reflect"
)

// vote holds the arguments of a RequestVote.
type vote struct{ Term, CandidateId, LastLogIndex, LastLogTerm int }

// elections holds the cases of gaps 1, 2, 3 and 6.
var elections = []Table{
	{
		Gap: 1, Question: "Do you grant your vote?", Needs: []int{6, 8},
		Rows: []Row{
			{"S1 asks for your vote in term 4. You have not voted yet.", "yes",
				state{currentTerm: 4, votedFor: nobody}, vote{4, 1, 1, 1}},
			{"S1 asks for your vote in term 4. You voted for S0.", "no",
				state{currentTerm: 4, votedFor: 0}, vote{4, 1, 1, 1}},
			{"You voted for S0 in term 4, but your reply was lost. S0 asks again.", "yes",
				state{currentTerm: 4, votedFor: 0}, vote{4, 0, 1, 1}},
			{"S0 asks for your vote in term 4. You voted for S1.", "no",
				state{currentTerm: 4, votedFor: 1}, vote{4, 0, 1, 1}},
			{"S1 asks in term 3. You are in term 4, and have not voted.", "no",
				state{currentTerm: 4, votedFor: nobody}, vote{3, 1, 1, 1}},
			{"S0 asks in term 3. You are in term 4, and voted for S0.", "no",
				state{currentTerm: 4, votedFor: 0}, vote{3, 0, 1, 1}},
			{"S1 asks in term 4. You have not voted, but rf.upToDate finds its log behind yours.", "no",
				state{currentTerm: 4, votedFor: nobody, log: []int{0, 1}}, vote{4, 1, 0, 0}},
		},
		run: func(p *program, given state, input any) string {
			s := p.server(given)
			reply := s.request("RequestVote", input)
			s.Lock()
			defer s.Unlock()
			defer s.kill()
			// If gap 6 accepts an empty log, its own cases fail, and the vote says nothing about this gap.
			if input.(vote).LastLogIndex == 0 && field(reply, "VoteGranted").Bool() && acceptsEmptyLog(s) {
				return "no"
			}
			granted, vote, from := field(reply, "VoteGranted").Bool(), s.number("votedFor"), input.(vote).CandidateId
			switch {
			case granted && vote != from:
				return "yes, but votedFor is " + nameOf(vote)
			case !granted && vote != given.votedFor:
				return "no, but votedFor is " + nameOf(vote)
			}
			return yesOrNo(granted)
		},
	},
	{
		Gap: 2, Question: "What are your role, term and vote afterwards?",
		Rows: []Row{
			{"You are the leader of term 4. A message of term 5 arrives.", "follower, term 5, no vote",
				state{role: leader, currentTerm: 4, votedFor: 2}, 5},
			{"You are a follower in term 4 and voted for S0. A message of term 5 arrives.", "follower, term 5, no vote",
				state{currentTerm: 4, votedFor: 0}, 5},
			{"You are a candidate in term 4. A message of term 7 arrives.", "follower, term 7, no vote",
				state{role: candidate, currentTerm: 4, votedFor: 2}, 7},
			{"You are the leader of term 4. A message of term 4 arrives.", "leader, term 4, voted for S2",
				state{role: leader, currentTerm: 4, votedFor: 2}, 4},
			{"You are a follower in term 4 and voted for S0. An old message of term 3 arrives.",
				"follower, term 4, voted for S0",
				state{currentTerm: 4, votedFor: 0}, 3},
		},
		run: func(p *program, given state, input any) string {
			given.log, given.commitIndex = []int{0, 1, 1, 2}, 2
			s := p.server(given)
			return s.callLocked("observeTerm", []any{input}, func(result []reflect.Value) string {
				role, voted := s.number("role"), "no vote"
				if vote := s.number("votedFor"); vote != nobody {
					voted = "voted for " + nameOf(vote)
				}
				name := []string{"follower", "candidate", "leader"}[role]
				text := fmt.Sprintf("%s, term %d, %s", name, s.number("currentTerm"), voted)
				for _, kept := range []string{"commitIndex", "lastApplied"} {
					if s.number(kept) != given.commitIndex {
						return text + ", and " + kept + " has changed"
					}
				}
				if s.terms() != terms(given.log) {
					return text + ", and the log has changed"
				}
				if len(result) == 1 && result[0].Kind() == reflect.Bool &&
					result[0].Bool() != (input.(int) > given.currentTerm) {
					return text + fmt.Sprintf(", and observeTerm returns %v", result[0].Bool())
				}
				return text
			})
		},
	},
	{
		Gap: 3, Question: "Do you become leader, or wait?",
		Rows: []Row{
			{"1 of 3 servers votes for you: only yourself.", "wait", state{size: 3}, 1},
			{"2 of 3 servers vote for you.", "become leader", state{size: 3}, 2},
			{"2 of 4 servers vote for you. That is half of them.", "wait", state{size: 4}, 2},
			{"3 of 4 servers vote for you.", "become leader", state{size: 4}, 3},
			{"2 of 7 servers vote for you.", "wait", state{size: 7}, 2},
			{"3 of 7 servers vote for you.", "wait", state{size: 7}, 3},
			{"4 of 7 servers vote for you.", "become leader", state{size: 7}, 4},
		},
		run: func(p *program, given state, input any) string {
			given.role, given.currentTerm, given.votedFor, given.log = candidate, 4, given.size-1, []int{0}
			s := p.server(given)
			return s.callLocked("becomeLeaderWith", []any{input}, func([]reflect.Value) string {
				if s.number("role") == leader {
					return "become leader"
				}
				return "wait"
			})
		},
	},
	{
		Gap: 6, Question: "Is the log of S1 at least as up-to-date as yours?",
		Rows: []Row{
			{"Your log ends with entry 3 of term 2. So does the log of S1.", "yes",
				threeEntries, lastEntry{2, 3}},
			{"The log of S1 ends with entry 4 of term 2, yours with entry 3 of term 2.",
				"yes", threeEntries, lastEntry{2, 4}},
			{"The log of S1 ends with entry 2 of term 2, yours with entry 3 of term 2.",
				"no", threeEntries, lastEntry{2, 2}},
			{"The log of S1 ends with entry 1 of term 3. Yours is longer, but ends in term 2.",
				"yes", threeEntries, lastEntry{3, 1}},
			{"The log of S1 ends with entry 5 of term 3. Yours is shorter, and ends in term 2.",
				"yes", threeEntries, lastEntry{3, 5}},
			{"The log of S1 ends with entry 9 of term 1. Yours is shorter, but ends in term 2.",
				"no", threeEntries, lastEntry{1, 9}},
			{"You have a snapshot of entries 1 to 5, ending in term 2. The log of S1 ends with entry 4 of term 2.",
				"no",
				state{currentTerm: 4, votedFor: nobody, snapshotIndex: 5, log: []int{2}}, lastEntry{2, 4}},
		},
		run: func(p *program, given state, input any) string {
			s := p.server(given)
			args := []any{input.(lastEntry).term, input.(lastEntry).index}
			return s.callLocked("upToDate", args, func(result []reflect.Value) string {
				if len(result) != 1 || result[0].Kind() != reflect.Bool {
					panic(Missing("upToDate"))
				}
				return yesOrNo(result[0].Bool())
			})
		},
	},
}

// acceptsEmptyLog reports whether upToDate does so. The caller holds the lock.
func acceptsEmptyLog(s server) bool {
	result := s.call("upToDate", 0, 0)
	return len(result) == 1 && result[0].Kind() == reflect.Bool && result[0].Bool()
}

// A lastEntry is the term and the index of the last entry in a candidate's log.
type lastEntry struct{ term, index int }

var threeEntries = state{currentTerm: 4, votedFor: nobody, log: []int{0, 1, 1, 2}}

func yesOrNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}

func nameOf(server int) string {
	if server == nobody {
		return "nobody"
	}
	return fmt.Sprintf("S%d", server)
}
