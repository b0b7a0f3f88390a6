package rules

import (
	"maps"
	"slices"
	"testing"
	"time"
)

// If the command that a server applied at an index differs from the one in its log, the timeline records the applied
// command. It does not matter whether the server applied the command before or after its log changed.
func TestTimelineHasAppliedCommandsThatDifferFromTheLog(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.start(0, 1, 1)
		p.Applied(0, 1, 1, 101)
		p.StartReturned(1, 1, 0, 200, 1, 2, true, p.Now(), 0)
		p.rpc(1, 0, "AppendEntries", appendArgs{Term: 2, LeaderId: 1, Entries: []entry{{2}}}, &appendReply{2, true})
		p.rpc(1, 2, "AppendEntries", appendArgs{Term: 2, LeaderId: 1, Entries: []entry{{2}}}, &appendReply{2, true})
		p.Applied(1, 1, 1, 200)
		p.Applied(2, 1, 1, 300)
		for _, limit := range []int{1, maxShown} {
			got := map[any]string{}
			for _, e := range p.timeline(nil, limit).Events {
				if commands, ok := e["appliedCommands"].(map[int]string); ok {
					got[e["server"]] = commands[1]
				}
			}
			if want := (map[any]string{0: "a", 2: "c"}); !maps.Equal(got, want) {
				t.Errorf("the last %d events have %v, want %v", limit, got, want)
			}
		}
	})
}

func TestTimelineHasNoVerdictForAnAnswerThatCannotBeRead(t *testing.T) {
	type (
		flag struct {
			Term int
			OK   bool
		}
		enumeration  struct{ Outcome int }
		termOnly     struct{ Term int }
		snapshotArgs struct{ Term, LastIncludedIndex, LastIncludedTerm int }
	)
	for _, c := range []struct {
		method           string
		args, reply, yes any
	}{
		{"RequestVote", voteArgs{Term: 1}, &flag{1, true}, nil},
		{"RequestVote", voteArgs{Term: 1}, &enumeration{}, nil},
		{"AppendEntries", appendArgs{Term: 1}, &flag{1, true}, nil},
		{"AppendEntries", appendArgs{Term: 1}, &termOnly{1}, nil},
		{"InstallSnapshot", snapshotArgs{1, 1, 1}, &termOnly{1}, nil},
		{"RequestVote", voteArgs{Term: 1}, &voteReply{1, true}, true},
		{"RequestVote", voteArgs{Term: 1}, &voteReply{}, false},
		{"AppendEntries", appendArgs{Term: 1}, &appendReply{1, false}, false},
	} {
		inScenario(t, func(t *testing.T, p *scenario) {
			p.rpc(0, 1, c.method, c.args, c.reply)
			events := p.Timeline(nil).Events
			reply := events[slices.IndexFunc(events, func(e TimelineEvent) bool { return e["reply"] == true })]
			if reply["yes"] != c.yes {
				t.Errorf("the reply %+v to %s has yes = %v, want %v", c.reply, c.method, reply["yes"], c.yes)
			}
		})
	}
}

// Calls of GetState that bring nothing new are no events, so a run can go on long after its last one.
func TestTimelineOfAStallEndsWithTheRun(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.GetStateReturned(0, 1, 0, false)
		time.Sleep(5 * time.Second)
		p.GetStateReturned(0, 1, 0, false)
		if end := p.Explain(NoLeader).Timeline.End; end < 5000 {
			t.Errorf("it ends at %v ms", end)
		}
	})
}
