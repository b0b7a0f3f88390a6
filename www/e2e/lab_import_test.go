package e2e

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// The lab copes with common habits: pressing Ctrl-S, pasting code from documents, and dropping the course's raft.go
// onto a lab with nine gaps. If an action has no effect, the lab says why.
func TestLabHandlesCommonEditingHabits(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	tb := startBrowser(t, browserOptions{}).openLab(staticFiles(t))
	seeWhyNothingHappens(t, tb)

	tb.eval(`addEventListener("keydown", (event) => (window.lastKey = event), { capture: true })`, nil)
	tb.pressWithControl("s")
	var dialog bool
	tb.eval("!lastKey.defaultPrevented", &dialog)
	tb.find(labNotice).wantText("saved in this browser")
	if dialog {
		t.Error("Ctrl-S also opens the browser's dialog")
	}

	tb.eval(`(() => {
		const { name, text } = lab.files().find(({ text }) => text.includes("return rf\n"));
		window.typed = text;
		lab.write(name, text.replace("return rf\n", "ok\u00a0：= “ok”；_\u200b = ok\n\treturn rf\n"));
	})()`, nil)
	tb.find(".problems").wantText("Chinese, Japanese or Korean keyboard")
	tb.find(".problems").button("Replace with ASCII").nth(0).click()
	var problems string
	const build = `lab.build().then((problems) => problems.map(({ message }) => message).join())`
	must.Succeed(t, tb.evalWithin(labBuildTimeout, build, &problems))
	if problems != "" {
		t.Errorf("the fixed code has the problems %s", problems)
	}

	raft, err := os.ReadFile("../../raft/lab/skeleton/raft.go")
	must.Succeed(t, err)
	// The user pastes a complete Raft into one of the files.
	var name string
	tb.eval(`(window.mine = lab.files().find(({ text }) => text.includes("func Make("))).name`, &name)
	tb.openFile(name)
	tb.eval(`void lab.write(mine.name, lab.files().map(({ text }) => text).join("\n"))`, nil)
	tb.find(labNotice).wantText("is a complete Raft")
	tb.eval(`lab.write(mine.name, mine.text); 0`, nil)
	tb.find(labNotice).wantCount(0)
	tb.writeFiles("kvraft/", map[string]string{"server.go": "package kvraft // my work\n"})
	tb.dropFile("client.go", []byte("package kvraft\n")) // a browser does not tell the folder of a single file
	waitTrue(t, tb, "the file to be in the folder of its package", loadTimeout,
		`lab.files().map(({ name }) => name).filter((name) => name.endsWith("client.go")).join() === "kvraft/client.go"`)
	course := strings.NewReplacer(`"tabraft/raft/lab/labrpc"`, `"6.5840/labrpc"`, "pause()", "").Replace(string(raft))
	var notice string
	tb.eval(fmt.Sprintf(`(() => {
		const data = new DataTransfer();
		data.items.add(new File([%q], "raft.go"));
		document.dispatchEvent(new DragEvent("drop", { dataTransfer: data }));
		return document.querySelector(".notice-line").innerText;
	})()`, course), &notice)
	if !strings.Contains(notice, "Opening raft.go") {
		t.Errorf("during the import, the notice is %q", notice)
	}
	tb.find(labNotice).wantText("raft.go is a complete Raft")
	tb.find(labNotice).button("Replace the other files").click()
	tb.find(labNotice).wantText("This is raft.go. Your previous work is under File")
	const hasService = `lab.save().includes("// my work")`
	waitTrue(t, tb, "the service to stay beside the new Raft", loadTimeout, hasService)
	tb.find(labNotice).button("Remove them").click()
	waitTrue(t, tb, "the service to be removed", loadTimeout, "!"+hasService)
	must.Succeed(t, tb.evalWithin(labBuildTimeout, build, &problems))
	if problems != "" {
		t.Errorf("the course's raft.go has the problems %s", problems)
	}
	importBesideOldService(t, tb, course)
}

// seeWhyNothingHappens opens a saved file and a damaged link, and asks to run code that does not compile in tabs.
func seeWhyNothingHappens(t *testing.T, tb *tab) {
	var saved string
	tb.eval(`lab.save()`, &saved)
	tb.dropFile("myraft.txtar", []byte(saved))
	tb.find(labNotice).wantText("no test results, so run the tests again")

	link := tb.copyLink()
	tb.leaveBy(fmt.Sprintf(`location.assign(%q)`, link[:len(link)/2]))
	tb.find(labNotice).wantText("cannot be opened: no Raft can be read from it")
	waitTrue(t, tb, "the address without the link", spreadTimeout, `!location.hash.includes("work=")`)

	tb.eval(`lab.write("typo.go", "package raft\n\nvar _ = null\n")`, nil)
	tb.find(".problems").within(labBuildTimeout).wantText("typo.go")
	tb.chooseInHeader("More", "Run it in tabs")
	tb.find(labNotice).wantText("cannot run in tabs, because it does not compile")
	tb.eval(`lab.write("typo.go", "package raft\n")`, nil)
}

// importBesideOldService imports a checkout while the student has a service that does not fit the new Raft. The page
// shows the Raft beside part A and compiles it, and the old service keeps the package that it imports.
func importBesideOldService(t *testing.T, tb *tab, raft string) {
	tb.writeFiles("", map[string]string{
		"kvraft1/server.go": "package kvraft\n\nimport (\n\traft \"myraft\"\n\t_ \"myraft/kvsrv1/rpc\"\n)\n\n" +
			"var _ = raft.Gone\n",
		"kvsrv1/rpc/rpc.go": "package rpc\n",
		"unused/unused.go":  "package unused\n",
	})
	tb.find(".parts .segments").button("Part C").click()
	tb.dropFile("course.zip", sample.Files{
		"src/go.mod": "module 6.5840\n", "src/raft/consensus.go": raft, "src/raft/aid.go": "package raft\n",
	}.Zip(t))
	tb.waitFiles("aid.go consensus.go persister.go kvraft1/server.go kvsrv1/rpc/rpc.go")
	tb.find(".files [aria-selected=true]").wantText("consensus.go")
	tb.find(".start .run").wantText("Run part A")
	var problems []object
	must.Succeed(t, tb.evalWithin(labBuildTimeout, "lab.build()", &problems))
	if len(problems) > 0 {
		t.Errorf("the imported Raft has the problems %v", problems)
	}
}
