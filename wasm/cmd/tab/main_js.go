package main

import (
	"encoding/json"
	"syscall/js"

	"tabraft/raft"
	"tabraft/wasm/internal/bridge"
	"tabraft/wasm/tab"
	"tabraft/wasm/tab/view"
)

func main() {
	host := js.Global().Get("tabraftHost")
	from := tab.Page{Settings: view.DefaultSettings}
	if err := json.Unmarshal([]byte(host.Get("page").String()), &from); err != nil {
		panic(err) // the JSON comes from tabraft's own client library
	}
	if from.Delete {
		text, _ := json.Marshal(from.DeleteRoom()) // null, or a Failure
		host.Call("tell", string(text))
		return
	}
	var port bridge.Object
	p := newPage(func(text []byte) {
		if err := port.Send(text); err != nil {
			panic(err) // ends the program, so that the page rejects its pending calls
		}
	})
	from.Request = func(kind string, data any) { p.event(kind, data) }
	from.WantsMessages = func() bool { return p.wants("message") }
	p.hidden = from.Hidden
	if p.isExtra = from.Extra != raft.None; p.isExtra {
		p.open(from.OpenExtra(), view.State{})
	} else {
		server, room, err := from.Open(p.observe)
		p.open(server, tab.FailedState(room, err))
	}
	port = bridge.Page(host, func(batch []byte) { p.handleBatch(string(batch)) })
	p.run()
}
