package room

import (
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"strings"
	"sync"
	"time"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/labrpc"
)

const (
	// callLimit is how long a call waits for its reply.
	callLimit = 7 * time.Second
	// failDelay is how long a refused call takes, so that code that retries at once does not spin.
	failDelay = 50 * time.Millisecond
	// maxCalls limits the outgoing calls that wait for a reply. Further calls fail as if they were lost.
	maxCalls = 1 << 12
	// maxHandlers limits how many requests from other servers are handled concurrently. Further requests are refused.
	maxHandlers = 1 << 12
	// maxMethods is the maximum number of methods that are counted separately.
	maxMethods = 16
)

// Count holds the call statistics of one method.
type Count struct {
	Sent     int `json:"sent"`     // calls made by this server
	Answered int `json:"answered"` // calls that got a reply
	Handled  int `json:"handled"`  // calls received from other servers
}

// peers carries RPCs between this server and the other servers of the room.
type peers struct {
	seats, me int
	send      func(seat int, frame []byte)
	// complain reports a problem to the student.
	complain func(string)

	mu       sync.Mutex
	server   *labrpc.Server // nil before Make has returned
	store    *store         // the configuration store, or nil if it runs on another seat
	next     uint64
	calls    map[uint64]*pendingCall
	handlers int
	counts   map[string]*Count
	bytes    int64 // total size of the arguments and replies sent
	// campaignTerm is the last term in which this server requested votes, and leaderTerm the last term in which it
	// received a leader's request.
	campaignTerm, leaderTerm uint32
}

// pendingCall is a call that is waiting for its reply.
type pendingCall struct {
	seat  int
	reply chan []byte // closed if no reply will come
}

func newPeers(seats, me int, send func(int, []byte), complain func(string)) *peers {
	var first [8]byte
	rand.Read(first[:]) // never fails
	return &peers{
		seats: seats, me: me, send: send, complain: complain,
		next: binary.BigEndian.Uint64(first[:]), calls: map[uint64]*pendingCall{}, counts: map[string]*Count{},
	}
}

// ends returns a ClientEnd for each server. If ck is not nil, it is told of each call and each reply.
func (p *peers) ends(ck *clerk) []*labrpc.ClientEnd {
	all := make([]*labrpc.ClientEnd, p.seats)
	for seat := range all {
		all[seat] = labrpc.NewClientEnd(transport{p, seat, ck, ""})
	}
	return all
}

// endOfStore returns a ClientEnd for the configuration store.
func (p *peers) endOfStore() *labrpc.ClientEnd {
	return labrpc.NewClientEnd(transport{p, storeSeat, nil, storePrefix})
}

// transport carries the calls to one seat.
type transport struct {
	p      *peers
	seat   int
	clerk  *clerk // nil unless a Clerk makes the calls
	prefix string // added to every method name
}

func (t transport) Complain(err error) { t.p.complain(err.Error()) }

// RoundTrip implements labrpc.Transport.
func (t transport) RoundTrip(req labrpc.Request) ([]byte, bool) {
	p := t.p
	if t.clerk != nil {
		t.clerk.calls(t.seat)
	}
	term, entries := rules.Summarize(req.Method, req.Value)
	w := &pendingCall{seat: t.seat, reply: make(chan []byte, 1)}
	p.mu.Lock()
	p.count(req.Method).Sent++
	if isVote(req.Method) {
		p.campaignTerm = uint32(term)
	}
	p.bytes += int64(len(req.Args))
	call := p.next
	p.next++
	full := len(p.calls) >= maxCalls
	if !full {
		p.calls[call] = w
	}
	p.mu.Unlock()

	f := Frame{
		Kind: Request, Call: call, Method: t.prefix + req.Method,
		Term: uint32(term), Entries: byte(min(entries, 255)), Body: req.Args,
	}
	if full || !p.post(t.seat, f) {
		p.take(call, t.seat)
		time.Sleep(failDelay)
		return nil, false
	}
	limit := time.NewTimer(callLimit)
	defer limit.Stop()
	select {
	case reply, ok := <-w.reply:
		if !ok {
			time.Sleep(failDelay)
			return nil, false
		}
		p.mu.Lock()
		p.count(req.Method).Answered++
		p.mu.Unlock()
		if t.clerk != nil {
			t.clerk.answered(t.seat)
		}
		return reply, true
	case <-limit.C:
		p.take(call, t.seat)
		return nil, false
	}
}

// post sends a frame to a seat, which may be this server's own. It returns false if the frame is too large.
func (p *peers) post(seat int, f Frame) bool {
	b, err := f.Encode()
	if err != nil {
		p.complain(fmt.Sprintf("%s with %d bytes was not sent: %v", f.Method, len(f.Body), err))
		return false
	}
	if seat == p.me {
		p.receive(seat, f)
	} else {
		p.send(seat, b)
	}
	return true
}

// take removes and returns a pending call to the given seat, or returns nil if there is none.
func (p *peers) take(call uint64, seat int) *pendingCall {
	p.mu.Lock()
	defer p.mu.Unlock()
	w := p.calls[call]
	if w == nil || w.seat != seat {
		return nil
	}
	delete(p.calls, call)
	return w
}

// receive handles a frame from a seat without blocking.
func (p *peers) receive(seat int, f Frame) {
	if f.Kind == Request {
		p.handle(seat, f)
		return
	}
	w := p.take(f.Call, seat)
	switch {
	case w == nil: // the call has already timed out
	case f.Kind == Reply:
		w.reply <- f.Body
	default:
		close(w.reply)
	}
}

// handle runs the student's RPC handler for a request in a new goroutine, and sends the reply or a refusal.
func (p *peers) handle(seat int, f Frame) {
	p.mu.Lock()
	call := p.handlerFor(f.Method, seat)
	if call == nil || p.handlers >= maxHandlers {
		p.mu.Unlock()
		p.post(seat, f.Refusal())
		return
	}
	p.handlers++
	p.count(f.Method).Handled++
	if !isVote(f.Method) {
		p.leaderTerm = max(p.leaderTerm, f.Term) // a client's call has term 0, so it changes nothing
	}
	p.mu.Unlock()
	go func() {
		reply, err := call(f.Body)
		p.mu.Lock()
		p.handlers--
		p.bytes += int64(len(reply))
		p.mu.Unlock()
		answer := f
		answer.Kind, answer.Body = Reply, reply
		if err != nil {
			p.complain(fmt.Sprintf("%s from server %d: %v", f.Method, seat, err))
			answer = f.Refusal()
		}
		if !p.post(seat, answer) {
			p.post(seat, f.Refusal())
		}
	}()
}

// handlerFor returns the handler for a method, or nil if its server has not started. The caller holds p.mu.
func (p *peers) handlerFor(name string, seat int) func(args []byte) (reply []byte, err error) {
	method, ofStore := strings.CutPrefix(name, storePrefix)
	switch {
	case ofStore && p.store != nil && (seat == p.me || p.store.ready()):
		return func(args []byte) ([]byte, error) { return p.store.handle(method, args) }
	case !ofStore && p.server != nil:
		return func(args []byte) ([]byte, error) { return p.server.Handle(method, args) }
	}
	return nil
}

// failCallsTo fails the pending calls to a seat whose connection was lost.
func (p *peers) failCallsTo(seat int) {
	p.mu.Lock()
	var lost []*pendingCall
	for call, w := range p.calls {
		if w.seat == seat {
			lost = append(lost, w)
			delete(p.calls, call)
		}
	}
	p.mu.Unlock()
	for _, w := range lost {
		close(w.reply)
	}
}

// isVote reports whether a method requests votes. Students choose the names of their methods.
func isVote(method string) bool { return strings.Contains(strings.ToLower(method), "vote") }

// campaigning reports whether this server has requested votes in its current term, and has not heard from a leader of
// that term. term is the result of the last GetState, so the server may have started another election since.
func (p *peers) campaigning(term int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return int(p.campaignTerm) >= term && p.leaderTerm < p.campaignTerm
}

// count returns the call statistics of a method. The caller holds p.mu.
func (p *peers) count(method string) *Count {
	_, name, ok := strings.Cut(method, ".")
	if !ok || len(p.counts) >= maxMethods && p.counts[name] == nil || len(name) > maxMethod/4 {
		name = "others"
	}
	c := p.counts[name]
	if c == nil {
		c = &Count{}
		p.counts[name] = c
	}
	return c
}

func (p *peers) stats() (map[string]Count, int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := make(map[string]Count, len(p.counts))
	for name, c := range p.counts {
		all[name] = *c
	}
	return all, p.bytes
}
