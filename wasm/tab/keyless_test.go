//go:build !js

package tab

import (
	"testing"

	"github.com/gorilla/websocket"

	"tabraft/raft/testkit/must"
	"tabraft/signaling"
	"tabraft/signaling/client"
	"tabraft/wasm/internal/mesh"
)

// A keylessPeer enters a room with the token of the room, but without its key.
type keylessPeer struct {
	addr, token string
	seal        client.Room // another room, whose key encrypts the signals
	self        signaling.Peer
	ws          *websocket.Conn
}

// join enters the room, and returns the peers in it.
func (f *keylessPeer) join(t *testing.T) []signaling.Peer {
	t.Helper()
	f.self = signaling.Peer{ID: hostileID.String(), Incarnation: mesh.NewIncarnation(1), Kind: signaling.KindTab}
	dialer := websocket.Dialer{Subprotocols: []string{signaling.Hello(f.token, f.self)}}
	ws, _, err := dialer.Dial("ws://"+f.addr+signaling.Path, nil)
	must.Succeed(t, err)
	t.Cleanup(func() { ws.Close() })
	f.ws = ws
	_, b, err := ws.ReadMessage()
	must.Succeed(t, err)
	m, err := signaling.Decode(b)
	if err != nil || m.Type != signaling.TypeWelcome {
		t.Fatalf("%s: %v", b, err)
	}
	go func() { // messages are read and ignored
		for {
			if _, _, err := ws.ReadMessage(); err != nil {
				return
			}
		}
	}()
	return m.Peers
}

// send sends a peer an offer that is encrypted with the wrong key.
func (f *keylessPeer) send(t *testing.T, to signaling.Peer) {
	t.Helper()
	sealed, err := f.seal.Encrypt(f.self.ID, f.self.Incarnation, to.ID, []byte(`{"v":1,"kind":"offer"}`))
	must.Succeed(t, err)
	f.write(t, signaling.Message{Type: signaling.TypeSignal, To: to.ID, Payload: sealed})
}

func (f *keylessPeer) write(t *testing.T, m signaling.Message) {
	t.Helper()
	must.Succeed(t, f.ws.WriteMessage(websocket.TextMessage, m.Encode()))
}
