package gapcases

import (
	"fmt"
	"reflect"
)

// vote is a RequestVote. The candidate's log is better than ours.
type vote struct{ Term, CandidateId, LastLogIndex, LastLogTerm int }

// elections has the gaps 1, 2, 3 and 6.
var elections = []Table{
	{
		Gap: 1, You: "You say %s.", Needs: []int{6},
		Rows: []Row{
			{"S1 asks for your vote in term 4. You have not voted yet.", "yes",
				state{currentTerm: 4, votedFor: nobody}, vote{4, 1, 1, 1}},
			{"S1 asks for your vote in term 4. You voted for S0.", "no",
				state{currentTerm: 4, votedFor: 0}, vote{4, 1, 1, 1}},
			{"S0 asks again for the vote that you gave it in term 4, since your answer got lost.", "yes",
				state{currentTerm: 4, votedFor: 0}, vote{4, 0, 1, 1}},
			{"S0 asks for your vote in term 4. You voted for S1.", "no",
				state{currentTerm: 4, votedFor: 1}, vote{4, 0, 1, 1}},
			{"S1 asks in term 3. You are in term 4, and have not voted.", "no",
				state{currentTerm: 4, votedFor: nobody}, vote{3, 1, 1, 1}},
			{"S0 asks in term 3. You are in term 4, and voted for S0.", "no",
				state{currentTerm: 4, votedFor: 0}, vote{3, 0, 1, 1}},
		},
		ask: func(p *program, has state, gets any) string {
			s := p.server(has)
			reply := s.request("RequestVote", gets)
			s.Lock()
			defer s.Unlock()
			defer s.end()
			granted, vote, from := field(reply, "VoteGranted").Bool(), s.number("votedFor"), gets.(vote).CandidateId
			switch {
			case granted && vote != from:
				return "yes, but votedFor is " + nameOf(vote)
			case !granted && vote != has.votedFor:
				return "no, but votedFor is " + nameOf(vote)
			}
			return yes(granted)
		},
	},
	{
		Gap: 2, You: "Then you are this: %s.",
		Rows: []Row{
			{"You lead term 4. A message of term 5 arrives.", "follower, term 5, vote free",
				state{role: leader, currentTerm: 4, votedFor: 2}, 5},
			{"You follow in term 4, and voted for S0. A message of term 5 arrives.", "follower, term 5, vote free",
				state{currentTerm: 4, votedFor: 0}, 5},
			{"You are a candidate in term 4. A message of term 7 arrives.", "follower, term 7, vote free",
				state{role: candidate, currentTerm: 4, votedFor: 2}, 7},
			{"You lead term 4. A message of term 4 arrives.", "leader, term 4, voted for S2",
				state{role: leader, currentTerm: 4, votedFor: 2}, 4},
			{"You follow in term 4, and voted for S0. An old message of term 3 arrives.", "follower, term 4, voted for S0",
				state{currentTerm: 4, votedFor: 0}, 3},
		},
		ask: func(p *program, has state, gets any) string {
			s := p.server(has)
			return s.locked("observeTerm", []any{gets}, func(result []reflect.Value) string {
				role, free := s.number("role"), "vote free"
				if vote := s.number("votedFor"); vote != nobody {
					free = "voted for " + nameOf(vote)
				}
				office := []string{"follower", "candidate", "leader"}[role]
				text := fmt.Sprintf("%s, term %d, %s", office, s.number("currentTerm"), free)
				if len(result) == 1 && result[0].Kind() == reflect.Bool && result[0].Bool() != (gets.(int) > has.currentTerm) {
					return text + fmt.Sprintf(", and observeTerm returns %v", result[0].Bool())
				}
				return text
			})
		},
	},
	{
		Gap: 3, You: "You %s.",
		Rows: []Row{
			{"1 of 3 servers votes for you: only yourself.", "wait", state{of: 3}, 1},
			{"2 of 3 servers vote for you.", "lead", state{of: 3}, 2},
			{"2 of 4 servers vote for you. That is half of them.", "wait", state{of: 4}, 2},
			{"3 of 4 servers vote for you.", "lead", state{of: 4}, 3},
			{"2 of 7 servers vote for you.", "wait", state{of: 7}, 2},
			{"3 of 7 servers vote for you.", "wait", state{of: 7}, 3},
			{"4 of 7 servers vote for you.", "lead", state{of: 7}, 4},
		},
		ask: func(p *program, has state, gets any) string {
			has.role, has.currentTerm, has.votedFor, has.log = candidate, 4, has.of-1, []int{0}
			s := p.server(has)
			return s.locked("becomeLeaderWith", []any{gets}, func([]reflect.Value) string {
				if s.number("role") == leader {
					return "lead"
				}
				return "wait"
			})
		},
	},
	{
		Gap: 6, You: "You say %s.",
		Rows: []Row{
			{"Your log ends with entry 3 of term 2. S1 asks for your vote, and its log ends in the same way.", "yes",
				threeEntries, last{2, 3}},
			{"The log of S1 ends with entry 4 of term 2, yours with entry 3 of term 2.", "yes", threeEntries, last{2, 4}},
			{"The log of S1 ends with entry 2 of term 2, yours with entry 3 of term 2.", "no", threeEntries, last{2, 2}},
			{"The log of S1 ends with entry 1 of term 3. Yours is longer, but ends in term 2.", "yes", threeEntries, last{3, 1}},
			{"The log of S1 ends with entry 9 of term 1. Yours is shorter, but ends in term 2.", "no", threeEntries, last{1, 9}},
			{"You have a snapshot of the entries 1 to 5, the last of term 2. The log of S1 ends with entry 4 of term 2.", "no",
				state{currentTerm: 4, votedFor: nobody, snapshotIndex: 5, log: []int{2}}, last{2, 4}},
		},
		ask: func(p *program, has state, gets any) string {
			s := p.server(has)
			return s.locked("upToDate", []any{gets.(last).term, gets.(last).index}, func(result []reflect.Value) string {
				if len(result) != 1 || result[0].Kind() != reflect.Bool {
					panic(Missing("upToDate"))
				}
				return yes(result[0].Bool())
			})
		},
	},
}

// last is the last entry of a candidate's log.
type last struct{ term, index int }

var threeEntries = state{currentTerm: 4, votedFor: nobody, log: []int{0, 1, 1, 2}}

func yes(b bool) string {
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
