package wal

import "syscall/js"

// In a browser the server and its file writes share one thread, so pause must return to the browser's event loop.
// time.Sleep is not enough: a large snapshot triggers garbage collection, during which the Go scheduler does not return
// to the event loop. A JavaScript timer fires only after the browser has delivered its pending messages.
func init() {
	pause = func() {
		heard := make(chan struct{})
		call := js.FuncOf(func(js.Value, []js.Value) any {
			close(heard)
			return nil
		})
		defer call.Release()
		js.Global().Call("setTimeout", call)
		<-heard
	}
}
