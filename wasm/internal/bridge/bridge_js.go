package bridge

import (
	"syscall/js"
	"time"
	"unsafe"
)

// An Object is the handle of a JavaScript object. If JavaScript throws, its methods return a js.Error.
type Object int32

func host() js.Value { return js.Global().Get("tabraftBridge") }

// File registers a FileSystemSyncAccessHandle.
func File(file js.Value) Object { return Object(host().Call("addFile", file).Int()) }

// Channel registers an RTCDataChannel or a BroadcastChannel, and calls receive with each of its messages. A message is
// nil if it is not binary, or has more than maxSize bytes. receive owns the message, and must not block.
func Channel(channel js.Value, maxSize int, receive func(message []byte)) Object {
	return listen(receive, "addChannel", channel, maxSize)
}

// Page is like Channel for the Host of www/src/client/server.worker.ts. The messages are text in UTF-8.
func Page(page js.Value, receive func(message []byte)) Object {
	return listen(receive, "addPage", page)
}

// Release unregisters the object without closing it. No more messages are delivered, and later calls fail.
func (o Object) Release() {
	mu.Lock()
	defer mu.Unlock()
	delete(receivers, o)
	host().Call("release", int32(o))
}

// Send sends a message to a channel or the page.
func (o Object) Send(message []byte) error {
	_, err := result(send(o, address(message), int32(len(message))))
	return err
}

// Read reads up to len(b) bytes of a file.
func (o Object) Read(b []byte, offset int64) (int, error) {
	return result(read(o, address(b), int32(len(b)), float64(offset)))
}

// Write writes to a file. If the disk is full, it may write fewer than len(b) bytes without an error.
func (o Object) Write(b []byte, offset int64) (int, error) {
	return result(write(o, address(b), int32(len(b)), float64(offset)))
}

// Flush makes the writes to a file durable.
func (o Object) Flush() error {
	_, err := result(flush(o))
	return err
}

// failed is the result of a call that has thrown, and the size of an invalid message.
const failed = -1

func result(n int32) (int, error) {
	if n == failed {
		return 0, js.Error{Value: host().Get("thrown")}
	}
	return int(n), nil
}

func address(b []byte) unsafe.Pointer { return unsafe.Pointer(unsafe.SliceData(b)) }

// Clocks reads the monotonic clock and the wall clock with one call, where time.Now makes two.
func Clocks() (mono, wall time.Duration) {
	var readings [2]float64 // in milliseconds
	clocks(unsafe.Pointer(&readings))
	return time.Duration(readings[0] * float64(time.Millisecond)), time.Duration(readings[1]) * time.Millisecond
}
