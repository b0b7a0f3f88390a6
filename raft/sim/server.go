package sim

import (
	"math/rand/v2"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
)

// server is one simulated server. Its disk survives crashes.
type server struct {
	id          raft.ID
	cfg         raft.Config
	disk        disk
	clock       clock
	incarnation uint64
	copy        raft.Stored // the disk's state at the last Copy event
	loss        loss

	// Volatile state, which exists only while the server is running.
	core    *raft.Core
	machine *kv.Map // nil unless Settings.Maps is set
	applied uint64
	waiting []waiting              // commands that were proposed at this server
	asking  []reader               // reads with no ReadIndex request yet
	asked   map[uint64]readRequest // ReadIndex requests in flight, by ticket
	reading []reading              // reads that wait until their index is applied

	// The server's state after its last input.
	view          raft.View
	transferSince time.Duration       // when its leadership transfer began, by its own clock
	conf          *raft.Configuration // its current configuration
	terms         []uint64            // the terms of its log entries, by index

	outgoing [MaxServers]*link
	timer    timer // used by the random scheduler
}

// name is the server's number: 1, 2, 3.
func (s *server) name() int { return int(s.id) }

func (s *server) up() bool { return s.core != nil }

// lowBiased is a random source that returns a very small number with a probability of about chance/1000. Such numbers
// make an election timeout as short as possible.
type lowBiased struct {
	rand.PCG
	chance uint64
}

func (h *lowBiased) Uint64() uint64 {
	n := h.PCG.Uint64()
	if h.chance > 0 && h.PCG.Uint64()%1000 < h.chance {
		return n >> 20
	}
	return n
}

// start starts a new incarnation of a server from its disk.
func (w *world) start(s *server) {
	s.incarnation++
	if s.incarnation > 1 {
		w.stats[Starts]++
		if s.disk.snapshot != nil {
			w.stats[StartsFromSnapshot]++
		}
	}
	cfg := s.cfg
	cfg.Rand = rand.New(&lowBiased{*rand.NewPCG(w.set.Seed, uint64(s.id)<<32|s.incarnation), uint64(w.set.Hasty)})
	st := w.load(s)
	w.injectAtStart(s, &st)
	core, err := raft.New(cfg, st, w.localTime(s))
	if err != nil {
		w.fail(ruleStart, "server %d does not start: %v", s.name(), err)
	}
	core.SetBroadcastTime(w.set.BroadcastTime)
	s.core, s.applied = core, 0
	if w.set.Maps {
		s.machine = kv.NewMap()
	}
	s.disk.lastSave = raft.Save{HardState: st.HardState}
	s.view, s.terms = raft.View{Term: st.HardState.Term}, s.terms[:1]
	s.conf = copyOf(core.Configuration())
	w.beginRecovery(s)
	w.input(s)
}

// crash stops a server after its disk has stored the first n unfinished saves.
func (w *world) crash(s *server, n int) {
	for range min(n, len(s.disk.writing)) {
		w.write(s)
	}
	if len(s.disk.writing) > 0 {
		w.stats[LostWrites]++
	}
	w.injectAtCrash(s)
	s.disk.dropPendingSaves()
	s.core, s.machine, s.waiting, s.asking, s.reading = nil, nil, nil, nil, nil
	clear(s.asked)
}

// Once in every readyTwice events, Ready is called a second time to check that the first call returned all output.
const readyTwice = 64

func (w *world) localTime(s *server) time.Duration { return s.clock.at(w.now) }

// ready calls the core's Ready, and sends, saves and applies its output.
func (w *world) ready(s *server) {
	if len(s.asking) > 0 {
		w.askReads(s)
	}
	rd, ok := s.core.Ready()
	if !ok {
		return
	}
	if rd.Save != nil {
		w.checkSave(s, rd.Save)
		s.disk.lastSave = *rd.Save
		s.disk.writing = append(s.disk.writing, rd.Save)
		if w.bug == reportEarly {
			s.disk.unreported = append(s.disk.unreported, rd.Save.Seq)
		}
		if w.trace != nil && !w.faultFree {
			w.trace.save(rd.Save)
		}
		if w.scheduler != nil {
			w.scheduler.scheduleWrite(s)
		}
	}
	for i := range rd.Messages {
		m := &rd.Messages[i]
		w.checkPromise(s, m)
		w.countSent(m)
		l := s.outgoing[m.To-1]
		n := l.send(w.roundTrip(m))
		if w.trace != nil && !w.faultFree {
			w.trace.sent(m)
		}
		if w.scheduler != nil {
			w.scheduler.scheduleArrival(l, n)
		}
	}
	if rd.Snapshot != nil {
		w.checkRestored(s, rd.Snapshot)
		w.restore(s, rd.Snapshot)
	}
	for i := range rd.Committed {
		w.applyEntry(s, &rd.Committed[i])
	}
	for _, r := range rd.Reads {
		w.checkRead(s, r)
	}
	w.observe(s)
	w.answerReads(s)
	if w.steps%readyTwice == 0 {
		if again, more := s.core.Ready(); more {
			w.fail(ruleReadyComplete, "server %d: Ready twice in a row gives %+v", s.name(), again)
		}
	}
	if w.scheduler != nil {
		w.scheduler.setTimer(s)
	}
}
