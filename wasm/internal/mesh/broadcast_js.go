package mesh

import (
	"errors"
	"syscall/js"

	"tabraft/wasm/internal/browser"
)

// Browser is the Broadcaster of the browser that this program runs in.
type Browser struct{}

// Open implements Broadcaster.
func (Browser) Open(name string, hear func(message []byte)) (Channel, error) {
	constructor := js.Global().Get("BroadcastChannel")
	if constructor.Type() != js.TypeFunction {
		return nil, errors.New("this browser has no BroadcastChannel")
	}
	b := &broadcast{}
	if err := browser.Try(func() { b.channel = constructor.New(name) }); err != nil {
		return nil, err
	}
	b.off = browser.On(b.channel, "onmessage", func(event js.Value) { hear(browser.Bytes(event.Get("data"), maxMessage)) })
	return b, nil
}

// broadcast is one BroadcastChannel.
type broadcast struct {
	channel js.Value
	off     func()
}

// Post implements Channel. It sends a new array, since the browser would send a view of a larger
// buffer with the whole buffer.
func (b *broadcast) Post(message []byte) error {
	return browser.Try(func() { b.channel.Call("postMessage", browser.Array(message)) })
}

func (b *broadcast) Close() <-chan struct{} {
	b.off()
	b.channel.Call("close")
	return nil
}

// runs has the functions of www/src/client/incarnations.ts.
func runs() js.Value { return js.Global().Get("tabraftRuns") }

// Live implements Broadcaster.
func (Browser) Live(run string) (over func()) {
	end := runs().Call("live", run)
	return func() { end.Call("call") }
}

// Await implements Broadcaster.
func (Browser) Await(run string, over func()) (stop func()) {
	called := browser.Func(func(js.Value) { over() })
	end := runs().Call("onOver", run, called)
	return func() {
		end.Call("call")
		called.Release()
	}
}
