package mesh

import (
	"context"
	"errors"
	"syscall/js"
	"time"

	"tabraft/raft"
	"tabraft/wasm/internal/browser"
)

// Browser is the Broadcaster of the browser that this program runs in.
type Browser struct{}

// Open implements Broadcaster.
func (Browser) Open(name string, receive func(message []byte)) (Channel, error) {
	constructor := js.Global().Get("BroadcastChannel")
	if constructor.Type() != js.TypeFunction {
		return nil, errors.New("this browser has no BroadcastChannel")
	}
	b := &broadcast{}
	if err := browser.Try(func() { b.channel = constructor.New(name) }); err != nil {
		return nil, err
	}
	b.off = browser.On(b.channel, "onmessage", func(event js.Value) {
		receive(browser.Bytes(event.Get("data"),
			maxMessage))
	})
	return b, nil
}

// broadcast is one BroadcastChannel.
type broadcast struct {
	channel js.Value
	off     func()
}

// Post implements Channel. It copies the message into a new array, because postMessage would clone the whole buffer
// behind a view.
func (b *broadcast) Post(message []byte) error {
	return browser.Try(func() { b.channel.Call("postMessage", browser.Array(message)) })
}

func (b *broadcast) Close() <-chan struct{} {
	b.off()
	b.channel.Call("close")
	return nil
}

// incarnations returns the JavaScript object that implements Live and Await with Web Locks: see
// www/src/client/incarnations.ts.
func incarnations() js.Value { return js.Global().Get("tabraftRuns") }

// Live implements Broadcaster.
func (Browser) Live(incarnation string) (release func()) {
	end := incarnations().Call("live", incarnation)
	return func() { end.Call("call") }
}

// Await implements Broadcaster.
func (Browser) Await(incarnation string, ended func()) (stop func()) {
	called := browser.Func(func(js.Value) { ended() })
	end := incarnations().Call("onOver", incarnation, called)
	return func() {
		end.Call("call")
		called.Release()
	}
}

// IsLive reports whether a tab of this browser, even a suspended one, is known to run a server. It blocks.
func IsLive(id raft.ID) bool {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	is, err := browser.Await(ctx, incarnations().Call("isLive", id.String()))
	return err == nil && is.Truthy()
}
