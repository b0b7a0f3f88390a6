package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/page"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/released"
	"tabraft/raft/testkit/tier"
)

// oversizedVersions makes each of the lab's earlier versions exceed the quota while window.isFull is set. The work
// itself still fits, so the page could overwrite it.
var oversizedVersions = fmt.Sprintf(`{
	const { put } = IDBObjectStore.prototype, ballast = new Uint8Array(%d);
	for (let i = 0; i < ballast.length; i += 65536) crypto.getRandomValues(ballast.subarray(i, i + 65536));
	IDBObjectStore.prototype.put = function (value, key) {
		return put.call(this, window.isFull && key?.[0] === "version" ? { ...value, ballast } : value, key);
	};
}`, testQuota+1<<20)

func TestLabKeepsWorkOfWhichItCannotStoreAVersion(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	s, b := startServer(t), startBrowser(t, browserOptions{})
	b.quota(strings.TrimSuffix(s.url, "/"), testQuota)
	tb := b.openLab(s.url)
	tb.eval(oversizedVersions, nil)
	tb.keepCopiesIn("window.link")
	tb.fileMenu("Copy a link")
	waitTrue(t, tb, "the link", loadTimeout, `"link" in window`)
	tb.eval(`lab.write("first.go", "package raft\n")`, nil)
	tb.fileMenu("the course's empty skeleton")
	tb.waitFiles("raft.go util.go persister.go")
	tb.eval(`lab.write("mine.go", "package raft // three weeks of work\n"), lab.write("kvraft/a.go", "package a\n")`, nil)
	var work string
	tb.eval(`(window.isFull = true), lab.save()`, &work)

	drop := func(name, text string) func() {
		return func() {
			path := filepath.Join(t.TempDir(), name)
			must.Succeed(t, os.WriteFile(path, []byte(text), 0o600))
			tb.dropPath(path)
		}
	}
	pressInVersions := func(label string) {
		tb.fileMenu("Earlier versions")
		tb.find("dialog.versions li:last-child").button(label).click()
	}
	wantWork := func(after string) {
		t.Helper()
		var now string
		tb.eval("lab.save()", &now)
		if now != work {
			t.Fatalf("after %s, the files are:\n%.300s", after, now)
		}
	}
	for name, overwrite := range map[string]func(){
		"starting over":   func() { tb.fileMenu("the course's empty skeleton") },
		"a deletion":      func() { tb.fileMenu("Delete ") },
		"a part's reset":  func() { tb.fileMenu("Reset part") },
		"a link":          func() { tb.leaveBy(`location.assign(link)`) },
		"a restore":       func() { pressInVersions("Restore") },
		"a file's import": drop("mine.go", "package raft\n"),
		"a Raft's import": drop("myraft.txtar", newestWith(released.Lab).read(t, "myraft.txtar")),
	} {
		tb.eval(`document.querySelector(".notice-line > span").replaceChildren()`, nil)
		overwrite()
		tb.find(labNotice).wantText("cannot keep a version of them: its storage or the disk is full")
		wantWork(name)
	}

	pressInVersions("Compare")
	tb.find("dialog.changes").wantText("mine.go (new)")
	revertFirstChange(tb)
	tb.find("dialog.changes").wantText("Nothing was reverted")
	wantWork("a revert")
	tb.find("dialog.changes").button("Close").click()

	tb.fileMenu("Earlier versions")
	tb.find("dialog.versions li").wantCount(1) // only one is stored
	tb.find("dialog.versions").button("Close").click()
	tb.eval(`window.isFull = false`, nil)
	tb.fileMenu("the course's empty skeleton")
	waitTrue(t, tb, "the skeleton", loadTimeout, `!lab.save().includes("three weeks")`)
	tb.reload()
	tb.waitVersion("skeleton")
	tb.fileMenu("Earlier versions")
	tb.find("dialog.versions li:first-child").button("Restore").click()
	waitTrue(t, tb, "the work", loadTimeout, `lab.save().includes("three weeks")`)
}

// When the disk runs low, Chromium deletes a site's databases, and keeps its localStorage.
func TestLabAfterItsDatabaseWasDeleted(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	const loss = ".notice-line.loss"
	s, b := startServer(t), startBrowser(t, browserOptions{})
	other := b.open(s.url + "healthz")
	tb := b.openLab(s.url)
	evictWhileClosed := func() {
		tb.close()
		other.clearSiteData("indexeddb")
		tb = b.openLab(s.url)
	}
	wantWithout := func(word string) {
		t.Helper()
		waitTrue(t, tb, "files without "+word, loadTimeout, fmt.Sprintf(`(async () =>
			[lab.files(), (await %s).files].flat().every(({ text }) => !text.includes(%q)))()`, storedWork, word))
	}

	tb.writeWord("three weeks")
	tb.find(loss).wantCount(0)
	evictWhileClosed()
	tb.find(loss).wantText("Your files were restored")
	tb.waitWord("three weeks")
	tb.waitStored("three weeks")
	wantReadable(t, tb, "lab, restored")
	tb.find(loss).button("Dismiss").click()

	tb.clearSiteData("indexeddb")
	tb.writeWord("while open")
	tb.find(loss).wantText("from before the deletion are gone")

	tb.find(loss).button("Dismiss").click()
	tb.clearSiteData("local_storage,indexeddb")
	tb.writeWord("while open, without a copy")
	tb.find(loss).wantText("from before the deletion are gone")

	tb.fileMenu("the course's empty skeleton")
	wantWithout("while open")
	evictWhileClosed()
	tb.waitFiles("raft.go util.go persister.go")

	tb.eval(`lab.write("large.go", "package raft\n" + ("// " + "x".repeat(100) + "\n").repeat(5000))`, nil)
	tb.writeWord("too large")
	evictWhileClosed()
	wantWithout("too large")
	tb.find(loss).wantText("There was no room for a second copy")
}

// Chromium freezes hidden tabs to save energy. A transaction that such a tab holds would block all other tabs.
func TestFrozenLabLetsAnotherTabSave(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	s, b := startServer(t), startBrowser(t, browserOptions{})
	frozen, tb := b.openLab(s.url), b.openLab(s.url)
	const holdNextTransaction = `((get) => {
		IDBObjectStore.prototype.get = function (key) {
			IDBObjectStore.prototype.get = get;
			const again = () => { window.isHolding = true; this.count().onsuccess = again; };
			again();
			return get.call(this, key);
		};
		dispatchEvent(new Event("blur"));
	})(IDBObjectStore.prototype.get)`
	frozen.eval(`((transaction) => {
		window.begunWhileFrozen = 0;
		let isFrozen = false;
		for (const type of ["freeze", "resume"])
			addEventListener(type, () => (isFrozen = type === "freeze"), { capture: true });
		IDBDatabase.prototype.transaction = function (...args) {
			if (isFrozen) begunWhileFrozen++;
			return transaction.apply(this, args);
		};
	})(IDBDatabase.prototype.transaction)`, nil)
	for _, moment := range []string{"idle", "saving"} {
		if moment == "saving" {
			frozen.eval(holdNextTransaction, nil)
			waitTrue(t, frozen, "a transaction", loadTimeout, "window.isHolding === true")
		}
		frozen.lifecycle(page.SetWebLifecycleStateStateFrozen)
		tb.front()
		for i := range 3 { // the frozen tab is told of each save
			tb.writeWord(fmt.Sprint(moment, i))
		}
		frozen.lifecycle(page.SetWebLifecycleStateStateActive)
		frozen.front()
		frozen.waitWord(moment + "2")
		// Chromium aborts such a transaction after a minute, so the saves above may only have been late.
		var begun int
		frozen.eval("begunWhileFrozen", &begun)
		if begun > 0 {
			t.Fatalf("the frozen tab began %d transactions", begun)
		}
	}
	tb.close()
	abortedTransactionLeavesTheSpareCopy(t, frozen)
}

// A page that thaws can get the result of a read whose transaction the browser has aborted since.
func abortedTransactionLeavesTheSpareCopy(t *testing.T, tb *tab) {
	tb.writeWord("three weeks")
	tb.eval(`((get) => {
		IDBObjectStore.prototype.get = function (key) {
			const request = get.call(this, key), abort = () => this.transaction.abort();
			const isSave = key === "now" && this.transaction.mode === "readwrite";
			if (isSave && aborts-- > 0) queueMicrotask(() => request.addEventListener("success", abort));
			return request;
		};
		[window.aborts, window.hasWarned] = [1, false];
		new MutationObserver(() => (hasWarned ||= document.body.textContent.includes("cannot store your work")))
			.observe(document.body, { subtree: true, childList: true });
	})(IDBObjectStore.prototype.get)`, nil)
	tb.writeWord("three weeks and a day")
	var hasWarned bool
	tb.eval("hasWarned", &hasWarned)
	if hasWarned {
		t.Error("one aborted transaction counts as a failure of the storage")
	}

	tb.eval(`(aborts = Infinity), lab.write("stale.go", "package raft")`, nil)
	tb.find("body").wantText("cannot store your work")
	var spare string
	tb.eval(`localStorage["tabraft.spare-copy"]`, &spare)
	if !contains(spare, "three weeks") || contains(spare, "stale.go") {
		t.Errorf("the spare copy is %.200s", spare)
	}
}

// Safari's Lockdown Mode has neither WebAssembly nor IndexedDB.
func TestLabWithoutStorageDoesNotClaimToSave(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	tb := startBrowser(t, browserOptions{}).openWith(startServer(t).url+"lab/",
		openOptions{inject: "delete window.WebAssembly; delete window.indexedDB", server: "delete self.WebAssembly"})
	tb.find("body").wantText("cannot store your work")
	if text := tb.find("body").wantText("The Go compiler failed"); contains(text, "is saved") {
		t.Errorf("the page says:\n%s", text)
	}
}
