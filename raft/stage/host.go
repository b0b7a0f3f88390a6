package stage

import (
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"tabraft/raft"
)

// host.go: one server, its disk, and its last known state.

type host struct {
	id   raft.ID
	cfg  raft.Config
	seed uint64
	core *raft.Core // nil while crashed
	now  time.Duration

	disk       raft.Stored
	manual     bool         // saves wait for the command "save"
	writing    []*raft.Save // saves that the core has emitted and that are not on disk yet
	unreported []uint64     // numbers of the saves that are on disk but not yet reported to the core
	lastSave   raft.Save    // the last save since the server started

	seen    checkedState
	counted uint64 // with the bug commitByCounting: the last entry committed by counting alone
	clients clients
	shown   displayedState
}

// checkedState is a server's state after its last input. The next state is checked against it.
type checkedState struct {
	raft.View
	applied uint64
	conf    raft.Configuration
	log     log
}

// log is a view of a core's log at one moment. The core never overwrites entries in memory, so they need not be copied.
type log struct {
	base, baseTerm uint64 // index and term of the entry before the first one
	entries        []raft.Entry
}

func logOf(c *raft.Core) log {
	base := c.FirstIndex() - 1
	term, _ := c.Term(base)
	return log{base, term, c.Entries(base+1, math.MaxUint64)}
}

func (l *log) last() uint64 { return l.base + uint64(len(l.entries)) }

// term returns the term of the entry at index, or 0 if it is not known.
func (l *log) term(index uint64) uint64 {
	switch {
	case index == l.base:
		return l.baseTerm
	case index < l.base || index > l.last():
		return 0
	}
	return l.at(index).Term
}

func (l *log) at(index uint64) *raft.Entry { return &l.entries[index-l.base-1] }

// after returns the entries after index.
func (l *log) after(index uint64) []raft.Entry { return l.entries[index-l.base:] }

// lastCommonIndex returns the last index up to which two logs are equal, ignoring entries that either log has
// compacted.
func (l *log) lastCommonIndex(other *log) uint64 {
	i := max(l.base, other.base)
	for i < l.last() && i < other.last() && l.term(i+1) == other.term(i+1) {
		i++
	}
	return i
}

// lastOf returns the last index that a disk holds.
func lastOf(d *raft.Stored) uint64 {
	if d.Snapshot != nil {
		return d.Snapshot.Index + uint64(len(d.Entries))
	}
	return uint64(len(d.Entries))
}

// bootstrapDisk returns the initial disk of a server in a new cluster. Its only entry is the configuration.
func bootstrapDisk(c raft.Configuration) raft.Stored {
	return raft.Stored{
		HardState: raft.HardState{Term: 1, Commit: 1},
		Entries:   []raft.Entry{{Index: 1, Term: 1, Kind: raft.EntryConfiguration, Data: c.Encode()}},
	}
}

// start boots a server from its disk.
func (w *World) start(h *host) {
	st := raft.Stored{HardState: h.disk.HardState, Snapshot: h.disk.Snapshot, Entries: slices.Clone(h.disk.Entries)}
	if w.bugs[forgetVotes] {
		st.HardState.Vote = raft.None
	}
	h.seed += 1000
	h.cfg.Rand = rand.New(rand.NewPCG(h.seed, h.seed))
	core, err := raft.New(h.cfg, st, h.now)
	if err != nil {
		panic(usagef("server %d does not start: %v", h.id, err))
	}
	h.core, h.writing, h.unreported, h.lastSave = core, nil, nil, raft.Save{HardState: st.HardState}
	h.seen = checkedState{conf: *core.Configuration()}
	h.seen.Term, h.seen.Vote, h.seen.CommitIndex = st.HardState.Term, st.HardState.Vote, core.SnapshotIndex()
	h.clients, h.counted = clients{}, 0
	w.observe(h)
}

// crash stops a server. The server loses all state that is not on disk.
func (w *World) crash(h *host) {
	h.core, h.writing, h.unreported = nil, nil, nil
	w.show(h)
}

// write puts the oldest waiting save on disk.
func (w *World) write(h *host) {
	s := h.writing[0]
	h.writing = h.writing[1:]
	h.unreported = append(h.unreported, s.Seq)
	was := h.disk
	h.disk.HardState = s.HardState
	switch {
	case s.Snapshot != nil:
		h.disk.Snapshot, h.disk.Entries = s.Snapshot, slices.Clone(s.Entries)
	case len(s.Entries) > 0:
		keep := len(was.Entries) - int(lastOf(&was)+1-s.Entries[0].Index)
		h.disk.Entries = append(was.Entries[:keep:keep], s.Entries...)
	}
	w.checkWritten(h, s, &was)
}

// reportSave tells the core that a save is on disk.
func (w *World) reportSave(h *host, seq uint64) {
	h.unreported = slices.DeleteFunc(h.unreported, func(s uint64) bool { return s == seq })
	w.do(h, func(c *raft.Core) {
		if err := c.Saved(h.now, seq); err != nil {
			w.fail(ruleCore, h, "S%d: %v", h.id, err)
		}
	})
}

// do gives a server one input and checks its new state.
func (w *World) do(h *host, input func(*raft.Core)) {
	input(h.core)
	w.observe(h)
}

// ready handles a core's Ready: it sends the messages, queues the save and applies committed entries, checking each.
func (w *World) ready(h *host) (raft.Ready, bool) {
	rd, ok := h.core.Ready()
	w.observe(h)
	if s := rd.Save; s != nil {
		w.checkSave(h, s)
		h.lastSave = *s
		h.writing = append(h.writing, s)
	}
	for _, m := range rd.Messages {
		w.checkDurable(h, m)
		w.send(m, w.rejectionIn(&m).sentence)
	}
	if rd.Snapshot != nil {
		w.checkRestored(h, rd.Snapshot)
		h.seen.applied, w.snapshotSender = rd.Snapshot.Index, h.seen.Leader
		w.abandonWrites(h, rd.Snapshot)
	}
	for _, e := range append(w.countedEntries(h), rd.Committed...) {
		w.apply(h, e)
	}
	for _, r := range rd.Reads {
		w.mayRead(h, r)
	}
	w.answerReads(h)
	if again, more := h.core.Ready(); more {
		w.fail(ruleCore, h, "S%d: Ready twice in a row gives %+v", h.id, again)
	}
	return rd, ok
}
