package e2e

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// watchRing records when a lesson's first server appears on screen.
const watchRing = `new MutationObserver((_, observer) => {
	if (!document.querySelector("stage-scene .server")) return;
	observer.disconnect();
	requestAnimationFrame(() => setTimeout(() => { window.e2eRing = performance.now(); }));
}).observe(document, { childList: true, subtree: true })`

// countFrames plays the lesson for five seconds, and resolves with the frames per second.
const countFrames = `new Promise((resolve) => {
	stage.play();
	const began = performance.now();
	let frames = 0;
	requestAnimationFrame(function frame(now) {
		if (++frames, now - began < 5000) requestAnimationFrame(frame);
		else resolve(frames / (now - began) * 1000);
	});
})`

// writeEntries commits a number of entries in the simulator.
const writeEntries = `(async () => {
	for (let i = 0; i < %d; i += 50) await stage.run("propose leader" + " x=1".repeat(50) + "\nplay 300ms");
})()`

// measureLesson measures how soon a lesson shows its picture in a new browser, and how smoothly it plays.
func measureLesson(t *testing.T, record func(figure, float64)) {
	tb := startBrowser(t, browserOptions{}).openWith(startServer(t).url+"learn/", openOptions{inject: watchRing})
	var value float64
	waitFor(t, "the lesson's picture", loadTimeout, func() error { return tb.tryEval("window.e2eRing", &value) })
	record(figure{name: "navigation to a lesson's first picture", unit: "ms"}, value)
	stageHas(t, tb, "a first leader", stageLeads)
	if err := tb.evalWithin(benchTimeout, countFrames, &value); err != nil {
		t.Fatal(err)
	}
	record(figure{name: "frames of a playing lesson", unit: "/s"}, value)

	tb.eval(`stage.open("#play=7")`, nil)
	tb.press("1" + kb.Escape) // opens the leader's inspector
	for _, entries := range []int{0, 500} {
		tb.eval(fmt.Sprintf(writeEntries, entries), nil)
		if err := tb.evalWithin(benchTimeout, countFrames, &value); err != nil {
			t.Fatal(err)
		}
		record(figure{name: fmt.Sprintf("frames of the playground, 7 servers, %d entries", entries), unit: "/s"}, value)
	}
}
