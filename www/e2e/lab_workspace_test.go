package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// A student starts from the skeleton, manages files and names, passes part A, breaks it, and reverts that change.
func TestLabFromTheSkeleton(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	tb := startBrowser(t, browserOptions{}).openLab(staticFiles(t))
	tb.eval(`void (navigator.storage.persist = async () => (window.asked = true))`, nil)
	tb.fileMenu("the course's empty skeleton")
	const skeleton = "raft.go util.go persister.go"
	tb.waitFiles(skeleton)
	waitTrue(t, tb, "the request for persistent storage", loadTimeout, `window.asked === true`)
	tb.find(".task ol").wantText("grant at most one vote per term")
	waitTrue(t, tb, "only the rules of part A", loadTimeout, `(({ innerText }) =>
		innerText.includes("Send heartbeats") && !innerText.includes("snapshot"))(document.querySelector(".task"))`)
	wantReadable(t, tb, "lab, skeleton")

	const width = `document.querySelector(".write").offsetWidth`
	tb.eval(`window.before = `+width, nil)
	tb.tabTo(tb.find(".divider"))
	tb.shortcut(0, "ArrowLeft", "ArrowLeft", 37)
	waitTrue(t, tb, "the divider to move", loadTimeout, width+` < before`)

	// Only Enter runs an item of the menu, here its first.
	tb.tabTo(tb.find(".file-menu").button("File"))
	for _, key := range []string{"a", "End", "ArrowDown", "t", "End", "Home"} {
		tb.shortcut(0, key, key, 0)
	}
	tb.press("\rUtil\r")
	tb.find(".ask-name").wantText("util.go exists already")
	tb.press("2\r")
	tb.waitFiles(skeleton + " Util2.go")
	tb.fileMenu("Rename Util2.go")
	tb.press("edited\r")
	tb.waitFiles(skeleton + " edited.go")

	tb.edit("func (rf *Raft) id(me int) int {\n\t// A comment.\n\tsum := me‸\n}")
	tb.press("\rreturn sum + rf.me")
	tb.waitEdited("sum := me\n\treturn sum + rf.me\n}")
	tb.shortcut(0, "F2", "F2", 113)
	tb.press("self\r")
	tb.waitEdited("sum := me\n\treturn sum + rf.self\n}")
	tb.edit("func (rf *Raft) id(self int) int { return self + rf.self + se‸lf }")
	tb.shortcut(shift, "F12", "F12", 123)
	tb.find(".file-search").wantText("3 references in 1 file")
	tb.fileMenu("Delete edited.go")
	tb.waitFiles(skeleton)
	tb.waitVersion("before edited.go was deleted")

	dropped := filepath.Join(t.TempDir(), "extra.go")
	must.Succeed(t, os.WriteFile(dropped, []byte("package raft\n\nfunc dropped() {}\n"), 0o600))
	tb.dropPath(dropped)
	tb.find(labNotice).wantText("Imported extra.go.")
	tb.waitFiles(skeleton + " extra.go")
	waitTrue(t, tb, "one copy of the dropped text", loadTimeout, `lab.save().split("dropped()").length === 2`)
	revertBreakingChange(t, tb)
}

func revertBreakingChange(t *testing.T, tb *tab) {
	textbook := goFiles(t, "../../raft/lab/textbook")
	delete(textbook, "persister.go")
	tb.writeFiles("", map[string]string{"util.go": editedHeader})
	tb.writeFiles("", textbook, "package textbook", "package raft")
	tb.setSeed(1)
	tb.find(".controls").button("Run part A").click()
	tb.find(".summary").within(labBuildTimeout).wantText("3 of 3 tests passed.")
	tb.waitVersion("when part A passed")

	tb.eval(`void (window.passed = lab.save())`, nil)
	tb.writeFiles("", textbook, "package textbook", "package raft", `"Raft.RequestVote"`, `"Raft.Vote"`)
	tb.eval(`lab.write("later.go", "package raft\n")`, nil)
	must.Succeed(t, tb.evalWithin(labBuildTimeout, `lab.run("InitialElection2A", 1).then(() => 0)`, nil))
	tb.find(".since-passed").wantText("Part A passed on")
	tb.find(".since-passed").button("Show the changes").click()
	tb.find("dialog.changes").wantText("later.go (new)")
	revertFirstChange(tb)
	waitTrue(t, tb, "the first change to be reverted", loadTimeout,
		`lab.save() === passed + "-- later.go --\npackage raft\n"`)
}
