package e2e

import (
	"fmt"
	"testing"

	"github.com/chromedp/cdproto/input"

	"tabraft/raft/testkit/tier"
)

// accept waits until the wanted completion is selected, and then presses a key. It pauses first, because CodeMirror
// ignores keys for a moment after the list opens, so that fast typing accepts nothing by accident.
func (tb *tab) accept(completion, key string, keyCode int64) {
	tb.t.Helper()
	tb.waitInEditor(completionList, completion)
	tb.eval(`new Promise((resolve) => setTimeout(resolve, 100))`, nil)
	tb.shortcut(0, key, key, keyCode)
}

// mouseAt sends a mouse event to the middle of a word in the line of the cursor.
func (tb *tab) mouseAt(word string, event input.DispatchMouseEventParams) {
	tb.t.Helper()
	var at struct{ X, Y float64 }
	tb.eval(fmt.Sprintf(`(() => {
		const texts = document.createTreeWalker(%s.querySelector(".cm-activeLine"), NodeFilter.SHOW_TEXT), word = %q;
		while (texts.nextNode() && !texts.currentNode.data.includes(word));
		const range = new Range(), start = texts.currentNode.data.indexOf(word);
		range.setStart(texts.currentNode, start);
		range.setEnd(texts.currentNode, start + word.length);
		const { x, y, width, height } = range.getBoundingClientRect();
		return { x: x + width / 2, y: y + height / 2 };
	})()`, editorRoot, word), &at)
	event.X, event.Y = at.X, at.Y
	mustCall(tb, input.DispatchMouseEvent, event)
}

func TestEditorUnderstandsGo(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	tb := startBrowser(t, browserOptions{}).openLab(staticFiles(t))
	const method = "func (rf *Raft) edited() {\n\t"

	// The language service is still loading, so the list has to open later, without another key.
	tb.edit(method + "‸")
	tb.press("rf.curr")
	tb.waitInEditor(completionList, "currentTerm")

	// Test completion in a function that lacks its closing brace.
	tb.edit(method + "‸")
	tb.shortcut(ctrl, " ", "Space", 32)
	tb.waitInEditor(completionList, "rf")
	tb.press("rf.vot")
	tb.accept("votedFor", "Enter", 13)
	tb.press(" = 1; time.Slee")
	tb.waitInEditor(".cm-completionInfo", "Sleep pauses")
	tb.accept("Sleep", "Tab", 9)
	tb.waitInEditor(".about b", "d time.Duration") // the completion has inserted the call's parentheses
	tb.press("1); return")
	tb.accept("return", "Enter", 13) // the word is complete, so Enter starts a new line
	tb.waitEdited("import \"time\"\n\n" + method + "rf.votedFor = 1; time.Sleep(1); return\n\t\n")

	// The editor closes brackets automatically, but a student may also type the closing bracket.
	tb.edit(method + "‸\n}")
	tb.press("go func() {\rprintln(\"(\")\r}()\rrf.mu.Lo")
	tb.accept("Lock", "Tab", 9)
	tb.waitEdited(method + "go func() {\n\t\tprintln(\"(\")\n\t}()\n\trf.mu.Lock()\n}\n")

	tb.edit(method + "switch {\n\tcase true:\n\t\t‸\n\t}\n}")
	tb.press("default:")
	tb.waitEdited("\tcase true:\n\tdefault:\n")

	// Test hover, and "go to definition" by mouse and by keyboard.
	tb.edit(method + "rf.votedFor = rf.last‸Index()\n}")
	tb.mouseAt("votedFor", input.DispatchMouseEventParams{Type: input.DispatchMouseEventTypeMouseMoved})
	tb.waitInEditor(".about", "field votedFor int")
	click := input.DispatchMouseEventParams{
		Type: input.DispatchMouseEventTypeMousePressed, Button: "left", ClickCount: 1, Modifiers: ctrl,
	}
	tb.mouseAt("votedFor", click)
	click.Type = input.DispatchMouseEventTypeMouseReleased
	mustCall(tb, input.DispatchMouseEvent, click)
	tb.find(".files [aria-selected=true]").wantText("raft.go")
	tb.waitInEditor(".cm-activeLine", "votedFor ")
	tb.edit(method + "rf.votedFor = rf.last‸Index()\n}")
	tb.shortcut(0, "F12", "F12", 123)
	tb.waitInEditor(".cm-activeLine", "func (rf *Raft) lastIndex()")
	tb.shortcut(alt, "ArrowLeft", "ArrowLeft", 37)
	tb.waitInEditor(".cm-activeLine", "rf.votedFor = rf.lastIndex()")

	// Typing continues in the editor after "Go to line".
	tb.edit("// first\n// second‸")
	tb.shortcut(ctrl, "g", "KeyG", 71)
	tb.waitInEditor(".cm-dialog", "Go to line")
	tb.press("3")
	tb.shortcut(0, "Enter", "Enter", 13)
	tb.press("// 0 ")
	tb.waitEdited("// 0 // first")

	// gofmt keeps the cursor position, and is a single undo step.
	tb.edit("func f( ){\nx:=1\n_=x+1‸0\n      }")
	tb.shortcut(shift|alt, "F", "KeyF", 70)
	tb.waitEdited("func f() {\n\tx := 1\n\t_ = x + 10\n}")
	tb.press("2")
	tb.waitEdited("x + 120")
	tb.shortcut(ctrl, "z", "KeyZ", 90)
	tb.shortcut(ctrl, "z", "KeyZ", 90)
	tb.waitEdited("func f( ){\nx:=1\n_=x+10\n      }")
	tb.shortcut(ctrl, "s", "KeyS", 83)
	tb.waitEdited("x := 1")
	tb.press("+)")
	tb.find(".compiler").button("Format").click()
	tb.find(labNotice).wantText("edited.go cannot be formatted because of a syntax error in line 5")

	tb.edit("import \"fmt\"\n\nvar _ = time.Now‸")
	tb.shortcut(ctrl, "s", "KeyS", 83)
	tb.waitEdited(editedHeader + "import \"time\"\n\nvar _ = time.Now\n")

	tb.edit(method + "rf.votedfor = 1\n\trf.curentTerm = 1‸\n}")
	tb.find(".problems").wantText("Did you mean rf.currentTerm?")
	tb.shortcut(ctrl, ".", "Period", 190)
	tb.find(".problems").button("Correct it").click()
	tb.waitEdited("rf.votedFor = 1\n\trf.currentTerm = 1")

	tb.find("code-editor .code").wantFocus()
	tb.shortcut(0, "F1", "F1", 112)
	tb.find(".editor-keys").wantText("Go to the definition")
	tb.find(".editor-keys").button("✕").click()

	tb.shortcut(ctrl|shift, "F", "KeyF", 70)
	tb.press("func (rf *raft) upto")
	tb.find(".file-search").wantText("1 line in 1 file")
	wantReadable(t, tb, "lab, search")
	tb.shortcut(0, "Enter", "Enter", 13)
	tb.waitInEditor(".cm-activeLine", "func (rf *Raft) upToDate(")

	// The lab's precompiled base program contains the reference Raft, but the editor's completion data must not reveal
	// that solution.
	waitTrue(t, tb, "the outlines to be without solutions", loadTimeout, `(async () => {
		const outlines = await (await fetch(document.querySelector("meta[name=lab-outlines]").content)).json();
		return !/textbook|kvraft|harness/.test(Object.keys(outlines).join());
	})()`)

	typeAtAnEmptyGapOfTheDatabase(t, tb)

	// A run closes the list, which would cover its results.
	tb.edit(method + "rf.votedFor = ‸\n}")
	tb.press("nobody")
	tb.waitInEditor(completionList, "nobody")
	tb.pressCtrlEnter()
	tb.inEditor(completionList).wantCount(0)
}

// typeAtAnEmptyGapOfTheDatabase opens the database while no gap is solved, types there, and returns to the Raft.
func typeAtAnEmptyGapOfTheDatabase(t *testing.T, tb *tab) {
	tb.openPart("Database")
	tb.find(".path .warning").wantText("your Raft has 9 unsolved gaps")
	tb.find("code-editor .code").wantFocus()
	tb.press("// typed")
	tb.waitWord("typed")
	tb.find(".files [aria-selected=true]").click() // unfolds the other files
	var got struct {
		Indented bool
		Tabs     string
	}
	tb.eval(`({
		indented: lab.files().some(({ text }) => text.includes("\n\t// typed\n")),
		tabs: document.querySelector(".files").innerText,
	})`, &got)
	if !got.Indented || !contains(got.Tabs, "client.go") || contains(got.Tabs, "election.go") {
		t.Errorf("want indented code and only the database's files, got %+v", got)
	}
	tb.find(".chapters").button("Raft").click()
}
