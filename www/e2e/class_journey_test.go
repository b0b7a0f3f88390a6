package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"

	"tabraft/raft/testkit/tier"
)

// clickText clicks, with the mouse, the visible element that matches a selector and whose text begins with the given
// one.
func (tb *tab) clickText(selector, text string) {
	tb.t.Helper()
	tb.waitClickable(selector, text)
	clickOn(tb.t, tb, firstWithText(selector, text), tb.clickAt)
}

// firstWithText returns an expression that finds the element of clickText, also after it has been redrawn.
func firstWithText(selector, text string) string {
	return fmt.Sprintf(`[...document.querySelectorAll(%q)]
		.find((e) => e.checkVisibility() && !e.disabled && e.textContent.trim().startsWith(%q))`, selector, text)
}

// waitClickable waits until there is such an element, and nothing covers it. It returns a selector for it alone.
func (tb *tab) waitClickable(selector, text string) string {
	tb.t.Helper()
	waitTrue(tb.t, tb, fmt.Sprintf("%q to be clickable", text), labBuildTimeout, fmt.Sprintf(`(() => {
		for (const old of document.querySelectorAll("[data-click]")) old.removeAttribute("data-click");
		const found = %s;
		if (!found) return "there is none";
		found.scrollIntoView({ block: "nearest" });
		const box = found.getBoundingClientRect();
		const top = document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2);
		return found.contains(top) ? found.toggleAttribute("data-click", true) : "covered by " + top?.outerHTML;
	})()`, firstWithText(selector, text)))
	return "[data-click]"
}

// chooseActivity selects an activity on the teacher's page with the arrow keys. name is the beginning of its name.
func (tb *tab) chooseActivity(name string) {
	tb.t.Helper()
	waitText(tb.t, tb, ".send", "Send everyone", loadTimeout)
	tb.clickText(".activities label", "Next activity")
	var index int
	tb.eval(fmt.Sprintf(`[...document.activeElement.options].findIndex(({ text }) => text.startsWith(%q))`, name), &index)
	if index < 0 {
		tb.t.Fatalf("there is no activity %q", name)
	}
	tb.press(kb.End + kb.Home + strings.Repeat(kb.ArrowDown, index))
}

// wantPrimary waits until the teacher's page has exactly one primary button, with this text.
func wantPrimary(t *testing.T, teacher *tab, text string) {
	t.Helper()
	waitTrue(t, teacher, "the primary button "+text, loadTimeout, fmt.Sprintf(`((texts) => texts === %q || texts)(
		[...document.querySelectorAll(".primary")].filter((e) => e.checkVisibility()).map((e) => e.textContent).join())`,
		text))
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
	code := waitText(t, teacher, ".letters", " ", loadTimeout)
	wantPrimary(t, teacher, "Open the projector")
	projector := b.adopt(newTab(t, b.pages, func() { teacher.clickText(".primary", "Open the projector") }))
	waitText(t, projector, ".letters", code, loadTimeout)

	student := b.openAs(s.url + "join/")
	student.clickText("main input", "")
	student.press(code + kb.Enter)
	student.clickText(".class-name input", "")
	student.press("Zoe" + kb.Enter)
	waitText(t, teacher, "class-board tbody", "Zoe", spreadTimeout)
	wantAddressOnOneLine(t, teacher)
	wantAddressOnOneLine(t, projector)

	// A lesson, and its poll.
	teacher.front()
	wantPrimary(t, teacher, "Send everyone to lesson 2")
	teacher.clickText(".primary", "Send everyone")
	waitText(t, student, ".which", "Lesson 2", loadTimeout)
	teacher.clickText(".activities button", "Start a poll")
	student.clickText(".class-ask button", "Two")
	waitText(t, teacher, ".answers", "1 of 1 answered", spreadTimeout)
	wantPrimary(t, teacher, "Show the answer")
	teacher.clickText(".primary", "Show the answer")
	for _, page := range []*tab{teacher, projector, student} {
		waitText(t, page, ":is(.answers, .content, .class-ask) [data-right]", "Two", spreadTimeout)
	}
	wantPrimary(t, teacher, "Send everyone to lesson 3")

	// The lab. Sending the class there also closes the poll on the student's page.
	teacher.chooseActivity("Gap 1:")
	teacher.clickText(".primary", "Send everyone to gap 1")
	waitText(t, student, ".path", "Gap 1: When to vote", loadTimeout)
	waitText(t, teacher, "class-board", "Nobody needs help", spreadTimeout)
	student.clickText("lab-tests .run", "Check gap 1")
	waitText(t, teacher, ".problems", "InitialElection fails", labBuildTimeout)
	waitText(t, teacher, ".problems", "Gap 1 is not filled in yet", spreadTimeout)
	waitText(t, teacher, "class-board tbody", "0 of 28", spreadTimeout)
	if shown := waitText(t, projector, "main", "0 of 1 finished gap 1", spreadTimeout); contains(shown, "Zoe") {
		t.Errorf("the projector shows a name: %q", shown)
	}
	wantReadable(t, teacher, "class, help")
	teacher.clickText(".problems button", "Zoe")
	waitText(t, teacher, "dialog.student", "Gap 1 is not filled in yet", spreadTimeout)
	wantReadable(t, teacher, "class, details")
	teacher.clickText("dialog.student button", "✕")

	// What the student has typed survives a part, a lesson and the return to the gap.
	const typed = "// my own idea"
	student.clickText("code-editor .code", "")
	student.press(kb.End + typed)
	for _, step := range []struct{ choice, label, part, shows string }{
		{"Part B", "part B", ".path", "Gap 4"},
		{"Lesson 6", "lesson 6", ".which", "Lesson 6"},
		{"Gap 1:", "gap 1", ".path", "Gap 1"},
	} {
		teacher.chooseActivity(step.choice)
		teacher.clickText(".primary", "Send everyone to "+step.label)
		waitText(t, student, step.part, step.shows, loadTimeout)
	}
	waitTrue(t, student, "the student's comment", spreadTimeout,
		fmt.Sprintf("%s.textContent.includes(%q)", editorRoot, typed))
}
