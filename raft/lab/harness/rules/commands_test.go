package rules

import (
	"reflect"
	"strings"
	"testing"
)

func TestCommandsAreNamedInOrder(t *testing.T) {
	var n commandNames
	for i := range 703 {
		n.name(i * 1000)
	}
	for cmd, want := range map[any]string{0: "a", 25_000: "z", 26_000: "aa", 27_000: "ab", 702_000: "aaa", nil: "<nil>"} {
		if got := n.name(cmd); got != want {
			t.Errorf("%v is called %q, want %q", cmd, got, want)
		}
	}
}

func TestReportsNameCommandsAndKeepTheirValues(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.elect(0, 1)
		p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1}, &appendReply{1, true})
		p.start(0, 1, 1)
		p.StartReturned(0, 1, 0, strings.Repeat("x", 5000), 2, 1, true, p.Now(), 0)
		p.Applied(0, 1, 1, 101)
		e := p.Explain(RuleBroken)
		if want := (Legend{"a": "101", "b": `"xxxxxxxx"... (5000 bytes)`}); !reflect.DeepEqual(e.Timeline.Commands, want) {
			t.Errorf("the legend is %v", e.Timeline.Commands)
		}
		for _, want := range []string{"Start b = 2:T1", "applies 1: a", `Commands: a = 101, b = "xxxxxxxx"`} {
			if !strings.Contains(e.Trace, want) {
				t.Errorf("no %q in\n%s", want, e.Trace)
			}
		}
	})
}

func TestViolationNamesDecisiveMessageAndServers(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.elect(0, 5)
		p.rpc(2, 1, "RequestVote", voteArgs{3, 2, 0, 0}, &voteReply{3, true})
		events := p.Explain(RuleBroken).Timeline.Events
		last := events[len(events)-1]
		if last["decisive"] != uint64(4) || !reflect.DeepEqual(last["involved"], []int{0, 1, 2}) {
			t.Errorf("%v", last)
		}
	})
}
