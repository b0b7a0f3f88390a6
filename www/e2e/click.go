package e2e

import (
	"fmt"
	"testing"
)

// point is a position in a page's viewport, in CSS pixels.
type point struct{ X, Y float64 }

// maxAims limits how often a click aims at a target that keeps moving away.
const maxAims = 20

// aimScript waits until the element that an expression finds has stopped moving, and returns its middle. If the button
// then goes down on anything else, the page gets no event of that click.
const aimScript = `(async () => {
	const find = () => %s, middle = (box) => ({ x: box.x + box.width / 2, y: box.y + box.height / 2 });
	const place = () => JSON.stringify(middle(find().getBoundingClientRect()));
	let aimedAt = "";
	while (aimedAt !== place()) {
		aimedAt = place();
		await new Promise((next) => setTimeout(next, 20));
	}
	// A label of the target can lie on top of it without being its child, as on the ring.
	const at = JSON.parse(aimedAt), top = document.elementFromPoint(at.x, at.y);
	const isHit = ({ target }) => find() && (find().contains(target) || (target === top && place() === aimedAt));
	const guard = (window.clickGuard = Object.assign(new AbortController(), { hasMissed: false }));
	const check = (event) => {
		if (event.type === "pointerdown") guard.hasMissed = !isHit(event);
		if (!guard.hasMissed) return;
		event.preventDefault();
		event.stopImmediatePropagation();
	};
	for (const type of ["pointerdown", "mousedown", "pointerup", "mouseup", "click", "auxclick"])
		addEventListener(type, check, { capture: true, signal: guard.signal });
	return at;
})()`

// clickOn clicks the element that the JavaScript expression find returns. It aims again if the page has moved or
// redrawn that element before the button went down. pressAt presses and releases the browser's mouse button.
func clickOn(t testing.TB, tb anyTab, find string, pressAt func(point)) {
	t.Helper()
	for range maxAims {
		var at point
		tb.eval(fmt.Sprintf(aimScript, find), &at)
		pressAt(at)
		hasMissed := false
		// This fails if the click has made the tab leave the page, which only a hit can do.
		_ = tb.tryEval("window.clickGuard?.abort(), window.clickGuard?.hasMissed === true", &hasMissed)
		if !hasMissed {
			return
		}
	}
	t.Fatalf("%v: %d clicks have missed %s", tb, maxAims, find)
}

// firstMatch returns an expression that finds the first element that matches a selector.
func firstMatch(selector string) string { return fmt.Sprintf("document.querySelector(%q)", selector) }
