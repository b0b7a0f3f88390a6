package client

import (
	"context"
	"errors"
	"fmt"
	"syscall/js"
)

const (
	// maxInbox bounds the messages that wait to be handled. At the limit the socket is closed, because a browser's
	// WebSocket has no backpressure. A tab that was frozen can have hundreds of messages waiting.
	maxInbox = 4096
	// maxBuffered bounds the bytes that the browser has not sent yet. Beyond it the server is evidently not reading,
	// and the socket is closed.
	maxBuffered = 1 << 20
)

var (
	errTooLong   = errors.New("a message that is too long")
	errWrongKind = errors.New("a message of the wrong kind")
)

// jsSocket is a socket over the browser's WebSocket. Its callbacks do not block. With GOOS=js all goroutines share
// one thread and yield only when they block, so the fields need no lock.
type jsSocket struct {
	ws     js.Value
	binary bool // the messages are MQTT packets
	inbox  chan []byte
	opened chan struct{} // closed when the WebSocket has opened or ended
	isOpen bool
	ended  bool
	endErr error // why the socket ended; set before inbox is closed
	funcs  []js.Func
}

// dial opens a WebSocket. The subprotocol is either a hello (see signaling.Hello) or mqttProtocol.
func dial(ctx context.Context, url, protocol string) (socket, error) {
	ws, err := newWebSocket(url, protocol)
	if err != nil {
		return nil, err
	}
	ws.Set("binaryType", "arraybuffer")
	s := &jsSocket{ws: ws, binary: protocol == mqttProtocol, inbox: make(chan []byte, maxInbox),
		opened: make(chan struct{})}
	s.on("onopen", func(js.Value) {
		s.isOpen = true
		close(s.opened)
	})
	s.on("onmessage", func(event js.Value) { s.arrived(event.Get("data")) })
	s.on("onclose", func(event js.Value) {
		s.finish(&closeError{event.Get("code").Int(), event.Get("reason").String()})
	})
	s.on("onerror", func(js.Value) {
		// An error event is normally followed by a close event with more details. But if the WebSocket has not opened
		// yet, Node 20 sends no close event, contrary to the specification.
		if !s.isOpen {
			s.finish(fmt.Errorf("signaling: no connection to %s", url))
		}
	})
	select {
	case <-s.opened:
	case <-ctx.Done():
		s.close()
		return nil, fmt.Errorf("signaling: no connection to %s: %w", url, ctx.Err())
	}
	if !s.isOpen {
		return nil, fmt.Errorf("signaling: no connection to %s", url)
	}
	return s, nil
}

// newWebSocket opens a WebSocket. The constructor throws for a bad URL, and for a ws: URL on an https page.
// newWebSocket returns that exception as an error.
func newWebSocket(url, protocol string) (ws js.Value, err error) {
	defer recoverTo(&err)
	constructor := js.Global().Get("WebSocket")
	if constructor.IsUndefined() {
		return js.Value{}, fmt.Errorf("signaling: this browser has no WebSocket")
	}
	return constructor.New(url, protocol), nil
}

func recoverTo(err *error) {
	if r := recover(); r != nil {
		*err = fmt.Errorf("signaling: WebSocket: %v", r)
	}
}

// on sets an event handler. A panic in the handler closes the socket instead of crashing the program.
func (s *jsSocket) on(name string, handle func(event js.Value)) {
	f := js.FuncOf(func(_ js.Value, args []js.Value) any {
		var err error
		func() {
			defer recoverTo(&err)
			if !s.ended {
				handle(args[0])
			}
		}()
		if err != nil {
			s.fail(err)
		}
		return nil
	})
	s.funcs = append(s.funcs, f)
	s.ws.Set(name, f)
}

func (s *jsSocket) arrived(data js.Value) {
	switch t := data.Type(); {
	case s.binary && t == js.TypeObject:
		// A broker may put any number of packets into one message [MQTT-6.0.0-2], so a long message is delivered in
		// pieces, which the receiver treats as a stream.
		array := js.Global().Get("Uint8Array").New(data)
		for at, n := 0, array.Length(); at < n && !s.ended; at += maxPacket {
			b := make([]byte, min(maxPacket, n-at))
			js.CopyBytesToGo(b, array.Call("subarray", at))
			s.deliver(b)
		}
	case s.binary || t != js.TypeString:
		s.fail(fmt.Errorf("%w: %w", ErrProtocol, errWrongKind))
	case js.Global().Get("Object").New(data).Length() > maxReceived:
		// Value.Length needs a String object, and counts UTF-16 units. Messages are ASCII, so that is also their size
		// in bytes.
		s.fail(fmt.Errorf("%w: %w", ErrProtocol, errTooLong))
	default:
		s.deliver([]byte(data.String()))
	}
}

func (s *jsSocket) deliver(b []byte) {
	select {
	case s.inbox <- b:
	default:
		s.fail(fmt.Errorf("signaling: %d messages are waiting to be handled", maxInbox))
	}
}

func (s *jsSocket) messages() <-chan []byte { return s.inbox }

func (s *jsSocket) err() error { return s.endErr }

func (s *jsSocket) write(b []byte) (err error) {
	if s.ended {
		return s.endErr
	}
	defer recoverTo(&err)
	if s.ws.Get("bufferedAmount").Int() > maxBuffered {
		return ErrSilent
	}
	message := js.ValueOf(string(b))
	if s.binary {
		message = js.Global().Get("Uint8Array").New(len(b))
		js.CopyBytesToJS(message, b)
	}
	s.ws.Call("send", message)
	return nil
}

func (s *jsSocket) close() { s.fail(ErrNotConnected) }

// fail closes the WebSocket without waiting for the close event, which comes late or never if the server is gone.
func (s *jsSocket) fail(err error) {
	if s.ended {
		return
	}
	s.finish(err)
	defer recoverTo(&err)
	s.ws.Call("close")
}

// finish releases the socket's resources. It is idempotent.
func (s *jsSocket) finish(err error) {
	if s.ended {
		return
	}
	s.ended, s.endErr = true, err
	for _, name := range []string{"onopen", "onmessage", "onclose", "onerror"} {
		s.ws.Set(name, js.Null())
	}
	for _, f := range s.funcs { // syscall/js allows releasing even the function that is running
		f.Release()
	}
	if !s.isOpen {
		close(s.opened)
	}
	close(s.inbox)
}
