package e2e

import (
	"fmt"
	"testing"

	"tabraft/raft/testkit/tier"

	"github.com/chromedp/chromedp/kb"
)

// projectors are the sizes in which lecturers show the first page.
var projectors = [][2]int64{{1920, 1080}, {1366, 768}, {1280, 800}, {1280, 720}}

func TestLargeTextShowsTheWholeAnswer(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tb := r.open(r.server.url + "?hall")
	r.waitCluster(1, tb)
	other := r.openTab()
	r.waitCluster(2, tb, other)
	other.close()
	tb.front()
	waitState(t, "no leader", leadTimeout, func(s State) bool { return s.Leader == "" }, tb)
	tb.press("/put lone 1" + kb.Enter)
	tb.find(answers).wantText("was not executed")
	wantWholeAnswer := func(state string) {
		for _, size := range projectors {
			tb.view(size[0], size[1], "light")
			look(t, tb, fmt.Sprint(state, " ", size[0], "x", size[1]))
			wantWhole(t, tb, answers+" .item:last-child p, "+answers+" input")
		}
	}
	wantWholeAnswer("during the tour")
	tb.find(tourStep + " .quiet").click()
	wantWholeAnswer("after the tour")
	openTeachingTools(tb)
	wantWholeAnswer("with the teaching tools")
}
