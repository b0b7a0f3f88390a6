package rules

import (
	"slices"
	"testing"
)

// Each timeline ends with the violation, which refers to the events that prove it.
func TestTimelineEndsAtTheViolation(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.rpc(0, 1, "RequestVote", voteArgs{1, 0, 0, 0}, &voteReply{1, true})
		p.rpc(2, 1, "RequestVote", voteArgs{1, 2, 0, 0}, &voteReply{1, true})
		p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1}, &appendReply{1, true}) // unrelated to the violation
		timeline := p.Explain(RuleBroken).Timeline
		broken := timeline.Events[len(timeline.Events)-1]
		var texts []any
		for _, place := range broken["proof"].([]int) {
			texts = append(texts, timeline.Events[place]["text"])
		}
		if want := []any{"vote for 0 T1: yes", "vote for 2 T1: yes"}; broken["kind"] != "broken" || !slices.Equal(texts, want) {
			t.Errorf("%v is proven by %v", broken, texts)
		}
	})
}

// If a rule is violated many times and the events of the first violation are evicted, the finding shows the latest
// violation instead.
func TestEvictedEvidenceIsReplaced(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.elect(0, 1)
		for range 2 * maxEvents {
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1}, &appendReply{1, true})
		}
		e := p.Explain(TooManyRPCs)
		if e.Finding == nil || e.Finding.Rule != TooManyHeartbeats || len(e.Finding.evidence) == 0 ||
			e.Finding.evidence[0] < p.events.next-maxEvents {
			t.Errorf("%+v", e.Finding)
		}
	})
}

func TestEarlierElectionIsNoEvidenceOfAStaleVote(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.elect(0, 1)
		p.GetStateReturned(0, 1, 1, true)
		p.rpc(0, 1, "RequestVote", voteArgs{2, 0, 0, 0}, &voteReply{2, true})
		p.rpc(0, 2, "RequestVote", voteArgs{2, 0, 0, 0}, &voteReply{3, false})
		p.GetStateReturned(0, 1, 3, true)
		f := p.Explain(RuleBroken).Finding
		if f == nil || f.Rule != VotesOfOtherTerms || len(f.evidence) != 2 || p.events.at(f.evidence[0]).args.term != 2 {
			t.Errorf("%+v", f)
		}
	})
}
