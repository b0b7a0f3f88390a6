//go:build !js

// Command wasm is the server of a tab. It builds for GOOS=js only, and runs in a Worker of the page
// (www/src/client/server.worker.ts). The page is its client, and offers its calls to scripts as
// window.tabraft (www/src/client/api.ts).
//
// # One thread
//
// Go has one thread in a browser. So
//
//   - a callback from JavaScript must not wait for another event of the browser, which cannot come
//     before the callback returns. It turns a panic into an error, since a panic would end the
//     program.
//   - the node, each mesh and the signaling client have one goroutine each, which takes all its work
//     from a queue.
//   - only separate goroutines wait for the browser's storage.
//
// A message between page and Worker costs more than most of its contents. So calls, answers and
// events are sent in batches (page.go, execute.go).
package main

func main() {
	println("this program runs in a browser: build it with GOOS=js GOARCH=wasm (make wasm)")
}
