package client

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/signaling"
)

// replayedSocket has received some messages, and discards what the client writes.
type replayedSocket struct{ *fakeSocket }

func (replayedSocket) write([]byte) error { return nil }

// replay returns a function that opens a socket with these messages, and leaves it open.
func replay(messages []string) dialFunc {
	return func(context.Context, string, string) (socket, error) {
		s := &fakeSocket{inbox: make(chan []byte, len(messages))}
		for _, m := range messages {
			s.sendRaw(m)
		}
		return replayedSocket{s}, nil
	}
}

// checkingHandler checks the promises of Handler, on which the mesh relies.
type checkingHandler struct {
	t         *testing.T
	connected bool
	ended     chan struct{} // closed when the first connection has ended
}

func (h *checkingHandler) check(peers ...signaling.Peer) {
	if !h.connected || len(peers) > signaling.MaxPeersPerRoom {
		h.t.Errorf("an event with %d peers, connected: %v", len(peers), h.connected)
	}
	for _, p := range peers {
		if err := p.Check(); err != nil {
			h.t.Error(err)
		}
	}
}

func (h *checkingHandler) Welcome(peers []signaling.Peer) { h.check(peers...) }
func (h *checkingHandler) Joined(p signaling.Peer)        { h.check(p) }
func (h *checkingHandler) Left(p signaling.Peer)          { h.check(p) }

func (h *checkingHandler) Signal(from signaling.Peer, payload []byte) {
	h.check(from)
	if from.ID != bob || from.Incarnation != bobInc || string(payload) != "offer" {
		h.t.Errorf("a forged signal from %v was accepted: %q", from, payload)
	}
}

func (h *checkingHandler) Connection(connected bool, _ error) {
	h.connected = connected
	if !connected {
		close(h.ended)
	}
}

// runUntilDisconnected runs a client on one connection. The server sends nothing further, so the client must give up.
func runUntilDisconnected(t *testing.T, dial dialFunc) {
	synctest.Test(t, func(t *testing.T) {
		h := &checkingHandler{t: t, ended: make(chan struct{})}
		c := start(Config{URL: "ws://test", Room: golden, Peer: alicePeer, Handler: h}, dial, func() float64 { return 0.5 })
		select {
		case <-h.ended:
		case <-time.After(2 * (DialTimeout + DeadAfter)):
			t.Error("the client waits forever")
		}
		c.Close()
		<-c.Done()
	})
}

// offerFromBob is the only signal of the seeds. It has a fixed nonce, so that all processes have the same seeds.
func offerFromBob() []byte {
	return golden.encryptWith(make([]byte, nonceBytes), bob, bobInc, alice, []byte("offer"))
}

// FuzzServerMessages gives a client any messages from a signaling server, one for each line.
func FuzzServerMessages(f *testing.F) {
	var lines []string
	for _, m := range []signaling.Message{
		{Type: signaling.TypeWelcome, Peers: []signaling.Peer{bobPeer}},
		{Type: signaling.TypeICE, ICE: []signaling.ICEServer{{URLs: []string{"stun:localhost"}}}},
		{Type: signaling.TypeSignal, Peer: &bobPeer, Payload: offerFromBob()},
		{Type: signaling.TypeLeft, Peer: &bobPeer},
		{Type: signaling.TypeJoined, Peer: &bobPeer},
		{Type: signaling.TypePing},
		{Type: signaling.TypeError, Code: signaling.CodeFlood, Text: "too many"},
	} {
		lines = append(lines, string(m.Encode()))
		f.Add(strings.Join(lines, "\n"))
	}
	f.Fuzz(func(t *testing.T, lines string) { runUntilDisconnected(t, replay(strings.Split(lines, "\n"))) })
}

// FuzzBrokerStream gives a client any bytes from an MQTT broker, in messages of one size.
func FuzzBrokerStream(f *testing.F) {
	topic := "tabraft/" + golden.Token()
	publish := func(from signaling.Peer, kind signaling.Type, payload []byte) string {
		m := signaling.Message{Type: kind, Peer: &from, Payload: payload}
		encrypted := golden.encryptWith(make([]byte, nonceBytes), topic, "", "", m.Encode())
		return string(packet(mqttPublish, field(topic), string(encrypted)))
	}
	handshake := string(packet(mqttConnack, "\x00\x00")) + string(packet(mqttSuback, "\x00\x01\x00\x00"))
	room := publish(alicePeer, signaling.TypePing, nil) + publish(bobPeer, signaling.TypeJoined, nil) +
		publish(bobPeer, signaling.TypeSignal, offerFromBob()) + publish(bobPeer, signaling.TypeLeft, nil)
	f.Add(handshake+room+string(packet(mqttPong)), uint8(3))
	f.Add(handshake+room, uint8(255))
	f.Add(handshake+strings.Repeat("\x00", 100), uint8(20))
	f.Fuzz(func(t *testing.T, stream string, size uint8) {
		var messages []string
		for m := range slices.Chunk([]byte(stream), 1+int(size)) {
			messages = append(messages, string(m))
		}
		runUntilDisconnected(t, func(ctx context.Context, _, _ string) (socket, error) {
			return dialBroker(ctx, replay(messages), "mqtt+ws://test#stun=localhost", golden, alicePeer)
		})
	})
}

// The first byte 0 stands for an incomplete packet in cutPacket, so such packets would pile up in the buffer.
func TestReservedPacketTypeIsAnError(t *testing.T) {
	if _, _, _, err := cutPacket(make([]byte, 10)); !errors.Is(err, ErrProtocol) {
		t.Errorf("got %v, want ErrProtocol", err)
	}
}
