package e2e

import (
	"fmt"
	"testing"

	"tabraft/raft/testkit/tier"
)

// onIndexedDB makes a Chromium call itself Safari, so that it keeps logs in IndexedDB, where tabs can take them over.
var onIndexedDB = browserOptions{userAgent: webkitAgent}

// readBehindFence is a JavaScript function that adds the record with which a tab takes a server over, but sends no
// message, as if that had yet to arrive. It then reads a key, and reports whether the fenced server has answered. The
// page may instead take the server anew, which adds a later record.
const readBehindFence = `async (id) => {
	const answerTo = (request) => new Promise((resolve, reject) => {
		request.onsuccess = () => resolve(request.result);
		request.onerror = () => reject(request.error);
	});
	const database = await answerTo(indexedDB.open("tabraft/" + id));
	const records = () => database.transaction("records", "readwrite").objectStore("records");
	const lastIn = async (store) => (await answerTo(store.getAllKeys(IDBKeyRange.bound([id, 0], [id, 1e9])))).at(-1)[1];
	const store = records(), fence = await lastIn(store) + 1;
	await answerTo(store.add(new Uint8Array(), [id, fence]));
	const hasAnswered = await tabraft.get("color").then(() => true, () => false);
	const isFenced = await lastIn(records()) === fence;
	database.close();
	return hasAnswered && isFenced;
}`

func TestServerThatWasTakenOverAnswersNoRead(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	check := func(t *testing.T, tb *tab, id string) {
		var hasAnswered bool
		tb.eval(fmt.Sprintf("(%s)(%q)", readBehindFence, id), &hasAnswered)
		if hasAnswered {
			t.Error("the server has answered a read after another tab's record")
		}
	}
	t.Run("sole voter", func(t *testing.T) {
		r := startRoom(t, onIndexedDB)
		tb := r.openTabs(1)[0]
		r.put(tb, "color", "green")
		check(t, tb, tb.state().ID)
	})
	t.Run("extra", func(t *testing.T) {
		r := startRoom(t, onIndexedDB)
		tabs := r.openTabs(2)
		r.put(tabs[0], "color", "green")
		ids := []string{tabs[0].state().ID, tabs[1].state().ID}
		for _, tb := range tabs {
			tb.close()
		}
		lone := r.openTab()
		waitTrue(t, lone, "a read with an extra", gatherTimeout, `tabraft.get("color").then(() => true, () => false)`)
		extra := ids[0]
		if extra == lone.state().ID {
			extra = ids[1]
		}
		check(t, lone, extra)
	})
}
