package e2e

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// any_page.go: what the tests do and check on any page, beyond what a locator does.

// maxTabPresses bounds the number of controls that pressTabUntil passes.
const maxTabPresses = 100

// pressTabUntil presses Tab until an element that matches a CSS selector has the focus.
func pressTabUntil(t testing.TB, tb anyTab, css string) {
	t.Helper()
	for range maxTabPresses {
		var hasFocus bool
		tb.eval(fmt.Sprintf("document.activeElement.matches(%q)", css), &hasFocus)
		if hasFocus {
			return
		}
		tb.press(kb.Tab)
	}
	t.Fatalf("%v: Tab does not reach %s", tb, css)
}

// waitInSight waits until the center of every matching element is on screen and not covered.
func waitInSight(t *testing.T, tb *tab, selector string) {
	t.Helper()
	waitTrue(t, tb, "everything to be in sight", spreadTimeout, fmt.Sprintf(`(() => {
		const hidden = [...document.querySelectorAll(%q)].filter((e) => {
			const box = e.getBoundingClientRect();
			const top = document.elementFromPoint((box.left + box.right) / 2, (box.top + box.bottom) / 2);
			return box.width > 0 && !(top && (e.contains(top) || top.contains(e)));
		});
		return hidden.length === 0 || hidden.map((e) => e.textContent || e.title);
	})()`, selector))
}

// wantWhole waits until there are matching elements, and neither the window nor a scrolling parent cuts one off.
func wantWhole(t *testing.T, tb *tab, selector string) {
	t.Helper()
	waitTrue(t, tb, selector+" to be whole", spreadTimeout, fmt.Sprintf(`(() => {
		const all = [...document.querySelectorAll(%q)];
		const cut = all.filter((e) => {
			const { left, right, top, bottom } = e.getBoundingClientRect();
			return [top + 2, bottom - 2].some((y) => !e.contains(document.elementFromPoint((left + right) / 2, y)));
		});
		return (all.length > 0 && cut.length === 0) || cut.map((e) => e.textContent || e.title);
	})()`, selector))
}
