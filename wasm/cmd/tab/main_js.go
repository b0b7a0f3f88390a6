package main

import (
	"encoding/json"
	"syscall/js"

	"tabraft/raft"
	"tabraft/wasm/internal/browser"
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
	p := newPage(func(text string) { host.Call("tell", text) })
	from.Request = p.request
	from.WantsMessages = func() bool { return p.wants("message") }
	p.hidden = from.Hidden
	if p.isExtra = from.Extra != raft.None; p.isExtra {
		p.open(from.OpenExtra(), view.State{})
	} else {
		server, room, err := from.Open(p.observe)
		p.open(server, tab.FailedState(room, err))
	}
	host.Call("up", browser.Func(func(batch js.Value) { p.handleBatch(batch.String()) }))
	p.run()
}
