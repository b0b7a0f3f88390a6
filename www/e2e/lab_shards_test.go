package e2e

import (
	"testing"

	"tabraft/raft/util/tier"
)

// The plain service with shards opens by a link. Group 2 joins and gets half of the shards. When its tab is closed,
// their keys wait and the others do not. In a room of two tabs, each is a group.
func TestShardsInTabs(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	b := startBrowser(t, browserOptions{})
	first := b.open(plainFiles(t) + "lab/room/#new&n=2&shards")
	link := first.roomLink()
	ask := func(script string) {
		t.Helper()
		if err := first.evalWithin(labBuildTimeout, script, nil); err != nil {
			t.Errorf("%s: %v", script, err)
		}
	}
	waitText(t, first, "lab-groups", "Group 2", labBuildTimeout)
	ask(`room.ask("put x 1")`)
	first.startCommand("join 2")
	waitText(t, first, answers, "open 1 more tab first", loadTimeout)
	second := b.open(link)
	waitText(t, first, "section.trouble", "Write join 2", labBuildTimeout)
	first.front()
	first.startCommand("join 2")
	waitText(t, first, answers, "group 2 has joined", labBuildTimeout)
	waitText(t, first, "lab-groups [aria-label='Group 2']", "1 of 1 servers, 6 shards", loadTimeout)

	const keys = `const { keys, now } = room.state().seats[0].digest.raft.database.shards;
		const of = (group) => keys.find((_, shard) => now.shards[shard] === group);`
	ask(`(async () => {` + keys + ` await Promise.all(keys.map((key) => room.ask("put " + key + " 1"))); })()`)
	second.close()
	waitText(t, first, "section.trouble", "wait: group 2 has 0 of 1 servers", loadTimeout)
	ask(`(async () => {` + keys + `
		window.late = room.ask("append " + of(2) + " 2").then(() => room.ask("get " + of(2)));
		await room.ask("append " + of(1) + " 2");
	})()`)
	waitText(t, first, `lab-operations [data-state="waiting"]`, "append", loadTimeout)
	wantReadable(t, first, "shards")
	b.open(link)
	var value string
	if err := first.evalWithin(labBuildTimeout, "window.late", &value); err != nil || value != "12" {
		t.Errorf("the key that has waited is %q, %v", value, err)
	}
	if s, err := first.labState(); err != nil || s.Problem != "" || len(s.Seats[0].Digest.Raft.Complaints) > 0 {
		t.Errorf("%+v, %v", s, err)
	}
}
