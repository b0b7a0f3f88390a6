package e2e

import (
	"testing"

	"tabraft/raft/testkit/tier"
)

// In Firefox the lab's page runs tests in its Workers. The textbook's Raft passes, and the report
// about a Raft that panics names the file.
func TestFirefoxLab(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	s := newStudent(t)
	url, _ := startLab(t, s.folder)
	tb := startFirefox(t).open(url + "lab/")
	at := tb.waitBuilt("")
	for _, test := range []string{"InitialElection2A", "BasicAgree2B", "Persist12C", "SnapshotBasic2D"} {
		if r := tb.runLabTest(test); r.State != "passed" {
			t.Errorf("%s %s: %s\n%s", test, r.State, r.Line, r.Report)
		}
	}
	s.patch("apply.go", "rf.log[rf.lastApplied-rf.snapshotIndex].Command", "rf.log[rf.lastApplied].Command")
	tb.waitBuilt(at)
	r := tb.runLabTest("SnapshotBasic2D")
	if r.State != "failed" || !contains(r.Report, "index out of range") || !contains(r.Line, "apply.go") {
		t.Errorf("a Raft that panics %s: %s\n%s", r.State, r.Line, r.Report)
	}
	for _, m := range tb.messages() {
		if m.Level == "error" || m.Level == "warn" {
			t.Errorf("console: %v", m)
		}
	}
}

// WebDriver's codes for special keys.
const (
	foxTabKey  = "\uE004"
	foxEnter   = "\uE006"
	foxControl = "\uE009"
	foxAlt     = "\uE00A"
	foxEnd     = "\uE010"
	foxLeft    = "\uE012"
	foxF12     = "\uE03C"
)

// pressWith types keys while it holds a modifier, which may be "".
func (tb *firefoxTab) pressWith(modifier, keys string) {
	tb.t.Helper()
	var actions []object
	act := func(kind, keys string) {
		for _, key := range keys {
			actions = append(actions, object{"type": kind, "value": string(key)})
		}
	}
	act("keyDown", modifier)
	for _, key := range keys {
		act("keyDown", string(key))
		act("keyUp", string(key))
	}
	act("keyUp", modifier)
	tb.perform(object{"type": "key", "id": "keys", "actions": actions})
}

// Firefox handles the selection in a shadow root differently, and has its own use for some of the editor's keys.
func TestFirefoxEditor(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	tb := startFirefox(t).open(staticFiles(t) + "lab/")
	wait := func(selector, text string) {
		t.Helper()
		tb.inEditor(selector).having(text).within(labBuildTimeout).wantVisible()
	}
	waitTrue(t, tb, "the student's files", loadTimeout, "window.lab !== undefined")
	tb.pressWith(foxControl, foxEnd)
	tb.pressWith("", "func (rf *Raft) edited() {"+foxEnter+"_=rf.lastI")
	tb.pressWith(foxControl, " ")
	wait(completionList, "lastIndex")
	tb.eval(`new Promise((resolve) => setTimeout(resolve, 100))`, nil) // see the comment on tab.accept
	tb.pressWith("", foxTabKey+foxLeft+foxLeft+foxLeft+foxF12)
	wait(".cm-activeLine", "func (rf *Raft) lastIndex()")
	tb.pressWith(foxAlt, foxLeft)
	tb.pressWith(foxControl, "s")
	wait(".cm-activeLine", "_ = rf.lastIndex()")
	// The editor is updated while the description is pending, as happens when a compilation ends at that moment.
	tb.eval(`(() => {
		const { view } = `+editorRoot+`.querySelector(".cm-content").cmTile, post = Worker.prototype.postMessage;
		Worker.prototype.postMessage = function (message, ...rest) {
			if (message?.request?.includes?.('"kind":"describe"')) view.dispatch({});
			post.call(this, message, ...rest);
		};
	})()`, nil)
	tb.pressWith(foxControl, "ki")
	wait(".about", "lastIndex() int")
	tb.pressWith("", foxEnd+"+max(")
	wait(".about b", "x T")
	tb.pressWith("", "rf.votedfor)")
	tb.find(".problems").within(labBuildTimeout).wantText("Did you mean rf.votedFor?")
	tb.pressWith(foxControl, ".")
	wait(".cm-activeLine", "_ = rf.lastIndex()+max(rf.votedFor)")
}
