package e2e

import (
	"fmt"
	"testing"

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
	tabs := []*tab{teacher, r.openTab(), r.openTab()}
	r.waitCluster(3, tabs...)
	teacher.front()
	step := func(n int) {
		t.Helper()
		waitTrue(t, teacher, fmt.Sprintf("step %d of the lesson", n), gatherTimeout,
			fmt.Sprintf(`document.querySelectorAll("tabraft-lesson li[data-done]").length === %d`, n-1))
	}
	press := func() { teacher.eval(`document.querySelector("tabraft-lesson button.primary").click()`, nil) }
	sign := func(tb *tab, wants string) {
		t.Helper()
		tb.front()
		waitTrue(t, tb, fmt.Sprintf("the sign %q", wants), gatherTimeout, fmt.Sprintf(`(() => {
			const { innerText } = document.querySelector("tabraft-banner .taught"), wants = %q;
			return (wants ? innerText.includes(wants) : innerText === "") || innerText;
		})()`, wants))
	}
	step(2)
	press() // isolates the leader, which does not notice
	step(3)
	waitTrue(t, teacher, "two leaders of different terms", gatherTimeout, `(() => {
		const terms = tabraft.state().members.filter((m) => m.role === "leader").map((m) => m.term);
		return terms.length === 2 && terms[0] !== terms[1] || terms;
	})()`)
	for _, tb := range tabs {
		sign(tb, "Without check-quorum")
	}
	teacher.front()
	press() // writes through this tab
	step(4)
	press() // heals the partition
	step(5)
	leader := r.waitCluster(3, tabs...)
	sign(teacher, "")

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
