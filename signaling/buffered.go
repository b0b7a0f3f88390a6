//go:build !js

package signaling

import (
	"bufio"
	"encoding/binary"
	"net"
	"net/http"
	"sync"
	"syscall"
	"time"
)

// bufferBytes is the size of the pooled read and write buffers. Most messages fit into one.
const bufferBytes = 8 << 10

var buffers = sync.Pool{New: func() any { return new([bufferBytes]byte) }}

// bufferedConn is the connection under a WebSocket. It holds pooled buffers only while they contain data, because the
// permanent buffers of net/http and gorilla/websocket would dominate the server's memory.
type bufferedConn struct {
	net.Conn
	raw syscall.RawConn // used to watch the socket with epoll; nil if the socket cannot be watched
	in  *bufio.Reader   // has a buffer of readerBytes bytes

	readBuf *[bufferBytes]byte // the read buffer, held while it has unread data
	unread  []byte             // the part of the read buffer that Read has not returned yet

	writeBuf *[bufferBytes]byte // the write buffer, held from cork to uncork
	unsent   int                // the number of bytes in the write buffer
}

// readerBytes is the smallest size of a bufio.Reader that gorilla/websocket does not replace with a larger one.
const readerBytes = 257

// hijacker gives gorilla/websocket a bufferedConn in place of the real connection.
type hijacker struct {
	http.ResponseWriter
	sock *bufferedConn
}

func (h hijacker) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	conn, buffered, err := http.NewResponseController(h.ResponseWriter).Hijack()
	if err != nil {
		return nil, nil, err
	}
	h.sock.Conn, h.sock.raw = conn, rawOf(conn)
	h.sock.cork()                        // hold the handshake response back, to send it with the welcome
	if buffered.Reader.Buffered() == 0 { // otherwise keep the early data, so that Upgrade rejects the client
		h.sock.in = bufio.NewReaderSize(h.sock, readerBytes)
		buffered.Reader = h.sock.in
	}
	return h.sock, buffered, nil
}

// idle reports whether all received data has been read.
func (w *bufferedConn) idle() bool { return len(w.unread) == 0 && w.in.Buffered() == 0 }

// Read reads the available data. Sockets that epoll watches are read only when they are ready, so they rarely block
// while holding a pooled buffer. Other sockets are read without a pooled buffer.
func (w *bufferedConn) Read(p []byte) (int, error) {
	if w.raw == nil {
		return w.Conn.Read(p)
	}
	if len(w.unread) == 0 {
		if err := w.fill(); err != nil {
			return 0, err
		}
	}
	n := copy(p, w.unread)
	if w.unread = w.unread[n:]; len(w.unread) == 0 {
		buffers.Put(w.readBuf)
		w.readBuf, w.unread = nil, nil
	}
	return n, nil
}

// hasMessage reports whether a complete text message is buffered, so that reading it cannot block.
func (w *bufferedConn) hasMessage() bool {
	there := w.in.Buffered() + len(w.unread)
	const shortest = 8 // bytes: a header of 2, a mask of 4 and a payload of 2
	if there < shortest {
		return false
	}
	head, err := w.in.Peek(4)
	if err != nil || head[0] != 0x81 { // not a text message in a single frame
		return false
	}
	size := int(head[1] & 127)
	switch size {
	case 126:
		size = 2 + int(binary.BigEndian.Uint16(head[2:]))
	case 127:
		return false
	}
	return there >= 6+size
}

// fill waits for data and reads it into a buffer. All earlier data must have been read.
func (w *bufferedConn) fill() error {
	b := buffers.Get().(*[bufferBytes]byte)
	n, err := w.Conn.Read(b[:])
	if n == 0 {
		buffers.Put(b)
		return err
	}
	w.readBuf, w.unread = b, b[:n]
	return nil
}

// tryFill is the non-blocking form of fill. It reports whether the socket is drained.
func (w *bufferedConn) tryFill() bool {
	b := buffers.Get().(*[bufferBytes]byte)
	n := tryRead(w.raw, b[:])
	if n == 0 {
		buffers.Put(b)
		return true
	}
	w.readBuf, w.unread = b, b[:n]
	return n < bufferBytes
}

// maxFrameHeader is the maximum size of the header of a server's frame, in bytes.
const maxFrameHeader = 10

// cork makes Write buffer data until uncork, so that several messages share a packet.
func (w *bufferedConn) cork() {
	if w.writeBuf == nil {
		w.writeBuf = buffers.Get().(*[bufferBytes]byte)
	}
}

func (w *bufferedConn) flush() error {
	_, err := w.Conn.Write(w.writeBuf[:w.unsent])
	w.unsent = 0
	return err
}

// uncork sends the buffered data and recycles the buffer.
func (w *bufferedConn) uncork() error {
	var err error
	if w.unsent > 0 {
		err = w.flush()
	}
	buffers.Put(w.writeBuf)
	w.writeBuf = nil
	return err
}

// tryUncork is the non-blocking form of uncork. If the socket does not accept all data, tryUncork keeps the rest and
// returns false.
func (w *bufferedConn) tryUncork() bool {
	n := tryWrite(w.raw, w.writeBuf[:w.unsent])
	w.unsent = copy(w.writeBuf[:], w.writeBuf[n:w.unsent])
	if w.unsent > 0 {
		return false
	}
	w.uncork()
	return true
}

func (w *bufferedConn) Write(p []byte) (int, error) {
	if len(p) > bufferBytes-w.unsent {
		if err := w.flush(); err != nil {
			return 0, err
		}
	}
	if len(p) > bufferBytes {
		return w.Conn.Write(p)
	}
	w.unsent += copy(w.writeBuf[w.unsent:], p)
	return len(p), nil
}

// SetWriteDeadline does nothing, since gorilla/websocket calls it for each message. The server sets
// the deadline of the connection itself.
func (w *bufferedConn) SetWriteDeadline(time.Time) error { return nil }
