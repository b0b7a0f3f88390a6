package e2e

import (
	"fmt"
	"testing"

	"github.com/chromedp/cdproto/emulation"

	"tabraft/raft/testkit/tier"
)

// In a narrow window, the task, the gap and its button are in view together, and the code does not scroll sideways. A
// phone says that it is read-only, and a screen that becomes wider can edit without a reload.
func TestLabOnSmallScreens(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	tb := startBrowser(t, browserOptions{}).openLab(staticFiles(t))
	for _, size := range [][2]int64{{683, 768}, {960, 1000}} {
		tb.view(size[0], size[1], "light")
		tb.find(".gaps").button("1").click()
		waitTrue(t, tb, fmt.Sprintf("the gap in view in %v", size), spreadTimeout, `(() => {
			const editor = document.querySelector("code-editor .code").shadowRoot;
			const { scrollWidth, clientWidth } = editor.querySelector(".cm-scroller");
			if (scrollWidth > clientWidth) return "the code scrolls sideways";
			const parts = [".path strong", ".start .run"].map((selector) => document.querySelector(selector));
			return [...parts, editor.querySelector(".cm-activeLine")].find((part) => {
				const { top, bottom } = part.getBoundingClientRect();
				return top < 0 || bottom > innerHeight;
			})?.textContent ?? true;
		})()`)
	}

	mustCall(tb, emulation.SetTouchEmulationEnabled, emulation.SetTouchEmulationEnabledParams{Enabled: true})
	const isEditable = `document.querySelector("code-editor .code").shadowRoot
		.querySelector(".cm-content").isContentEditable`
	const hasNote = `document.querySelector("code-editor").innerText.includes("read-only")`
	tb.view(390, 844, "light")
	tb.leaveBy(`delete window.lab, location.reload()`)
	tb.waitLab()
	waitTrue(t, tb, "a read-only editor that says so", spreadTimeout, "!"+isEditable+" && "+hasNote)
	wantInside(t, tb, "lab, read-only", views[0])
	tb.view(744, 1133, "light")
	waitTrue(t, tb, "an editor on a small tablet", spreadTimeout, isEditable+" && !"+hasNote)
	tb.find(".gaps").button("1").click()
	tb.press("typed")
	waitTrue(t, tb, "the text in the gap", spreadTimeout, `lab.save().includes("grant := typed")`)

	// This wrong answer passes the first test, whose tick must not be all that is in view.
	tb.view(683, 768, "light")
	tb.eval(`lab.files().forEach(({ name, text }) => lab.write(name, text.replace(":= typed", ":= true")))`, nil)
	tb.find(".start").button("Check gap 1").click()
	const showsVerdict = `(() => {
		const summary = document.querySelector(".start .summary"), { width, bottom } = summary.getBoundingClientRect();
		return summary.textContent.includes("cases fail") && width > 100 && bottom < innerHeight;
	})()`
	waitTrue(t, tb, "the verdict beside the button", labBuildTimeout, showsVerdict)

	// In a lower window, the verdict is below the edge until a run starts.
	tb.view(683, 450, "light")
	tb.inEditor(".cm-activeLine").click()
	tb.eval(`scrollTo(0, 0)`, nil)
	waitTrue(t, tb, "the verdict out of view", spreadTimeout, "!"+showsVerdict)
	tb.shortcut(ctrl, "Enter", "Enter", 13)
	waitTrue(t, tb, "the verdict after Ctrl-Enter", labBuildTimeout, showsVerdict)

	tb.repeatTests("Repeat part A", 1000)
	tb.find(".start").button("Stop").click()
	tb.find(".start .run").within(labBuildTimeout).wantFocus()
}
