//go:build !js && !linux

package signaling

import (
	"errors"
	"net"
	"syscall"
)

// watcher is implemented on Linux only. Elsewhere each socket has a reading goroutine.
type watcher struct{}

func newWatcher(func(int32, bool)) (*watcher, error) { return nil, errors.ErrUnsupported }
func (*watcher) watch(syscall.RawConn, int32) bool   { return false }
func (*watcher) close()                              {}
func rawOf(net.Conn) syscall.RawConn                 { return nil }
func tryRead(syscall.RawConn, []byte) int            { return 0 }
func tryWrite(syscall.RawConn, []byte) int           { return 0 }
