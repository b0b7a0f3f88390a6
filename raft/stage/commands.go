package stage

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"tabraft/raft"
)

// commands.go: the commands that create servers, advance time, or give a server an input.

func (w *World) create(a args) {
	if len(w.hosts) > 0 {
		panic(usageError("new must be the first command"))
	}
	w.cfg, w.seed = configOf(a), uint64(a.number("seed"))
	w.travel.Seed(w.seed, 0)
	w.fixedLatency = a.text("travel", "random") == "fixed"
	conf := raft.Configuration{Voters: numbers(a.words), Learners: a.list("learners")}
	if len(conf.Voters) == 0 {
		panic(usageError("new needs the numbers of the servers, such as new 1 2 3"))
	}
	w.addCommit(bootstrapDisk(conf).Entries[0], 1)
	for _, id := range conf.Members() {
		w.addHost(id, bootstrapDisk(conf)).manual = a.text("storage", "auto") == "manual"
	}
	for _, h := range w.hosts {
		w.begin(h)
	}
}

func (w *World) found(a args) {
	if len(w.hosts) > 0 {
		panic(usageError("found must be the first command"))
	}
	id := number(a.word(0))
	s := raft.Bootstrap(id)
	w.begin(w.addHost(id, raft.Stored{HardState: s.HardState, Entries: s.Entries}))
}

func (w *World) join(a args) {
	apart := a.list("apart")
	h := w.addHost(number(a.word(0)), raft.Stored{})
	w.connectNew(h.id, apart)
	w.begin(h)
	w.showAll()
}

func (w *World) stored(a args) {
	h := w.running(number(a.word(0)))
	if h.disk.Snapshot != nil || len(h.disk.Entries) == 0 {
		panic(usagef("server %d has no bootstrap entry", h.id))
	}
	terms := a.list("terms")
	if len(terms) == 0 {
		panic(usageError("stored needs terms=(...)"))
	}
	conf := h.disk.Entries[0]
	w.crash(h)
	h.disk = raft.Stored{HardState: raft.HardState{Commit: 1}, Entries: []raft.Entry{conf}}
	for i, term := range terms[1:] {
		data := fmt.Sprintf("t%d", term)
		h.disk.Entries = append(h.disk.Entries, raft.Entry{Index: uint64(i) + 2, Term: uint64(term),
			Data: []byte(data)})
	}
	last := h.disk.Entries[len(terms)-1]
	h.disk.HardState.Term = max(last.Term, uint64(a.number("term")))
	h.disk.HardState.Vote = raft.ID(a.number("vote"))
	w.begin(h)
}

// impose changes the configuration without joint consensus, which is unsafe. It appends the new configuration to the
// first server's log, copies that log to the other listed servers, and restarts them. Each keeps its term and its vote,
// unless it is behind that log.
func (w *World) impose(a args) {
	conf := raft.Configuration{Voters: a.list("voters")}
	disk := w.running(number(a.word(0))).disk
	if disk.Snapshot != nil || len(disk.Entries) == 0 || len(conf.Voters) == 0 {
		panic(usageError("impose needs a server with a log, and voters=(...)"))
	}
	last := disk.Entries[len(disk.Entries)-1]
	disk.Entries = append(slices.Clone(disk.Entries), raft.Entry{Index: last.Index + 1, Term: last.Term,
		Kind: raft.EntryConfiguration, Data: conf.Encode()})
	for _, id := range numbers(a.words) {
		h := w.running(id)
		w.crash(h)
		h.disk.Snapshot, h.disk.Entries, h.disk.HardState.Commit = nil, disk.Entries, disk.HardState.Commit
		if own := &h.disk.HardState; own.Term < last.Term {
			own.Term, own.Vote = last.Term, raft.None
		}
		w.begin(h)
	}
}

// begin starts a server.
func (w *World) begin(h *host) {
	w.beginInput(0)
	w.start(h)
	s := h.core.Status()
	w.printf("%d: %s of term %d, last %d, %s", h.id, s.Role, s.Term, s.LastIndex, s.Configuration)
	w.output(h)
}

func (w *World) tick(a args) {
	for _, id := range numbers(a.words) {
		h := w.running(id)
		w.beginInput(0)
		h.now = max(h.now, h.core.NextDeadline())
		w.act(h, func(c *raft.Core) { c.Tick(h.now) })
	}
}

func (w *World) elapse(a args) {
	d := duration(a.word(0))
	for _, h := range w.runningHosts(numbers(a.words[1:])) {
		h.now += d
	}
	w.beginInput(0)
	w.printf("ok")
}

func (w *World) run(a args) {
	w.quiet = true
	left := duration(a.word(0))
	w.deliverAll()
	for {
		next := left
		for _, h := range w.runningHosts(nil) {
			next = min(next, max(0, h.core.NextDeadline()-h.now))
		}
		w.advance(next)
		if left -= next; left <= 0 {
			return
		}
		for _, h := range w.runningHosts(nil) {
			if h.core.NextDeadline() <= h.now {
				w.beginInput(0)
				w.act(h, func(c *raft.Core) { c.Tick(h.now) })
			}
		}
		w.deliverAll()
	}
}

func (w *World) playFor(a args) {
	w.quiet = true
	w.play(duration(a.word(0)))
}

func (w *World) reconfigure(a args) {
	h := w.running(number(a.word(0)))
	w.beginInput(0)
	w.act(h, func(c *raft.Core) {
		if _, err := c.Reconfigure(a.list("voters"), a.list("learners")); err != nil {
			w.printf("%d: %v", h.id, err)
			w.note("raft", h, w.refusal(h, err))
		}
	})
}

func (w *World) compact(a args) {
	h := w.running(number(a.word(0)))
	index := h.seen.applied
	if len(a.words) > 1 {
		index = uint64(number(a.word(1)))
	}
	if index == 0 || index > w.committed() {
		panic(usagef("entry %d is not committed", index))
	}
	w.beginInput(0)
	w.act(h, func(c *raft.Core) {
		// The snapshot grows with the log, so that it is sent in several chunks.
		data := bytes.Repeat(w.commits[index-1].state, int(index))
		if err := c.Compact(index, data); err != nil {
			w.printf("%d: %v", h.id, err)
		}
	})
}

func (w *World) transfer(a args) {
	h, to := w.running(number(a.word(0))), number(a.word(1))
	w.beginInput(0)
	w.act(h, func(c *raft.Core) {
		if err := c.Transfer(h.now, to); err != nil {
			w.printf("%d: %v", h.id, err)
			w.note("raft", h, w.refusal(h, err))
		}
	})
}

func (w *World) handOver(a args) {
	h := w.running(number(a.word(0)))
	w.beginInput(0)
	w.act(h, func(c *raft.Core) { c.HandOver(h.now) })
}

func (w *World) peerDown(a args) {
	h, peer := w.running(number(a.word(0))), number(a.word(1))
	before := h.core.NextDeadline()
	w.beginInput(0)
	w.act(h, func(c *raft.Core) { c.PeerDown(h.now, peer) })
	if after := h.core.NextDeadline(); after < before {
		w.printf("%d: will campaign %s earlier", h.id, (before - after).Round(time.Millisecond))
	}
}

func (w *World) stop(a args) {
	for _, id := range numbers(a.words) {
		h := w.running(id)
		w.beginInput(0)
		w.printf("%d: crashed, %d saves lost", id, len(h.writing))
		if h == w.newestLeader() {
			w.leaderCrashes++
		}
		w.crash(h)
	}
}

func (w *World) restart(a args) {
	ids := numbers(a.words)
	if len(ids) == 0 {
		for _, h := range w.hosts {
			if h.core == nil {
				ids = append(ids, h.id)
			}
		}
	}
	for _, id := range ids {
		h := w.host(id)
		if h == nil || h.core != nil {
			panic(usagef("there is no server %d to restart", id))
		}
		w.begin(h)
	}
}

func (w *World) storage(a args) {
	h := w.running(number(a.word(0)))
	h.manual = a.has("manual")
	w.beginInput(0)
	w.printf("ok")
	w.output(h)
	if !h.manual {
		w.completeSaves(h, nil)
		w.output(h)
	}
}

func (w *World) save(a args) {
	h := w.running(number(a.word(0)))
	var seqs []uint64
	for _, n := range numbers(a.words[1:]) {
		seq := uint64(n)
		if !slices.Contains(h.unreported, seq) && !slices.ContainsFunc(h.writing,
			func(s *raft.Save) bool { return s.Seq == seq }) {
			panic(usagef("save %d of S%d is not pending", seq, h.id))
		}
		seqs = append(seqs, seq)
	}
	w.beginInput(0)
	w.completeSaves(h, seqs)
	w.output(h)
}
