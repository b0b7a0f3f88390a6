//go:build linux

package main

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"tabraft/signaling"
	"tabraft/signaling/client"
)

// A contender is a signaling server under test, together with its client protocol.
type contender struct {
	name              string
	command           func(port string) []string
	path              func(t *tab) string
	protocol          func(t *tab) string    // the WebSocket subprotocol that a tab requests
	hello             func(t *tab)           // sends a tab's first messages
	handle            func(t *tab, b []byte) // handles a message to a tab
	keepalive         string                 // the keepalive message that the server's own client library sends
	keepaliveInterval time.Duration
}

// sdp has the length of a typical offer for a data channel.
var (
	sdp = strings.Repeat("a=candidate:1 1 udp 1 192.0.2.1 9 typ host ", 24)[:1000]
	// encrypted is the SDP with 28 more bytes for the nonce and the tag.
	encrypted = base64.StdEncoding.EncodeToString([]byte("1" + sdp + strings.Repeat(" ", 27)))
)

var contenders = []*contender{
	{
		name:              "floor",
		command:           func(port string) []string { return []string{os.Args[0], "-floor", port} },
		path:              func(*tab) string { return "/" },
		protocol:          func(*tab) string { return "" },
		keepalive:         `{"type":"ping"}`,
		keepaliveInterval: 5 * time.Second,
		// The server echoes a tab's offers, so the tab answers them itself in place of the other tabs.
		hello: func(t *tab) {
			for range t.seat {
				t.text(`{"type":"offer","sdp":"%s"}`, sdp)
			}
			t.completeStep()
		},
		handle: func(t *tab, b []byte) {
			switch {
			case bytes.HasPrefix(b, []byte(`{"type":"offer"`)):
				t.text(`{"type":"answer","sdp":"%s"}`, sdp)
			case bytes.HasPrefix(b, []byte(`{"type":"answer"`)):
				t.completeStep()
			}
		},
	},
	{
		name:    "tabraft",
		command: func(port string) []string { return []string{"build/tabraft", "serve", "-addr", "127.0.0.1:" + port} },
		path:    func(*tab) string { return "/signal" },
		protocol: func(t *tab) string {
			id := fmt.Sprintf("%016x", t.seat+1)
			return signaling.Hello(fmt.Sprintf("%032x", t.room.number+1),
				signaling.Peer{ID: id, Incarnation: id, Kind: signaling.KindTab})
		},
		hello:             func(*tab) {},
		keepalive:         `{"type":"ping"}`,
		keepaliveInterval: client.PingInterval,
		handle: func(t *tab, b []byte) {
			switch {
			case bytes.HasPrefix(b, []byte(`{"type":"welcome"`)):
				for rest := b; ; {
					_, after, found := bytes.Cut(rest, []byte(`"id":"`))
					if !found {
						break
					}
					t.text(`{"type":"signal","to":"%s","payload":"0%s"}`, after[:16], encrypted[1:])
					rest = after
				}
				t.completeStep()
			case bytes.HasPrefix(b, []byte(`{"type":"signal"`)):
				_, from, _ := bytes.Cut(b, []byte(`"id":"`))
				_, payload, _ := bytes.Cut(b, []byte(`"payload":"`))
				if payload[0] == '0' {
					t.text(`{"type":"signal","to":"%s","payload":"1%s"}`, from[:16], encrypted[1:])
				} else {
					t.completeStep()
				}
			}
		},
	},
	{
		name: "peerjs-server",
		command: func(port string) []string {
			return []string{"node", "www/node_modules/peer/dist/bin/peerjs.js", "--host", "127.0.0.1",
				"--port", port, "--concurrent_limit", "100000"}
		},
		path: func(t *tab) string {
			return fmt.Sprintf("/peerjs?key=peerjs&id=%s&token=%d&version=1.5.5", t.peerjs(t.seat), t.seat)
		},
		protocol:          func(*tab) string { return "" },
		hello:             func(*tab) {},
		keepalive:         `{"type":"HEARTBEAT"}`,
		keepaliveInterval: 5 * time.Second,
		handle: func(t *tab, b []byte) {
			switch {
			case bytes.Contains(b, []byte(`"type":"OPEN"`)):
				for seat := range t.seat {
					t.text(`{"type":"OFFER","payload":{"sdp":{"type":"offer","sdp":"%s"},`+
						`"type":"data","connectionId":"dc_%d"},"dst":"%s"}`, sdp, t.seat, t.peerjs(seat))
				}
				t.completeStep()
			case bytes.Contains(b, []byte(`"type":"OFFER"`)):
				_, from, _ := bytes.Cut(b, []byte(`"src":"`))
				t.text(`{"type":"ANSWER","payload":{"sdp":{"type":"answer","sdp":"%s"},`+
					`"type":"data","connectionId":"dc_%d"},"dst":"%s"}`, sdp, t.seat, from[:bytes.IndexByte(from, '"')])
			case bytes.Contains(b, []byte(`"type":"ANSWER"`)):
				t.completeStep()
			}
		},
	},
	{
		name: "y-webrtc",
		command: func(port string) []string {
			return []string{"env", "PORT=" + port, "node", "www/node_modules/y-webrtc/bin/server.js"}
		},
		path:              func(*tab) string { return "/" },
		protocol:          func(*tab) string { return "" },
		keepalive:         `{"type":"ping"}`,
		keepaliveInterval: 15 * time.Second,
		hello: func(t *tab) {
			t.text(`{"type":"subscribe","topics":["room-%d"]}`, t.room.number)
			t.text(`{"type":"publish","topic":"room-%d","data":{"type":"announce","from":"seat-%d"}}`, t.room.number,
				t.seat)
		},
		// The server broadcasts every message to the room. The tabs already present make the offers.
		handle: func(t *tab, b []byte) {
			publish := func(kind string, to int) {
				t.text(`{"type":"publish","topic":"room-%d","data":{"type":"signal","from":"seat-%d","to":"seat-%d",`+
					`"signal":{"type":"%s","sdp":"%s"}}}`, t.room.number, t.seat, to, kind, sdp)
			}
			from := func() int {
				_, seat, _ := bytes.Cut(b, []byte(`"from":"seat-`))
				n, _ := strconv.Atoi(string(seat[:1]))
				return n
			}
			forUs := func() bool { return bytes.Contains(b, fmt.Appendf(nil, `"to":"seat-%d"`, t.seat)) }
			switch {
			case bytes.Contains(b, []byte(`"type":"announce"`)):
				if newcomer := from(); newcomer != t.seat {
					publish("offer", newcomer)
				} else {
					t.completeStep()
				}
			case !forUs():
			case bytes.Contains(b, []byte(`"type":"offer"`)):
				publish("answer", from())
			case bytes.Contains(b, []byte(`"type":"answer"`)):
				t.room.tabs[from()].completeStep()
			}
		},
	},
}

// peerjs returns the PeerJS ID of the tab with the given position in t's room.
func (t *tab) peerjs(seat int) string { return fmt.Sprintf("room-%d-seat-%d", t.room.number, seat) }
