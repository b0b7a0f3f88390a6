package e2e

import (
	"fmt"
	"strings"
	"testing"

	"tabraft/raft/testkit/tier"
)

// A snapshot replaces the log. A new tab gets the snapshot, and a reloaded tab starts from it.
func TestLateTabGetsSnapshot(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(2)
	for i := range 40 { // more entries than the log keeps after a snapshot
		r.put(tabs[i%2], fmt.Sprint("key", i%8), strings.Repeat(string(rune('a'+i%26)), 60_000))
	}
	r.waitAcked(tabs...)
	for _, tb := range tabs {
		result := tb.must("snapshot")
		s := tb.state()
		if result.Index == 0 || s.SnapshotIndex != result.Index || s.FirstIndex < 2 {
			t.Errorf("%v: a snapshot of %d, then the state has %d and a log from %d", tb, result.Index, s.SnapshotIndex, s.FirstIndex)
		}
		if log := tb.log(1, s.LastIndex); len(log) == 0 || log[0].Index != s.FirstIndex {
			t.Errorf("%v: a log of %d entries from %d on", tb, len(log), s.FirstIndex)
		}
		tb.front()
		tb.find("tabraft-log").wantText("are in the snapshot. It goes up to")
	}
	late := r.openWith(r.server.url, openOptions{inject: `addEventListener("tabraft", () => {
		window.restored = [];
		tabraft.on("snapshot", (e) => { if (e.restored) restored.push(e); });
	}, {once: true})`})
	tabs = append(tabs, late)
	r.waitCluster(3, tabs...)
	r.waitAcked(tabs...)
	var restored []struct{ Index, Bytes int }
	late.eval("restored", &restored)
	if len(restored) == 0 || restored[0].Bytes < 8*60_000 {
		t.Errorf("the late tab was sent the log and no snapshot: %v", restored)
	}
	r.put(late, "from the late one", "yes")
	late.reload()
	r.waitCluster(3, tabs...)
	r.put(late, "after the reload", "yes")
	r.waitAcked(tabs...)
	sameLogs(t, tabs)
}

// Any tab can make any server the leader, and commands commit meanwhile.
func TestAnyTabTransfersLeadership(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(3)
	leader := r.waitCluster(3, tabs...)
	others := except(tabs, leader)
	for _, c := range []struct{ by, to *tab }{{leader, others[0]}, {others[1], others[1]}, {others[0], leader}} {
		c.by.eval("window.puts = Promise.all(Array.from({length: 100}, (_, i) => tabraft.put(`k${i}`, \"v\"))).then(() => true), true", nil)
		if _, err := c.by.command("transfer", c.to.state().ID); err != nil {
			t.Fatalf("%v has %v lead: %v", c.by, c.to, err)
		}
		waitState(t, fmt.Sprintf("%v to lead", c.to), spreadTimeout, func(s State) bool { return s.Role == "leader" }, c.to)
		c.by.eval("puts", nil)
		r.waitCluster(3, tabs...)
	}
	_, err := leader.command("transfer", "00000000000000ff")
	wantFailure(t, err, "failed", "no such server")
	_, err = leader.command("transfer", "nobody")
	wantFailure(t, err, "invalid", "16")
	// The console line has the same command.
	others[0].front()
	others[0].press("/transfer " + leader.state().Name + "\r")
	others[0].find(answers).wantText("leads")
}
