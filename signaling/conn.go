//go:build !js

package signaling

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"io"
	"log/slog"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gorilla/websocket"
)

// conn is one client's socket. On Linux a quiet client needs no goroutine: the server's watcher
// handles incoming messages, and one goroutine writes to all clients. A client gets a goroutine
// only for work that may have to wait, such as an incomplete message or a client that does not
// read. On other systems each client has a goroutine that reads.
//
// A connection ends in one way only: somebody calls fail with the reason. The writer sends the last
// messages. The reader leaves the room, waits at most CloseGrace until the client has closed its
// side, and closes the socket.
type conn struct {
	srv    *Server
	ws     *websocket.Conn
	wire   wire
	number int32 // identifies the connection for the server and the watcher

	// Used by the reader only.
	messages meter
	bytes    meter
	room     string // that the client asked for, or empty

	heard atomic.Int64 // time of the last message, since the server's start

	host  string // the host that the client connected to
	place *place // nil if it was refused; set once, by join under the server's lock
	// introduced reports whether the client was given TURN servers. Guarded by the server's lock.
	introduced bool

	mu      sync.Mutex // guards what follows, and is held for moments only
	queue   []outgoing // messages that wait to be written
	queued  int        // bytes in queue
	writing bool       // a goroutine writes
	watched bool       // no goroutine reads
	reason  *Error     // why the connection ends, set by fail
}

// outgoing is a message, or a pong with its data.
type outgoing struct {
	kind int // websocket.TextMessage or websocket.PongMessage
	data []byte
	lent bool // data is from borrow, and is given back after it is written
}

// lentBytes is the size of the slices that borrow lends. Most signals fit.
const lentBytes = 2 << 10

var lent = sync.Pool{New: func() any { return new([lentBytes]byte) }}

// borrow returns an empty slice with room for n bytes. Otherwise signals would be most of the
// garbage, and the garbage collector would delay clients.
func borrow(n int) []byte {
	if n > lentBytes {
		return make([]byte, 0, n)
	}
	return lent.Get().(*[lentBytes]byte)[:0]
}

// giveBack ends the use of a slice from borrow.
func giveBack(b []byte) {
	if cap(b) == lentBytes {
		lent.Put((*[lentBytes]byte)(b[:lentBytes]))
	}
}

// gone is the reason for a connection that the client ended, or that broke.
var gone = &Error{Text: "the peer has gone"}

// open begins to use the socket. The handshake has already set c.wire.
func (c *conn) open(ws *websocket.Conn) {
	c.ws = ws
	control := func(kind int) func(string) error {
		return func(data string) error {
			if !c.messages.take(c.srv.now(), c.srv.limits.MessagesPerSecond, float64(c.srv.limits.MessageBurst), 1) {
				return c.flood()
			}
			if kind == websocket.PingMessage {
				c.enqueue(outgoing{kind: websocket.PongMessage, data: []byte(data)})
			}
			return nil
		}
	}
	ws.SetPingHandler(control(websocket.PingMessage))
	ws.SetPongHandler(control(websocket.PongMessage))
	ws.SetCloseHandler(func(int, string) error { return nil }) // finish sends the answer
}

// info returns the attributes of the connection for the log.
func (c *conn) info(pairs ...any) []any {
	pairs = append(pairs, "remote", c.wire.RemoteAddr())
	if c.room != "" {
		pairs = append(pairs, "room", c.room[:8])
	}
	if p := c.place; p != nil {
		pairs = append(pairs, "peer", p.Peer.ID, "incarnation", p.Peer.Incarnation, "kind", p.Peer.Kind)
	}
	return pairs
}

// LastActive implements fair.Holder.
func (c *conn) LastActive() int64 { return c.srv.started.UnixNano() + c.heard.Load() }

// ClientIP implements fair.Holder.
func (c *conn) ClientIP() netip.Addr {
	from, _ := netip.ParseAddrPort(c.wire.RemoteAddr().String()) // the zero Addr if it has no IP address
	return from.Addr()
}

// fail ends the connection for the given reason. It does not block. Only the first call has an
// effect.
func (c *conn) fail(reason *Error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.reason != nil {
		return
	}
	c.reason = reason
	c.wire.Conn.SetWriteDeadline(time.Now().Add(c.srv.limits.CloseGrace)) // for a write that may be blocked now
	c.startWriter()
	c.startReader()
}

// over returns the reason why the connection ends, or nil.
func (c *conn) over() *Error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.reason
}

func (c *conn) startWriter() {
	if !c.writing {
		c.writing = true
		c.srv.startWriter(c)
	}
}

func (c *conn) startReader() {
	if c.watched {
		c.watched = false
		c.srv.do(c.read)
	}
}

// wake is called by the watcher when data has come, or when the client has closed its side. It
// handles complete messages at once, and most messages are complete. It leaves everything that may
// have to wait to a goroutine.
func (c *conn) wake(ended bool) {
	c.mu.Lock()
	mine := c.watched
	c.watched = false
	c.mu.Unlock()
	if !mine {
		return
	}
	all := c.wire.take() && !ended
	for c.wire.whole() {
		if reason := c.next(); reason != nil {
			c.fail(reason)
			break
		}
	}
	if !all || !c.wire.idle() || !c.rest() {
		c.srv.do(c.read)
	}
}

func (c *conn) send(m Message) { c.enqueue(outgoing{kind: websocket.TextMessage, data: m.Encode()}) }

// enqueue queues a message without blocking. A receiver whose queue is full is closed.
func (c *conn) enqueue(m outgoing) {
	c.mu.Lock()
	full := len(c.queue) >= c.srv.limits.QueueMessages || c.queued+len(m.data) > c.srv.limits.QueueBytes
	if c.reason == nil && !full {
		c.queue = append(c.queue, m)
		c.queued += len(m.data)
		c.startWriter()
	}
	c.mu.Unlock()
	if full {
		c.fail(refuse(CodeSlow, "too much is waiting for you: you do not read what you are sent"))
	}
}

// read handles messages until the socket can be watched again, or until the connection ends.
func (c *conn) read() {
	for c.over() == nil {
		if reason := c.next(); reason != nil {
			c.fail(reason)
		} else if c.wire.idle() && c.watch() {
			return
		}
	}
	c.srv.leave(c)
	// Closing a socket with unread input resets it, and the client would lose our last messages.
	io.Copy(io.Discard, c.wire.Conn)
	c.wire.Close()
	reason := c.over()
	c.srv.log.Log(context.Background(), c.srv.counters.refused(reason.Code), "disconnected", c.info("code", reason.Code, "reason", reason.Text)...)
	c.srv.release(c)
}

// rest lets the watcher call wake again. It returns false if the connection ends.
func (c *conn) rest() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.watched = c.reason == nil
	return c.watched
}

// watch makes the watcher call wake when data comes, or at once if data is there already. It
// returns false if the socket cannot be watched or the connection ends.
func (c *conn) watch() bool {
	if c.wire.raw == nil {
		return false
	}
	w := c.srv.watcher()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.watched = w != nil && c.reason == nil && w.watch(c.wire.raw, c.number)
	return c.watched
}

// inputs are the buffers of messages that are being read.
var inputs = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// next reads one message and handles it. It returns the reason why the connection must end, or nil.
func (c *conn) next() *Error {
	kind, r, err := c.ws.NextReader()
	if err != nil {
		return c.readError(err)
	}
	in := inputs.Get().(*bytes.Buffer)
	defer inputs.Put(in)
	in.Reset()
	if _, err := in.ReadFrom(io.LimitReader(r, MaxMessageBytes+1)); err != nil {
		return c.readError(err)
	}
	b, now := in.Bytes(), c.srv.now()
	if len(b) > MaxMessageBytes {
		return refuse(CodeTooLarge, "a message may have at most %d bytes", MaxMessageBytes)
	}
	limits := &c.srv.limits
	if !c.messages.take(now, limits.MessagesPerSecond, float64(limits.MessageBurst), 1) ||
		!c.bytes.take(now, limits.BytesPerSecond, float64(limits.ByteBurst), float64(len(b))) {
		return c.flood()
	}
	if kind != websocket.TextMessage {
		b = nil // a binary message: Decode refuses it
	}
	c.heard.Store(int64(now)) // before the client has an answer
	refusal := c.handle(b)
	if refusal == nil || refusal.Code.Close() != 0 {
		return refusal
	}
	c.srv.log.Log(context.Background(), c.srv.counters.refused(refusal.Code), "refused", c.info("code", refusal.Code, "reason", refusal.Text)...)
	c.send(Message{Type: TypeError, Code: refusal.Code, Text: refusal.Text})
	return nil
}

func (c *conn) handle(b []byte) *Error {
	if to, payload, ok := cutSignal(b); ok {
		return c.srv.relay(c, to, payload)
	}
	m, err := Decode(b)
	var refusal *Error
	if errors.As(err, &refusal) {
		return refusal
	}
	return c.act(m)
}

// readError returns the reason for ending the connection after an error of reading.
func (c *conn) readError(err error) *Error {
	var refusal *Error
	if errors.As(err, &refusal) {
		return refusal
	}
	return gone
}

func (c *conn) flood() *Error {
	return refuse(CodeFlood, "more than %v messages or %v bytes a second", c.srv.limits.MessagesPerSecond, c.srv.limits.BytesPerSecond)
}

// hello lets the client into its room.
func (c *conn) hello(text string) *Error {
	room, peer, refusal := parseHello(text)
	if refusal == nil {
		c.room = room
		refusal = c.srv.join(c, person{Room: room, Peer: peer, Socket: newSocket()})
	}
	if refusal != nil {
		return refusal
	}
	c.srv.counters.handshakes.Add(1)
	if c.srv.log.Enabled(context.Background(), slog.LevelDebug) {
		c.srv.log.Debug("joined", c.info()...)
	}
	return nil
}

// act handles a well-formed message.
func (c *conn) act(m Message) *Error {
	switch m.Type {
	case TypeSignal:
		if m.Peer != nil {
			return refuse(CodeBadMessage, "only the server says who a signal is from")
		}
		return c.srv.relay(c, m.To, base64.StdEncoding.AppendEncode(nil, m.Payload))
	case TypePing:
		c.send(Message{Type: TypePong})
		return nil
	case TypePong: // next notes that the client is there
		return nil
	}
	return refuse(CodeBadMessage, "a client in a room may send signal, ping and pong, not %s", m.Type)
}

// write writes the queue until it is empty, or until the connection ends. If wait is false, write
// leaves a message that may have to wait for the client to a goroutine.
func (c *conn) write(wait bool) {
	for {
		c.mu.Lock()
		queue, reason := c.queue, c.reason
		if len(queue) == 0 && reason == nil && c.wire.writing == nil {
			c.writing = false
			c.mu.Unlock()
			return
		}
		if !wait && (reason != nil || c.wire.raw == nil || c.wire.unsent+c.queued+len(queue)*maxFrameHead > bufferBytes) {
			c.mu.Unlock()
			c.srv.do(func() { c.write(true) })
			return
		}
		c.queue, c.queued = nil, 0
		if wait && reason == nil {
			c.wire.Conn.SetWriteDeadline(time.Now().Add(c.srv.limits.WriteTimeout))
		}
		c.mu.Unlock()
		if reason != nil {
			c.finish(queue, reason)
			return
		}
		var err error
		c.wire.hold()
		for _, m := range queue {
			err = errors.Join(err, c.ws.WriteMessage(m.kind, m.data))
			if m.lent {
				giveBack(m.data)
			}
		}
		switch {
		case wait:
			if errors.Join(err, c.wire.release()) != nil {
				c.fail(gone)
			}
		case !c.wire.try():
			c.srv.do(func() { c.write(true) })
			return
		}
	}
}

// finish sends the last messages and the closing frame. It ignores errors, since the client may
// have gone.
func (c *conn) finish(queue []outgoing, reason *Error) {
	code := reason.Code
	c.wire.hold()
	if code != "" && code != CodeSlow {
		for _, m := range queue {
			c.ws.WriteMessage(m.kind, m.data)
		}
	}
	status := websocket.CloseNormalClosure
	if code != "" {
		status = code.Close()
		if code != CodeGoingAway {
			c.ws.WriteMessage(websocket.TextMessage, Message{Type: TypeError, Code: code, Text: reason.Text}.Encode())
		}
	}
	c.ws.WriteMessage(websocket.CloseMessage, websocket.FormatCloseMessage(status, closeReason(reason.Text)))
	err := c.wire.release()
	half, ok := c.wire.Conn.(interface{ CloseWrite() error })
	if err != nil || reason == gone || !ok {
		c.wire.Close()
		return
	}
	c.wire.SetReadDeadline(time.Now().Add(c.srv.limits.CloseGrace))
	half.CloseWrite()
}

// closeReason cuts a reason to the length that a closing frame can hold: 125 bytes, of which the
// code takes 2 (RFC 6455, section 5.5). Our texts are ASCII.
func closeReason(text string) string { return text[:min(len(text), 123)] }
