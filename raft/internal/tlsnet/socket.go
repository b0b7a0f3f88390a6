package tlsnet

import (
	"bufio"
	"errors"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// socketBuffer is about how many encrypted bytes one system call reads or writes, if there are that many.
const socketBuffer = 128 << 10

// socket is the connection below TLS. Package tls makes a system call for each record, and cannot write without
// blocking. So after the handshake, a socket reads ahead, and collects the records until they are flushed.
//
// A read or a write fails if no byte passes for ioTimeout.
type socket struct {
	net.Conn
	file syscall.RawConn // nil unless the connection is the system's
	in   *bufio.Reader   // nil until buffer is called, so that a stranger gets no buffer

	mu         sync.Mutex // a read of TLS may write, too
	out, spare []byte
}

func newSocket(conn net.Conn) *socket {
	s := &socket{Conn: conn}
	if c, ok := conn.(syscall.Conn); ok {
		s.file, _ = c.SyscallConn() // without it, tryFlush leaves all to flush
	}
	return s
}

// buffer is called after the handshake, before the link's reader and writer start.
func (s *socket) buffer() { s.in = bufio.NewReaderSize(s.Conn, socketBuffer) }

func (s *socket) Read(b []byte) (int, error) {
	if err := s.SetReadDeadline(time.Now().Add(ioTimeout)); err != nil {
		return 0, err
	}
	if s.in == nil {
		return s.Conn.Read(b)
	}
	return s.in.Read(b)
}

func (s *socket) Write(b []byte) (int, error) {
	s.mu.Lock()
	s.out = append(s.out, b...)
	s.mu.Unlock()
	if s.in == nil {
		return len(b), s.flush(1)
	}
	return len(b), nil
}

// flush writes the collected records, if they have at least that many bytes. Calls of flush and tryFlush must not
// overlap.
func (s *socket) flush(least int) error {
	s.mu.Lock()
	out := s.out
	if len(out) < least {
		s.mu.Unlock()
		return nil
	}
	s.out, s.spare = s.spare[:0], out
	s.mu.Unlock()
	for {
		if err := s.SetWriteDeadline(time.Now().Add(ioTimeout)); err != nil {
			return err
		}
		n, err := s.Conn.Write(out)
		if n == 0 || !errors.Is(err, os.ErrDeadlineExceeded) {
			return err
		}
		out = out[n:]
	}
}

// tryFlush writes as much as the system takes at once, and reports whether that was everything.
func (s *socket) tryFlush() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.file != nil {
		// After an error the bytes stay, and the next flush reports it.
		_ = s.file.Control(func(fd uintptr) { s.out = s.out[:copy(s.out, s.out[writeNow(fd, s.out):])] })
	}
	return len(s.out) == 0
}
