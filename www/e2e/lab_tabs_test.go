package e2e

import (
	"testing"

	"tabraft/raft/testkit/tier"
)

// A student writes in two tabs, goes to other pages and back, loses the network, and clears the
// site's data. No text is lost.
func TestLabInTwoTabs(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	s := startServer(t)
	b := startBrowser(t, browserOptions{})
	one := b.openLab(s.url)
	one.writeWord("first")

	two := b.openLab(s.url)
	two.waitWord("first")
	const look = `window.dispatchEvent(new Event("focus"))`
	var verdict string
	if err := one.evalWithin(labBuildTimeout, `(async () => {
		const running = lab.run("InitialElection2A", 1);
		`+look+`;
		return (await running)?.verdict ?? "stopped";
	})()`, &verdict); err != nil || verdict == "stopped" {
		t.Errorf("a test in the first tab %s when the student came back from a tab with the same text (%v)", verdict, err)
	}

	one.openFile("apply.go")
	two.openFile("log.go")
	two.writeWord("second")
	// When a test finishes, its tab does not overwrite the stored text with its older copy.
	one.evalWithin(labBuildTimeout, `lab.run("InitialElection2A", 1).then(() => 0)`, nil)
	one.eval(look, nil)
	one.waitWord("second")
	one.find(".files [aria-selected=true]").wantText("apply.go") // each tab keeps its own open file

	// Both tabs edit before either has seen the other's edit, because a transaction holds up their saves.
	one.eval(`new Promise((resolve) => {
		indexedDB.open("tabraft-work").onsuccess = ({ target: { result } }) => {
			const store = result.transaction("work", "readwrite").objectStore("work");
			const hold = () => window.released ? result.close() : store.count().onsuccess = () => resolve(void hold());
			hold();
		};
	})`, nil)
	two.writeFiles("", map[string]string{"word.go": "package raft // third\n", "two.go": "package raft // two\n"})
	one.writeFiles("", map[string]string{"word.go": "package raft // fourth\n", "one.go": "package raft // one\n"})
	one.eval(`window.released = true`, nil)
	for _, tb := range []*tab{one, two} {
		tb.find(labNotice).wantText("Two tabs changed word.go at once")
		tb.waitWord("one")
		tb.waitWord("two")
		tb.waitVersion("from another tab")
	}

	// A tab whose files were replaced by another tab says so, and keeps the previous version.
	two.fileMenu("the course's empty skeleton")
	waitTrue(t, one, "the first tab to tell of the new files", loadTimeout, `(() => {
		`+look+`;
		return document.querySelector(".notice-line").textContent.includes("Another tab has replaced your files");
	})()`)

	t.Run("the last edit of a closed tab is kept", func(t *testing.T) {
		two.writeWord("stored")
		// The closing tab cannot store its edit, because the browser aborts its transactions.
		two.leaveBy(`IDBObjectStore.prototype.get = function () { return this.transaction.abort(), {} },
			lab.write("word.go", "package raft // last\n"), location.assign("about:blank")`)
		one.front()
		one.waitWord("last")
		one.waitStored("last")
		two.close()
	})
	t.Run("a page comes back from the cache", func(t *testing.T) {
		// A browser may refuse to cache a page, so the page first gets the events of a return that does use the cache.
		one.eval(`for (const type of ["pagehide", "pageshow"])
				dispatchEvent(new PageTransitionEvent(type, { persisted: true }));
			lab.write("word.go", "package raft // cached\n") // types at once`, nil)
		one.waitStored("cached")
		one.leaveBy(`location.href = "../healthz"`)
		waitTrue(t, one, "the other page", loadTimeout,
			`location.pathname === "/healthz" && document.readyState === "complete"`)
		one.leaveBy("history.back()")
		one.waitLab()
		one.waitWord("cached")
		one.writeWord("fifth")
		copied := one.duplicate()
		copied.waitWord("fifth")
		copied.close() // otherwise it would keep compiling during the next steps
	})
	t.Run("a discarded tab comes back with its place", func(t *testing.T) {
		const place = `(() => {
			const line = document.querySelector("code-editor .code").shadowRoot.querySelector(".cm-activeLineGutter");
			const shown = document.querySelector("lab-test:not([hidden])");
			return [document.querySelector(".files [aria-selected=true]").textContent, line.textContent, shown.id].join();
		})()`
		one.writeWord("in the tab of the last change")
		one.selectTest("ReElection2A")
		one.find("code-editor .code").click()
		var was string
		one.eval(place, &was)
		one = one.discard(`(await ` + storedWork + `).files[0].editor.selection.ranges[0].head > 0`)
		one.waitLab()
		var is string
		one.eval(place, &is)
		if is != was {
			t.Errorf("it was %s, and is %s", was, is)
		}
	})
	t.Run("a newer page has stored the work", func(t *testing.T) {
		one.eval(`new Promise((resolve, reject) => {
			const opening = indexedDB.open("tabraft-work", 2);
			opening.onblocked = opening.onerror = () => reject("this page blocks the newer one");
			opening.onsuccess = () => { opening.result.close(); resolve(); };
		})`, nil)
		one.eval(`lab.write("word.go", "package raft // too old\n")`, nil)
		one.find(labNotice).wantText("Use a newer tabraft: reload the page")
		one.reload()
		one.waitLab()
		one.find(labNotice).wantText("Use a newer tabraft: reload the page")
		one.waitWord("too old") // the tab keeps the text for the newer page
	})
	t.Run("the site's data is cleared", func(t *testing.T) {
		one.clearSiteData("indexeddb")
		one.writeWord("sixth")
	})
	t.Run("the network has gone", func(t *testing.T) {
		s.kill()
		one.eval(`lab.write("word.go", "package raft // seventh\n")`, nil)
		if err := one.evalWithin(labBuildTimeout, `lab.run("InitialElection2A", 1).then((outcome) => outcome?.line ?? "not compiled")`, &verdict); err != nil || contains(verdict, "stopped after") || contains(verdict, "not compiled") {
			t.Errorf("a test was %q (%v)", verdict, err)
		}
	})
}
