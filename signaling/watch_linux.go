package signaling

import (
	"net"
	"os"
	"syscall"
	"unsafe"
)

// watcher monitors idle sockets with epoll, so that they do not each need a blocked goroutine. 10,000 such goroutines
// would take 50 MB.
type watcher struct {
	epoll *os.File
	raw   syscall.RawConn
	fd    int
}

// newWatcher returns a watcher. It calls wake with the number of each socket that has new data, or that the client has
// closed.
func newWatcher(wake func(number int32, ended bool)) (*watcher, error) {
	fd, err := syscall.EpollCreate1(syscall.EPOLL_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("epoll_create1", err)
	}
	syscall.SetNonblock(fd, true) // so that Go's netpoller waits on fd, instead of a blocked thread
	w := &watcher{epoll: os.NewFile(uintptr(fd), "epoll"), fd: fd}
	if w.raw, err = w.epoll.SyscallConn(); err != nil {
		w.epoll.Close()
		return nil, err
	}
	go w.run(wake)
	return w, nil
}

func (w *watcher) run(wake func(number int32, ended bool)) {
	events := make([]syscall.EpollEvent, 256)
	w.raw.Read(func(fd uintptr) bool {
		for {
			n, err := syscall.EpollWait(int(fd), events, 0)
			if err == syscall.EINTR {
				continue
			}
			for _, e := range events[:max(0, n)] {
				wake(e.Fd, e.Events&^syscall.EPOLLIN != 0)
			}
			if n < len(events) {
				return false // wait for more events
			}
		}
	})
}

// watch registers a socket, so that wake is called with number whenever it is readable. The result is false if
// registration fails.
func (w *watcher) watch(raw syscall.RawConn, number int32) bool {
	event := syscall.EpollEvent{Events: syscall.EPOLLIN | syscall.EPOLLRDHUP | edgeTriggered, Fd: number}
	var failed error
	err := raw.Control(func(fd uintptr) {
		if failed = syscall.EpollCtl(w.fd, syscall.EPOLL_CTL_ADD, int(fd), &event); failed == syscall.EEXIST {
			failed = syscall.EpollCtl(w.fd, syscall.EPOLL_CTL_MOD, int(fd), &event)
		}
	})
	return err == nil && failed == nil
}

// edgeTriggered is syscall.EPOLLET, which is a negative constant and does not fit a uint32.
const edgeTriggered = 1 << 31

func (w *watcher) close() { w.epoll.Close() }

// rawOf returns the raw connection for watch, or nil if conn cannot be watched. A TLS connection cannot, because it
// buffers data that epoll does not see.
func rawOf(conn net.Conn) syscall.RawConn {
	if c, ok := conn.(syscall.Conn); ok {
		if raw, err := c.SyscallConn(); err == nil {
			return raw
		}
	}
	return nil
}

// tryRead reads available data without blocking. Errors and EOF are left to the next blocking read.
func tryRead(raw syscall.RawConn, b []byte) int { return nonblocking(syscall.SYS_READ, raw, b) }

// tryWrite writes as much as possible without blocking. Errors are left to the next blocking write.
func tryWrite(raw syscall.RawConn, b []byte) int { return nonblocking(syscall.SYS_WRITE, raw, b) }

// nonblocking makes a system call that cannot block. It bypasses Go's scheduler, which might otherwise start another
// thread.
func nonblocking(call uintptr, raw syscall.RawConn, b []byte) (n int) {
	raw.Control(func(fd uintptr) {
		if done, _, failed := syscall.RawSyscall(call, fd, uintptr(unsafe.Pointer(unsafe.SliceData(b))),
			uintptr(len(b))); failed == 0 {
			n = int(done)
		}
	})
	return n
}
