package mesh

import (
	"context"
	"syscall/js"

	"github.com/pion/webrtc/v3"

	"tabraft/signaling"
	"tabraft/wasm/internal/browser"
)

// This file implements Connection for browsers; pion.go implements it for native processes. pion creates the
// RTCPeerConnection, but everything else uses the JavaScript object directly, because pion v3
//
//   - waits for promises that never settle if the connection is closed in the meantime;
//   - starts a goroutine for each message, which can reorder messages;
//   - releases its callbacks in Close while the browser may still call them;
//   - loses part of each ICE candidate when converting it to its own type.

// HasWebRTC reports whether this browser supports WebRTC and has it enabled.
func HasWebRTC() bool { return js.Global().Get("RTCPeerConnection").Type() == js.TypeFunction }

// browserConnection implements Connection.
type browserConnection struct {
	pc, dc, unordered js.Value
	local             js.Value        // made by Describe, for Start
	open              context.Context // canceled when the connection is closed
	close             func()
	off               []func() // each removes an event handler
}

func newConnection(servers []signaling.ICEServer, _ bool, r Callbacks) (_ Connection, err error) {
	var cfg webrtc.Configuration
	for _, one := range servers {
		cfg.ICEServers = append(cfg.ICEServers,
			webrtc.ICEServer{URLs: one.URLs, Username: one.Username, Credential: one.Credential})
	}
	made, err := webrtc.NewPeerConnection(cfg)
	if err != nil {
		return nil, err
	}
	c := &browserConnection{pc: made.JSValue()}
	err = browser.Try(func() {
		c.dc = c.pc.Call("createDataChannel", channelLabel, map[string]any{"negotiated": true, "id": 0})
		c.unordered = c.pc.Call("createDataChannel", unorderedLabel,
			map[string]any{"negotiated": true, "id": 1, "ordered": false})
		c.dc.Set("binaryType", "arraybuffer")
		c.unordered.Set("binaryType", "arraybuffer")
	})
	if err != nil {
		return nil, err
	}
	c.open, c.close = context.WithCancel(context.Background())
	received := func(event js.Value) { r.Received(browser.Bytes(event.Get("data"), maxMessage)) }
	c.off = []func(){
		browser.On(c.dc, "onopen", func(js.Value) { r.Opened() }),
		browser.On(c.dc, "onclose", func(js.Value) { r.Ended() }),
		browser.On(c.dc, "onmessage", received),
		browser.On(c.unordered, "onmessage", received),
		browser.On(c.pc, "onicecandidate", func(event js.Value) {
			if candidate := event.Get("candidate"); candidate.Truthy() {
				r.Candidate(candidate.Get("candidate").String())
			}
		}),
		browser.On(c.pc, "onconnectionstatechange", func(js.Value) { r.State(c.pc.Get("connectionState").String()) }),
	}
	return c, nil
}

func (c *browserConnection) Describe(offer string) (string, error) {
	method := "createOffer"
	if offer != "" {
		if err := c.setRemote("offer", offer); err != nil {
			return "", err
		}
		method = "createAnswer"
	}
	description, err := c.await(method)
	if err != nil {
		return "", err
	}
	c.local = description
	return description.Get("sdp").String(), nil
}

func (c *browserConnection) Start() error {
	_, err := c.await("setLocalDescription", c.local)
	return err
}

func (c *browserConnection) Accept(answer string) error { return c.setRemote("answer", answer) }

func (c *browserConnection) setRemote(kind, description string) error {
	_, err := c.await("setRemoteDescription", map[string]any{"type": kind, "sdp": description})
	return err
}

func (c *browserConnection) AddCandidate(text string) error {
	_, err := c.await("addIceCandidate", map[string]any{"candidate": text, "sdpMLineIndex": 0})
	return err
}

// await calls a method that returns a promise. It waits until the promise settles or the connection
// is closed.
func (c *browserConnection) await(method string, args ...any) (result js.Value, err error) {
	var promise js.Value
	if err := browser.Try(func() { promise = c.pc.Call(method, args...) }); err != nil {
		return js.Undefined(), err
	}
	return browser.Await(c.open, promise)
}

// Post implements Channel.
func (c *browserConnection) Post(message []byte) error { return post(c.dc, message) }

func (c *browserConnection) PostUnordered(message []byte) error { return post(c.unordered, message) }

func post(channel js.Value, message []byte) error {
	array := browser.Scratch(len(message))
	js.CopyBytesToJS(array, message)
	return browser.Try(func() { channel.Call("send", array) })
}

// Close implements Channel. It completes synchronously.
func (c *browserConnection) Close() <-chan struct{} {
	for _, off := range c.off {
		off()
	}
	c.close()
	c.pc.Call("close")
	return nil
}
