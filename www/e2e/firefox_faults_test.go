package e2e

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// These tests do in Firefox what TestSuspended, TestDataDeleted and TestThreeTabs do in
// Chromium.

// signal sends a signal to the tab's content process, which no other tab may use.
func (tb *firefoxTab) signal(s syscall.Signal) {
	tb.t.Helper()
	pid := tb.process()
	for _, other := range tb.browser.live() {
		if other != tb && other.process() == pid {
			tb.t.Fatalf("%v and %v share process %d", tb, other, pid)
		}
	}
	if err := syscall.Kill(pid, s); err != nil {
		tb.t.Fatalf("%v: signal %v to process %d: %v", tb, s, pid, err)
	}
}

// A tab's process is stopped and continued, first as a follower, then as the leader. The other tabs
// commit commands meanwhile, and the woken server rejoins them.
func TestFirefoxSuspended(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	r := startFoxRoomWith(t, withRealTimeouts)
	tabs := r.openTabs(3)
	l := startLoad(t, "load-", 8, clientPause)
	for _, tb := range tabs {
		l.use(tb, 1)
	}
	for _, leads := range []bool{false, true} {
		asleep := r.waitCluster(len(tabs), tabs...)
		if !leads {
			asleep = except(tabs, asleep)[0]
		}
		pid := asleep.process()
		asleep.signal(syscall.SIGSTOP)
		awake := except(tabs, asleep)
		began := time.Now()
		if leads {
			_, took := r.waitLeader(gatherTimeout, 3, awake...)
			t.Logf("a new leader %v after the old one fell asleep", took.Round(time.Millisecond))
		}
		r.put(awake[0], fmt.Sprintf("while one sleeps, leader %v", leads), "yes")
		time.Sleep(time.Until(began.Add(suspendDurations()[0]))) // the duration of the suspension
		must.Succeed(t, syscall.Kill(pid, syscall.SIGCONT))
		r.waitCluster(3, tabs...)
		r.put(asleep, fmt.Sprintf("awake, leader %v", leads), "yes")
	}
	r.waitAcked(tabs...)
	t.Log(summarise(l.seen()))
	finish(l, gatherTimeout, tabs)
}

// Firefox's stored data is deleted while the page runs. The tab's server stops and gives the
// reason. After a reload the tab is a new server.
func TestFirefoxStorageDeleted(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	m := startMixedRoom(t, browserOptions{})
	tb := m.tabs[inFirefox].(*firefoxTab)
	m.fill(tb, "before", 5)
	before := m.ids[inFirefox]
	tb.eval(inFlight, nil)
	waitInFlight(t, tb)
	tb.eval(deleteStored, nil)
	waitState(t, "the tab to stop after its data was deleted", identityTimeout, func(s State) bool {
		return s.Role == "stopped" && s.Problem == "storage" && s.Storage.Cause == "cleared"
	}, tb)
	t.Log(tb.state().Reason)
	var acked []string
	tb.eval("e2eAcked", &acked)
	for _, key := range acked {
		m.acked[key] = inFlightValue
	}
	m.waitAcked(m.tabs[inChromium])
	tb.reload()
	waitState(t, "a new server", identityTimeout, func(s State) bool { return s.ID != before && s.Role == "follower" }, tb)
	m.tabs[inChromium].eval(fmt.Sprintf("tabraft.remove(%q)", before), nil)
	m.wait()
	m.ids[inFirefox] = tb.state().ID
	m.waitAcked(m.tabs[:]...)
}
