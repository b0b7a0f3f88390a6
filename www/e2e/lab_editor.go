package e2e

import (
	"fmt"
	"strings"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp/kb"
)

// lab_editor.go: the lab's editor, and the keyboard.

// The modifier keys of the DevTools protocol.
const (
	alt   = 1
	ctrl  = 2
	shift = 8
)

const (
	editorRoot     = `document.querySelector("code-editor .code").shadowRoot`
	completionList = ".cm-tooltip-autocomplete:not(.cm-tooltip-autocomplete-disabled) [aria-selected]"
	editedHeader   = "package raft\n\n"
)

// inEditor returns the element of the editor's shadow root that matches a CSS selector.
func (p *pageAPI) inEditor(css string) locator { return p.find("code-editor .code").find(css) }

// waitInEditor waits until an element in the editor contains a text.
func (tb *tab) waitInEditor(selector, text string) {
	tb.t.Helper()
	tb.inEditor(selector).having(text).wantVisible()
}

// openFile shows a file in the editor, and leaves the focus there.
func (p *pageAPI) openFile(name string) {
	p.t.Helper()
	// At a gap, the editor shows only the open file's tab, which unfolds the others.
	if p.find("[data-one-file] .files:not(.unfolded)").count() > 0 {
		p.find(".files [aria-selected=true]").click()
	}
	p.find(".files").button(name).click()
}

// edit writes code to edited.go and opens that file. The character ‸ in code marks where the cursor goes.
func (tb *tab) edit(code string) {
	tb.t.Helper()
	before, after, _ := strings.Cut(code, "‸")
	tb.writeFiles("", map[string]string{"edited.go": editedHeader + before + after + "\n"})
	tb.openFile("edited.go")
	tb.shortcut(ctrl, "End", "End", 35)
	for range after + "\n" {
		tb.shortcut(0, "ArrowLeft", "ArrowLeft", 37)
	}
}

func (tb *tab) waitEdited(text string) {
	tb.t.Helper()
	waitFor(tb.t, fmt.Sprintf("edited.go to contain %q", text), loadTimeout, func() error {
		var is string
		err := tb.tryEval(`lab.files().find(({ name }) => name === "edited.go").text`, &is)
		if err == nil && !strings.Contains(is, text) {
			err = fmt.Errorf("it is:\n%s", is)
		}
		return err
	})
}

// pasteIntoEditor replaces the text of the open file.
func (tb *tab) pasteIntoEditor(text string) {
	tb.t.Helper()
	tb.find("code-editor .code").click()
	tb.shortcut(ctrl, "a", "KeyA", 'A')
	mustCall(tb, input.InsertText, input.InsertTextParams{Text: text})
}

// shortcut presses a key combination that inserts no text.
func (tb *tab) shortcut(modifiers int64, key, code string, keyCode int64) {
	mustCall(tb, input.DispatchKeyEvent, input.DispatchKeyEventParams{
		Type: kb.KeyDown, Modifiers: modifiers, Key: key, Code: code, WindowsVirtualKeyCode: keyCode,
	})
}

func (tb *tab) pressCtrlEnter() {
	tb.shortcut(ctrl, "Enter", "Enter", 13)
}

// pressTab moves the focus to the next control.
func (tb *tab) pressTab() {
	tb.t.Helper()
	var isInEditor bool
	tb.eval(`!!document.activeElement.closest("code-editor .code")`, &isInEditor)
	if isInEditor {
		tb.press(kb.Escape) // otherwise Tab indents
	}
	tb.press(kb.Tab)
}

// tabTo presses Tab until an element has the focus.
func (tb *tab) tabTo(target locator) {
	tb.t.Helper()
	const maxPresses = 200
	target.wantVisible()
	for range maxPresses {
		if found, err := target.look("read"); err == nil && found.HasFocus {
			return
		}
		tb.pressTab()
	}
	tb.t.Fatalf("the Tab key does not reach %v", target)
}
