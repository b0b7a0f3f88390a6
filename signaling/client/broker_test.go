//go:build !js

package client

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/gorilla/websocket"

	"tabraft/raft/testkit/must"
	"tabraft/signaling"
)

// broker is a small MQTT broker. signaling/e2e tests with real ones.
type broker struct {
	network  network
	address  string
	password string
	dropsAll bool // if set, the broker forwards no messages

	mu     sync.Mutex
	people map[*reader]bool
	passed [][]byte // all forwarded PUBLISH packets
}

// reader is the broker's state for one connected client.
type reader struct {
	ws     *websocket.Conn
	topics []string
	will   []byte // the client's MQTT Last Will, published when it disconnects; may be nil
}

func newBroker(t *testing.T) *broker {
	b := &broker{password: "secret", people: map[*reader]bool{}}
	upgrader := websocket.Upgrader{Subprotocols: []string{mqttProtocol}}
	server := b.network.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ws, err := upgrader.Upgrade(w, r, nil)
		if err != nil {
			return
		}
		defer ws.Close()
		b.serve(ws)
	}))
	t.Cleanup(func() { server.Close() })
	b.address = "mqtt+ws://mia:%s@localhost/mqtt#topic=school/raft&stun=10.0.0.1:3478"
	return b
}

func (b *broker) serve(ws *websocket.Conn) {
	r := &reader{ws: ws}
	defer func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		delete(b.people, r)
		if r.will != nil {
			b.pass(r.will)
		}
	}()
	var stream []byte
	for {
		kind, message, err := ws.ReadMessage()
		if err != nil || kind != websocket.BinaryMessage {
			return
		}
		stream = append(stream, message...)
		for {
			first, body, rest, err := cutPacket(stream)
			if err != nil {
				return
			}
			stream = rest
			if first == 0 {
				break
			}
			b.mu.Lock()
			b.handle(r, first, body)
			b.mu.Unlock()
		}
	}
}

func (b *broker) handle(r *reader, first byte, body []byte) {
	answer := func(packet []byte) {
		for _, half := range [][]byte{packet[:1], packet[1:]} { // a packet may arrive in pieces
			r.ws.WriteMessage(websocket.BinaryMessage, half)
		}
	}
	switch first {
	case mqttConnect:
		var fields [][]byte
		for rest := body[10:]; len(rest) > 0; {
			var f []byte
			f, rest, _ = cutField(rest)
			fields = append(fields, f)
		}
		if string(fields[3]) != "mia" || string(fields[4]) != b.password {
			answer(packet(mqttConnack, "\x00\x05"))
			return
		}
		r.will = packet(mqttPublish, field(string(fields[1])), string(fields[2]))
		b.people[r] = true
		answer(packet(mqttConnack, "\x00\x00"))
	case mqttSubscribe:
		for rest := body[2:]; len(rest) > 0; rest = rest[1:] {
			var topic []byte
			topic, rest, _ = cutField(rest)
			r.topics = append(r.topics, string(topic))
		}
		answer(packet(mqttSuback, "\x00\x01\x00\x00"))
	case mqttPublish:
		b.pass(packet(mqttPublish, string(body)))
	case mqttPing:
		answer(packet(mqttPong))
	}
}

func (b *broker) pass(message []byte) {
	b.passed = append(b.passed, message)
	_, body, _, _ := cutPacket(message)
	topic, _, _ := cutField(body)
	for r := range b.people {
		for _, t := range r.topics {
			if t == string(topic) && !b.dropsAll {
				r.ws.WriteMessage(websocket.BinaryMessage, message)
			}
		}
	}
}

// enter joins a room through the broker.
func (b *broker) enter(t *testing.T, room Room, number int) (*Client, events) {
	id := fmt.Sprintf("%016x", number)
	return b.network.startClient(t, Config{
		URL: fmt.Sprintf(b.address, b.password), Room: room,
		Peer: signaling.Peer{ID: id, Incarnation: id, Kind: signaling.KindTab},
		ICE: func(servers []signaling.ICEServer) {
			if len(servers) != 1 || servers[0].URLs[0] != "stun:10.0.0.1:3478" {
				t.Errorf("the ICE servers are %v", servers)
			}
		},
	})
}

func TestRoomOnBroker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, room := newBroker(t), RandomRoom()
		one, atOne := b.enter(t, room, 1)
		atOne.expect(t, "welcome 0")
		two, atTwo := b.enter(t, room, 2)
		atTwo.expect(t, "welcome 1")
		atOne.expect(t, "joined 0000000000000002")
		must.Succeed(t, one.Send("0000000000000002", []byte("a secret offer")))
		atTwo.expect(t, "signal 0000000000000001 a secret offer")
		_, atThree := b.enter(t, RandomRoom(), 3) // joins a different room
		atThree.expect(t, "welcome 0")
		two.Close()
		atOne.expect(t, "left 0000000000000002")

		b.mu.Lock()
		defer b.mu.Unlock()
		for _, message := range b.passed {
			for _, word := range []string{"secret", "offer", "joined", room.Name, "incarnation"} {
				if strings.Contains(string(message), word) {
					t.Errorf("the broker can read %q", word)
				}
			}
		}
	})
}

func TestBrokerRefuses(t *testing.T) {
	for name, change := range map[string]func(b *broker){
		"the password": func(b *broker) { b.address = strings.Replace(b.address, "%s", "%.0swrong", 1) },
		"pass on":      func(b *broker) { b.dropsAll = true },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newBroker(t)
				change(b)
				self := signaling.Peer{ID: "0000000000000001", Incarnation: "0000000000000001", Kind: signaling.KindTab}
				address := fmt.Sprintf(b.address, b.password)
				s, err := dialBroker(t.Context(), b.network.dial, address, RandomRoom(), self)
				if err == nil {
					defer s.close()
					if _, more := <-s.messages(); more {
						t.Fatal("the room is open")
					}
					err = s.err()
				}
				var refusal *signaling.Error
				if !errors.As(err, &refusal) || refusal.Code != signaling.CodeBroker ||
					!strings.Contains(err.Error(), name) {
					t.Errorf("the error is %v", err)
				}
			})
		})
	}
}

func TestPacketsHaveLimits(t *testing.T) {
	whole := packet(mqttPublish, strings.Repeat("x", maxPacket))
	for n := range 6 {
		if first, _, _, err := cutPacket(whole[:n]); first != 0 || err != nil {
			t.Errorf("%d bytes of a packet: %d, %v", n, first, err)
		}
	}
	first, body, rest, err := cutPacket(append(whole, 1))
	if first != mqttPublish || len(body) != maxPacket || len(rest) != 1 || err != nil {
		t.Errorf("%d, %d bytes, %d behind, %v", first, len(body), len(rest), err)
	}
	long := packet(mqttPublish, strings.Repeat("x", maxPacket+1))[:5]
	for _, b := range [][]byte{long, {mqttPublish, 0xff, 0xff, 0xff, 0xff}} {
		if _, _, _, err := cutPacket(b); err == nil {
			t.Errorf("% x begins a packet", b)
		}
	}
}

// A broker may put any number of packets into one message, as NATS does.
func TestManyPacketsInOneMessage(t *testing.T) {
	burst := strings.Repeat(string(packet(mqttPublish, strings.Repeat("x", 1000))), 1000)
	upgrader := websocket.Upgrader{Subprotocols: []string{mqttProtocol}}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if ws, err := upgrader.Upgrade(w, r, nil); err == nil {
			defer ws.Close()
			for _, message := range []string{burst, burst[:maxPacket], "end"} {
				ws.WriteMessage(websocket.BinaryMessage, []byte(message))
			}
		}
	}))
	defer server.Close()
	s, err := dial(t.Context(), "ws"+strings.TrimPrefix(server.URL, "http"), mqttProtocol)
	must.Succeed(t, err)
	defer s.close()
	var stream []byte
	for piece := range s.messages() {
		stream = append(stream, piece...)
		if len(piece) > maxPacket {
			t.Fatalf("a piece of %d bytes", len(piece))
		}
	}
	if string(stream) != burst+burst[:maxPacket]+"end" {
		t.Errorf("got %d bytes, then: %v", len(stream), s.err())
	}
}
