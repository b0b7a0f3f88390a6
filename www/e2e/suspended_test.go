package e2e

import (
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"tabraft/raft/testkit/tier"
)

// suspendDurations returns how long tabs are suspended. The long form of the tests adds a suspension of one minute.
func suspendDurations() []time.Duration {
	if longForm() {
		return []time.Duration{5 * time.Second, time.Minute}
	}
	return []time.Duration{5 * time.Second}
}

// longForm reports whether TABRAFT_LONG is set, which makes some tests run longer and check more.
func longForm() bool { return os.Getenv("TABRAFT_LONG") != "" }

// A follower and then the leader are suspended and resumed under client load. No acknowledged command is lost, and no
// term has two leaders. A resumed server answers the command that it received before the suspension.
func TestSuspended(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	for _, way := range suspensions {
		for _, duration := range suspendDurations() {
			t.Run(fmt.Sprintf("%s, %v", way.name, duration), func(t *testing.T) {
				r := startRoom(t, browserOptions{realTimeouts: true})
				tabs := r.openTabs(3)
				w := newMonitor(t)
				l := startLoad(t, "", 1, 20*time.Millisecond)
				for _, tb := range tabs {
					w.follow(tb)
					l.use(tb, 1)
				}
				for _, leads := range []bool{false, true} {
					suspendOne(r, tabs, way, duration, leads, l)
				}
				r.waitCluster(3, tabs...)
				l.finish(gatherTimeout, tabs...)
				t.Log(summarise(l.seen()))
				w.check()
			})
		}
	}
}

// suspendOne suspends the leader or a follower once.
func suspendOne(r *room, tabs []*tab, way suspension, duration time.Duration, leads bool, l *load) {
	t := r.t
	t.Helper()
	leader := r.waitCluster(3, tabs...)
	asleep := leader
	if !leads {
		asleep = except(tabs, leader)[0]
	}
	awake := except(tabs, asleep)
	before := awake[0].state()
	// Cut the links, so that the command is still pending when the tab is suspended.
	asleep.eval("tabraft.isolate(true)", nil)
	key := fmt.Sprintf("asked before a sleep, leader %v, term %d", leads, before.Term)
	answer := l.ask(asleep, key)
	var settled bool
	asleep.eval(fmt.Sprintf("tabraft.isolate(false), e2eSettled.has(%q)", l.prefix+key), &settled)
	way.begin(asleep)
	if settled {
		t.Error("a command was answered without a majority")
	}
	began := time.Now()
	served := l.answeredBy(awake)
	if leads {
		_, took := r.waitLeader(gatherTimeout, 3, awake...)
		t.Logf("a new leader %v after the old one fell asleep", took.Round(time.Millisecond))
	}
	waitFor(t, "answers while a tab sleeps", commandTimeout, func() error {
		if now := l.answeredBy(awake); now < served+10 {
			return fmt.Errorf("%d commands were answered in %v", now-served, time.Since(began).Round(time.Millisecond))
		}
		return nil
	})
	time.Sleep(time.Until(began.Add(duration))) // keeps the tab suspended for the whole duration
	way.wake(asleep)
	t.Logf("a command asked before the tab slept for %v: %s", duration, answer(commandTimeout))
	r.waitCluster(3, tabs...)
	if how := l.ask(asleep, fmt.Sprintf("asked after a sleep, leader %v, term %d", leads, before.Term))(commandTimeout); how != string(answered) {
		t.Errorf("a command of the woken tab: %s", how)
	}
}

// answeredBy counts the answered commands of these tabs' clients.
func (l *load) answeredBy(tabs []*tab) int {
	of := map[user]bool{}
	for _, tb := range tabs {
		of[tb] = true
	}
	n := 0
	for _, o := range l.seen() {
		if o.outcome == answered && of[o.tab] {
			n++
		}
	}
	return n
}

// Suspending the leader at a random point does not block the other servers, which elect a new leader and commit. About
// 1% of suspensions interrupt a save, which must not block the browser's other tabs.
func TestStoppedLeaders(t *testing.T) {
	tier.Nightly(t)
	r := startRoom(t, browserOptions{realTimeouts: true})
	tabs := r.openTabs(3)
	rounds := 5
	if longForm() {
		rounds = 40
	}
	var times []float64
	for range rounds {
		leader := r.waitCluster(3, tabs...)
		stop := suspensions[0]
		times = append(times, r.timeFailover(except(tabs, leader)[0], func() { stop.begin(leader) }))
		stop.wake(leader)
	}
	t.Logf("%d times, commands answered again after %s (median), %s (max)", rounds, millis(median(times)), millis(slices.Max(times)))
}
