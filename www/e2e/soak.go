package e2e

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// soak.go: a cluster of real tabs under random faults. soak_faults.go defines the faults.

const (
	// soakPause is the average time between two faults.
	soakPause = 1500 * time.Millisecond
	// soakRemoveAfter is the removeAfterMs setting of a soak test: the time after which a disconnected member is
	// removed.
	soakRemoveAfter = 10 * time.Second
	// healTimeout bounds the time from the last fault until the cluster has recovered. Disconnected members must be
	// removed first.
	healTimeout = 4 * time.Minute
	// lostTimeout is how long a cluster may have no leader after the last fault before heal opens more tabs.
	lostTimeout = 20 * time.Second
	// minTabs and maxTabs bound the number of tabs.
	minTabs, maxTabs = 3, 7
	// Faults are injected in shuffled rounds. Rare faults are included in one of every rareEvery rounds.
	rareEvery = 3
	// riskyFaultPercent is the percentage of faults that may cost the cluster its majority.
	riskyFaultPercent = 10
)

// A soak is a fleet under random faults. Only the test's goroutine changes it. pending holds the repairs of faults that
// are still active.
type soak struct {
	*fleet
	random   *rand.Rand
	began    time.Time
	pending  []repair
	busy     map[*tab]bool // tabs under a lasting fault
	offline  bool          // the signaling server is down
	upcoming []fault       // the remaining faults of this round, shuffled; refilled when empty
	rounds   int           // the number of rounds so far
	deleted  []string      // the IDs of the servers that lost their data in the latest deletion
	counts   map[string]int
	journal  []soakLogLine
}

// A soakLogLine is an event of a soak and its time.
type soakLogLine struct {
	at   time.Time
	what string
}

// A repair ends a fault at a given time.
type repair struct {
	at   time.Time
	what string
	do   func()
}

// A fault describes one kind of fault. Its function do injects the fault, or returns false if that is not possible now.
type fault struct {
	name string
	do   func(s *soak) bool
	tab  *tabFault // if not nil, used instead of do
	rare bool      // included in only one of every rareEvery rounds
}

func newSoak(f *fleet, seed uint64) *soak {
	return &soak{fleet: f, random: rand.New(rand.NewPCG(seed, 0x50a4)), began: time.Now(), busy: map[*tab]bool{},
		counts: map[string]int{}}
}

// run injects faults for the given duration.
func (s *soak) run(d time.Duration) {
	end := time.Now().Add(d)
	next := time.Now()
	for {
		at := next
		if len(s.pending) > 0 && s.pending[0].at.Before(at) {
			at = s.pending[0].at
		}
		if at.After(end) {
			return
		}
		time.Sleep(time.Until(at))
		if at == next {
			s.fault()
			next = time.Now().Add(s.upTo(2 * soakPause))
		} else {
			s.repair()
		}
	}
}

// upTo returns a random duration shorter than d.
func (s *soak) upTo(d time.Duration) time.Duration { return time.Duration(s.random.Int64N(int64(d))) }

// fault injects the round's next fault, skipping faults that are not possible now.
func (s *soak) fault() {
	for range len(faults) {
		if len(s.upcoming) == 0 {
			s.upcoming = slices.Clone(faults)
			if s.rounds++; s.rounds%rareEvery != 1 {
				s.upcoming = slices.DeleteFunc(s.upcoming, func(f fault) bool { return f.rare })
			}
			s.random.Shuffle(len(s.upcoming), func(i, k int) {
				s.upcoming[i], s.upcoming[k] = s.upcoming[k], s.upcoming[i]
			})
		}
		f := s.upcoming[0]
		s.upcoming = s.upcoming[1:]
		if f.tab != nil && f.tab.cause(s, f.name) || f.tab == nil && f.do(s) {
			s.counts[f.name]++
			return
		}
	}
}

// note adds a line to the soak log.
func (s *soak) note(format string, args ...any) {
	s.journal = append(s.journal, soakLogLine{time.Now(), fmt.Sprintf(format, args...)})
}

// scheduleRepair adds a repair that is due after d.
func (s *soak) scheduleRepair(d time.Duration, what string, do func()) {
	r := repair{time.Now().Add(d), what, do}
	i, _ := slices.BinarySearchFunc(s.pending, r, func(a, b repair) int { return a.at.Compare(b.at) })
	s.pending = slices.Insert(s.pending, i, r)
}

// repair runs the earliest pending repair.
func (s *soak) repair() {
	r := s.pending[0]
	s.pending = s.pending[1:]
	s.note("%s", r.what)
	r.do()
}

// startLastingFault marks a tab as having an active fault, and calls end after a random time, unless the tab is closed
// or killed first.
func (s *soak) startLastingFault(tb *tab, most time.Duration, what string, end func()) {
	s.busy[tb] = true
	s.scheduleRepair(most/10+s.upTo(most), fmt.Sprintf("%s of browser %d: %s", tb, tb.browser.number, what), func() {
		delete(s.busy, tb)
		if slices.Contains(s.live(), tb) {
			end()
		}
	})
}

// healthy returns the running tabs that have no active fault.
func (s *soak) healthy() []*tab {
	return slices.DeleteFunc(s.live(), func(tb *tab) bool {
		if s.busy[tb] {
			return true
		}
		state, err := tb.tryState()
		return err != nil || state.Role == "stopped"
	})
}

// pick returns a random healthy tab for which ok returns true, or nil.
func (s *soak) pick(ok func(*tab) bool) *tab {
	tabs := s.healthy()
	if ok != nil {
		tabs = slices.DeleteFunc(tabs, func(tb *tab) bool { return !ok(tb) })
	}
	if len(tabs) == 0 {
		return nil
	}
	return tabs[s.random.IntN(len(tabs))]
}

// alone reports whether a tab's renderer is known and no other tab uses it. A duplicated tab shares
// the renderer of its original.
func (s *soak) alone(tb *tab) bool {
	return tb.renderer != 0 && !slices.ContainsFunc(tb.browser.live(), func(other *tab) bool {
		return other != tb &&
			other.renderer == tb.renderer
	})
}

// mayLose reports whether the cluster would keep its majority after losing n more servers. In riskyFaultPercent percent
// of the calls, chosen at random, it returns true regardless.
func (s *soak) mayLose(n int) bool {
	if s.random.IntN(100) < riskyFaultPercent {
		return true
	}
	healthy := s.healthy()
	for _, tb := range healthy {
		state, err := tb.tryState()
		if err == nil && state.Leader != "" {
			return min(state.Quorum.Alive, len(healthy))-n >= state.Quorum.Needed
		}
	}
	return false
}

// openIn opens a tab in a browser, and sets the tab's removeAfterMs to soakRemoveAfter.
func (s *soak) openIn(b *browser) *tab {
	tb := s.open(b)
	s.note("%v of browser %d is opened", tb, b.number)
	waitFor(s.t, fmt.Sprintf("%v to be up", tb), loadTimeout, func() error {
		return tb.tryEval(fmt.Sprintf("tabraft.settings({removeAfterMs: %d}), true", soakRemoveAfter.Milliseconds()), nil)
	})
	return tb
}

// heal ends all faults and waits until the cluster has exactly the open tabs as members.
func (s *soak) heal() {
	s.t.Helper()
	s.note("no more faults")
	for len(s.pending) > 0 {
		s.repair()
	}
	for len(s.live()) < minTabs {
		s.openIn(s.browsers[0])
	}
	lost := time.Now()
	waitFor(s.t, "the cluster to be whole", healTimeout, func() error {
		tabs := s.live()
		_, states, err := clusterOf(len(tabs), tabs)
		if err == nil {
			return linked(tabs, states, s.transport)
		}
		// Without a majority no member can be removed. The missing servers may be stored in browsers that
		// have too few tabs to run them.
		if state, stateErr := tabs[0].tryState(); stateErr == nil && state.Leader != "" {
			lost = time.Now()
			s.removeGone(tabs)
		} else if time.Since(lost) > lostTimeout {
			lost = time.Now()
			for _, b := range s.browsers {
				s.openIn(b)
			}
		}
		return err
	})
	s.note("the cluster is whole, of %d", len(s.live()))
}

// logBetween returns the soak log between two times, including the changes that pages reported.
func (s *soak) logBetween(from, until time.Time) string {
	lines := append(slices.Clone(s.journal), s.monitor.changeLog()...)
	slices.SortStableFunc(lines, func(a, b soakLogLine) int { return a.at.Compare(b.at) })
	var out strings.Builder
	for _, line := range lines {
		if !line.at.Before(from) && !line.at.After(until) {
			fmt.Fprintf(&out, "%8.3f  %s\n", line.at.Sub(s.began).Seconds(), line.what)
		}
	}
	return out.String()
}

// report returns the counts of faults, the availability and the log of the longest outage.
func (s *soak) report(history *history) string {
	operations := history.seen()
	var out strings.Builder
	fmt.Fprintf(&out, "%v with %d browsers\n", time.Since(s.began).Round(time.Second), len(s.browsers))
	total := 0
	for _, n := range s.counts {
		total += n
	}
	fmt.Fprintf(&out, "%d faults\n", total)
	for _, f := range faults {
		fmt.Fprintf(&out, "  %3d %s\n", s.counts[f.name], f.name)
	}
	out.WriteString(summarise(operations))
	a := measure(operations)
	from := history.began.Add(a.from)
	fmt.Fprintf(&out, "\nwhat happened in the longest outage, and in the second before:\n%s",
		s.logBetween(from.Add(-time.Second), from.Add(a.longest)))
	return out.String()
}
