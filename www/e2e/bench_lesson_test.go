package e2e

import "testing"

// watchRing records when a lesson's first server appears on screen.
const watchRing = `new MutationObserver((_, observer) => {
	if (!document.querySelector("stage-scene .server")) return;
	observer.disconnect();
	requestAnimationFrame(() => setTimeout(() => { window.e2eRing = performance.now(); }));
}).observe(document, { childList: true, subtree: true })`

// benchLesson measures how soon a lesson shows its picture, in fresh browsers and with a warm cache.
func benchLesson(t *testing.T, table *table) {
	s := startServer(t)
	var cold, warm []float64
	for range benchStarts {
		b := startBrowser(t, browserOptions{})
		for _, times := range []*[]float64{&cold, &warm} {
			tb := b.openWith(s.url+"learn/", openOptions{inject: watchRing})
			var took float64
			waitFor(t, "the lesson's picture", loadTimeout, func() error { return tb.tryEval("window.e2eRing", &took) })
			*times = append(*times, took)
			tb.close()
		}
		b.kill()
	}
	table.add("navigation to a lesson's first picture, cold and warm cache",
		millis(median(cold))+", "+millis(median(warm)), "1 s")
}
