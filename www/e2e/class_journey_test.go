package e2e

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp/kb"

	"tabraft/raft/testkit/tier"
)

// wantPrimary waits until the teacher's page has exactly one primary button, with this text.
func wantPrimary(t *testing.T, teacher *tab, text string) {
	t.Helper()
	waitFor(t, "the primary button "+text, loadTimeout, func() error {
		shown, err := teacher.find(".primary").tryText()
		if err == nil && shown != text {
			err = fmt.Errorf("it is %q", shown)
		}
		return err
	})
}

// wantAddressOnOneLine fails the test unless the whole address to type is visible on one line, at every width.
func wantAddressOnOneLine(t *testing.T, tb *tab) {
	t.Helper()
	for _, width := range []int64{390, 1024, 1920} {
		tb.view(width, 768, "light")
		waitTrue(t, tb, "the address to fit one line", spreadTimeout, `(() => {
			const address = document.querySelector(".address"), range = document.createRange();
			range.selectNodeContents(address);
			const lines = range.getClientRects();
			return lines.length === 1 && lines[0].width <= address.parentElement.clientWidth + 1;
		})()`)
	}
	tb.view(windowWidth, windowHeight, "light")
}

// A teacher goes from an empty class through a lesson and a poll to the lab, and sees a student's failing test. The
// teacher and the student use only clicks and keys, and the test reads only what their pages show.
func TestTeachersJourney(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	s := startServer(t)
	b := startBrowser(t, browserOptions{})
	teacher := b.open(s.url + "class/")
	code := teacher.find(".letters").wantText(" ")
	wantPrimary(t, teacher, "Open the projector")
	projector := teacher.clickToOpen(teacher.find(".primary").named("Open the projector"))
	projector.find(".letters").wantText(code)

	student := b.openAs(s.url + "join/")
	student.find("main input").fill(code + kb.Enter)
	enterName(student, "Zoe")
	teacher.find("class-board tbody").wantText("Zoe")
	wantAddressOnOneLine(t, teacher)
	wantAddressOnOneLine(t, projector)

	// A lesson, and its poll.
	teacher.front()
	wantPrimary(t, teacher, "Send everyone to lesson 2")
	teacher.find(".primary").named("Send everyone").click()
	student.find(".which").wantText("Lesson 2")
	teacher.find(".activities").button("Start a poll").click()
	student.find(".class-ask").button("Two").click()
	teacher.find(".answers").wantText("1 of 1 answered")
	wantPrimary(t, teacher, "Show the answer")
	teacher.find(".primary").named("Show the answer").click()
	for _, page := range []*tab{teacher, projector, student} {
		page.find(":is(.answers, .content, .class-ask) [data-right]").wantText("Two")
	}
	wantPrimary(t, teacher, "Send everyone to lesson 3")

	// The lab. Sending the class there also closes the poll on the student's page.
	teacher.chooseActivity("Gap 1:")
	teacher.find(".primary").named("Send everyone to gap 1").click()
	student.find(".path").wantText("Gap 1: When to vote")
	teacher.find("class-board").wantText("Nobody needs help")
	student.find("lab-tests .run").named("Check gap 1").click()
	teacher.find(".problems").within(labBuildTimeout).wantText("InitialElection fails")
	teacher.find(".problems").wantText("Gap 1 is not filled in yet")
	teacher.find("class-board tbody").wantText("0 of 28")
	if shown := projector.find("main").wantText("0 of 1 finished gap 1"); contains(shown, "Zoe") {
		t.Errorf("the projector shows a name: %q", shown)
	}
	wantReadable(t, teacher, "class, help")
	teacher.find(".problems").button("Zoe").click()
	teacher.find("dialog.student").wantText("Gap 1 is not filled in yet")
	wantReadable(t, teacher, "class, details")
	teacher.find("dialog.student").button("✕").click()

	// What the student has typed survives a part, a lesson and the return to the gap.
	const typed = "// my own idea"
	student.find("code-editor .code").click()
	student.press(kb.End + typed)
	for _, step := range []struct{ choice, label, part, shows string }{
		{"Part B", "part B", ".path", "Gap 4"},
		{"Lesson 6", "lesson 6", ".which", "Lesson 6"},
		{"Gap 1:", "gap 1", ".path", "Gap 1"},
	} {
		teacher.chooseActivity(step.choice)
		teacher.find(".primary").named("Send everyone to " + step.label).click()
		student.find(step.part).wantText(step.shows)
	}
	student.waitInEditor(".cm-line", typed)
}
