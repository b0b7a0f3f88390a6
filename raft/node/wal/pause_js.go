package wal

import "syscall/js"

// In a browser the server and its file writes share one thread, so pause must return to the event loop. time.Sleep is
// not enough: after a long snapshot the garbage collector keeps running goroutines without handling the browser's
// messages. A JavaScript timer fires only after those messages.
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
