package rules

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"tabraft/raft/lab/labrpc"
)

const (
	// maxRecords is the maximum number of records. The last ones are kept.
	maxRecords = 1 << 13
	// realMargin is how much earlier an event must be, in real time, to count as earlier.
	realMargin = 50 * time.Millisecond
	// instant is how much later an event must be, in virtual time, to have another time. The clock
	// moves a little each time it is read (package toolchain), but Go decides the order in which
	// goroutines run.
	instant = 10 * time.Microsecond
)

// Config has the settings of a Watch.
type Config struct {
	Servers int
	// Group is the group of servers that it watches, as their links name it. Each group has a Watch of its own. Its
	// findings begin with Name, if there is one.
	Group     int
	Name      string
	StartTime time.Time // when the test began: times are counted from here
	// Virtual is set if time is virtual: it passes only while all goroutines wait.
	Virtual bool
	// Persistence is set if servers must save their state before they reply. Before part C they
	// need not.
	Persistence bool
	// KeepAfterViolation is set if the story goes on after a rule was broken.
	KeepAfterViolation bool
	// RecordStacks is set if the watch records the calls that led to each event, so that a finding names
	// the line of the student's code.
	RecordStacks bool
	// OnViolation is called for each certain finding. It must not call the Watch.
	OnViolation func(Finding)
}

// A Observer watches one run of a Raft, or of one of several groups of servers. Its methods may be called from any
// goroutine. It gives each event to the parts that have the rules, in the order in which they need one another.
type Observer struct {
	*common
	elections
	logs
	commits
	timing
	backups
	trials

	mu        sync.Mutex
	calls     map[uint64]*callSeen
	over      bool          // the test has failed: what happens later explains nothing
	latest    time.Duration // the time of the last event
	now       time.Duration // when the present instant began
	disabled  string        // why the watch has stopped, or ""
	largest   int           // the largest saved state, in bytes
	variables []Variables   // by server, when the test failed; nil if not read
}

// A callSeen is an RPC that has not ended.
type callSeen struct {
	args
	from, to    int
	fromLife    int
	toLife      int
	sentAt      time.Duration
	deliveredAt time.Duration
	late        bool  // a request that was sent later has arrived earlier
	carries     view  // what the sender can know; after the reply, what the receiver can know
	entries     []int // terms
	news        bool  // the server may not have got some of them before
	calls       stack // the calls that led to it
	answered    bool
	reply       answer
	yes, no     bool // of the reply
	unsure      bool // it is not known whether the yes is an acknowledgement
	doubts      []Finding
}

// New returns a Watch. It is called when the test begins.
func New(cfg Config) *Observer {
	c := &common{started: map[any][]entryKey{}, senders: map[int]int{}, passed: map[CoveragePoint]bool{}, timeouts: newTimeouts()}
	c.cfg, c.digest, c.times = cfg, 14695981039346656037, map[Rule]int{}
	for i := range cfg.Servers {
		c.servers = append(c.servers, newServer(i, cfg.Servers))
	}
	return &Observer{
		common: c, calls: map[uint64]*callSeen{},
		elections: elections{common: c, leaders: map[int]int{}}, logs: logs{common: c},
		commits: commits{common: c, appliedBy: map[int]appliedFirst{}}, timing: timing{common: c},
		backups: backups{c, make([]int, cfg.Servers)}, trials: trials{c},
	}
}

// before reports whether a certainly happened before b.
func (w *common) before(a, b time.Duration) bool {
	if w.cfg.Virtual {
		return a < b
	}
	return a+realMargin < b
}

// locked runs f with the lock held, and then passes on its findings. f reads values of unknown
// types, so it may panic. A panic only stops the watch. After the test has failed, locked does
// nothing: servers whose Kill is empty go on.
func (w *Observer) locked(f func(now time.Duration)) {
	w.lockedAt(w.Now(), func(now time.Duration) {
		if !w.over {
			f(now)
		}
	})
}

// Now returns the time since the test began. It must be called within the test's bubble.
func (w *Observer) Now() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Since(w.cfg.StartTime)
	if !w.cfg.Virtual {
		return now
	}
	if now >= w.now+instant {
		w.now = now
	}
	return w.now
}

// lockedAt is like locked, but takes the time. Outside the test's bubble, no clock shows it.
func (w *Observer) lockedAt(now time.Duration, f func(now time.Duration)) {
	w.mu.Lock()
	if !w.over {
		w.latest = max(w.latest, now)
	}
	if w.disabled == "" {
		func() {
			defer func() {
				if v := recover(); v != nil {
					w.disabled = fmt.Sprint(v)
				}
			}()
			f(now)
		}()
	}
	certain := w.certain
	w.certain = nil
	w.mu.Unlock()
	for _, c := range certain {
		if w.cfg.OnViolation != nil {
			w.cfg.OnViolation(c)
		}
	}
}

// Stop is called when the test has failed, within the test's bubble.
func (w *Observer) Stop() {
	w.locked(func(time.Duration) { w.over = true })
}

// record stores a record and adds it to the digest.
func (w *tape) record(r record) {
	if len(w.records) < maxRecords {
		w.records = append(w.records, r)
	} else {
		w.records[w.number%maxRecords] = r
	}
	w.number++
	h := w.digest
	for _, v := range [...]uint64{
		uint64(r.at), uint64(r.kind)<<32 | uint64(uint8(r.server))<<8 | uint64(uint8(r.peer)), r.call,
		uint64(r.args.term)<<32 ^ uint64(r.args.index), uint64(r.args.iterm)<<32 ^ uint64(r.args.count),
		uint64(r.term)<<32 ^ uint64(r.index),
	} {
		h = (h ^ v) * 1099511628211
		h ^= h >> 29
	}
	if r.yes {
		h++
	}
	w.digest = h
}

// Digest returns a hash of all events and their times.
func (w *Observer) Digest() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return fmt.Sprintf("%016x", w.digest)
}

// Disabled returns the reason why the watch has stopped, or "".
func (w *Observer) Disabled() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.disabled
}

// lastRecords returns the last n records in order, with the terms that the student's Raft has.
func (w *tape) lastRecords(n int) []record {
	n = min(n, len(w.records))
	last := make([]record, 0, n)
	for i := w.number - n; i < w.number; i++ {
		r := w.records[i%maxRecords]
		if w.termShift > 0 {
			w.ownTerms(&r)
		}
		last = append(last, r)
	}
	return last
}

// RPC takes a step of an RPC.
func (w *Observer) RPC(e labrpc.Event) {
	link, ok := e.End.(labrpc.Link)
	if !ok || link.Group != w.cfg.Group || link.From < 0 || link.From >= w.cfg.Servers ||
		link.To < 0 || link.To >= w.cfg.Servers {
		return
	}
	w.locked(func(now time.Duration) {
		from, to := w.servers[link.From], w.servers[link.To]
		if e.Step == labrpc.Sent {
			w.sent(now, e, link, from)
			return
		}
		c := w.calls[e.Call]
		if c == nil {
			return
		}
		switch e.Step {
		case labrpc.Delivered:
			w.delivered(now, c, to, e.Args)
		case labrpc.Handled:
			c.answered, c.reply = true, readReply(e.Reply, w.termShift)
			c.yes, c.no = c.reply.yes, c.reply.no
			if c.toLife == to.life && to.up {
				w.record(record{at: now, kind: handled, server: int8(c.to), peer: int8(c.from), call: e.Call, args: c.args, reply: c.reply, entries: c.entries, code: stack{e.Code}})
				w.handled(now, c, to)
			}
		case labrpc.Replied:
			if c.fromLife == from.life && from.up {
				w.record(record{at: now, kind: replied, server: int8(c.from), peer: int8(c.to), call: e.Call, args: c.args, reply: c.reply, code: c.calls})
				w.replied(now, c, from)
			}
			delete(w.calls, e.Call)
		case labrpc.Lost:
			w.record(record{at: now, kind: lost, server: int8(c.from), peer: int8(c.to), call: e.Call, args: c.args, why: e.Why, yes: c.answered})
			delete(to.open, c)
			delete(w.calls, e.Call)
		}
	})
}

func (w *Observer) sent(now time.Duration, e labrpc.Event, link labrpc.Link, from *server) {
	if from.life != link.Life || !from.up {
		return // of an earlier life, which Kill has not ended
	}
	c := &callSeen{args: readArgs(e.Method, e.Args), from: link.From, to: link.To, fromLife: link.Life, sentAt: now, carries: from.tells(), calls: w.callers()}
	w.place(&c.args)
	w.trySender(c, from)
	w.calls[e.Call] = c
	w.record(record{at: now, kind: sent, server: int8(c.from), peer: int8(c.to), call: e.Call, args: c.args, code: c.calls})
	switch c.kind {
	case unknownRPC:
		w.giveUp(all)
	case preVote:
		from.timer.maybe = now // the election may begin later or never
	case requestVote:
		w.asksForVote(now, c, from)
	case appendEntries, installSnapshot:
		w.sends(now, c, from)
	}
}

// asksForVote passes on a RequestVote.
func (w *Observer) asksForVote(now time.Duration, c *callSeen, s *server) {
	if !w.isElection(now, c, s) {
		return
	}
	w.tryElection(now, c, s)
	w.begins(now, c, s)
	s.given.own[c.term] = true
	if s.heard < c.term { // otherwise the request may have been made late, after the server had learned of the term
		w.campaigns(now, c, s)
	} else {
		s.timer.maybe = now
	}
	if s.hears(c.term, now); w.confirmed&votes != 0 {
		s.knows(c.term, now)
	}
	if c.hasLog {
		w.claims(now, s, entryKey{c.index, c.iterm}, "RequestVote")
		w.checkOwnLog(now, c, s)
	}
}

// sends passes on an AppendEntries or InstallSnapshot.
func (w *Observer) sends(now time.Duration, c *callSeen, s *server) {
	if c.term >= s.sendsTerm {
		s.timer.set(now, asLeader)
	}
	w.rules(now, c, s)
	s.given.own[c.term] = true
	s.knows(c.term, now)
	w.resends(now, c, s)
	if c.kind != appendEntries {
		return
	}
	w.goesOn(now, c, s)
	w.beat(now, c, s)
	if c.hasLog {
		w.claims(now, s, entryKey{c.index, c.iterm}, "AppendEntries")
	}
	w.tellsCommit(now, c, s)
}

// place converts a request's indexes and terms to the lab's.
func (w *common) place(a *args) {
	if !w.begun && a.kind != unknownRPC && a.kind != preVote {
		w.begun, w.shift, w.termShift = true, -a.index, max(0, 1-a.term)
	}
	a.term += w.termShift
	if a.opaque {
		w.refute(indexes)
	}
	a.commit += w.shift
	a.shown = a.iterm
	a.iterm += w.termShift
	if a.index += w.shift; a.index <= 0 {
		a.iterm = 0 // there is no entry: some Rafts send 0, others -1
	}
}

// locate compares the index and term of a command in a request with the results of Start.
func (w *common) locate(k entryKey, cmd any) {
	switch at := w.startedAt(cmd); {
	case len(at) == 0:
	case slices.Contains(at, k):
		w.confirm(indexes)
	default:
		w.refute(indexes)
	}
}

// startedAt returns the results of Start for a command.
func (w *common) startedAt(cmd any) []entryKey {
	switch cmd.(type) {
	case int, string:
		return w.started[cmd]
	}
	return nil
}

func (w *Observer) delivered(now time.Duration, c *callSeen, to *server, args any) {
	c.deliveredAt, c.toLife = now, to.life
	w.countedOld(now, to)
	w.withstands(now, to)
	to.met, to.older = max(to.met, c.term), false
	to.view.learn(c.carries)
	switch c.kind {
	case unknownRPC, preVote:
		return
	case requestVote:
		if k := (voteKey{c.term, c.from}); to.askedAt[k] == 0 {
			to.askedAt[k] = now
		}
	case appendEntries:
		var last any
		if c.entries, last = readEntries(args); len(c.entries) > 0 {
			for i := range c.entries {
				c.entries[i] += w.termShift
			}
			w.locate(c.newest(), last)
		}
		for i, term := range c.entries {
			w.claims(now, w.servers[c.from], entryKey{c.index + 1 + i, term}, "AppendEntries")
		}
		if c.hasCommit {
			to.told = max(to.told, c.commit)
		}
	case installSnapshot:
		w.snapshots = true
	}
	if c.kind != requestVote {
		c.late = c.sentAt < to.latest
		to.latest = max(to.latest, c.sentAt)
		to.ruledAt = now
		if c.term > to.ruled.term {
			to.ruled = moment{c.term, now}
		}
	}
	to.hears(c.term, now)
	c.news = to.lacks(c)
	to.open[c] = true
}

// handled checks a reply when the method returns.
func (w *Observer) handled(now time.Duration, c *callSeen, to *server) {
	if c.reply.odd && c.kind == requestVote {
		w.refute(votes)
	} else if c.reply.odd && c.kind == appendEntries {
		w.refute(acks)
	}
	w.tryReply(now, c, to)
	refused := c.kind == appendEntries && w.refuses(c, to)
	if c.kind != preVote && c.kind != unknownRPC {
		w.checkReplyTerm(now, c, to)
	}
	switch c.kind {
	case requestVote:
		w.answersVote(now, c, to)
	case appendEntries:
		w.appends(now, c, to, refused)
	case installSnapshot:
		w.installs(now, c, to)
	}
	delete(to.open, c)
	c.carries = to.tells()
	switch {
	case c.kind == preVote || c.kind == unknownRPC:
	case c.reply.term > c.term:
		to.knows(c.reply.term, now)
		to.toldLast = max(to.toldLast, c.reply.term)
	case c.kind == requestVote && w.confirmed&votes == 0:
		// The server may only say how it would vote.
	case c.yes:
		to.knows(c.term, now)
		to.toldLast = max(to.toldLast, c.term)
	case c.reply.term == c.term:
		to.knows(c.term, now)
	}
}

// replied records what the caller learns from a reply.
func (w *Observer) replied(now time.Duration, c *callSeen, from *server) {
	w.countedOld(now, from)
	w.withstands(now, from)
	from.met, from.older = max(from.met, c.reply.term), 0 < c.reply.term && c.reply.term < from.term
	had := from.view.newest[c.to]
	from.view.learn(c.carries)
	from.hears(c.reply.term, now) // the reply to a pre-vote may have a later term, too
	switch c.kind {
	case requestVote:
		from.countVote(now, c)
	case appendEntries:
		if from.last[c.to] = nil; len(c.entries) > 0 && newer(had, c.newest()) != had {
			from.last[c.to] = c // the reply has news for the leader
		}
		if old := from.refused[c.to]; c.no && len(c.doubts) > 0 && (old == nil || old.term != c.term || old.index != c.index) {
			from.refused[c.to] = c
		}
		if c.yes {
			from.backup[c.to], from.refused[c.to] = backup{}, nil
		} else if c.no {
			w.backsUp(now, c, from)
		}
		w.counts(now, from, c)
		w.tryCount(now, c, from)
	case installSnapshot:
		w.counts(now, from, c)
	}
}

// Command describes one of the test's commands for a failure message, such as "command c (8907)".
func (w *Observer) Command(cmd any) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	if name, value := w.names.name(cmd), Brief(cmd); name != value {
		return fmt.Sprintf("command %s (%s)", name, value)
	}
	return "command " + Brief(cmd)
}
