package e2e

import (
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// unwritten takes the place of the textbook's applier and snapshots. Its three servers print 60,000 lines.
const unwritten = `package raft

import (
	"fmt"
	"strings"
)

func (rf *Raft) applier() {
	fmt.Print(strings.Repeat("one of many lines\n", 19_999), "the last line\n")
}

func (rf *Raft) snapshotArgs() any     { return nil }
func (rf *Raft) sendSnapshot(int, any) {}
`

// A student drops the folder of a Raft that has no applier yet, and reads the report. A day later, the student goes on
// to an unfinished service.
func TestLabHelpsWithAnUnfinishedRaft(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	tb := startBrowser(t, browserOptions{}).openLab(staticFiles(t))

	tb.dropPath(t.TempDir())
	tb.find(labNotice).wantText("cannot be opened: it has no Go files. Choose")
	files := map[string]string{"debug.log": "not Go", ".git/old.go": "package old"}
	for name, text := range goFiles(t, "../../raft/lab/textbook") {
		files[name] = strings.Replace(text, "package textbook", "package raft", 1)
	}
	files["apply.go"] = unwritten
	files["test_test.go"] = "package raft\n"
	files["config.go"] = "package raft\n\nimport \"testing\"\n\ntype config struct{ t *testing.T }\n"
	delete(files, "snapshot.go")
	folder := filepath.Join(t.TempDir(), "myraft")
	must.Succeed(t, toolchain.WriteFiles(folder, files))
	tb.dropPath(folder)
	tb.find(labNotice).wantText("This is myraft.")
	tb.find(labNotice).wantText("Left out, since the lab has its own: config.go")
	tb.find(labNotice).button("Dismiss").click()
	tb.find(labNotice).wantCount(0)

	const test, panel = "BasicAgree2B", "#test-BasicAgree2B"
	must.Succeed(t, tb.evalWithin(labBuildTimeout, `lab.run("`+test+`", 3000002).then(() => 0)`, nil))
	waitTrue(t, tb, "the recording", labBuildTimeout, `lab.failures()[0].located === true`)
	const note = "No server has sent anything on applyCh. A leader has announced a commit. See step 6 of part B."
	tb.find(panel + " .course").wantText(note)
	waitTrue(t, tb, "neither a line nor a remark on delays", loadTimeout,
		`((text) => !/Start here|Go to .*line|Delays/.test(text) || text)(document.querySelector("main").innerText)`)

	tb.printedOutput(test, "50,000 lines. 10,000 earlier lines are omitted. The page keeps the last 50,000")
	tb.find(panel).field("Filter the printed lines").fill("LAST")
	if output := tb.printedOutput(test, "3 of 50,000 lines"); strings.Count(output, "the last line\n") != 3 {
		t.Errorf("the filtered output is %.200q", output)
	}
	wantReadable(t, tb, "lab, unfinished Raft")

	tb.find(panel + " .course").button("step 6 of part B").click()
	tb.find(".task [aria-current]").having("applyCh").wantFocus()
	waitTrue(t, tb, "links to the figure and to a lesson", loadTimeout,
		`["raft.pdf#page=4", "learn/#lesson=2"].every((end) => document.querySelector('.task a[href$="' + end + '"]'))`)

	tb.eval(`window.yesterday = lab.save(), ((now) => (Date.now = () => now() + 86_400_000))(Date.now), 0`, nil)
	tb.eval(`lab.write("apply.go", "package raft\n")`, nil)
	tb.waitVersion("as you left it (part B: 0 passed, 1 failed)")
	tb.fileMenu("Earlier versions")
	tb.find("dialog.versions li").nth(0).button("Restore").click()
	waitTrue(t, tb, "yesterday's code", loadTimeout, `lab.save() === yesterday`)
	seeEmptyMethodOfAService(t, tb)
}

// seeEmptyMethodOfAService completes the Raft, and tests a service whose PutAppend is not written yet.
func seeEmptyMethodOfAService(t *testing.T, tb *tab) {
	tb.writeRaft("", "", "")
	const head = "PutAppend(key, value, op string) {"
	tb.writeFiles("kvraft/", goFiles(t, "../../raft/lab/service/kvraft"), "tabraft/raft/lab/textbook", "myraft",
		head, head+"\n}\n\nfunc (ck *Clerk) unused(key, value, op string) {")
	tb.find(".chapters").button("Database").click()
	must.Succeed(t, tb.evalWithin(labBuildTimeout, `lab.run("Basic4A", 3000003).then(() => 0)`, nil))
	note := tb.find("#test-Basic4A .course").within(labBuildTimeout).wantText("was called, and it only returns")
	if !strings.Contains(note, "(*Clerk).PutAppend at client.go:") {
		t.Errorf("the report is %q", note)
	}
}
