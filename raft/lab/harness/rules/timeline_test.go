package rules

import (
	"maps"
	"testing"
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
