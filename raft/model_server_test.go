package raft

import (
	"fmt"
	"runtime/debug"
	"slices"
)

// model_server_test.go: one server of the model. Its actions depend only on its own state and the input, so the real
// core runs once for each such pair, and the outcome is memoized.

const modelServers = 3

// modelServer is a core with its disk. It is immutable once interned, so an input is applied to a copy.
type modelServer struct {
	core *Core
	disk Stored
	// saving holds the saves that have not been reported to the core yet, oldest first, like the core's saves.pending.
	saving []savingOne
	// machine is the state machine. It stores all applied entries.
	machine []byte
	// suspect is set after a data loss, or after a restart with assumeRollback, until the server has recovered. lost is
	// set if data was actually lost.
	suspect, lost bool

	// Derived from the fields above, for the cluster-wide checks.
	log, stored modelLog
	sums        sums
	report      uint32 // the number that identifies this server's Report
}

type savingOne struct {
	save   *Save
	onDisk bool // written, but not reported
}

// input is an event at one server. It packs the kind, the server and an argument into one number. The constants of
// inputKind say what the argument, arg, means.
type input uint32

type inputKind uint8

const (
	inTimeout     inputKind = iota // the election timeout expires
	inHeartbeat                    // a leader's heartbeat is due
	inLapse                        // the server has heard from no peer for an election timeout
	inDeliver                      // message number arg arrives
	inReport                       // the save in flight at position arg becomes durable and is reported
	inCrash                        // the server crashes after arg more saves reach the disk, and restarts
	inReady                        // the driver calls Ready
	inPropose                      // a client proposes command number arg
	inReconfigure                  // the leader is asked to change the voters to the bit mask arg
	inCompact                      // the server takes a snapshot of all applied entries
	inTransfer                     // the leader starts a leadership transfer to server arg
	inGiveUp                       // the leadership transfer times out
	inHandOver                     // the driver calls HandOver
	inRead                         // the driver calls ReadIndex, which returns the ticket arg+1
	inOverlap                      // a round of reads has been open for so long that the next one may begin
	inPeerDown                     // the connection to server arg closes
	inLose                         // the disk keeps only arg entries and no vote, and the server restarts
	inSurvey                       // a recovering server receives report number arg
	inHelp                         // a leader receives report number arg from a recovering server
)

// inputNames are the names of the inputs that have limits, in the plural.
var inputNames = [inputKinds]string{inTimeout: "timeouts", inHeartbeat: "heartbeats", inLapse: "lapses", inCrash: "crashes",
	inPropose: "commands", inReconfigure: "changes of members", inCompact: "compactions", inTransfer: "transfers",
	inGiveUp: "transfers given up", inHandOver: "hand-overs", inRead: "reads", inPeerDown: "closed connections",
	inOverlap: "overlapping rounds", inLose: "losses", inHelp: "reports to leaders"}

func newInput(kind inputKind, server int, arg uint32) input {
	if arg >= 1<<24 {
		panic("too many messages for an input's number")
	}
	return input(kind)<<26 | input(server)<<24 | input(arg)
}

func (in input) kind() inputKind { return inputKind(in >> 26) }
func (in input) server() int     { return int(in >> 24 & 3) }
func (in input) arg() uint32     { return uint32(in & (1<<24 - 1)) }

// outcome is the effect of an input on a server.
type outcome struct {
	server  uint32
	out     []uint32 // messages sent
	reads   []Read   // the reads that were answered
	refused bool     // the core refused the input, and nothing happened
	broken  string   // a violation that the checks of this single server found
}

func (o *outcome) fail(format string, args ...any) {
	if o.broken == "" {
		o.broken = fmt.Sprintf(format, args...)
	}
}

// outcomeOf returns the outcome of an input. It runs the core only the first time.
func (x *explorer) outcomeOf(server uint32, in input) *outcome {
	key := uint64(server)<<32 | uint64(in)
	if i, known := x.known.get(key); known {
		return &x.outcomes[i]
	}
	o := x.run(server, in)
	x.known.put(key, uint32(len(x.outcomes)))
	x.outcomes = append(x.outcomes, o)
	return &x.outcomes[len(x.outcomes)-1]
}

func (x *explorer) run(server uint32, in input) (o outcome) {
	old := x.servers[server]
	s := &modelServer{core: copyCore(old.core), disk: old.disk, saving: slices.Clone(old.saving), machine: old.machine,
		suspect: old.suspect, lost: old.lost}
	o.server = server
	defer func() {
		switch r := recover().(type) {
		case nil:
		case *InvariantError:
			o.fail("%v", r)
		default:
			o.fail("panic: %v\n%s", r, debug.Stack())
		}
	}()
	if err := x.feed(s, in); err != nil {
		o.refused = true
		return o
	}
	x.fault.after(s.core)
	s.core.CheckInvariants()
	if !x.lazy || in.kind() == inReady {
		x.ready(s, &o)
	}
	if s.core.recovery.phase == Intact {
		s.suspect, s.lost = false, false
	}
	x.note(old, s, in, &o)
	if !x.fault.tolerant {
		s.check(old, in, &o)
	}
	canonical(s.core)
	o.server = x.serverNumber(s)
	return o
}

// note counts events for model.covers, once for each distinct pair of input and server state. A model proves nothing
// about events that never occur in it.
func (x *explorer) note(old, s *modelServer, in input, o *outcome) {
	meet := func(what string, when bool) {
		if when {
			x.met[what]++
		}
	}
	was, c := old.core, s.core
	if in.kind() == inCrash {
		meet("crashes", true)
		meet("saves lost", old.unwritten() > int(in.arg()))
		return
	}
	if in.kind() == inLose {
		return
	}
	meet("recoveries", old.lost && !s.lost)
	meet("candidates in catch-up", c.role == Candidate && c.recovery.phase == CatchingUp)
	meet("sole voters in catch-up", c.soleVoter() && c.recovery.phase == CatchingUp)
	led := was.role == Leader
	meet("elections", !led && c.role == Leader)
	meet("learners elected", !led && c.role == Leader && was.blocksVote && !c.Configuration().IsVoter(c.cfg.ID))
	meet("depositions", led && c.role != Leader)
	meet("commits", led && c.commitIndex > was.commitIndex)
	last := was.log.lastIndex()
	meet("conflicts", last > c.log.base && c.log.term(last) != was.log.term(last))
	meet("joint", !was.Configuration().Joint() && c.Configuration().Joint())
	meet("joint undone", was.Configuration().Joint() && c.configurationIndex() < was.configurationIndex())
	meet("C_new", was.Configuration().Joint() && c.configurationIndex() > was.configurationIndex())
	meet("compactions", in.kind() == inCompact)
	meet("installed", in.kind() == inDeliver && c.SnapshotIndex() > was.SnapshotIndex())
	meet("reads", len(o.reads) > 0)
	meet("narrow rounds", len(o.reads) > 0 && was.reads.narrow)
	meet("rounds after narrow ones", was.reads.narrow && was.reads.open && c.reads.round > was.reads.round)
	meet("reads of an earlier round", len(o.reads) > 0 && len(c.reads.asked) > 0 && len(was.reads.waiting) == 0)
	for _, number := range o.out {
		m := &x.messages[number].Message
		meet("refusals", m.Type == AppendEntriesReply && m.Reject)
		meet("ahead of the save", m.Type == AppendEntries && len(m.Entries) > 0 && c.saves.durableIndex < c.log.lastIndex())
		meet("takeovers", m.Type == RequestVote && m.Force)
		meet("pre-votes", m.Type == RequestPreVoteReply && !m.Reject)
		meet("ignored candidates", m.Type == RequestPreVoteReply && m.Reject && was.sticky())
	}
}

// feed applies an input to a server. It returns an error if the core refuses a client's request.
func (x *explorer) feed(s *modelServer, in input) error {
	c := s.core
	switch in.kind() {
	case inTimeout:
		c.electionDeadline = 0
		c.Tick(0)
	case inHeartbeat:
		c.heartbeatDeadline = 0
		c.Tick(0)
	case inLapse:
		c.leaderContact = longAgo
		for _, p := range c.peers {
			p.lastHeard = longAgo
		}
	case inDeliver:
		m := x.messages[in.arg()].Message
		x.fault.deliver(c, &m)
		if err := c.Step(0, m); err != nil {
			panic(&InvariantError{err.Error()}) // no server of the model sends an invalid message
		}
	case inReport:
		x.report(s, int(in.arg()))
	case inCrash:
		x.restart(s, int(in.arg()))
	case inPropose:
		_, _, err := c.Propose(0, []byte{byte('a' + in.arg())})
		return err
	case inReconfigure:
		voters := idsOf(in.arg())
		return x.fault.reconfigure(c, voters, x.learnersBeside(voters))
	case inCompact:
		return c.Compact(c.lastApplied, s.machine)
	case inTransfer:
		return c.Transfer(0, ID(in.arg()))
	case inGiveUp:
		c.transfer.deadline = 0
		c.Tick(0)
	case inHandOver:
		c.HandOver(0)
	case inRead:
		// The model assumes that the random first ticket never collides with an earlier one. The core adds one to
		// lastTicket.
		c.lastTicket = uint64(in.arg())
		_, err := c.ReadIndex(0)
		return err
	case inOverlap:
		c.reads.began = -minRoundSpacing
		c.Tick(0)
	case inPeerDown:
		c.PeerDown(0, ID(in.arg()))
	case inLose:
		x.lose(s, int(in.arg()))
	case inSurvey, inHelp:
		c.TakeReport(0, x.reports[in.arg()])
	}
	return nil
}

// report writes the saves up to the given one to the disk, and reports that save to the core.
func (x *explorer) report(s *modelServer, which int) {
	for i := range s.saving[:which+1] {
		s.write(i)
	}
	if err := s.core.Saved(0, s.core.saves.durable+uint64(which)+1); err != nil {
		panic(&InvariantError{err.Error()})
	}
	s.saving = s.saving[len(s.saving)-len(s.core.saves.pending):]
}

func (s *modelServer) write(i int) {
	if w := &s.saving[i]; !w.onDisk {
		s.disk, w.onDisk = s.disk.replay(w.save), true
	}
}

// restart simulates a crash after some of the saves in flight were written, and an immediate restart. The downtime does
// not matter, because messages are delivered at any time or never.
func (x *explorer) restart(s *modelServer, written int) {
	for i := range s.saving {
		if written > 0 && !s.saving[i].onDisk {
			s.write(i)
			written--
		}
	}
	s.saving = nil
	x.fault.restart(&s.disk)
	s.suspect = s.suspect || x.assumeRollback
	x.start(s)
}

func (x *explorer) start(s *modelServer) {
	cfg := x.model.cfg
	cfg.ID, cfg.Rand = s.id(), x.rng
	st := Stored{HardState: s.disk.HardState, Snapshot: s.disk.Snapshot, Entries: slices.Clone(s.disk.Entries)}
	c, err := New(cfg, st, 0)
	if err != nil {
		panic(&InvariantError{err.Error()})
	}
	if x.fast {
		c.SetBroadcastTime(fastNetwork / 2)
	}
	s.core, s.machine = c, nil
	if s.suspect {
		c.Recover(0, s.lost, x.listed)
	}
}

// ready calls Ready and processes its output.
func (x *explorer) ready(s *modelServer, o *outcome) {
	rd, _ := s.core.Ready()
	s.core.CheckInvariants()
	for _, m := range rd.Messages {
		s.checkPromise(&m, o, x.fault.tolerant)
		o.out = append(o.out, x.messageNumber(&m))
	}
	if rd.Snapshot != nil {
		s.machine = rd.Snapshot.Data
	}
	for _, e := range rd.Committed {
		if applied := uint64(len(s.machine) / appliedBytes); e.Index != applied+1 {
			o.fail("it applies %d after %d", e.Index, applied)
		}
		s.machine = append(slices.Clip(s.machine), applied(&e)...)
	}
	o.reads = append(o.reads, rd.Reads...)
	if rd.Save != nil {
		s.saving = append(s.saving, savingOne{save: rd.Save})
		switch {
		case x.fault.early:
			s.reportEarly()
			x.ready(s, o)
			return
		case x.sync:
			x.report(s, len(s.saving)-1)
			x.ready(s, o)
			return
		}
	}
	if again, more := s.core.Ready(); more {
		o.fail("Ready twice in a row gives %+v", again)
	}
}

// reportEarly reports the last save to the core before that save is on disk. It is written only when the next save is
// issued.
func (s *modelServer) reportEarly() {
	for i := range len(s.saving) - 1 {
		s.write(i)
	}
	s.saving = s.saving[len(s.saving)-1:]
	if err := s.core.Saved(0, s.saving[0].save.Seq); err != nil {
		panic(&InvariantError{err.Error()})
	}
}

// appliedBytes is how many bytes the state machine stores for each entry.
const appliedBytes = 2

func applied(e *Entry) []byte {
	b := [appliedBytes]byte{byte(e.Term), byte(e.Kind)}
	if e.Kind == EntryCommand {
		b[1] = e.Data[0]
	}
	return b[:]
}

// check compares a server with its state before the input.
func (s *modelServer) check(old *modelServer, in input, o *outcome) {
	c, was := s.core, old.core
	if in.kind() == inLose {
		return
	}
	if h, d := s.disk.HardState, old.disk.HardState; h.Term < d.Term || h.Term == d.Term && d.Vote != None && h.Vote != d.Vote {
		o.fail("its disk goes from %+v to %+v", d, h)
	}
	if in.kind() == inCrash {
		return
	}
	switch {
	case c.currentTerm < was.currentTerm:
		o.fail("it goes back from term %d to %d", was.currentTerm, c.currentTerm)
	case c.currentTerm == was.currentTerm && was.votedFor != None && c.votedFor != was.votedFor:
		o.fail("it votes for %s and %s in term %d", name(was.votedFor), name(c.votedFor), c.currentTerm)
	case c.commitIndex < was.commitIndex:
		o.fail("it goes back from commitIndex %d to %d", was.commitIndex, c.commitIndex)
	}
}

// checkPromise checks that the sender's disk has the state that a message acknowledges.
func (s *modelServer) checkPromise(m *Message, o *outcome, tolerant bool) {
	disk := &s.disk.HardState
	if m.From != s.id() {
		o.fail("it sends as %s", name(m.From))
	}
	if m.Type == RequestPreVote || m.Type == RequestPreVoteReply || m.Type == ReadIndex || tolerant {
		return
	}
	votedFor := None
	switch {
	case disk.Term < m.Term:
		o.fail("it sends %s, and its disk knows term %d", showMessage(m), disk.Term)
	case m.Type == RequestVote:
		votedFor = s.id()
	case m.Type == RequestVoteReply && !m.Reject:
		votedFor = m.To
	case m.Type == AppendEntriesReply && !m.Reject && disk.Term == m.Term && lastOf(s.disk) < m.LogIndex:
		o.fail("it acknowledges %d, and its disk ends at %d", m.LogIndex, lastOf(s.disk))
	}
	if votedFor != None && disk.Term == m.Term && disk.Vote != votedFor {
		o.fail("it sends %s, and on its disk the vote is for %s", showMessage(m), name(disk.Vote))
	}
}

// idsOf returns the servers whose bits are set.
func idsOf(bits uint32) (ids []ID) {
	for id := ID(1); id <= modelServers; id++ {
		if bits>>id&1 == 1 {
			ids = append(ids, id)
		}
	}
	return ids
}

// initialDisk returns the initial disk of a server in a new cluster with these members.
func initialDisk(c Configuration) Stored {
	return Stored{
		HardState: HardState{Term: 1, Commit: 1},
		Entries:   []Entry{{Index: 1, Term: 1, Kind: EntryConfiguration, Data: c.Encode()}},
	}
}

// lastOf returns the last index on a disk.
func lastOf(d Stored) uint64 {
	if d.Snapshot != nil {
		return d.Snapshot.Index + uint64(len(d.Entries))
	}
	return uint64(len(d.Entries))
}

// replay returns the state of a disk after a save.
func (d Stored) replay(s *Save) Stored {
	d.HardState = s.HardState
	switch {
	case s.Snapshot != nil:
		d.Snapshot, d.Entries = s.Snapshot, slices.Clone(s.Entries)
	case len(s.Entries) > 0:
		keep := len(d.Entries) - int(lastOf(d)+1-s.Entries[0].Index)
		d.Entries = append(d.Entries[:keep:keep], s.Entries...)
	}
	return d
}
