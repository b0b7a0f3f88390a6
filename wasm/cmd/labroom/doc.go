//go:build !js

// Command labroom connects one server of a student's Raft to the other servers of a lab room, and stores its persistent
// state. It runs in a Worker. The student's program runs separately, in the page's sandbox (raft/lab/harness/room).
//
// A room has one seat for each server. A seat's id is derived from the room and the seat's number, so the mesh detects
// two browsers that take the same seat. A page can run extra seats besides its own, each with its own instance of this
// program, and hands an extra seat over when a new tab asks for it (see package disk).
//
// Read room.go (message routing), cuts.go (partitions), commands.go (forwarding to the leader), share.go (distribution
// of the program), saved.go (persistence) and view.go (the state for the page). These are tested natively. The _js.go
// files connect them to the browser, starting with main_js.go.
package main

func main() {
	println("this program runs in a tab of a lab room: build it with GOOS=js GOARCH=wasm (make)")
}
