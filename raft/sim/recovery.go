package sim

import (
	"slices"
	"time"

	"tabraft/raft"
)

// recovery.go: disks that lose data, and the reports with which their servers recover. Every loss is detected. Losses
// stay within the limit that recovery tolerates: the servers that have not recovered yet are a minority of every set of
// voters that may be in effect. With Settings.Listed, those servers may be half of such a set.

// The ways in which a Damage event changes a disk.
const (
	damageEmpty    = iota // the disk is replaced
	damageTruncate        // the disk loses its vote and the last N>>2 entries
	damageRestore         // the disk is rolled back to its last Copy
	damageKinds
)

// reportHeartbeats is the time between two reports of a server, in heartbeat intervals.
const reportHeartbeats = 3

// loss is what a server's driver stores about damage to its disk, until the server has recovered.
type loss struct {
	suspect bool // the disk may have lost data
	real    bool // data was actually lost, whether or not the driver is certain
	certain bool // the driver knows that data was lost
}

// voterSet is the set of voters of a configuration entry. A joint configuration has two such sets.
type voterSet struct {
	index  uint64
	voters []raft.ID
}

// noteVoters records the voters of a configuration that some log has at index.
func (w *world) noteVoters(index uint64, voters []raft.ID) {
	known := func(v voterSet) bool { return v.index == index && slices.Equal(v.voters, voters) }
	if len(voters) > 0 && index >= w.committedConfiguration() && !slices.ContainsFunc(w.voterSets, known) {
		w.voterSets = append(w.voterSets, voterSet{index, voters})
	}
}

// committedConfiguration returns the index of the last committed configuration.
func (w *world) committedConfiguration() uint64 {
	i := w.committed()
	for w.commits[i].Kind != raft.EntryConfiguration {
		i--
	}
	return i
}

// tolerates reports whether a set of voters can tolerate its current data losses, plus a loss at the server in the
// parameter next, which may be nil.
func (w *world) tolerates(voters []raft.ID, next *server) bool {
	lost := 0
	for _, id := range voters {
		if s := w.servers[id-1]; s.loss.real || s == next {
			lost++
		}
	}
	return 2*lost < len(voters) || w.set.Listed && 2*lost == len(voters)
}

// mayDamage reports whether a loss at a server stays within the limit that recovery tolerates.
func (w *world) mayDamage(s *server) bool {
	committed := w.committedConfiguration()
	w.voterSets = slices.DeleteFunc(w.voterSets, func(v voterSet) bool { return v.index < committed })
	return w.set.DamageEvery > 0 &&
		!slices.ContainsFunc(w.voterSets, func(v voterSet) bool { return !w.tolerates(v.voters, s) })
}

// damage makes the disk of a stopped server lose data.
func (w *world) damage(s *server, how uint64) bool {
	if s.up() || !w.mayDamage(s) {
		return false
	}
	st := s.disk.stored()
	switch how & 3 {
	case damageEmpty:
		w.stats[DisksEmptied]++
		st = raft.Stored{}
	case damageTruncate:
		w.stats[DisksTruncated]++
		kept := uint64(len(st.Entries)) - min(how>>2, uint64(len(st.Entries)))
		last := s.disk.base + kept
		st.Entries = st.Entries[:kept]
		st.HardState = raft.HardState{Term: s.disk.term(last), Commit: min(st.HardState.Commit, last)}
	default:
		w.stats[DisksRestored]++
		st = s.copy
	}
	s.disk.reset(st)
	s.loss = loss{suspect: true, real: true, certain: how&3 < damageRestore}
	for b := range w.votes { // the server may vote again in these terms, as long as no term gets two leaders
		if b.voter == s.id {
			w.forgottenVotes[vote{b, w.votes[b]}] = true
			delete(w.votes, b)
		}
	}
	return true
}

// vote is a ballot and the candidate that got it.
type vote struct {
	ballot
	candidate raft.ID
}

// beginRecovery makes a server that has just started recover, if its disk may have lost data.
func (w *world) beginRecovery(s *server) {
	for _, from := range w.servers {
		from.outgoing[s.id-1].report = nil // a restart opens a new connection, so drop the report in flight
	}
	if s.loss.suspect = s.loss.suspect || w.set.AssumeRollback && s.incarnation > 1; !s.loss.suspect {
		return
	}
	var listed []raft.ID
	for _, other := range w.servers {
		if w.set.Listed {
			listed = append(listed, other.id)
		}
	}
	s.core.Recover(w.localTime(s), s.loss.certain, listed)
}

// observeRecovery notices the end of a server's recovery.
func (w *world) observeRecovery(s *server) {
	if !s.loss.suspect {
		return
	}
	if phase, _ := s.core.Recovery(); phase == raft.Intact {
		w.stats[Recoveries]++
		s.loss = loss{}
	}
}

// exchange carries out the events SendReport and TakeReport.
func (w *world) exchange(kind Kind, from, to *server) bool {
	l := from.outgoing[to.id-1]
	switch {
	case from == to:
		return false
	case kind == SendReport && from.up():
		l.report = new(from.core.Report())
	case kind == TakeReport && to.up() && l.report != nil:
		to.core.TakeReport(w.localTime(to), *l.report)
		w.input(to)
	default:
		return false
	}
	return true
}

// needsReports reports whether a link carries reports. Two intact servers exchange none, which saves events.
func (l *link) needsReports() bool {
	return l.from != l.to && (l.from.loss.suspect || l.to.loss.suspect)
}

// sendReports lets every server send its report, which arrives after a random delay.
func (c *scheduler) sendReports() {
	set := &c.w.set
	for _, from := range c.w.servers {
		for _, l := range from.outgoing[:len(c.w.servers)] {
			if !l.needsReports() || !from.up() || from.timer.suspended > c.w.now || c.chance(300) {
				continue
			}
			a, b := uint8(from.id), uint8(l.to.id)
			c.do(Event{Kind: SendReport, A: a, B: b})
			c.after(c.upTo(set.DelayMax+set.HeartbeatInterval), scheduledItem{what: dueTakeReport, a: a, b: b})
		}
	}
	c.after(c.upTo(2*reportHeartbeats*set.HeartbeatInterval)+time.Millisecond, scheduledItem{what: dueSendReports})
}

// damage crashes a server and damages its disk, or takes a copy of the disk.
func (c *scheduler) damage(s *server) {
	if c.chance(200) {
		c.do(Event{Kind: Copy, A: uint8(s.id)})
		return
	}
	if !c.w.mayDamage(s) {
		return
	}
	if c.chance(200) { // a power cut crashes all servers
		for _, other := range c.w.servers {
			c.crash(other, Crash)
		}
	}
	c.crash(s, Crash)
	c.do(Event{Kind: Damage, A: uint8(s.id), N: uint64(c.rng.IntN(damageKinds) | (1+c.rng.IntN(8))<<2)})
}

// exchangeReports delivers fresh reports in the fault-free phase.
func (w *world) exchangeReports() {
	if w.set.DamageEvery == 0 || w.now < w.nextReports {
		return
	}
	w.nextReports = w.now + reportHeartbeats*w.set.HeartbeatInterval
	for _, from := range w.servers {
		for _, to := range w.servers {
			if from != w.cutOff && to != w.cutOff && from != to {
				w.do(Event{Kind: SendReport, A: uint8(from.id), B: uint8(to.id)})
				w.do(Event{Kind: TakeReport, A: uint8(from.id), B: uint8(to.id)})
			}
		}
	}
}
