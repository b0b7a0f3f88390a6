package e2e

import (
	"testing"

	"github.com/chromedp/chromedp/kb"

	"tabraft/raft/testkit/tier"
)

// The page guides a lesson on the real cluster. The lesson's buttons isolate the leader, which results in two leaders
// of different terms. Every tab shows the lesson's banner, and finished steps are checked off. Then an election runs
// visibly in slow motion.
func TestLessonInRealTabs(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	teacher := r.open(r.server.url + "?lesson=6")
	r.waitCluster(1, teacher) // so this tab leads
	tabs := []*tab{teacher, r.openTab(), r.openTab()}
	r.waitCluster(3, tabs...)
	teacher.front()
	step := func(n int) {
		t.Helper()
		teacher.find("tabraft-lesson li[data-done]").wantCount(n - 1)
	}
	action := teacher.find("tabraft-lesson button.primary")
	step(3)
	action.named("Cut off").click() // isolates the leader, which does not notice
	step(4)
	waitTrue(t, teacher, "two leaders of different terms", gatherTimeout, `(() => {
		const terms = tabraft.state().members.filter((m) => m.role === "leader").map((m) => m.term);
		return terms.length === 2 && terms[0] !== terms[1] || terms;
	})()`)
	for _, tb := range tabs {
		tb.front()
		tb.find(teachingSettings).wantText("Without check-quorum")
	}
	teacher.front()
	teacher.view(360, 640, "dark")
	action.click() // writes through this tab
	step(5)
	waitTrue(t, teacher, "the write itself to be pending, and room for the servers below the lesson", spreadTimeout,
		`tabraft.log().then((log) => JSON.stringify(log.at(-1)).includes("writer") &&
			Math.abs(document.querySelector("tabraft-lesson").getBoundingClientRect().top) < 1)`)
	look(t, teacher, "phone")
	teacher.view(windowWidth, windowHeight, "light")
	action.click() // heals the partition
	step(6)
	leader := r.waitCluster(3, tabs...)
	teacher.find(teachingSettings).wantCount(0)

	// Another tab turns on slow motion, and then the leader crashes.
	watcher := except(tabs, leader)[0]
	watcher.eval(`window.e2eVotes = [], tabraft.on("message", (m) => m.type.includes("Vote") && e2eVotes.push(m));
		tabraft.teach({slow: 10})`, nil)
	for _, tb := range tabs {
		waitTrue(t, tb, "slow motion", gatherTimeout, "tabraft.state().teaching.slow === 10")
	}
	leader.eval("tabraft.crash()", nil)
	took := waitFor(t, "a slow election", gatherTimeout, func() error {
		_, err := leaderAmong(except(tabs, leader))
		return err
	})
	t.Logf("the election took %v", took)
	waitTrue(t, watcher, "the messages of the election", gatherTimeout, "e2eVotes.length >= 4 || e2eVotes")
	var votes []struct {
		Dir      string
		TravelMs int
	}
	watcher.eval("e2eVotes", &votes)
	for i, m := range votes {
		if m.TravelMs != 200 {
			t.Errorf("message %d, %s, travels %d ms", i, m.Dir, m.TravelMs)
		}
	}
	watcher.eval("tabraft.teach({slow: 1})", nil)
	leader.eval("tabraft.restart()", nil)
	r.waitCluster(3, tabs...)
}

// In large text, a small projector shows the whole page, the console's answer, and Share.
func TestLargeTextFitsASmallProjector(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tb := r.open(r.server.url + "?hall")
	r.waitCluster(3, tb, r.openTab(), r.openTab())
	tb.front()
	tb.view(1280, 720, "light")
	const fits = `document.documentElement.scrollHeight <= innerHeight || document.documentElement.scrollHeight`
	openTeachingTools(tb)
	tb.eval(`tabraft.teach({ checkQuorum: false })`, nil) // adds the banner
	tb.press("/frobnicate" + kb.Enter)
	tb.find(answers).wantText("frobnicate")
	waitInSight(t, tb, "tabraft-console input, "+answers+" > :last-child")
	waitTrue(t, tb, "the room to fit", spreadTimeout, fits)
	look(t, tb, "room")

	tb.navigate(r.server.url + "learn/#8")
	tb.find(".which").wantText("Lesson 8")
	waitTrue(t, tb, "the lesson to fit", spreadTimeout, fits)
	look(t, tb, "lesson")
	tb.find(".tools .share").click()
	tb.find("dialog.share").wantText("Link to this moment")
	look(t, tb, "share")
}
