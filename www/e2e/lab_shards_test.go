package e2e

import (
	"testing"

	"tabraft/raft/testkit/tier"
)

// The shards demo starts with all of its servers in one tab, and group 2 joins. A new tab takes over the only server of
// group 2 with its data. While that tab is closed, requests for the keys of group 2 wait, and the other keys stay
// available.
func TestShardsInTabs(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	b := startBrowser(t, browserOptions{})
	first := b.open(staticFiles(t) + "lab/room/#new&n=2&shards")
	link := first.roomLink()
	ask := func(script string) {
		t.Helper()
		if err := first.evalWithin(labBuildTimeout, script, nil); err != nil {
			t.Errorf("%s: %v", script, err)
		}
	}
	first.find("section.trouble").within(labBuildTimeout).wantText("Add group 2, which has no shards yet")
	ask(`room.ask("put x 1")`)
	first.find("section.trouble").button("Add group 2").click()
	first.find(answers).within(labBuildTimeout).wantText("group 2 has joined")
	first.find("tabraft-console .examples button").wantVisible() // also after a command
	first.find("lab-groups [aria-label='Group 2']").wantText("serves 6 shards")

	const keys = `const { keys, now } = room.state().seats[0].digest.raft.database.shards;
		const of = (group) => keys.find((_, shard) => now.shards[shard] === group);`
	ask(`(async () => {` + keys + ` await Promise.all(keys.map((key) => room.ask("put " + key + " 1"))); })()`)
	second := b.open(link + "&server=1")
	waitFor(t, "the new tab to run S1", labBuildTimeout, func() error {
		_, err := second.labRaft()
		return err
	})
	first.front()
	first.find("lab-seat:last-child").wantText("another tab")
	second.close()
	first.find("section.trouble").wantText("Group 2 has 0 of 1 server running and needs 1 more")
	ask(`(async () => {` + keys + `
		window.late = room.ask("append " + of(2) + " 2").then(() => room.ask("get " + of(2)));
		await room.ask("append " + of(1) + " 2");
	})()`)
	first.find(`lab-operations [data-state="waiting"]`).wantText("append")
	wantReadable(t, first, "shards")
	first.openSeat(1).button("Restart").click()
	var value string
	if err := first.evalWithin(labBuildTimeout, "window.late", &value); err != nil || value != "12" {
		t.Errorf("the key that has waited is %q, %v", value, err)
	}
	if s, err := first.labState(); err != nil || s.Problem != "" || len(s.Seats[0].Digest.Raft.Complaints) > 0 {
		t.Errorf("%+v, %v", s, err)
	}
}
