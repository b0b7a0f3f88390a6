package stage

import (
	"math/rand/v2"
	"slices"
	"time"

	"tabraft/raft"
)

// world.go: the servers, the network between them, and time.
//
// Every server has its own clock, and the scenario has a separate clock that orders the events. Each input has a
// distinct scenario time, even when a command such as deliver leaves the servers' clocks unchanged.

const (
	// tick is the resolution of the scenario's clock.
	tick = time.Microsecond
	// manualLatency is the minimum latency of a message that a command delivers.
	manualLatency = 5 * time.Millisecond
	// The range of message latencies during play.
	minLatency, maxLatency = 8 * time.Millisecond, 14 * time.Millisecond
	// With travel=fixed, the latencies of a server's links differ by fixedStep. Then any two candidates among four
	// servers are each nearest to a different voter, and split the vote.
	fixedStep = 2 * time.Millisecond
	// maxInputs limits the number of inputs in a scenario. With seven servers in the playground, that is half an hour.
	maxInputs = 250_000
	never     = time.Duration(1 << 62)
)

// World is a cluster of real Raft cores, driven by commands.
type World struct {
	hosts        []*host
	net          []flight // in the order in which they were sent
	sent         int      // the number of messages sent so far
	cutLinks     map[link]cut
	rejections   map[replyKey]rejection
	bugs         [bugCount]bool
	cfg          raft.Config
	seed         uint64
	travel       *rand.PCG
	fixedLatency bool // each link has a constant latency

	at       time.Duration          // the scenario's clock
	inputs   int                    // the number of inputs so far
	inputAt  time.Duration          // when the last input happened
	actions  int                    // the number of inputs that commands other than "play" have given
	until    time.Duration          // when the running command must end, even if it is unfinished
	arrivals map[link]time.Duration // when the last message of each link is due

	afterInput func(*World) // called after each input

	history
	doubleVotes []secondVote
	// hasLostRule is set once a rule was removed. The cores' inputs may be false from then on, so some of what a core
	// promises no longer holds.
	hasLostRule bool
	clientHistory
	script
	recorder
}

// flight is a message that was sent and has not arrived.
type flight struct {
	raft.Message
	number    int
	reason    string        // why a reply rejects its request, if it does
	sent, due time.Duration // by the scenario's clock
}

// New returns an empty world.
func New() *World {
	return &World{cutLinks: map[link]cut{}, arrivals: map[link]time.Duration{}, travel: rand.NewPCG(0, 0),
		rejections: map[replyKey]rejection{}, history: newHistory(), clientHistory: newClientHistory(),
		afterInput: func(*World) {}}
}

// addHost adds a stopped server with the given disk content.
func (w *World) addHost(id raft.ID, disk raft.Stored) *host {
	if id == raft.None || id > maxServers {
		panic(usageError("servers have the numbers 1 to 9"))
	}
	if w.host(id) != nil {
		panic(usagef("server %d already exists", id))
	}
	h := &host{id: id, cfg: w.cfg, disk: disk, seed: uint64(id) + w.seed*1_000_000,
		shown: displayedState{up: true, first: 1}}
	h.cfg.ID = id
	w.hosts = append(w.hosts, h)
	return h
}

func (w *World) host(id raft.ID) *host {
	for _, h := range w.hosts {
		if h.id == id {
			return h
		}
	}
	return nil
}

// stopped is the panic value that ends a command early.
type stopped struct{}

// beginInput starts a command's next input, at the given scenario time or as soon after it as possible. The servers'
// clocks do not advance.
func (w *World) beginInput(at time.Duration) {
	if at = max(w.at+tick, at); at > w.until {
		w.at = w.until
		panic(stopped{})
	}
	w.at = at
	w.countInput()
	w.actions++
	if what, server := w.label(w.currentCommand); what != "" {
		w.did = what
		if w.currentCommand.name != "crash" { // a crash has its own event
			w.note("person", w.host(server), what)
		}
	}
	w.currentCommand = args{} // one note per command
}

// countInput counts an input, and ends the scenario at maxInputs.
func (w *World) countInput() {
	w.afterInput(w)
	if w.inputs == maxInputs {
		w.note("test", nil, errTooLong.Error())
		panic(stopped{})
	}
	w.inputs++
	w.inputAt = w.at
}

// errTooLong is the error of a scenario that has reached maxInputs.
const errTooLong usageError = "this scenario has reached its maximum length. Go back in time, or start over"

// advance moves the scenario's clock and all servers' clocks forward by d.
func (w *World) advance(d time.Duration) {
	left := w.until - w.at
	for _, h := range w.hosts {
		h.now += min(d, left)
	}
	w.at += min(d, left).Truncate(tick)
	if d > left {
		panic(stopped{})
	}
}

// send sends a message. Messages of one link do not overtake each other.
func (w *World) send(m raft.Message, reason string) {
	w.applyCountingBug(&m)
	l := link{m.From, m.To}
	travel := minLatency + time.Duration(w.travel.Uint64()%uint64(maxLatency-minLatency))
	if w.fixedLatency {
		travel = minLatency + time.Duration((m.From-1)^(m.To-1))*fixedStep
	}
	w.arrivals[l] = max(w.at+travel, w.arrivals[l]+tick).Truncate(tick)
	w.sent++
	w.net = append(w.net, flight{m, w.sent, reason, w.at, w.arrivals[l]})
	w.showSent(&w.net[len(w.net)-1])
}

// take removes a message from the network.
func (w *World) take(f *flight) {
	w.net = slices.DeleteFunc(w.net, func(g flight) bool { return g.number == f.number })
}

// play lets time pass as in a real cluster: messages arrive and timers run out, in the order in
// which they are due.
func (w *World) play(d time.Duration) {
	end := w.at + d.Truncate(tick)
	for {
		at, happen := w.next()
		if happen == nil || at > end {
			break
		}
		w.advance(at - w.at)
		w.countInput()
		happen()
	}
	w.advance(end - w.at)
}

// next returns the next message delivery or timeout, and its time.
func (w *World) next() (at time.Duration, happen func()) {
	at, first := never, -1
	for i := range w.net {
		if due := w.net[i].due; due < at {
			at, first = due, i
		}
	}
	if first >= 0 {
		happen = func() {
			f := w.net[first]
			w.take(&f)
			w.arrive(&f)
		}
	}
	for _, h := range w.hosts {
		if h.core == nil {
			continue
		}
		if due := (w.at + h.core.NextDeadline() - h.now + tick - 1).Truncate(tick); due < at {
			at, happen = due, func() { w.act(h, func(c *raft.Core) { c.Tick(h.now) }) }
		}
	}
	return max(at, w.at+tick), happen
}
