package sim

import (
	"slices"
	"time"

	"tabraft/raft"
)

// liveness.go: the liveness check at the end of a run. In this fault-free phase all servers are up, all messages
// arrive, and disks are fast. The cluster must then make progress: every client finishes its operation and then a write
// and a read, the last membership change completes, all members recover and apply everything, and the leader remains
// the leader.

const (
	// faultFreeStep is how long a message takes in the fault-free phase.
	faultFreeStep = time.Millisecond
	// faultFreeTimeout is how long the cluster may take to recover, in election timeouts.
	faultFreeTimeout = 200
	// faultFreeRetry is the interval at which a waiting client retries its request, in units of faultFreeStep.
	faultFreeRetry = 100
)

// runFaultFreePhase ends all faults, and checks that the cluster makes progress and that the histories are
// linearizable.
func (w *world) runFaultFreePhase() {
	w.faultFree, w.scheduler = true, nil
	if w.trace != nil {
		w.trace.line("the fault-free phase begins")
	}
	w.coverage.cut = false
	w.startAll()
	if w.set.MinorityDown {
		w.checkElectionWithMinorityDown()
		w.startAll()
	}
	final := make([]int, len(w.clients)) // by client: the total number of operations that it must start
	for i, c := range w.clients {
		final[i] = c.count + 2 // a write and a read
	}
	round := 0
	w.runFaultFreeUntil("progress", func() bool {
		w.runFaultFreeClients(round, final)
		round++
		return w.settled(final)
	})
	w.runScenarios()
	w.checkingWholeRun = true
	w.checkHistories()
}

// startAll starts the servers that are down, and the clocks that stand still.
func (w *world) startAll() {
	for _, s := range w.servers {
		if s.clock.rate == 0 {
			w.do(Event{Kind: Clock, A: uint8(s.id), N: 1000})
		}
		w.do(Event{Kind: Start, A: uint8(s.id)})
	}
}

// runFaultFreeUntil runs rounds of the fault-free phase until reached returns true. It reports a violation if that
// takes too long.
//
// Without pre-vote, Raft promises progress only with equal clocks: see raft.Config. So a cluster without it that is out
// of time gets equal clocks, and the same time again.
func (w *world) runFaultFreeUntil(what string, reached func() bool) {
	deadline := w.now + faultFreeTimeout*w.set.ElectionTimeout
	for !reached() {
		if w.now > deadline && w.set.NoPreVote && w.equalizeClocks() {
			deadline = w.now + faultFreeTimeout*w.set.ElectionTimeout
		}
		if w.checkingWholeRun = w.now > deadline; w.checkingWholeRun {
			w.fail(ruleLive, "no %s in %v: %s", what, faultFreeTimeout*w.set.ElectionTimeout, w.describe())
		}
		w.faultFreeRound()
	}
}

// equalizeClocks lets all clocks run at the true rate, and reports whether that has changed any.
func (w *world) equalizeClocks() (changed bool) {
	for _, s := range w.servers {
		if s.clock.rate != 1000 {
			w.do(Event{Kind: Clock, A: uint8(s.id), N: 1000})
			changed = true
		}
	}
	if changed && w.trace != nil {
		w.trace.line("the clocks become equal")
	}
	return changed
}

// faultFreeRound advances time to the next deadline, but by at least faultFreeStep. Then every server does its pending
// work.
func (w *world) faultFreeRound() {
	w.passTime()
	w.exchangeReports()
	for _, s := range w.servers {
		if s.up() && s.core.NextDeadline() <= w.localTime(s) {
			w.do(Event{Kind: Tick, A: uint8(s.id)})
		}
	}
	for _, from := range w.servers {
		for _, l := range from.outgoing[:len(w.servers)] {
			for n := len(l.messages); n > 0; n-- {
				m := &l.messages[0].Message
				how := Deliver
				if l.from == w.cutOff || l.to == w.cutOff || !l.to.up() {
					how = Drop
				}
				e := Event{At: w.now, Kind: how, A: uint8(m.From), B: uint8(m.To), M: uint8(m.Type)}
				if w.record != nil {
					e.N = fingerprint(m)
				}
				w.begin(&e)
				w.deliverOrDrop(l, 0, how)
			}
		}
	}
	for _, s := range w.servers {
		if !s.up() {
			continue
		}
		w.do(Event{Kind: Ready, A: uint8(s.id)})
		for len(s.disk.writing)+len(s.disk.unreported) > 0 {
			for len(s.disk.writing) > 0 {
				w.do(Event{Kind: Write, A: uint8(s.id)})
			}
			for len(s.disk.unreported) > 0 {
				w.do(Event{Kind: Report, A: uint8(s.id)})
			}
			w.do(Event{Kind: Ready, A: uint8(s.id)})
		}
	}
}

// do carries out an event now.
func (w *world) do(e Event) {
	e.At = w.now
	w.apply(&e)
}

func (w *world) passTime() {
	next := w.now + faultFreeRetry*faultFreeStep
	for _, s := range w.servers {
		for _, l := range s.outgoing[:len(w.servers)] {
			if len(l.messages) > 0 {
				next = w.now
			}
		}
		if !s.up() {
			continue
		}
		next = min(next, s.clock.when(s.core.NextDeadline()))
	}
	w.now = max(next, w.now+faultFreeStep)
}

// runFaultFreeClients lets every client with unfinished operations send its next request.
func (w *world) runFaultFreeClients(round int, final []int) {
	for i, c := range w.clients {
		if c.op != nil || c.session == nil {
			if (round+i)%faultFreeRetry != 0 {
				continue
			}
		} else if c.count >= final[i] {
			continue
		}
		s := w.leaderNow()
		if s == nil {
			continue
		}
		code := uint64(opPut)
		if c.count == final[i]-1 && c.op == nil {
			code = uint64(opRead)
			if members := members(s.conf); len(members) > 0 { // read from any member
				s = w.servers[members[i%len(members)]-1]
			}
		}
		w.do(Event{Kind: Client, A: uint8(s.id), B: uint8(c.name), N: code})
	}
}

// leaderNow returns the leader of the latest term, or nil.
func (w *world) leaderNow() *server {
	var leader *server
	for _, s := range w.servers {
		if s.up() && s.view.Role == raft.Leader && (leader == nil || leader.view.Term < s.view.Term) {
			leader = s
		}
	}
	return leader
}

// settled reports whether all clients are done and all members have applied everything.
func (w *world) settled(final []int) bool {
	leader := w.leaderNow()
	if leader == nil || leader.conf.Joint() || leader.view.ConfigurationIndex > leader.view.CommitIndex ||
		!leader.view.TermCommitted {
		return false
	}
	for i, c := range w.clients {
		if c.op != nil || c.session == nil || c.count < final[i] {
			return false
		}
	}
	for _, id := range members(leader.conf) {
		if s := w.servers[id-1]; s.applied < leader.view.CommitIndex || s.loss.suspect {
			return false
		}
	}
	return true
}

// members lists all members. It does not rely on the core's own list, which is under test.
func members(c *raft.Configuration) []raft.ID {
	all := slices.Concat(c.Voters, c.Outgoing, c.Learners)
	slices.Sort(all)
	return slices.Compact(all)
}

func (w *world) describe() string {
	text := ""
	for _, s := range w.servers {
		if !s.up() {
			continue
		}
		st := s.core.Status()
		text += "\n\t" + describeStatus(s, &st)
	}
	for _, c := range w.clients {
		if c.op != nil {
			text += "\n\t" + c.op.String()
		}
	}
	return text
}
