//go:build linux

package main

import (
	"os"
	"syscall"
	"time"
)

// A poll reports readable sockets using epoll, so that they need no goroutines.
type poll struct {
	fd     int
	events [256]syscall.EpollEvent
}

func newPoll() (*poll, error) {
	fd, err := syscall.EpollCreate1(syscall.EPOLL_CLOEXEC)
	return &poll{fd: fd}, os.NewSyscallError("epoll_create1", err)
}

// edgeTriggered is syscall.EPOLLET, which is a negative constant and does not fit a uint32.
const edgeTriggered = 1 << 31

// add registers a socket, edge-triggered.
func (p *poll) add(fd int) error {
	event := syscall.EpollEvent{Events: syscall.EPOLLIN | syscall.EPOLLRDHUP | edgeTriggered, Fd: int32(fd)}
	return os.NewSyscallError("epoll_ctl", syscall.EpollCtl(p.fd, syscall.EPOLL_CTL_ADD, fd, &event))
}

// wait waits for data until the given time, and calls act for each socket that has received some.
func (p *poll) wait(until time.Time, act func(fd int) error) error {
	milliseconds := (max(0, time.Until(until)) + time.Millisecond - 1) / time.Millisecond
	n, err := syscall.EpollWait(p.fd, p.events[:], int(milliseconds))
	if err != nil && err != syscall.EINTR {
		return os.NewSyscallError("epoll_wait", err)
	}
	for _, e := range p.events[:max(0, n)] {
		if err := act(int(e.Fd)); err != nil {
			return err
		}
	}
	return nil
}

func (p *poll) close() { syscall.Close(p.fd) }
