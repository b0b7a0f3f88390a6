package labrpc

import "time"

// A netEnd is the network's side of a ClientEnd. The network's lock guards the field enabled and all fields after it.
type netEnd struct {
	net      *Network
	name     any
	id       uint64
	from, to int

	enabled      bool
	server       any    // the name of the server that receives this end's calls
	calls        uint64 // the number of calls made through this end
	dropsReplies bool   // see LoseReplies
	// These gates delay the end's requests and replies: see Hold and HoldReplies.
	requests, replies gate
}

// A gate holds messages while it is closed.
type gate struct {
	closed  bool
	waiting []chan time.Duration // one per held message; receives its delay after the gate opens
}

func (e *netEnd) Complain(err error) { e.net.complain(err) }

// A call is an RPC in flight.
type call struct {
	end    *netEnd
	number uint64
	req    Request
	rng    splitmix
	// The network's settings when the call was made.
	unreliable, longDelays, longReordering bool
}

// A result is the outcome of a call at the server.
type result struct {
	data []byte
	why  Reason // if 0, data is the reply
	err  error  // why the call was Refused
}

// RoundTrip performs a call in three stages: it delivers the request, runs the handler, and delivers the reply. The
// call may be lost in any stage.
func (e *netEnd) RoundTrip(req Request) ([]byte, bool) {
	n := e.net
	c, why := n.begin(e, req)
	n.observe(c, Event{Step: Sent, Args: req.Value, Bytes: len(req.Args)})
	if why != 0 {
		// Wait as for an unreachable server, so that a retry loop lets virtual time pass.
		time.Sleep(c.rng.within(deadDelay))
		return c.lose(why)
	}
	defer n.finishCall()

	h, why := c.deliverRequest()
	if why != 0 {
		return c.lose(why)
	}
	r := c.execute(h)
	if r.err != nil {
		n.complain(r.err)
	}
	if r.why != 0 {
		return c.lose(r.why)
	}
	if why := c.deliverReply(h, len(r.data)); why != 0 {
		return c.lose(why)
	}
	n.observe(c, Event{Step: Replied, Bytes: len(r.data)})
	return r.data, true
}

// begin counts a call, and gives it its random source and the network's current settings.
func (n *Network) begin(e *netEnd, req Request) (*call, Reason) {
	n.count.Add(1)
	n.bytes.Add(int64(len(req.Args)))
	n.mu.Lock()
	defer n.mu.Unlock()
	n.calls++
	e.calls++
	c := &call{
		end: e, number: n.calls, req: req, rng: newSplitmix(n.cfg.Seed, e.id, e.calls),
		unreliable: n.unreliable, longDelays: n.longDelays, longReordering: n.longReordering,
	}
	switch {
	case n.closed:
		return c, Closed
	case n.inFlight >= MaxInFlight:
		return c, Overload
	}
	n.inFlight++
	return c, 0
}

// finishCall is called when a call has finished and its handler, if it ran, has returned.
func (n *Network) finishCall() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.inFlight--
}

// deliverRequest carries the request to its server, and waits until the server is free to handle it.
func (c *call) deliverRequest() (*host, Reason) {
	n := c.end.net
	if n.target(c.end) == nil {
		return nil, c.unreachable()
	}
	late, lost := c.change(false)
	delay := c.rng.within(n.cfg.Jitter)
	if c.unreliable {
		delay += c.rng.within(unreliableDelay)
		lost = c.rng.intn(1000) < lossPerMille || lost
		if n.cfg.Lateness != nil {
			late += n.cfg.Lateness(c.rng.next())
		}
	}
	if lost {
		return nil, n.wait(delay, RequestDropped)
	}
	if why := n.wait(delay, 0); why != 0 {
		return nil, why
	}
	if why := c.passGate(&c.end.requests, RequestDropped); why != 0 {
		return nil, why
	}
	if why := n.wait(late, 0); why != 0 {
		return nil, why
	}
	if why := n.wait(n.enqueue(c.end), 0); why != 0 {
		return nil, why
	}
	h := n.target(c.end)
	if h == nil {
		return nil, c.unreachable()
	}
	return h, 0
}

// passGate waits until a gate of the call's end opens, and returns 0. If the gate stays closed for deadLongDelay,
// passGate gives up and returns the reason in the parameter dropped.
func (c *call) passGate(g *gate, dropped Reason) Reason {
	n := c.end.net
	n.mu.Lock()
	if !g.closed {
		n.mu.Unlock()
		return 0
	}
	released := make(chan time.Duration, 1)
	g.waiting = append(g.waiting, released)
	n.mu.Unlock()
	t := time.NewTimer(deadLongDelay)
	defer t.Stop()
	select {
	case turn := <-released:
		return n.wait(turn, 0)
	case <-t.C:
		return dropped
	case <-n.done:
		return Closed
	}
}

// unreachable sleeps for as long as a call to an unreachable server takes to fail.
func (c *call) unreachable() Reason {
	limit := deadDelay
	if c.longDelays {
		limit = deadLongDelay
	}
	return c.end.net.wait(c.rng.within(limit), Disconnected)
}

// target returns the server that receives an end's calls now, or nil.
func (n *Network) target(e *netEnd) *host {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !e.enabled || n.ends[e.name] != e {
		return nil
	}
	return n.servers[e.server]
}

// enqueue adds a request to the queue of the end's server, and returns how long it will wait there.
func (n *Network) enqueue(e *netEnd) time.Duration {
	if n.cfg.Cost <= 0 {
		return 0
	}
	now := time.Now()
	n.mu.Lock()
	defer n.mu.Unlock()
	h := n.servers[e.server]
	if h == nil {
		return 0
	}
	if h.freeAt.Before(now) {
		h.freeAt = now
	}
	h.freeAt = h.freeAt.Add(n.cfg.Cost)
	return h.freeAt.Sub(now)
}

// execute runs the handler and waits for it to return. It stops waiting if the server or the network shuts down,
// because the handler may never return.
func (c *call) execute(h *host) result {
	n := c.end.net
	done := make(chan result, 1)
	n.mu.Lock()
	n.inFlight++
	n.mu.Unlock()
	go func() {
		defer n.finishCall()
		r := result{why: Panicked} // unless run sets another result
		defer func() { done <- r }()
		c.run(h.server, &r)
	}()
	select {
	case r := <-done:
		return r
	case <-h.gone:
		return result{why: ServerGone}
	case <-n.done:
		return result{why: Closed}
	}
}

// run calls the handler and stores the outcome in r.
func (c *call) run(s *Server, r *result) {
	n := c.end.net
	if n.cfg.Panicked != nil {
		defer func() {
			if v := recover(); v != nil {
				n.cfg.Panicked(c.end.name, c.req.Method, v)
			}
		}()
	}
	data, err := s.handle(c.req.Method, c.req.Args,
		func(args any) { n.observe(c, Event{Step: Delivered, Args: args}) },
		func(reply any, code uintptr) { n.observe(c, Event{Step: Handled, Reply: reply, Code: code}) })
	if err != nil {
		r.why, r.err = Refused, err
		return
	}
	r.data, r.why = data, 0
}

// deliverReply carries the reply to the caller.
func (c *call) deliverReply(h *host, size int) Reason {
	n := c.end.net
	if n.target(c.end) != h {
		return Disconnected
	}
	n.bytes.Add(int64(size))
	late, lost := c.change(true)
	delay := c.rng.within(n.cfg.Jitter)
	if n.losesReplies(c.end) || c.unreliable && c.rng.intn(1000) < lossPerMille || lost {
		return n.wait(delay, ReplyDropped)
	}
	if c.longReordering && c.rng.intn(reorderOf) < reorderShare {
		delay += reorderMin + c.rng.within(1+c.rng.within(reorderSpread))
	}
	if why := n.wait(delay, 0); why != 0 {
		return why
	}
	if why := c.passGate(&c.end.replies, ReplyDropped); why != 0 {
		return why
	}
	return n.wait(late, 0)
}

// wait sleeps for d and returns the reason in the parameter then, or Closed if the network shuts down first.
func (n *Network) wait(d time.Duration, then Reason) Reason {
	if d <= 0 {
		return then
	}
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return then
	case <-n.done:
		return Closed
	}
}

func (c *call) lose(why Reason) ([]byte, bool) {
	c.end.net.observe(c, Event{Step: Lost, Why: why})
	return nil, false
}

func (n *Network) observe(c *call, e Event) {
	if n.cfg.Observe == nil {
		return
	}
	e.Call, e.Method = c.number, c.req.Method
	e.End, e.From, e.To = c.end.name, c.end.from, c.end.to
	n.observing.Lock()
	defer n.observing.Unlock()
	e.At = time.Now()
	n.cfg.Observe(e)
}
