//go:build !js

// Command tab is tab.wasm, the server of a tab. It runs only with GOOS=js, in a Worker of the page
// (www/src/client/server.worker.ts). The page is its client, and offers its calls to scripts as window.tabraft
// (www/src/client/api.ts).
//
// Read main_js.go, then calls.go and events.go (the API), execute.go (messages from the page), and page.go, watch.go
// and map.go (messages to the page).
//
// # One thread
//
// Go has a single thread in a browser, so:
//
//   - A callback from JavaScript must not wait for another browser event, which cannot be delivered until the
//     callback returns. It must also turn panics into errors.
//   - The node, the mesh and the signaling client each have one goroutine that takes its work from a queue.
//   - Waiting for the browser's storage happens in separate goroutines.
//
// A message between page and Worker has a high fixed cost, so calls, answers and events are batched.
//
// # Adding a JavaScript call
//
//  1. Implement and test it as a method in package wasm/tab. Build on update() if you can, because a new operation
//     (raft/kv/doc.go) needs a new version of the store.
//  2. Add a row to calls.go, with its TypeScript signature in the comment.
//  3. Run `go generate ./wasm/cmd/tab` to write the types and the API reference, and forward the arguments in
//     www/src/client/client.ts. `tabraft peer -calls` has its own list (www/internal/peer/calls.go).
//
// Fields of state() and problem codes are declared likewise in wasm/tab/view/state.go, events in events.go and error
// codes in wasm/tab/codes.go.
package main

func main() {
	println("this program runs in a browser: build it with GOOS=js GOARCH=wasm (make wasm)")
}
