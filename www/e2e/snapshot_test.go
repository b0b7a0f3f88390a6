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
