package bridge

import (
	"bytes"
	"sync"
	"sync/atomic"
	"unsafe"

	"tabraft/wasm/internal/browser"
)

// bufferSize is the size of the largest message that takes only one call to fetch.
const bufferSize = 64 << 10

var (
	mu        sync.Mutex
	receivers = map[Object]func(message []byte){}

	queued atomic.Int32 // the number of messages that wait in JavaScript
	wake   = make(chan struct{}, 1)
	start  sync.Once
)

// listen calls the host's method that registers a source of messages. It holds mu meanwhile, because the first messages
// can arrive during that call.
func listen(receive func(message []byte), method string, args ...any) Object {
	start.Do(func() { go deliver() })
	mu.Lock()
	defer mu.Unlock()
	o := Object(host().Call(method, args...).Int())
	receivers[o] = receive
	return o
}

// arrived is called once for each message. It leaves the work to a goroutine, because an exported function must never
// wait, not even for a lock or the garbage collector.
//
//go:wasmexport arrived
//lint:ignore U1000 JavaScript calls it
func arrived() {
	queued.Add(1)
	select {
	case wake <- struct{}{}:
	default:
	}
}

// deliver passes the messages to their receivers, in the order of arrival.
func deliver() {
	source, buffer := new(Object), make([]byte, bufferSize)
	for range wake {
		for ; queued.Load() > 0; queued.Add(-1) {
			message := fetch(source, buffer)
			mu.Lock()
			receive := receivers[*source]
			mu.Unlock()
			if receive == nil {
				continue
			}
			if err := browser.Try(func() { receive(message) }); err != nil {
				browser.Log{}.Warn("in a callback", "error", err)
			}
		}
	}
}

// fetch returns the oldest message in memory of its own, and sets source.
func fetch(source *Object, buffer []byte) []byte {
	switch size := next(unsafe.Pointer(source), address(buffer), int32(len(buffer))); {
	case size == failed:
		return nil
	case int(size) <= len(buffer):
		return bytes.Clone(buffer[:size])
	default:
		message := make([]byte, size)
		next(unsafe.Pointer(source), address(message), size)
		return message
	}
}
