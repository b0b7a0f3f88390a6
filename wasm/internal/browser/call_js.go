package browser

import (
	"context"
	"fmt"
	"syscall/js"

	"tabraft/raft/node"
)

// Try calls f, which calls JavaScript. If JavaScript throws, Try returns a js.Error.
func Try(f func()) (err error) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case error:
			err = p
		default:
			err = fmt.Errorf("%v", p)
		}
	}()
	f()
	return nil
}

// Func wraps f as a JavaScript function of one argument. f must not block.
func Func(f func(argument js.Value)) js.Func {
	return js.FuncOf(func(_ js.Value, args []js.Value) any {
		argument := js.Undefined()
		if len(args) > 0 {
			argument = args[0]
		}
		if err := Try(func() { f(argument) }); err != nil {
			Log{}.Warn("in a callback", "error", err)
		}
		return nil
	})
}

// On sets f as target's event handler with the given name, such as onclose, and returns a function that removes the
// handler. f must not block.
func On(target js.Value, name string, f func(event js.Value)) (off func()) {
	call := Func(f)
	target.Set(name, call)
	return func() {
		target.Set(name, js.Null())
		call.Release()
	}
}

// Await blocks until a promise settles or ctx is done. It must not be called from a callback.
func Await(ctx context.Context, promise js.Value) (value js.Value, err error) {
	settled := make(chan struct{})
	var fulfilled, rejected js.Func
	end := func(v js.Value, why error) {
		value, err = v, why
		fulfilled.Release()
		rejected.Release()
		close(settled)
	}
	fulfilled = Func(func(v js.Value) { end(v, nil) })
	rejected = Func(func(why js.Value) { end(js.Undefined(), js.Error{Value: why}) })
	promise.Call("then", fulfilled, rejected)
	select {
	case <-settled:
		return value, err
	case <-ctx.Done(): // the promise may settle late, or never
		return js.Undefined(), ctx.Err()
	}
}

// Log is a node.Logger that writes warnings to the browser's console.
type Log struct{ node.NoLog }

// Warn implements node.Logger.
func (Log) Warn(message string, pairs ...any) {
	text := "tabraft: " + message
	for i := 0; i+1 < len(pairs); i += 2 {
		text += fmt.Sprintf(" %v=%v", pairs[i], pairs[i+1])
	}
	js.Global().Get("console").Call("warn", text)
}
