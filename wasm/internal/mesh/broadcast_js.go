package mesh

import (
	"errors"
	"syscall/js"

	"tabraft/wasm/internal/bridge"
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
	b.messages = bridge.Channel(b.channel, maxMessage, receive)
	return b, nil
}

// broadcast is one BroadcastChannel.
type broadcast struct {
	channel  js.Value
	messages bridge.Object
}

// Post implements Channel.
func (b *broadcast) Post(message []byte) error { return b.messages.Send(message) }

func (b *broadcast) Close() <-chan struct{} {
	b.messages.Release()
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
