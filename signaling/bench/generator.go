//go:build linux

package main

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"syscall"
	"time"
)

const (
	roomSize = 5
	// concurrentRooms is the number of rooms that tabs are joining at a time. Within a room, tabs join one after
	// another.
	concurrentRooms = 100
	// joinTimeout is how long the benchmark waits for a server to start, or for the next tab to be
	// introduced.
	joinTimeout = 30 * time.Second
	// keepalivePoll is the longest time between two checks for due keepalives.
	keepalivePoll = time.Millisecond
)

// A room is a group of simulated tabs that join the same signaling room.
type room struct {
	number int
	tabs   [roomSize]*tab
}

// A tab joins its room and exchanges an offer and an answer with each tab already there. Once it has done so, the
// benchmark counts it as "introduced".
type tab struct {
	generator *generator
	room      *room
	seat      int // the tab's position in its room, from 0
	fd        int
	open      bool          // the server has answered the handshake
	rest      []byte        // the received part of an incomplete message
	stepsLeft int           // outstanding steps: the welcome, and one answer for each earlier tab
	began     time.Time     // when the tab started to connect
	took      time.Duration // from began until the tab was introduced
}

// completeStep counts one of the steps that the tab is waiting for.
func (t *tab) completeStep() {
	if t.stepsLeft--; t.stepsLeft == 0 {
		t.took = time.Since(t.began)
		t.generator.ready = append(t.generator.ready, t)
	}
}

// A generator simulates all tabs that connect to one server. It runs them on one thread with a minimal WebSocket
// client, so that the generator costs little compared with the kernel's work for its sockets.
type generator struct {
	*contender
	server *syscall.SockaddrInet4
	poll   *poll
	tabs   []*tab // indexed by file descriptor
	ready  []*tab // the tabs that were introduced since the last call of serve
	in     [64 << 10]byte
	out    []byte // pending output of the tab being served

	idle          []*tab    // introduced tabs, which only send keepalives
	nextKeepalive int       // index in idle, modulo its length, of the next tab to send a keepalive
	due           float64   // the number of keepalives that are due, including a fraction of the next
	last          time.Time // when the field due was last updated
}

func newGenerator(c *contender, port int) (*generator, error) {
	p, err := newPoll()
	server := &syscall.SockaddrInet4{Port: port, Addr: [4]byte{127, 0, 0, 1}}
	return &generator{contender: c, server: server, poll: p}, err
}

// A result holds the timings of opening a number of tabs.
type result struct {
	took time.Duration
	// times holds each tab's time from connecting to being introduced, sorted; omits the first tab of each room.
	times []time.Duration
}

// quantile returns a quantile of the latencies: quantile(0.99) is p99.
func (v *result) quantile(part float64) time.Duration {
	return v.times[int(part*float64(len(v.times)-1))]
}

// openTabs opens the given number of tabs, in rooms whose numbers start at first. It starts a new room after each
// pause, or as fast as the server allows if pause is 0.
func (c *generator) openTabs(first, tabs int, pause time.Duration) (*result, error) {
	v := &result{}
	began := time.Now()
	heard := began
	for begun, full := 0, 0; full < tabs/roomSize; {
		next := began.Add(time.Duration(begun) * pause)
		if begun == tabs/roomSize || begun-full == concurrentRooms {
			next = time.Now().Add(time.Second)
		} else if time.Until(next) <= 0 {
			if err := c.join(&room{number: first + begun}, 0); err != nil {
				return nil, err
			}
			begun++
			next = time.Now()
		}
		if err := c.serve(next); err != nil {
			return nil, err
		}
		for _, t := range c.ready {
			heard = time.Now()
			c.idle = append(c.idle, t)
			if t.seat > 0 {
				v.times = append(v.times, t.took)
			}
			if t.seat+1 == roomSize {
				full++
			} else if err := c.join(t.room, t.seat+1); err != nil {
				return nil, err
			}
		}
		c.ready = c.ready[:0]
		if time.Since(heard) > joinTimeout {
			return nil, fmt.Errorf("nobody was introduced for %v", joinTimeout)
		}
	}
	v.took = time.Since(began)
	slices.Sort(v.times)
	return v, nil
}

// wait serves the tabs for the duration d.
func (c *generator) wait(d time.Duration) error {
	for until := time.Now().Add(d); time.Until(until) > 0; {
		if err := c.serve(until); err != nil {
			return err
		}
	}
	return nil
}

// join opens a tab. Each tab connects from its own loopback address, as if it were on a different computer.
func (c *generator) join(r *room, seat int) error {
	t := &tab{generator: c, room: r, seat: seat, stepsLeft: 1 + seat, began: time.Now()}
	r.tabs[seat] = t
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err != nil {
		return os.NewSyscallError("socket", err)
	}
	from := r.number*roomSize + seat
	t.fd = fd
	c.tabs = append(c.tabs, make([]*tab, max(0, fd+1-len(c.tabs)))...)
	c.tabs[fd] = t
	if err := errors.Join(
		syscall.Bind(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, byte(1 + from>>16), byte(from >> 8), byte(from)}}),
		syscall.Connect(fd, c.server),
		syscall.SetsockoptInt(fd, syscall.IPPROTO_TCP, syscall.TCP_NODELAY, 1),
		syscall.SetNonblock(fd, true),
	); err != nil {
		return fmt.Errorf("connecting: %w", err)
	}
	protocol := c.protocol(t)
	if protocol != "" {
		protocol = "Sec-WebSocket-Protocol: " + protocol + "\r\n"
	}
	c.out = fmt.Appendf(c.out, "GET %s HTTP/1.1\r\nHost: %v\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"+
		"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n%s\r\n", c.path(t),
		net.IP(c.server.Addr[:]), protocol)
	return errors.Join(t.flush(), c.poll.add(fd))
}

// serve sends keepalives and handles messages. It waits until the given time, but at most keepalivePoll.
func (c *generator) serve(until time.Time) error {
	now := time.Now()
	for c.due += float64(len(c.idle)) * float64(now.Sub(c.last)) / float64(c.keepaliveInterval); c.due >= 1; c.due-- {
		t := c.idle[c.nextKeepalive%len(c.idle)]
		c.nextKeepalive++
		t.write(opText, []byte(c.keepalive))
		if err := t.flush(); err != nil {
			return err
		}
	}
	c.last = now
	if next := now.Add(keepalivePoll); next.Before(until) {
		until = next
	}
	return c.poll.wait(until, func(fd int) error {
		t := c.tabs[fd]
		if err := t.read(); err != nil {
			return fmt.Errorf("room %d, tab %d: %w", t.room.number, t.seat, err)
		}
		return nil
	})
}

// read handles all messages that have arrived for the tab.
func (t *tab) read() error {
	c := t.generator
	for {
		n := copy(c.in[:], t.rest)
		m, err := syscall.Read(t.fd, c.in[n:])
		if err == syscall.EAGAIN {
			return nil
		} else if err != nil || m == 0 {
			return fmt.Errorf("closed by the server: %v", err)
		}
		b := c.in[:n+m]
		if !t.open {
			head, rest, whole := bytes.Cut(b, []byte("\r\n\r\n"))
			if whole && !bytes.HasPrefix(head, []byte("HTTP/1.1 101 ")) {
				return fmt.Errorf("no WebSocket: %q", head)
			}
			if whole {
				t.open, b = true, rest
				c.hello(t)
			}
		}
		for t.open {
			op, message, rest, whole := frame(b)
			if !whole {
				break
			}
			b = rest
			switch op {
			case opText:
				c.handle(t, message)
			case opPing:
				t.write(opPong, message)
			case opClose:
				return fmt.Errorf("closed by the server: %q", message[min(2, len(message)):])
			}
		}
		t.rest = append(t.rest[:0], b...)
		if err := t.flush(); err != nil || n+m < len(c.in) {
			return err
		}
	}
}

// The opcodes of frames (RFC 6455, section 5.2) that servers and tabs send here.
const (
	opText  = 1
	opClose = 8
	opPing  = 9
	opPong  = 10
)

// frame cuts the first frame off b if it is complete. Messages are not fragmented. Only the baseline server sends
// masked frames, by echoing them. Their mask is zero, so they need no unmasking.
func frame(b []byte) (op byte, message, rest []byte, whole bool) {
	if len(b) < 4 { // no server sends such a short frame
		return 0, nil, b, false
	}
	size, skip := int(b[1]&127), 2
	if size == 126 {
		size, skip = int(binary.BigEndian.Uint16(b[2:])), 4
	}
	if b[1]&128 != 0 {
		skip += 4
	}
	if len(b) < skip+size {
		return 0, nil, b, false
	}
	return b[0] & 15, b[skip : skip+size], b[skip+size:], true
}

// write queues a message for the next flush.
func (t *tab) write(op byte, message []byte) {
	out := append(t.generator.out, 0x80|op)
	if len(message) < 126 {
		out = append(out, 0x80|byte(len(message)))
	} else {
		out = binary.BigEndian.AppendUint16(append(out, 0x80|126), uint16(len(message)))
	}
	t.generator.out = append(append(out, 0, 0, 0, 0), message...)
}

func (t *tab) text(format string, args ...any) { t.write(opText, fmt.Appendf(nil, format, args...)) }

// flush sends all queued messages. They are short enough for the kernel to accept them in one write.
func (t *tab) flush() error {
	out := t.generator.out
	t.generator.out = out[:0]
	if len(out) == 0 {
		return nil
	}
	if n, err := syscall.Write(t.fd, out); n < len(out) {
		return fmt.Errorf("the server is not reading: %w", err)
	}
	return nil
}

// close closes all tabs.
func (c *generator) close() {
	for _, t := range c.tabs {
		if t != nil {
			syscall.Close(t.fd)
		}
	}
	c.poll.close()
}
