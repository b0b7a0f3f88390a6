package e2e

import (
	"fmt"
	"strconv"
	"testing"

	"tabraft/raft/testkit/tier"
)

// On a small laptop, each gap opens at its first case and its hint, in a pane that has one scrollbar. Its picture shows
// the servers and the commands that the caption names.
func TestEveryGapOnASmallLaptop(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	tb := startBrowser(t, browserOptions{}).openLab(staticFiles(t))
	tb.view(1366, 657, "light")
	firstGaps := map[int]string{10: "Database", 16: "Shards"}
	for gap := 1; gap <= 20; gap++ {
		if part, ok := firstGaps[gap]; ok {
			tb.openPart(part)
		}
		tb.clickText(".gaps button", strconv.Itoa(gap))
		waitText(t, tb, ".rows h2", fmt.Sprintf("Gap %d must", gap), spreadTimeout)
		wantWhole(t, tb, ".rows > button, .rows tbody tr:nth-child(-n+6)")
		waitTrue(t, tb, fmt.Sprintf("the picture of gap %d to match its caption", gap), stageTimeout, `(() => {
			const frame = document.querySelector(".expected iframe");
			if (!frame) return !!document.querySelector(".expected .introduction");
			const picture = frame.contentDocument.querySelector("stage-scene > :first-child")?.textContent ?? "";
			const subjects = frame.previousSibling.textContent.match(/S\d|\w=\d|client|snapshot/gi);
			const missing = subjects?.filter((word) => !picture.includes(word)) ?? [];
			return missing.length === 0 || missing;
		})()`)
		waitTrue(t, tb, "no scrollbar within the pane", spreadTimeout, `(() => {
			const scrolls = (e) => /auto|scroll/.test(getComputedStyle(e).overflowY) && e.scrollHeight > e.clientHeight;
			const inner = [...document.querySelectorAll(".tests *")].filter(scrolls);
			return inner.length === 0 || inner.map((e) => e.className);
		})()`)
		tb.eval(`document.querySelector(".expected").scrollIntoView()`, nil) // the next gap must scroll back
	}
}
