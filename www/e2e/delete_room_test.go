package e2e

import (
	"fmt"
	"testing"

	"tabraft/raft/testkit/tier"
)

// logoutPage leaves and deletes its room when any tab calls logOut(). logs() lists the site's stored logs.
const logoutPage = `import { deleteRoom, join } from "tabraft"
	const cluster = await join({ storage: "diary" }), { link } = cluster.state().room
	const hearing = new BroadcastChannel("logout")
	window.logOut = () => new BroadcastChannel("logout").postMessage("")
	hearing.onmessage = async () => {
		await cluster.leave()
		window.outcome = await deleteRoom(link).then(() => "deleted", ({ code }) => code)
	}
	window.logs = async () => {
		const root = await navigator.storage.getDirectory()
		const files = await Array.fromAsync((await root.getDirectoryHandle("diary", { create: true })).keys())
		const databases = (await indexedDB.databases()).map(({ name }) => name).filter((name) => name.includes("/"))
		return [...files, ...databases]
	}`

func TestDeletionErasesAllLogs(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	for backend, options := range map[string]browserOptions{"files": {}, "IndexedDB": withIndexedDB} {
		t.Run(backend, func(t *testing.T) {
			b, page := startBrowser(t, options), pageWith(t, func() string { return logoutPage })
			tabs := b.openAll(page, 3)
			logoutInAllTabsErasesTheRoom(t, tabs)
			for _, tb := range tabs {
				tb.close()
			}
			orphansOfEarlierReleasesAreErased(t, waitWritable(t, b.open(page)))
		})
	}
}

func logoutInAllTabsErasesTheRoom(t *testing.T, tabs []*tab) {
	c := newCluster[*tab](t)
	c.transport = byBroadcast
	c.put(c.waitCluster(3, tabs...), "note", "private")
	tabs[0].eval("logOut()", nil)
	for _, tb := range tabs { // on a busy computer, another tab may still be leaving
		waitTrue(t, tb, "the deletion", gatherTimeout, `["deleted", "taken"].includes(window.outcome) || outcome`)
	}
	waitTrue(t, tabs[0], "no log", spreadTimeout, "logs().then((all) => all.length === 0 || all)")
}

// leaveOrphans stores a file and a database without a server, as an interrupted deletion did in earlier releases. It
// also stores the empty file of a server that is being created, and a file of the application's own.
const leaveOrphans = `(async () => {
	const folder = await (await navigator.storage.getDirectory()).getDirectoryHandle("diary", { create: true })
	const files = { "00000000000000aa-a": "private", "00000000000000aa-b": "", "00000000000000cc-a": "", notes: "own" }
	for (const [name, text] of Object.entries(files)) {
		const file = await (await folder.getFileHandle(name, { create: true })).createWritable()
		await file.write(text)
		await file.close()
	}
	await new Promise((resolve) => {
		indexedDB.open("diary/00000000000000bb").onsuccess = ({ target }) => resolve(target.result.close())
	})
})()`

func orphansOfEarlierReleasesAreErased(t *testing.T, tb *tab) {
	tb.must("put", "note", "kept")
	server := tb.state().ID
	wantOnlyOrphansGone := func(after string) {
		t.Helper()
		waitTrue(t, tb, "no orphan after "+after, gatherTimeout, fmt.Sprintf(`window.logs?.().then((all) =>
			all.filter((name) => !name.includes(%q)).sort().join() === "00000000000000cc-a,notes" || all)`,
			server))
	}
	tb.eval(leaveOrphans, nil)
	tb.reload()
	wantOnlyOrphansGone("join()")
	tb.reload()
	if got := waitWritable(t, tb).get("note").value(); got != "kept" {
		t.Errorf("the room has %s", got)
	}
	tb.eval(leaveOrphans, nil)
	tb.eval("logOut()", nil)
	wantOnlyOrphansGone("deleteRoom()")
}

// The tab ends at each step of the deletion, and the next one finishes it.
func TestInterruptedDeletionLeavesNoLog(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	for _, s := range storageSettings {
		if s.name == "Chromium, files" || s.name == "Chromium, IndexedDB" {
			t.Run(s.name, func(t *testing.T) { s.runTable(t, "deletion/end") })
		}
	}
}
