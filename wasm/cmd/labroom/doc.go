//go:build !js

// Command labroom runs a student's Raft as one server of a cluster of tabs. The student's program
// runs in the page's sandbox (package raft/lab/harness/room). This program runs in a Worker of the page. It
// carries the student's calls to the other tabs, and stores what the student's Raft saves.
//
//	Room    the room as this tab knows it
//	share   hands on the student's program from tab to tab
//	Cuts    the links that people have cut
//	saved   what the student's Raft has saved
//
// These parts also run natively, where they are tested. Files ending in _js.go use the browser.
//
// A room has some seats, one for each tab. A seat is a server in the browser's storage (package
// disk), as in an ordinary room. Its id is made from the room and the number of the seat. So if
// tabs of two browsers take the same seat, they find out (package mesh).
package main

func main() {
	println("this program runs in a tab of a lab room: build it with GOOS=js GOARCH=wasm (make)")
}
