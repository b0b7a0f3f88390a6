package e2e

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft/testkit/tier"
)

// The leader's tab is closed, then another tab. A new tab becomes one of the closed servers, and
// commits resume.
func leaderTabCloses[T browserTab[T]](t *testing.T, c *cluster[T], tabs []T) {
	c.fill(tabs[0], "before", 20)
	ids := map[string]bool{}
	for _, id := range c.ids(tabs...) {
		ids[id] = true
	}

	leader := c.waitCluster(3, tabs...)
	left := except(tabs, leader)
	leader.startClose()
	leader, took := c.waitLeader(leadTimeout, 3, left...)
	t.Logf("a new leader %v after the old one's tab was closed", took.Round(time.Millisecond))
	c.waitAcked(left...)
	c.put(left[0], "after", "yes")
	c.put(left[1], "after too", "yes")
	c.waitAcked(left...)

	// Close another tab, so that the remaining server has no majority.
	except(left, leader)[0].startClose()
	alone := leader
	alone.front() // a hidden page does not paint
	// For about a second, the page may still report an ordinary election.
	alone.find(notice).wantText("1 of 3 servers")
	alone.find(notice).wantText("2 needed")
	if s := alone.state(); s.Reason == "" || s.Problem == "" || s.Quorum.Alive != 1 || s.Quorum.Needed != 2 || s.Quorum.Voters != 3 {
		t.Errorf("alone it gives the problem %q, the reason %q and the quorum %+v", s.Problem, s.Reason, s.Quorum)
	}
	before := alone.state().CommitIndex
	_, err := alone.command("put", "lonely", "no")
	wantNoQuorumError(t, err)
	if now := alone.state().CommitIndex; now != before {
		t.Errorf("1 of 3 servers committed: index %d became %d", before, now)
	}

	// A new tab becomes one of the two closed servers.
	back := c.openTab()
	pair := []T{alone, back}
	c.waitCluster(3, pair...)
	for _, id := range c.ids(pair...) {
		if !ids[id] {
			t.Errorf("a tab that was to take over is the new server %s", id)
		}
	}
	c.put(back, "resumed", "yes")
	c.waitAcked(pair...)
	sameLogs(t, pair)
	waitState(t, "a tab to see 2 of 3 servers", spreadTimeout, func(s State) bool { return s.Reason == "" }, alone)

	third := c.openTab()
	c.waitCluster(3, alone, back, third)
	c.ids(alone, back, third)
	c.waitAcked(third)
	copy(tabs, []T{alone, back, third})
}

// wantNoQuorumError fails the test unless err is a command's failure for lack of a quorum.
func wantNoQuorumError(t *testing.T, err error) {
	t.Helper()
	var failure *Failure
	if !errors.As(err, &failure) || failure.Code != "no-leader" && failure.Code != "uncertain" || failure.Message == "" {
		t.Errorf("without a majority a command gives %v, want the code no-leader or uncertain with a message", err)
	}
}

// As in a lesson, the leader's tab is repeatedly closed and a new one opened. The tabs reconnect each time.
func TestRepeatedLeaderChanges(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	r := startRoom(t, browserOptions{realTimeouts: true})
	tabs := r.openTabs(3)
	for round := range 8 {
		leader := r.waitCluster(3, tabs...)
		leader.startClose()
		left := except(tabs, leader)
		_, led := r.waitLeader(leadTimeout, 3, left...)
		r.put(left[0], fmt.Sprintf("round %d", round), "yes")
		start := time.Now()
		tabs = append(left, r.openTab())
		r.waitCluster(3, tabs...)
		took := time.Since(start)
		t.Logf("a new leader after %v, a new tab linked to all after %v", led.Round(time.Millisecond), took.Round(time.Millisecond))
	}
	r.ids(tabs...)
	r.waitAcked(tabs...)
	sameLogs(t, tabs)
}

// A reloaded tab is the same server, with its term, vote and log.
func reload[T browserTab[T]](t *testing.T, c *cluster[T], tabs []T) {
	leader := c.waitCluster(3, tabs...)
	c.fill(leader, "before", 20)
	for _, tb := range append(except(tabs, leader), leader) {
		before := tb.state()
		tb.reload()
		c.waitCluster(3, tabs...)
		after := tb.state()
		if after.ID != before.ID {
			t.Errorf("%v was server %s and is %s after a reload", tb, before.ID, after.ID)
		}
		if after.Term < before.Term || after.LastIndex < before.LastIndex {
			t.Errorf("%v went back from term %d, index %d to term %d, index %d", tb, before.Term, before.LastIndex, after.Term, after.LastIndex)
		}
		c.put(tb, "reloaded "+before.ID, "yes")
	}
	c.ids(tabs...)
	c.waitAcked(tabs...)
	sameLogs(t, tabs)
}

// All three tabs are reloaded at once. They are the same servers afterwards, and no acknowledged
// command is lost.
func reloadAll[T browserTab[T]](t *testing.T, c *cluster[T], tabs []T) {
	c.fill(tabs[0], "before", 20)
	ids := c.ids(tabs...)
	for _, tb := range tabs {
		tb.leaveBy("setTimeout(() => location.reload()), window.e2eBeforeReload = true")
	}
	for _, tb := range tabs {
		waitTrue(t, tb, "a reload", loadTimeout, "!window.e2eBeforeReload && Boolean(window.tabraft)")
	}
	c.waitCluster(3, tabs...)
	if now := c.ids(tabs...); strings.Join(now, " ") != strings.Join(ids, " ") {
		t.Errorf("the tabs were servers %v and are %v after a reload", ids, now)
	}
	c.waitAcked(tabs...)
	c.put(tabs[2], "after", "yes")
	c.waitAcked(tabs...)
}

// runLocks is JavaScript that checks the Web Locks by which three tabs detect each other's exit: each tab must hold its
// own lock, and be queued for the locks of the other two.
const runLocks = `navigator.locks.query().then((all) => [all.held, all.pending].map((locks) =>
	locks.filter(({name}) => name.startsWith("tabraft/run/")).length).join()).then((counts) => counts === "3,6" || counts)`

// The leader's renderer is killed, so its page cannot send a final message.
func rendererKilled[T browserTab[T]](t *testing.T, c *cluster[T], tabs []T) {
	leader := c.waitCluster(3, tabs...)
	waitTrue(t, tabs[0], "each tab to learn from the browser when another one ends", loadTimeout, runLocks)
	c.fill(leader, "before", 20)
	killed := leader.state().ID
	leader.startKill()
	left := except(tabs, leader)
	_, took := c.waitLeader(leadTimeout, 3, left...)
	t.Logf("a new leader %v after the old one's renderer was killed", took.Round(time.Millisecond))
	c.waitAcked(left...)
	c.put(left[0], "after", "yes")
	back := c.openTab()
	tabs[slices.Index(tabs, leader)] = back
	c.waitCluster(3, tabs...)
	if id := back.state().ID; id != killed {
		t.Errorf("a new tab is server %s and not the killed %s", id, killed)
	}
	c.waitAcked(tabs...)
}

// crash() discards memory but keeps storage, from which restart() resumes.
func crashAndRestart[T browserTab[T]](t *testing.T, c *cluster[T], tabs []T) {
	leader := c.waitCluster(3, tabs...)
	c.fill(leader, "before", 10)
	before := leader.state()
	leader.eval("tabraft.crash()", nil)
	if s := leader.state(); s.Role != "stopped" || s.Reason == "" || s.ID != before.ID {
		t.Errorf("after crash() the role is %q, the reason %q", s.Role, s.Reason)
	}
	_, err := leader.command("put", "to a stopped server", "no")
	wantFailure(t, err, "stopped", "stopped")
	left := except(tabs, leader)
	c.waitLeader(leadTimeout, 3, left...)
	c.put(left[0], "meanwhile", "yes")
	leader.eval("tabraft.restart()", nil)
	c.waitCluster(3, tabs...)
	if s := leader.state(); s.ID != before.ID || s.Term < before.Term {
		t.Errorf("restart() made server %s of term %d from %s of term %d", s.ID, s.Term, before.ID, before.Term)
	}
	c.waitAcked(tabs...)
	sameLogs(t, tabs)
}

// With the setting handOver, a leader whose page is closing asks one server to take over, and the other pages describe
// that. No election timeout interferes, because the room is in slow motion. The page's clock stands still, so its
// grace period is always enough.
func TestClosingLeaderHandsOver(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(3)
	tabs[0].eval("tabraft.settings({handOver: true}).then(() => tabraft.teach({slow: 30}))", nil)
	for _, tb := range tabs {
		waitTrue(t, tb, "the settings", gatherTimeout,
			"tabraft.state().teaching.slow === 30 && tabraft.state().settings.handOver")
		tb.eval(`window.asked = 0, tabraft.on("message", (e) => {
			if (e.type === "TimeoutNow" && e.dir === "received") asked++;
		}), true`, nil)
	}
	r.put(tabs[0], "color", "green")
	r.waitAcked(tabs...)
	leader := r.waitCluster(3, tabs...)
	left, gone := except(tabs, leader), leader.state().Name
	release := leader.block(`performance.now = () => 0; dispatchEvent(new PageTransitionEvent("pagehide"))`)
	next, _ := r.waitLeader(gatherTimeout, 3, left...)
	release()
	leader.close()
	left[0].front()
	left[0].button("End the tour").click() // which tells of the election in place of the note
	for _, tb := range left {
		tb.front()
		for _, text := range []string{gone + ", handed over leadership. ",
			fmt.Sprintf("was elected in term %d.", next.state().Term), "(2 of 3)", " took "} {
			tb.find("tabraft-election").wantText(text)
		}
		waitTrue(t, tb, "only the new leader to have been asked", spreadTimeout,
			fmt.Sprintf("asked === Number(%v) || asked", tb == next))
	}
}
