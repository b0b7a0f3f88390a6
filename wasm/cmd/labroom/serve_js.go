package main

import (
	"syscall/js"

	"tabraft/raft/lab/harness/room"
	"tabraft/wasm/internal/browser"
)

// serve_js.go: talks to the student's program. A stranger may have written the program. So it runs
// in the page's sandbox, and its messages may be anything. raft/lab/harness/runner/protocol.go lists them.

// serve connects a new program with the room, and gives it its saved state.
func (t *tab) serve(program uint64, port js.Value) {
	t.hangUp()
	t.port = port
	t.off = browser.On(port, "onmessage", func(event js.Value) { t.heard(program, event.Get("data")) })
	go func() { // a save of the last server may not have ended
		state, snapshot := t.saved.load(program)
		port.Call("postMessage", []any{"begin", browser.Array(state), browser.Array(snapshot)})
	}()
}

// hangUp ends the connection with the program.
func (t *tab) hangUp() {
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

// heard takes a message of the program. A message of a wrong form causes a warning on the console.
func (t *tab) heard(program uint64, message js.Value) {
	switch message.Index(0).String() {
	case "frame":
		t.room.Forward(message.Index(1).Int(), browser.Bytes(message.Index(2), room.MaxFrame))
	case "digest":
		t.room.Raft(message.Index(1).String(), "")
	case "save":
		state, snapshot := browser.Bytes(message.Index(1), maxSaved), browser.Bytes(message.Index(2), maxSaved)
		go t.save(t.port, program, state, snapshot)
	case "answer":
		t.tell("answer", message.Index(1), message.Index(2), message.Index(3))
	}
}

// save stores what the program behind a port saves, and tells the program when it is durable.
func (t *tab) save(port js.Value, program uint64, state, snapshot []byte) {
	if err := t.saved.save(program, state, snapshot); err != nil {
		t.tell("broken", "what it saves cannot be kept: "+err.Error())
		return
	}
	port.Call("postMessage", []any{"saved"})
}
