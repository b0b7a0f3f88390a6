package e2e

import (
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"tabraft/raft/util/tier"
)

// suspendDurations returns how long tabs are suspended. The long form adds a minute.
func suspendDurations() []time.Duration {
	if longForm() {
		return []time.Duration{5 * time.Second, time.Minute}
	}
	return []time.Duration{5 * time.Second}
}

// longForm reports whether tests run in their long form.
func longForm() bool { return os.Getenv("TABRAFT_LONG") != "" }

// A follower and then the leader are suspended and wake, while clients use all tabs. No
// acknowledged command is lost, and no term has two leaders. A woken server does not depose the
// leader, and it answers the command that it got before its sleep.
func TestSuspended(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	for _, way := range suspensions {
		for _, nap := range suspendDurations() {
			t.Run(fmt.Sprintf("%s, %v", way.name, nap), func(t *testing.T) {
				r := startRoom(t, browserOptions{})
				tabs := r.openTabs(3)
				w := newMonitor(t)
				l := startLoad(t, "", 1, 20*time.Millisecond)
				for _, tb := range tabs {
					w.follow(tb)
					l.use(tb, 1)
				}
				for _, leads := range []bool{false, true} {
					for round := 1; !suspendOne(r, tabs, way, nap, leads, l, w); round++ {
						if round == restless {
							t.Fatalf("leaders changed by themselves %d times while a follower slept: this machine is too busy", round)
						}
					}
				}
				r.waitCluster(3, tabs...)
				l.finish(gatherTimeout, tabs...)
				t.Log(summarise(l.seen()))
				w.check()
			})
		}
	}
}

// restless is how many times the test tries to suspend a follower. On a very busy machine the
// leader can change meanwhile for other reasons, and the test must try again.
const restless = 5

// suspendOne suspends the leader or a follower once. It reports whether the leader of the other
// tabs stayed the same during the sleep. Only then can the test see whether the woken server
// disturbs them.
func suspendOne(r *room, tabs []*tab, way suspension, nap time.Duration, leads bool, l *load, w *monitor) (calm bool) {
	t := r.t
	t.Helper()
	leader := r.waitCluster(3, tabs...)
	asleep := leader
	if !leads {
		asleep = except(tabs, leader)[0]
	}
	awake := except(tabs, asleep)
	before, id := awake[0].state(), asleep.state().ID
	// The links are cut, so that the command has no answer yet when the tab falls asleep.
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
	time.Sleep(time.Until(began.Add(nap))) // the length of the sleep
	between := awake[0].state()
	// On a very busy machine the leader can change for other reasons.
	calm = leads || between.Leader == before.Leader && between.Term == before.Term
	heard := len(w.all())
	way.wake(asleep)
	t.Logf("a command asked before the tab slept for %v: %s", nap, answer(commandTimeout))
	now := r.waitCluster(3, tabs...).state()
	campaigned := slices.ContainsFunc(w.all()[heard:], func(s statusReport) bool {
		return s.ID == id && s.Term > between.Term && (s.Role == "candidate" || s.Role == "leader")
	})
	if calm && campaigned {
		t.Errorf("the woken server campaigned: leader %s of term %d became %s of %d", between.Leader, between.Term, now.ID, now.Term)
	}
	if how := l.ask(asleep, fmt.Sprintf("asked after a sleep, leader %v, term %d", leads, before.Term))(commandTimeout); how != string(answered) {
		t.Errorf("a command of the woken tab: %s", how)
	}
	return calm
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

// A leader that is stopped at a random point of its work does not block the other servers: they
// elect a new leader and commit. One stop in a hundred interrupts a save, which must not block the
// other tabs of the browser.
func TestStoppedLeaders(t *testing.T) {
	tier.Nightly(t)
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(3)
	rounds := 5
	if longForm() {
		rounds = 40
	}
	var times []float64
	for range rounds {
		leader := r.waitCluster(3, tabs...)
		stop := suspensions[0]
		times = append(times, r.timeFailover(except(tabs, leader)[0], "the leader is stopped", func() { stop.begin(leader) }))
		stop.wake(leader)
	}
	t.Logf("%d times, commands answered again after %s (median), %s (max)", rounds, millis(median(times)), millis(slices.Max(times)))
}
