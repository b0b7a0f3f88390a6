package main

import (
	"syscall/js"

	"tabraft/raft/lab/harness/room"
	"tabraft/wasm/internal/browser"
)

// This file talks to the student's program, which is untrusted and runs in the page's sandbox. Package
// raft/lab/harness/runner lists the messages.

// serve connects a newly started program to the room, and sends the program its saved state.
func (t *tab) serve(program uint64, port js.Value) {
	t.disconnect()
	t.port = port
	t.off = browser.On(port, "onmessage", func(event js.Value) { t.handleProgram(program, event.Get("data")) })
	go func() { // in a goroutine, because load waits for any save of the previous program
		restarted, err := t.saved.noteStart(program)
		if err != nil {
			t.notify("broken", "its state cannot be saved: "+err.Error())
			return
		}
		state, snapshot := t.saved.load(program)
		port.Call("postMessage", []any{"begin", browser.Array(state), browser.Array(snapshot), restarted})
	}()
}

// disconnect closes the connection to the student's program.
func (t *tab) disconnect() {
	if !t.port.IsUndefined() {
		t.off()
		t.port = js.Undefined()
	}
}

// post sends a message to the program, if one runs.
func (t *tab) post(words ...any) {
	if !t.port.IsUndefined() {
		t.port.Call("postMessage", words)
	}
}

// handleProgram handles a message from the student's program. A malformed message is logged and ignored.
func (t *tab) handleProgram(program uint64, message js.Value) {
	switch message.Index(0).String() {
	case "frame":
		t.room.Forward(message.Index(1).Int(), browser.Bytes(message.Index(2), room.MaxFrame))
	case "digest":
		t.room.SetStatus(message.Index(1).String(), "")
	case "save":
		state, snapshot := browser.Bytes(message.Index(1), maxSaved), browser.Bytes(message.Index(2), maxSaved)
		go t.save(t.port, program, state, snapshot)
	case "answer":
		t.room.Answered(message.Index(1).Int(), message.Index(2).String(), message.Index(3).Truthy())
	}
}

// save persists a program's state, and sends an acknowledgment on port once the state is durable.
func (t *tab) save(port js.Value, program uint64, state, snapshot []byte) {
	if err := t.saved.save(program, state, snapshot); err != nil {
		t.notify("broken", "its state cannot be saved: "+err.Error())
		return
	}
	port.Call("postMessage", []any{"saved"})
}
