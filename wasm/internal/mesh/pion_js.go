package mesh

import (
	"context"
	"syscall/js"

	"github.com/pion/webrtc/v3"

	"tabraft/signaling"
	"tabraft/wasm/internal/browser"
)

// pion_js.go: WebRTC in a browser. pion.go does the same in a process. pion makes the connection.
// Everything else goes through the connection's JavaScript value, because pion v3
//
//   - waits for promises that never settle, when the connection is closed meanwhile;
//   - starts a goroutine for each message, so that messages can overtake one another;
//   - releases its callbacks in Close before the browser has stopped calling them;
//   - loses part of each candidate when it turns it into its own type.

// HasWebRTC reports whether this browser can make WebRTC connections. Some cannot, and some people
// switch it off.
func HasWebRTC() bool { return js.Global().Get("RTCPeerConnection").Type() == js.TypeFunction }

// browserConnection is a connection.
type browserConnection struct {
	pc, dc, loose js.Value
	local         js.Value        // made by describe, for start
	open          context.Context // ends with the connection
	close         func()
	off           []func() // the event handlers
}

func newConnection(servers []signaling.ICEServer, _ bool, r reports) (_ connection, err error) {
	var cfg webrtc.Configuration
	for _, one := range servers {
		cfg.ICEServers = append(cfg.ICEServers, webrtc.ICEServer{URLs: one.URLs, Username: one.Username, Credential: one.Credential})
	}
	made, err := webrtc.NewPeerConnection(cfg)
	if err != nil {
		return nil, err
	}
	c := &browserConnection{pc: made.JSValue()}
	err = browser.Try(func() {
		c.dc = c.pc.Call("createDataChannel", channelLabel, map[string]any{"negotiated": true, "id": 0})
		c.loose = c.pc.Call("createDataChannel", looseLabel, map[string]any{"negotiated": true, "id": 1, "ordered": false})
		c.dc.Set("binaryType", "arraybuffer")
		c.loose.Set("binaryType", "arraybuffer")
	})
	if err != nil {
		return nil, err
	}
	c.open, c.close = context.WithCancel(context.Background())
	heard := func(event js.Value) { r.heard(browser.Bytes(event.Get("data"), maxMessage)) }
	c.off = []func(){
		browser.On(c.dc, "onopen", func(js.Value) { r.opened() }),
		browser.On(c.dc, "onclose", func(js.Value) { r.ended() }),
		browser.On(c.dc, "onmessage", heard),
		browser.On(c.loose, "onmessage", heard),
		browser.On(c.pc, "onicecandidate", func(event js.Value) {
			if candidate := event.Get("candidate"); candidate.Truthy() {
				r.candidate(candidate.Get("candidate").String())
			}
		}),
		browser.On(c.pc, "onconnectionstatechange", func(js.Value) { r.state(c.pc.Get("connectionState").String()) }),
	}
	return c, nil
}

func (c *browserConnection) describe(offer string) (string, error) {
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

func (c *browserConnection) start() error {
	_, err := c.await("setLocalDescription", c.local)
	return err
}

func (c *browserConnection) accept(answer string) error { return c.setRemote("answer", answer) }

func (c *browserConnection) setRemote(kind, description string) error {
	_, err := c.await("setRemoteDescription", map[string]any{"type": kind, "sdp": description})
	return err
}

func (c *browserConnection) candidate(text string) error {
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

func (c *browserConnection) PostLoose(message []byte) error { return post(c.loose, message) }

func post(channel js.Value, message []byte) error {
	array := browser.Lend(len(message))
	js.CopyBytesToJS(array, message)
	return browser.Try(func() { channel.Call("send", array) })
}

// Close implements Channel. It takes no time.
func (c *browserConnection) Close() <-chan struct{} {
	for _, off := range c.off {
		off()
	}
	c.close()
	c.pc.Call("close")
	return nil
}
