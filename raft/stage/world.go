package stage

import (
	"math/rand/v2"
	"slices"
	"time"

	"tabraft/raft"
)

// world.go: the servers, the network between them, and time.
//
// There are two kinds of time. Every server has its own clock. And the story has a clock, which
// orders the events that people see. Each input to a server happens at its own moment of the story.
// This is so even when a command moves servers by hand, while their clocks stand still.

const (
	// tick is the least time between two moments of the story.
	tick = time.Microsecond
	// handTravel is the shortest time that a message takes if it is delivered by hand.
	handTravel = 5 * time.Millisecond
	// A message takes from travelMin to travelMax while the stage plays.
	travelMin, travelMax = 8 * time.Millisecond, 14 * time.Millisecond
	// With travel=fixed, the travel times of a server's links differ by fixedStep. Of two candidates among
	// four servers, each is then nearer to one of the two others.
	fixedStep = 2 * time.Millisecond
	// maxMoments is the number of inputs that a story may have: some minutes of five servers.
	maxMoments = 100_000
	never      = time.Duration(1 << 62)
)

// World is a cluster of real cores, moved by commands.
type World struct {
	hosts  []*host
	net    []flight // in the order in which they were sent
	sent   int      // messages so far
	apart  map[link]bool
	flaws  [flawCount]bool
	cfg    raft.Config
	seed   uint64
	travel *rand.PCG
	fixed  bool // each link has its own travel time

	at       time.Duration          // the story's clock
	moments  int                    // inputs so far
	until    time.Duration          // when the present command ends, even if it is not done
	arrivals map[link]time.Duration // when the last message of each link is due

	judge func(*World) // called after each step

	history
	twice []secondVote
	answers
	script
	recorder
}

// flight is a message that was sent and has not arrived.
type flight struct {
	raft.Message
	number    int
	sent, due time.Duration // by the story's clock
}

// link is the way from one server to another.
type link struct{ from, to raft.ID }

// New returns an empty world.
func New() *World {
	w := &World{apart: map[link]bool{}, arrivals: map[link]time.Duration{}, travel: rand.NewPCG(0, 0), history: newHistory(), judge: func(*World) {}}
	w.answers = w.newAnswers()
	return w
}

// addHost adds a server with this disk. The server is down.
func (w *World) addHost(id raft.ID, disk raft.Stored) *host {
	if id == raft.None || id > maxServers {
		panic(usage("servers have the numbers 1 to 9"))
	}
	if w.host(id) != nil {
		panic(usagef("server %d already exists", id))
	}
	h := &host{id: id, cfg: w.cfg, disk: disk, seed: uint64(id) + w.seed*1_000_000, shown: shown{up: true}}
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

// stopped is the panic that ends a command early.
type stopped struct{}

// moment begins the next input that a command makes. It happens at the given time of the story, or
// as soon as possible after it. The servers' clocks stand still.
func (w *World) moment(at time.Duration) {
	if at = max(w.at+tick, at); at > w.until {
		w.at = w.until
		panic(stopped{})
	}
	w.at = at
	w.count()
	if what, server := w.doing.label(); what != "" && w.doing.name != "crash" { // a crash has its own event
		w.note("person", w.host(server), what)
	}
	w.doing = args{} // each command is told once
}

// count counts an input. It ends a story that has too many.
func (w *World) count() {
	w.judge(w)
	if w.moments == maxMoments {
		w.note("test", nil, tooLong.Error())
		panic(stopped{})
	}
	w.moments++
}

// tooLong is the message for people.
const tooLong usage = "this scenario has reached its maximum length. Go back in time, or start over"

// pass advances all clocks.
func (w *World) pass(d time.Duration) {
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
func (w *World) send(m raft.Message) {
	w.tamper(&m)
	l := link{m.From, m.To}
	travel := travelMin + time.Duration(w.travel.Uint64()%uint64(travelMax-travelMin))
	if w.fixed {
		travel = travelMin + time.Duration((m.From-1)^(m.To-1))*fixedStep
	}
	w.arrivals[l] = max(w.at+travel, w.arrivals[l]+tick).Truncate(tick)
	w.sent++
	w.net = append(w.net, flight{m, w.sent, w.at, w.arrivals[l]})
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
		w.pass(at - w.at)
		w.count()
		happen()
	}
	w.pass(end - w.at)
}

// next returns the next thing that happens by itself, and its time.
func (w *World) next() (at time.Duration, happen func()) {
	at = never
	for i := range w.net {
		if f := w.net[i]; f.due < at {
			at, happen = f.due, func() {
				w.take(&f)
				w.arrive(&f)
			}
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
