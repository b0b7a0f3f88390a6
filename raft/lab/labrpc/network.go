package labrpc

import (
	"log"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// The delays and losses of the network. The values are the course's.
const (
	// An unreliable network delays each request by less than unreliableDelay.
	unreliableDelay = 27 * time.Millisecond
	// An unreliable network loses lossPerMille out of 1000 requests, and the same share of replies.
	lossPerMille = 100

	// With long reordering, reorderShare out of reorderOf replies are delayed.
	reorderShare, reorderOf = 2, 3
	// Reordered replies are delayed by reorderMin, plus a random time of up to reorderSpread.
	reorderMin    = 200 * time.Millisecond
	reorderSpread = 2200 * time.Millisecond

	// A call to a server that cannot be reached fails after less than deadDelay.
	deadDelay = 100 * time.Millisecond
	// With long delays, a call to an unreachable server fails after less than deadLongDelay.
	deadLongDelay = 7 * time.Second

	// heldGap is the interval at which held messages are released.
	heldGap = time.Millisecond
)

// MaxInFlight is the maximum number of calls at a time in one network, including those whose method
// has not returned yet. Further calls are lost.
const MaxInFlight = 1 << 14

// maxComplaints is the maximum number of distinct errors that a network reports to Config.Complain.
const maxComplaints = 64

// Config has the settings of a network. The zero value is the course's network with seed 0.
type Config struct {
	// Seed decides what happens to each call.
	Seed uint64
	// Cost is the time that a server needs for each RPC. A server handles one RPC at a time, so in virtual time Cost
	// limits the RPCs per second. In real time, work takes time anyway, so use 0.
	Cost time.Duration
	// Jitter is the upper limit of a random delay that is added to each request and each reply. It makes runs differ by
	// seed even on a reliable network.
	Jitter time.Duration
	// Lateness, if not nil, maps a random number to a request's extra delay while the network is unreliable.
	Lateness func(random uint64) time.Duration
	// Changes delay or drop individual messages.
	Changes []Change
	// Observe, if not nil, is called for each step of each call, by one goroutine at a time and in
	// order. It must not wait.
	Observe func(Event)
	// Complain is called for invalid calls: the method does not exist, or gob cannot encode the arguments. The
	// goroutine that made the call runs it, once for each distinct error. If it is nil, errors go to the standard log.
	Complain func(error)
	// Panicked, if not nil, is called when a method panics, with the end's name, the method, and
	// the value of the panic. The panicking goroutine calls it, so it can read the stack. The call
	// is lost and the program goes on, but locks that the method held stay locked. If Panicked is
	// nil, the panic ends the program.
	Panicked func(end any, method string, value any)
}

// A Network connects ends to servers. At first it is reliable, and all ends are disabled. Its
// methods may be called from any goroutine.
type Network struct {
	cfg   Config
	count atomic.Int64
	bytes atomic.Int64

	observing sync.Mutex // held while Observe runs

	mu             sync.Mutex
	ends           map[any]*netEnd
	endsMade       uint64 // the number of calls of MakeEnd
	servers        map[any]*host
	unreliable     bool
	longDelays     bool
	longReordering bool
	inFlight       int
	calls          uint64
	complaints     map[string]bool
	closed         bool
	done           chan struct{} // closed by Cleanup
}

// A host is the network's record of a Server, from AddServer until the server is deleted or replaced.
type host struct {
	server *Server
	gone   chan struct{} // closed when the server is deleted or replaced
	freeAt time.Time     // when the server will have handled all queued requests
}

// MakeNetwork returns a network with a random seed.
func MakeNetwork() *Network {
	return NewNetwork(Config{Seed: rand.Uint64()})
}

// NewNetwork returns a network with the settings cfg.
func NewNetwork(cfg Config) *Network {
	return &Network{
		cfg:        cfg,
		ends:       map[any]*netEnd{},
		servers:    map[any]*host{},
		complaints: map[string]bool{},
		done:       make(chan struct{}),
	}
}

// Cleanup shuts down the network. Calls in flight return false at once, and later calls return false after a short
// delay, as if the server were unreachable. Running handlers continue.
func (n *Network) Cleanup() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.closed {
		n.closed = true
		close(n.done)
	}
}

// MakeEnd returns a new end with the name endname, which can be any comparable value. The end is usable after calls of
// Connect and Enable. A second end with the same name replaces the first.
func (n *Network) MakeEnd(endname any) *ClientEnd {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.endsMade++
	e := &netEnd{net: n, name: endname, id: n.endsMade, from: -1, to: -1}
	if link, ok := endname.(Link); ok {
		e.from, e.to = link.From, link.To
	}
	n.ends[endname] = e
	return NewClientEnd(e)
}

// Connect sets the server that receives an end's calls.
func (n *Network) Connect(endname, servername any) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if e := n.ends[endname]; e != nil {
		e.server = servername
	}
}

// Enable enables or disables an end. Calls of a disabled end are lost.
func (n *Network) Enable(endname any, enabled bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if e := n.ends[endname]; e != nil {
		e.enabled = enabled
	}
}

// Hold(endname, true) holds back the requests of an end. Hold(endname, false) delivers them in reverse order. A request
// that is held for 7 s is lost.
func (n *Network) Hold(endname any, yes bool) {
	n.hold(endname, yes, func(e *netEnd) *gate { return &e.requests })
}

// HoldReplies is like Hold, for the replies to the requests of an end.
func (n *Network) HoldReplies(endname any, yes bool) {
	n.hold(endname, yes, func(e *netEnd) *gate { return &e.replies })
}

func (n *Network) hold(endname any, yes bool, which func(e *netEnd) *gate) {
	n.mu.Lock()
	defer n.mu.Unlock()
	e := n.ends[endname]
	if e == nil {
		return
	}
	g := which(e)
	g.closed = yes
	if !yes {
		for i, released := range slices.Backward(g.waiting) {
			released <- time.Duration(len(g.waiting)-1-i) * heldGap
		}
		g.waiting = nil
	}
}

// LoseReplies(endname, true) drops all replies to an end, after its calls have been executed.
func (n *Network) LoseReplies(endname any, yes bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if e := n.ends[endname]; e != nil {
		e.dropsReplies = yes
	}
}

func (n *Network) losesReplies(e *netEnd) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return e.dropsReplies
}

// AddServer adds a server. It replaces a server with the same name.
func (n *Network) AddServer(servername any, s *Server) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.removeLocked(servername)
	n.servers[servername] = &host{server: s, gone: make(chan struct{})}
}

// DeleteServer removes a server. Calls that it is handling are lost.
func (n *Network) DeleteServer(servername any) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.removeLocked(servername)
}

func (n *Network) removeLocked(servername any) {
	if h := n.servers[servername]; h != nil {
		close(h.gone)
		delete(n.servers, servername)
	}
}

// Reliable(true) turns short delays and losses off, and Reliable(false) turns them on.
func (n *Network) Reliable(yes bool) { n.set(&n.unreliable, !yes) }

// LongReordering turns reordering on or off. While it is on, two of three replies are delayed by 200 ms or more.
func (n *Network) LongReordering(yes bool) { n.set(&n.longReordering, yes) }

// LongDelays makes calls to servers that cannot be reached take up to 7 s.
func (n *Network) LongDelays(yes bool) { n.set(&n.longDelays, yes) }

func (n *Network) set(what *bool, to bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	*what = to
}

// GetCount returns how many calls have reached a server, or 0 if there is no server with that name.
func (n *Network) GetCount(servername any) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	if h := n.servers[servername]; h != nil {
		return h.server.GetCount()
	}
	return 0
}

// GetTotalCount returns how many calls were made, including lost ones.
func (n *Network) GetTotalCount() int { return int(n.count.Load()) }

// GetTotalBytes returns the size of all requests and of all replies that were sent.
func (n *Network) GetTotalBytes() int64 { return n.bytes.Load() }

// InFlight returns the number of calls in flight, including those whose handler has not returned.
func (n *Network) InFlight() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.inFlight
}

func (n *Network) complain(err error) {
	n.mu.Lock()
	text := err.Error()
	report := !n.complaints[text] && len(n.complaints) < maxComplaints
	if report {
		n.complaints[text] = true
	}
	n.mu.Unlock()
	switch {
	case !report:
	case n.cfg.Complain != nil:
		n.cfg.Complain(err)
	default:
		log.Print(err)
	}
}
