package disk

import (
	"context"
	"slices"
	"syscall/js"
	"time"

	"tabraft/raft"
	"tabraft/wasm/internal/browser"
)

// extras_js.go: hands over extras. An extra is a server whose tab is closed, and which another page
// runs beside its own server (package tab). A tab that opens asks for it on a BroadcastChannel:
//
//	give ID  asks the page that runs the extra to end it
//	gave ID  the answer: any tab can take the server now

// givenWithin is how long a tab waits for an extra. Then the other page is probably frozen. Until then the
// tab asks again after each askPause, since an extra that has just begun does not listen yet.
const (
	givenWithin = 3 * time.Second
	askPause    = 100 * time.Millisecond
)

func (d *Disk) extrasChannel() js.Value {
	return js.Global().Get("BroadcastChannel").New(d.value.Get("name").String() + "/extras")
}

// Unused returns a server of a room. It fails with ErrTaken if there is no such server, or if
// another tab runs it, as far as that is known without its files.
func (d *Disk) Unused(room string, id raft.ID) (Server, error) {
	known, err := d.InRoom(room)
	known = slices.DeleteFunc(known, func(s Server) bool { return s.ID != id })
	if d.claims != nil {
		known = d.claims.unclaimed(known)
	}
	if err == nil && len(known) == 0 {
		err = ErrTaken
	}
	if err != nil {
		return Server{}, err
	}
	return known[0], nil
}

// awaitTurn waits while another tab takes a server. Then the others wait for this one, until it calls end.
//
// Take opens the files first, and then stores that the server is an extra. A tab that looked in between would find it
// neither free nor an extra, and would make one more server. That loses no data. So a tab stops waiting after
// givenWithin, or if the browser refuses the lock.
func (d *Disk) awaitTurn(id raft.ID) (end func()) {
	locks := js.Global().Get("navigator").Get("locks")
	if d.claims != nil || !locks.Truthy() {
		return func() {}
	}
	keep := browser.Func(func(resolve js.Value) { end = func() { resolve.Invoke() } })
	defer keep.Release()
	ended := js.Global().Get("Promise").New(keep)
	waits, stop := context.WithTimeout(context.Background(), givenWithin)
	defer stop()
	var granted js.Func
	granted = js.FuncOf(func(js.Value, []js.Value) any {
		granted.Release()
		stop()
		return ended
	})
	_, _ = browser.Await(waits, locks.Call("request", d.value.Get("name").String()+"/take "+id.String(), granted))
	return end
}

// OnAsked calls give, in a goroutine, when a tab asks for the extra that this program runs. give
// must end the server, close its store, and call Gave.
func (d *Disk) OnAsked(id raft.ID, give func()) {
	browser.On(d.extrasChannel(), "onmessage", func(event js.Value) {
		if event.Get("data").String() == "give "+id.String() {
			go give()
		}
	})
}

// Gave tells the tabs that any of them can take an extra now. The Disk may be closed.
func (d *Disk) Gave(id raft.ID) { d.extrasChannel().Call("postMessage", "gave "+id.String()) }

// ask asks for an extra, and waits until its page has ended it, or for givenWithin.
func (d *Disk) ask(id raft.ID) {
	channel, given := d.extrasChannel(), make(chan struct{}, 1)
	off := browser.On(channel, "onmessage", func(event js.Value) {
		if event.Get("data").String() == "gave "+id.String() && len(given) == 0 {
			given <- struct{}{}
		}
	})
	for waits, limit := true, time.After(givenWithin); waits; {
		channel.Call("postMessage", "give "+id.String())
		select {
		case <-given:
			waits = false
		case <-limit:
			waits = false
		case <-time.After(askPause):
		}
	}
	off()
	channel.Call("close")
}
