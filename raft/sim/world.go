package sim

import (
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
)

// world.go: the simulated servers, clients, disks, clocks and links, which events drive.

// Broken describes a violation: the invariant that a run violated, and how.
type Broken struct {
	Rule      string
	What      string
	Step      int           // number of the event, from 1
	At        time.Duration // true time
	FaultFree bool          // the violation happened in the fault-free phase, after the events
	End       bool          // a check of the whole run failed, rather than one event
}

func (b *Broken) Error() string {
	where := fmt.Sprintf("event %d", b.Step)
	if b.FaultFree {
		where += ", in the fault-free phase"
	}
	return fmt.Sprintf("%s: %s (%s, at %v)", b.Rule, b.What, where, b.At)
}

type world struct {
	set              Settings
	bug              bug
	now              time.Duration
	steps            int
	servers          []*server
	clients          []*client
	scheduler        *scheduler // the random scheduler; nil in a replay and in the fault-free phase
	record           *[]Event
	trace            *transcript
	faultFree        bool    // the fault-free phase has begun
	cutOff           *server // a server whose messages are all lost during the fault-free phase
	checkingWholeRun bool    // the current check concerns the whole run
	stats            Stats

	// The history of the whole cluster, for the checkers.
	oracle    *kv.Map            // a state machine that has applied all committed entries
	commits   []committedEntry   // every committed entry, by index from 1
	results   []kv.Result        // the result of each committed entry, by index
	digests   []uint64           // by index: a digest of the committed entries up to that index
	snapshots map[uint64][]byte  // snapshot data by index; only with Settings.Maps
	seen      seenEntries        // every entry ever in a log
	leaders   map[uint64]*server // by term
	votes     map[ballot]raft.ID // the candidate that got a server's vote in a term

	// These fields are used only if disks lose data.
	forgottenVotes map[vote]bool
	voterSets      []voterSet // the sets of voters that may be in effect
	nextReports    time.Duration

	// The history of the clients' operations.
	keys       []string               // all keys, in the order of their first use
	history    map[string]*keyHistory // by key
	inUse      [maxKeys]string        // the current keys
	generation int                    // how many keys there have been
	lastSeq    map[uint64]uint64      // by session: the sequence number of the last committed command

	coverage coverage
}

// committedEntry is a committed entry, with the term of the leader that committed it and the configuration whose quorum
// had stored it.
type committedEntry struct {
	raft.Entry
	committedIn uint64
	conf        *raft.Configuration
}

// ballot is one server's vote in one term.
type ballot struct {
	voter raft.ID
	term  uint64
}

func newWorld(set Settings) (*world, error) {
	if err := set.validate(); err != nil {
		return nil, err
	}
	w := &world{
		set: set.withBugSettings(), bug: bugs[set.Bug], now: time.Second,
		oracle: kv.NewMap(), history: map[string]*keyHistory{},
		leaders: map[uint64]*server{}, votes: map[ballot]raft.ID{}, forgottenVotes: map[vote]bool{},
		lastSeq: map[uint64]uint64{}, snapshots: map[uint64][]byte{}, coverage: newCoverage(),
	}
	conf := raft.Configuration{}
	for i := range set.InitialVoters {
		conf.Voters = append(conf.Voters, raft.ID(i+1))
	}
	initial := raft.Entry{Index: 1, Term: 1, Kind: raft.EntryConfiguration, Data: conf.Encode()}
	w.commits = []committedEntry{{}}
	w.results = []kv.Result{{}}
	w.digests = []uint64{0}
	w.commit(committedEntry{initial, 1, &conf})
	w.noteVoters(1, conf.Voters)
	for i := range set.Servers {
		id := raft.ID(i + 1)
		s := &server{id: id, cfg: w.set.config(id), clock: clock{rate: 1000}, asked: map[uint64]readRequest{},
			terms: []uint64{0}}
		if i < set.InitialVoters {
			s.copy = raft.Stored{HardState: raft.HardState{Term: 1, Commit: 1}, Entries: []raft.Entry{initial}}
			s.disk.reset(s.copy)
		}
		w.servers = append(w.servers, s)
	}
	for _, from := range w.servers {
		for _, to := range w.servers {
			from.outgoing[to.id-1] = &link{from: from, to: to}
		}
	}
	for i := range set.Clients {
		w.clients = append(w.clients, &client{name: i + 1})
	}
	return w, nil
}

// server returns the server with the number n, or nil.
func (w *world) server(n uint8) *server {
	if n < 1 || int(n) > len(w.servers) {
		return nil
	}
	return w.servers[n-1]
}

// guard runs f and returns the violation that it caused, or nil.
func (w *world) guard(f func()) (broken *Broken) {
	defer func() {
		switch r := recover().(type) {
		case nil:
			return
		case *Broken:
			broken = r
		case *raft.InvariantError:
			broken = &Broken{Rule: ruleCore, What: r.What}
		default:
			broken = &Broken{Rule: rulePanic, What: fmt.Sprintf("%v\n%s", r, debug.Stack())}
		}
		broken.Step, broken.At, broken.FaultFree, broken.End = w.steps, w.now, w.faultFree, w.checkingWholeRun
	}()
	f()
	return nil
}

func (w *world) fail(rule, format string, args ...any) {
	panic(&Broken{Rule: rule, What: fmt.Sprintf(format, args...)})
}

// apply carries out an event. It returns false if the event is impossible now.
func (w *world) apply(e *Event) bool {
	w.begin(e)
	a, b := w.server(e.A), w.server(e.B)
	if a == nil {
		return false
	}
	switch e.Kind {
	case Deliver, Repeat, Drop:
		if b == nil {
			return false
		}
		l := a.outgoing[b.id-1]
		i := l.find(raft.MessageType(e.M), e.N)
		if i < 0 || e.Kind != Drop && !b.up() {
			return false
		}
		w.deliverOrDrop(l, i, e.Kind)
		return true
	case Start:
		if a.up() {
			return false
		}
		w.start(a)
		return true
	case Copy:
		a.copy = a.disk.stored()
		return true
	case Damage:
		return w.damage(a, e.N)
	case SendReport, TakeReport:
		return b != nil && w.exchange(e.Kind, a, b)
	case Clock:
		a.clock.set(w.now, time.Duration(e.N>>16)*time.Microsecond, int64(e.N&0xffff))
		return true
	}
	return a.up() && w.applyUp(e, a, b)
}

// begin starts an event, and records it.
func (w *world) begin(e *Event) {
	w.now = max(w.now, e.At)
	e.At = w.now
	w.steps++
	w.stats[Steps]++
	if w.record != nil {
		*w.record = append(*w.record, *e)
	}
	if w.trace != nil && !w.faultFree {
		w.trace.event(e)
	}
}

// applyUp executes an event that concerns a running server.
func (w *world) applyUp(e *Event, a, b *server) bool {
	switch e.Kind {
	case Tick:
		at := a.clock.when(a.core.NextDeadline())
		if at == never {
			return false
		}
		w.now = max(w.now, at)
		a.core.Tick(w.localTime(a))
		w.input(a)
		w.checkTransferEnds(a)
	case Ready:
		w.ready(a)
	case Write:
		if len(a.disk.writing) == 0 {
			return false
		}
		w.stats[Writes]++
		w.write(a)
	case Report:
		if e.N >= uint64(len(a.disk.unreported)) {
			return false
		}
		w.reportSave(a, int(e.N))
	case Crash, DiskError:
		if e.Kind == DiskError && len(a.disk.writing) == 0 {
			return false
		}
		if e.Kind == Crash {
			w.stats[Crashes]++
		} else {
			w.stats[DiskErrors]++
		}
		w.crash(a, int(min(e.N, 1<<20)))
	case Client:
		if e.B < 1 || int(e.B) > len(w.clients) {
			return false
		}
		w.act(w.clients[e.B-1], a, e.N)
	case Reconfigure:
		w.reconfigure(a, e.N)
	case Compact:
		return w.compact(a, e.N)
	case HandOver:
		if a.view.Role != raft.Leader {
			return false
		}
		w.stats[HandOvers]++
		a.core.HandOver(w.localTime(a))
		w.input(a)
	case PeerDown, Transfer:
		if b == nil || b == a {
			return false
		}
		if e.Kind == Transfer {
			w.transfer(a, b)
			break
		}
		if b.up() {
			w.stats[WrongHints]++
		}
		a.core.PeerDown(w.localTime(a), b.id)
		w.input(a)
	default:
		return false
	}
	return true
}

// deliverOrDrop delivers or loses a message, and removes it from its link unless it is repeated.
func (w *world) deliverOrDrop(l *link, i int, how Kind) {
	if i > 0 {
		w.stats[Overtaken]++
	}
	m := &l.messages[i].Message
	if w.trace != nil && !w.faultFree {
		w.trace.message(m)
	}
	if how == Drop {
		w.stats[Dropped]++
		if m.Type == raft.InstallSnapshot {
			w.stats[ChunksLost]++
		}
		l.remove(i)
		return
	}
	w.stats[Delivered]++
	if how == Repeat {
		w.stats[Repeated]++
	}
	w.countMessage(m)
	s := l.to
	if err := s.core.Step(w.localTime(s), *m); err != nil {
		w.fail(rulePossible, "server %d refuses what server %d sent: %v", s.name(), l.from.name(), err)
	}
	w.countInstall(s, m)
	w.input(s)
	if m.Type == raft.AppendEntriesReply {
		w.checkMatch(s, m)
	}
	if how == Deliver {
		l.remove(i)
	}
}

// reportSave tells the core that a save is durable. n selects among the unreported saves, counted from 0.
func (w *world) reportSave(s *server, n int) {
	seq := s.disk.unreported[n]
	if n > 0 {
		w.stats[OutOfOrder]++
	}
	s.disk.unreported = append(s.disk.unreported[:n], s.disk.unreported[n+1:]...)
	if err := s.core.Saved(w.localTime(s), seq); err != nil {
		w.fail(ruleDurable, "server %d: %v", s.name(), err)
	}
	w.input(s)
}

func (w *world) reconfigure(s *server, sets uint64) {
	var voters, learners []raft.ID
	for i := range w.servers {
		switch id := raft.ID(i + 1); {
		case sets>>i&1 == 1:
			voters = append(voters, id)
		case sets>>(8+i)&1 == 1:
			learners = append(learners, id)
		}
	}
	if len(voters) > 0 && !w.tolerates(voters, nil) {
		return
	}
	_, err := s.core.Reconfigure(voters, learners)
	switch {
	case err == nil:
		w.checkNotTransferring(s)
		w.countChange(s, s.conf)
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrTransferring), errors.Is(err, raft.ErrTermNotCommitted),
		errors.Is(err, raft.ErrChangeInProgress), len(voters) == 0:
	default:
		w.fail(rulePossible, "server %d: Reconfigure: %v", s.name(), err)
	}
	w.input(s)
}

func (w *world) transfer(s, to *server) {
	err := s.core.Transfer(w.localTime(s), to.id)
	switch {
	case err == nil:
		w.stats[Transfers]++
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrNotVoter), errors.Is(err, raft.ErrTransferring):
	default:
		w.fail(rulePossible, "server %d: Transfer: %v", s.name(), err)
	}
	w.input(s)
}

// compact snapshots the state that a server had the given number of entries ago. A server with its own kv.Map knows
// only its current state, and snapshots that state instead.
func (w *world) compact(s *server, ago uint64) bool {
	if s.machine != nil {
		ago = 0
	}
	if s.applied <= s.view.SnapshotIndex+ago {
		return false
	}
	err := s.core.Compact(s.applied-ago, w.snapshot(s, s.applied-ago))
	switch {
	case err == nil:
		w.stats[Snapshots]++
		if s.core.Snapshot().Configuration.Joint() {
			w.stats[JointCompacted]++
		}
	case errors.Is(err, raft.ErrCompacted):
	default:
		w.fail(rulePossible, "server %d: Compact: %v", s.name(), err)
	}
	w.input(s)
	return true
}
