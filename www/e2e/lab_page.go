package e2e

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/chromedp/cdproto/input"
)

// lab_page.go: the lab's page: its menus, its parts and gaps, and the student's files in it.

const (
	// labBuildTimeout bounds a build of a student's program. The first build also compiles the
	// imported packages, which took a minute on a busy machine.
	labBuildTimeout = 4 * time.Minute
	// labRunTimeout bounds one test of the lab in a tab, on a busy machine.
	labRunTimeout = 2 * time.Minute
)

// labNotice is the line in which the lab reports what has just happened.
const labNotice = ".notice-line:not(.from-link, .loss)"

// openLab opens the lab, and waits for the student's files.
func (b *browser) openLab(site string) *tab {
	tb := b.open(site + "lab/")
	tb.waitLab()
	return tb
}

func (tb *tab) waitLab() {
	tb.browser.t.Helper()
	waitTrue(tb.t, tb, "the student's files", loadTimeout, "window.lab !== undefined")
}

// chooseInHeader opens a menu of the header, and chooses an item.
func (p *pageAPI) chooseInHeader(menu, item string) {
	p.t.Helper()
	for _, text := range []string{menu, item} {
		p.find("tabraft-header").button(text).click()
	}
}

// fileMenu runs an item of the lab's File menu.
func (tb *tab) fileMenu(item string) {
	tb.t.Helper()
	tb.chooseInHeader("File", item)
}

// openPart looks at another part of the lab, and closes its introduction.
func (tb *tab) openPart(title string) {
	tb.t.Helper()
	tb.find(".chapters").button(title).click()
	tb.find("dialog.part-dialog").button("Go to the code").click()
	tb.find(".chapters [aria-current]").wantText(title)
}

// waitGaps waits until the list of gaps starts with these labels.
func (tb *tab) waitGaps(labels string) {
	tb.browser.t.Helper()
	waitTrue(tb.t, tb, "the gaps "+labels, labRunTimeout, fmt.Sprintf(`(() => {
		const now = [...document.querySelectorAll(".gaps button")].map(({ ariaLabel }) => ariaLabel).join(", ");
		return now.startsWith(%q) || now;
	})()`, labels))
}

// writeFiles writes files into the editor, below a folder such as "kvraft/". changes lists pairs of old and new text to
// replace in the files.
func (tb *tab) writeFiles(folder string, files map[string]string, changes ...string) {
	tb.t.Helper()
	for _, name := range sortedKeys(files) {
		text := strings.NewReplacer(changes...).Replace(files[name])
		tb.eval(fmt.Sprintf("lab.write(%q, %q)", folder+name, text), nil)
	}
}

// writeService adds the basic key/value service to the Raft in the editor.
func (tb *tab) writeService() {
	tb.t.Helper()
	tb.writeFiles("kvraft/", goFiles(tb.t, "../../raft/lab/service/kvraft"), "tabraft/raft/lab/textbook", "myraft")
}

// writeRaft replaces the files in the editor by the textbook's, with one change. Written over the starter files, they
// would be answers to the gaps, so the page first imports them as a Raft of the student's own.
func (p *pageAPI) writeRaft(name, old, replacement string) {
	p.t.Helper()
	const hasGaps = `document.querySelector(".chapters small").textContent !== ""`
	var archive strings.Builder
	files := textbookWith(p.t, name, old, replacement)
	for _, name := range sortedKeys(files) {
		fmt.Fprintf(&archive, "-- %s --\n%s", name, files[name])
	}
	p.eval(fmt.Sprintf(`void (%s && (() => {
		const dataTransfer = new DataTransfer();
		dataTransfer.items.add(new File([%q], "myraft.txtar"));
		document.dispatchEvent(new DragEvent("drop", { dataTransfer }));
	})())`, hasGaps, archive.String()), nil)
	waitTrue(p.t, p.tab, "a Raft without gaps", loadTimeout, "!("+hasGaps+")")
	for name, text := range files {
		p.eval(fmt.Sprintf("lab.write(%q, %q)", name, text), nil)
	}
}

// replaceInFiles replaces the matches of a JavaScript pattern in all of the lab's files.
func (tb *tab) replaceInFiles(pattern, replacement string) {
	tb.t.Helper()
	tb.eval(fmt.Sprintf(`for (const { name, text } of lab.files()) lab.write(name, text.replace(%s, %q))`,
		pattern, replacement), nil)
}

func (tb *tab) waitFiles(names string) {
	tb.t.Helper()
	waitTrue(tb.t, tb, "the files "+names, loadTimeout,
		fmt.Sprintf(`((all) => all === %q || all)(lab.files().map(({ name }) => name).join(" "))`, names))
}

// dropFile drops a file onto the page.
func (tb *tab) dropFile(name string, content []byte) {
	tb.t.Helper()
	tb.dropPath(tempFile(tb.t, name, content))
}

// dropPath drops a file or a folder of this computer on the page.
func (tb *tab) dropPath(path string) {
	tb.t.Helper()
	for _, kind := range []input.DispatchDragEventType{"dragEnter", "dragOver", "drop"} {
		mustCall(tb, input.DispatchDragEvent, input.DispatchDragEventParams{Type: kind, X: 300, Y: 450,
			Data: &input.DragData{Items: []*input.DragDataItem{}, Files: []string{path}, DragOperationsMask: 1}})
	}
}

// keepCopiesIn makes the lab put the links that it copies into a JavaScript variable. TestWebKit uses the clipboard.
func (tb *tab) keepCopiesIn(variable string) {
	tb.t.Helper()
	tb.eval(`void (navigator.clipboard.write = async ([item]) => {
		`+variable+` = await (await item.getType("text/plain")).text();
	})`, nil)
}

// copyLink returns the link to the files in the lab's page.
func (tb *tab) copyLink() (link string) {
	tb.t.Helper()
	tb.eval(`void delete window.link`, nil)
	tb.keepCopiesIn("window.link")
	tb.fileMenu("Copy a link")
	waitTrue(tb.t, tb, "the link", loadTimeout, `"link" in window`)
	tb.eval(`link`, &link)
	return link
}

// waitVersion waits until the list of earlier versions has the given words.
func (tb *tab) waitVersion(words string) {
	tb.t.Helper()
	waitFor(tb.t, "the version "+words, loadTimeout, func() error {
		tb.fileMenu("Earlier versions")
		dialog := tb.find("dialog.versions")
		text := dialog.text()
		dialog.button("Close").click()
		if !strings.Contains(text, words) {
			return errors.New(text)
		}
		return nil
	})
}

// revertFirstChange presses the first button in the dialog that compares two versions.
func revertFirstChange(tb *tab) {
	tb.t.Helper()
	tb.find("dialog.changes > div").button("Revert this change").nth(0).click()
}

// storedWork is a JavaScript promise of the work that the lab has stored in IndexedDB.
const storedWork = `new Promise((resolve) => {
	const opening = indexedDB.open("tabraft-work", 1);
	opening.onupgradeneeded = () => opening.transaction.abort(); // only the page may create the database
	opening.onerror = () => resolve();
	opening.onsuccess = () => {
		const request = opening.result.transaction("work").objectStore("work").get("now");
		request.onsuccess = () => { opening.result.close(); resolve(request.result); };
	};
})`

// writeWord writes a word into the file word.go, and waits until the file is stored.
func (tb *tab) writeWord(word string) {
	tb.browser.t.Helper()
	tb.eval(fmt.Sprintf(`lab.write("word.go", "package raft // %s\n")`, word), nil)
	tb.waitStored(word)
}

func (tb *tab) waitStored(word string) {
	tb.browser.t.Helper()
	waitTrue(tb.t, tb, word+" to be stored", loadTimeout, fmt.Sprintf(`(async () => {
		const text = (await %s)?.files.find(({ name }) => name === "word.go")?.text;
		return text?.includes(%q) || text;
	})()`, storedWork, word))
}

func (tb *tab) waitWord(word string) {
	tb.browser.t.Helper()
	waitTrue(tb.t, tb, word, loadTimeout, fmt.Sprintf(`window.lab.save().includes(%q)`, "// "+word+"\n"))
}
