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

// conn is one client's socket. On Linux an idle client needs no goroutine: the server's watcher handles incoming
// messages, and one goroutine writes to all clients. A client gets a goroutine only for work that may block, such as
// an incomplete message or a full send buffer. On other systems each client has a reading goroutine.
//
// Every connection ends through fail. The writer then sends the final messages. The reader leaves the room, waits up
// to CloseGrace for the client to close its side, and closes the socket.
type conn struct {
	srv    *Server
	ws     *websocket.Conn
	sock   bufferedConn
	number int32 // the connection's key in Server.conns and in the watcher

	// Used by the reader only.
	messages tokenBucket
	bytes    tokenBucket
	room     string // the token from the hello, or empty

	lastSeen atomic.Int64 // when the last message arrived, as a value of Server.now

	host     string    // the server's host and port, as the client addressed them
	presence *presence // nil if the client was refused; set once by join, under the server's lock
	// hasTURN reports whether the client has TURN credentials. Guarded by the server's lock.
	hasTURN bool

	mu      sync.Mutex // guards the fields below; never held while blocking
	queue   []outgoing // messages that wait to be written
	queued  int        // bytes in queue
	writing bool       // a writer is active or scheduled
	watched bool       // the watcher owns the read side, and no goroutine is reading
	reason  *Error     // why the connection ends, set by fail
}

// outgoing is a queued WebSocket frame: a text message or a pong.
type outgoing struct {
	kind   int // websocket.TextMessage or websocket.PongMessage
	data   []byte
	pooled bool // data comes from getBuffer, and is recycled after it is written
}

// pooledBytes is the size of the buffers in signalBuffers. Most signals fit.
const pooledBytes = 2 << 10

var signalBuffers = sync.Pool{New: func() any { return new([pooledBytes]byte) }}

// getBuffer returns an empty slice with a capacity of at least n. Without pooling, signals would cause most
// allocations, and garbage collection would add latency.
func getBuffer(n int) []byte {
	if n > pooledBytes {
		return make([]byte, 0, n)
	}
	return signalBuffers.Get().(*[pooledBytes]byte)[:0]
}

// putBuffer recycles a slice from getBuffer.
func putBuffer(b []byte) {
	if cap(b) == pooledBytes {
		signalBuffers.Put((*[pooledBytes]byte)(b[:pooledBytes]))
	}
}

// gone is the close reason when the client disconnected or the connection broke.
var gone = &Error{Text: "the peer has gone"}

// open installs the handlers for control frames. The handshake has already set c.sock.
func (c *conn) open(ws *websocket.Conn) {
	c.ws = ws
	control := func(kind int) func(string) error {
		return func(data string) error {
			if !c.messages.take(c.srv.now(), c.srv.limits.MessagesPerSecond, float64(c.srv.limits.MessageBurst), 1) {
				return c.floodError()
			}
			if kind == websocket.PingMessage {
				c.enqueue(outgoing{kind: websocket.PongMessage, data: []byte(data)})
			}
			return nil
		}
	}
	ws.SetPingHandler(control(websocket.PingMessage))
	ws.SetPongHandler(control(websocket.PongMessage))
	ws.SetCloseHandler(func(int, string) error { return nil }) // finish sends the close frame
}

// logAttrs appends the connection's log attributes to pairs.
func (c *conn) logAttrs(pairs ...any) []any {
	pairs = append(pairs, "remote", c.sock.RemoteAddr())
	if c.room != "" {
		pairs = append(pairs, "room", c.room[:8])
	}
	if p := c.presence; p != nil {
		pairs = append(pairs, "peer", p.Peer.ID, "incarnation", p.Peer.Incarnation, "kind", p.Peer.Kind)
	}
	return pairs
}

// LastActive implements fair.Holder.
func (c *conn) LastActive() int64 { return c.srv.started.UnixNano() + c.lastSeen.Load() }

// ClientIP implements fair.Holder.
func (c *conn) ClientIP() netip.Addr {
	from, _ := netip.ParseAddrPort(c.sock.RemoteAddr().String()) // the zero Addr if it has no IP address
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
	c.sock.Conn.SetWriteDeadline(time.Now().Add(c.srv.limits.CloseGrace)) // unblocks a write in progress
	c.startWriter()
	c.startReader()
}

// failure returns the reason passed to fail, or nil.
func (c *conn) failure() *Error {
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
		c.srv.runInWorker(c.read)
	}
}

// wake is called by the watcher when the socket is readable or the client has closed its side. It handles complete
// messages inline, which is the common case, and leaves anything that may block to a goroutine.
func (c *conn) wake(ended bool) {
	c.mu.Lock()
	mine := c.watched
	c.watched = false
	c.mu.Unlock()
	if !mine {
		return
	}
	all := c.sock.tryFill() && !ended
	for c.sock.hasMessage() {
		if reason := c.readNextMessage(); reason != nil {
			c.fail(reason)
			break
		}
	}
	if !all || !c.sock.idle() || !c.resumeWatching() {
		c.srv.runInWorker(c.read)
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
		c.fail(refuse(CodeSlow, "the send queue is full: the client is not reading its messages"))
	}
}

// read handles messages until the socket can be watched again, or until the connection ends.
func (c *conn) read() {
	for c.failure() == nil {
		if reason := c.readNextMessage(); reason != nil {
			c.fail(reason)
		} else if c.sock.idle() && c.watch() {
			return
		}
	}
	c.srv.leave(c)
	// Closing a socket with unread input sends a TCP reset, and the client would lose our final messages.
	io.Copy(io.Discard, c.sock.Conn)
	c.sock.Close()
	reason := c.failure()
	c.srv.log.Log(context.Background(), c.srv.counters.refused(reason.Code), "disconnected",
		c.logAttrs("code", reason.Code, "reason", reason.Text)...)
	c.srv.release(c)
}

// resumeWatching hands the read side back to the watcher. It returns false if the connection is closing.
func (c *conn) resumeWatching() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.watched = c.reason == nil
	return c.watched
}

// watch registers the socket with the watcher, which calls wake as soon as it is readable. It returns false if the
// socket cannot be watched or the connection is closing.
func (c *conn) watch() bool {
	if c.sock.raw == nil {
		return false
	}
	w := c.srv.watcher()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.watched = w != nil && c.reason == nil && w.watch(c.sock.raw, c.number)
	return c.watched
}

// inputs pools the buffers for incoming messages.
var inputs = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// readNextMessage reads one message and handles it. It returns the reason why the connection must end, or nil.
func (c *conn) readNextMessage() *Error {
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
		return c.floodError()
	}
	if kind != websocket.TextMessage {
		b = nil // binary messages are not allowed, and Decode rejects nil
	}
	// Record the activity before replying, so that a client that has received a reply is never considered idle.
	c.lastSeen.Store(int64(now))
	refusal := c.handle(b)
	if refusal == nil || refusal.Code.Close() != 0 {
		return refusal
	}
	c.srv.log.Log(context.Background(), c.srv.counters.refused(refusal.Code), "refused",
		c.logAttrs("code", refusal.Code, "reason", refusal.Text)...)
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
	return c.dispatch(m)
}

// readError converts a read error to a close reason.
func (c *conn) readError(err error) *Error {
	var refusal *Error
	if errors.As(err, &refusal) {
		return refusal
	}
	return gone
}

func (c *conn) floodError() *Error {
	return refuse(CodeFlood, "more than %v messages or %v bytes per second", c.srv.limits.MessagesPerSecond,
		c.srv.limits.BytesPerSecond)
}

// hello parses the client's hello and joins its room.
func (c *conn) hello(text string) *Error {
	room, peer, refusal := parseHello(text)
	if refusal == nil {
		c.room = room
		refusal = c.srv.join(c, connInfo{Room: room, Peer: peer, Socket: newSocketID()})
	}
	if refusal != nil {
		return refusal
	}
	c.srv.counters.handshakes.Add(1)
	if c.srv.log.Enabled(context.Background(), slog.LevelDebug) {
		c.srv.log.Debug("joined", c.logAttrs()...)
	}
	return nil
}

// dispatch handles a decoded message.
func (c *conn) dispatch(m Message) *Error {
	switch m.Type {
	case TypeSignal:
		if m.Peer != nil {
			return refuse(CodeBadMessage, "only the server says who a signal is from")
		}
		return c.srv.relay(c, m.To, base64.StdEncoding.AppendEncode(nil, m.Payload))
	case TypePing:
		c.send(Message{Type: TypePong})
		return nil
	case TypePong: // readNextMessage has already recorded the activity
		return nil
	}
	return refuse(CodeBadMessage, "a client in a room may send signal, ping and pong, not %s", m.Type)
}

// write drains the queue, or finishes a connection that has failed. If wait is false, it hands any write that may
// block to another goroutine.
func (c *conn) write(wait bool) {
	for {
		c.mu.Lock()
		queue, reason := c.queue, c.reason
		if len(queue) == 0 && reason == nil && c.sock.writeBuf == nil {
			c.writing = false
			c.mu.Unlock()
			return
		}
		if !wait && (reason != nil || c.sock.raw == nil ||
			c.sock.unsent+c.queued+len(queue)*maxFrameHeader > bufferBytes) {
			c.mu.Unlock()
			c.srv.runInWorker(func() { c.write(true) })
			return
		}
		c.queue, c.queued = nil, 0
		if wait && reason == nil {
			c.sock.Conn.SetWriteDeadline(time.Now().Add(c.srv.limits.WriteTimeout))
		}
		c.mu.Unlock()
		if reason != nil {
			c.finish(queue, reason)
			return
		}
		var err error
		c.sock.cork()
		for _, m := range queue {
			err = errors.Join(err, c.ws.WriteMessage(m.kind, m.data))
			if m.pooled {
				putBuffer(m.data)
			}
		}
		switch {
		case wait:
			if errors.Join(err, c.sock.uncork()) != nil {
				c.fail(gone)
			}
		case !c.sock.tryUncork():
			c.srv.runInWorker(func() { c.write(true) })
			return
		}
	}
}

// finish sends the final messages and the close frame. It ignores errors, since the client may be gone.
func (c *conn) finish(queue []outgoing, reason *Error) {
	code := reason.Code
	c.sock.cork()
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
	err := c.sock.uncork()
	half, ok := c.sock.Conn.(interface{ CloseWrite() error })
	if err != nil || reason == gone || !ok {
		c.sock.Close()
		return
	}
	c.sock.SetReadDeadline(time.Now().Add(c.srv.limits.CloseGrace))
	half.CloseWrite()
}

// closeReason truncates a reason to fit a close frame: 125 bytes, of which the code takes 2 (RFC 6455, section 5.5).
// The reasons are ASCII, so the cut never splits a character.
func closeReason(text string) string { return text[:min(len(text), 123)] }
