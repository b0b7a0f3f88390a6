package client

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"sync"
	"time"

	"tabraft/signaling"
)

// This file implements a room on an MQTT broker. A broker knows nothing about rooms, so the servers announce
// themselves.
//
//	mqtt+wss://USER:PASSWORD@HOST:PORT/PATH#topic=PREFIX&stun=HOST:PORT
//
// Each server subscribes to PREFIX/TOKEN for broadcasts, and to PREFIX/TOKEN/ID for its own messages. PREFIX defaults
// to tabraft. A message is a signaling.Message whose Peer is the sender, encrypted with the room's key and bound to
// its topic:
//
//	ping    asks who is present; each server answers with joined
//	joined  announces the sender: broadcast every announceEvery, and sent in reply to a ping
//	left    the MQTT will, which the broker publishes when a server's connection ends
//	signal  as with a signaling server
//
// brokerSocket translates this to the signaling protocol, so the rest of the client is unaware of brokers.

const (
	// BrokerPrefix, followed by a WebSocket URL, is the address of a broker.
	BrokerPrefix = "mqtt+"

	// echoTimeout limits the wait for the broker to deliver this client's first ping back to the client.
	echoTimeout = 3 * time.Second
	// minGatherTime is the minimum wait for the other servers to answer that ping.
	minGatherTime = 200 * time.Millisecond
	// announceEvery is how often a server announces itself. A server that is silent for goneAfter counts as having
	// left.
	announceEvery = 10 * time.Second
	goneAfter     = 3*announceEvery + announceEvery/2
	// keepAliveSeconds is the MQTT keep-alive. The broker closes a connection that is silent for 1.5 times as long.
	keepAliveSeconds = 15
)

// brokerSocket implements socket on top of an MQTT connection.
type brokerSocket struct {
	raw   socket
	room  Room
	self  signaling.Peer
	topic string
	ice   []signaling.ICEServer

	writeMu   sync.Mutex
	inbox     chan []byte
	closed    chan struct{}
	closeOnce sync.Once
	endErr    error // why the socket ended; set before inbox is closed

	// Used only by the goroutine of run.
	stream      []byte                       // received bytes that do not form a whole packet yet
	peers       map[signaling.Peer]time.Time // when each peer was last seen
	pingedAt    time.Time                    // when this client published its ping
	echoed      bool                         // the broker has echoed that ping
	welcomed    bool                         // the session has been sent its welcome
	gatherTimer *time.Timer                  // fires when the wait for the other servers' answers to the ping is over
}

// dialBroker connects to a broker and subscribes to the room's topics.
func dialBroker(ctx context.Context, dial dialFunc, address string, room Room, self signaling.Peer) (socket, error) {
	b, err := parseBroker(address)
	if err != nil {
		return nil, refusedBy(err.Error())
	}
	s := &brokerSocket{
		room: room, self: self, topic: b.topic + "/" + room.Token(), ice: b.ice,
		inbox: make(chan []byte, maxInbox), closed: make(chan struct{}), peers: map[signaling.Peer]time.Time{},
	}
	if s.raw, err = dial(ctx, b.url, mqttProtocol); err != nil {
		return nil, err
	}
	if err := s.handshake(ctx, b.user); err != nil {
		s.raw.close()
		return nil, err
	}
	s.pingedAt, s.gatherTimer = time.Now(), time.NewTimer(echoTimeout)
	go s.run()
	return s, nil
}

// handshake connects, subscribes, and publishes a ping.
func (s *brokerSocket) handshake(ctx context.Context, user *url.Userinfo) error {
	id := make([]byte, 8)
	rand.Read(id) // never fails
	flags := byte(connectClean | connectWill)
	who := field("tabraft"+hex.EncodeToString(id)) + field(s.topic) + field(s.encrypt(s.topic, signaling.TypeLeft, nil))
	if user != nil {
		password, _ := user.Password()
		flags |= connectUser | connectPassword
		who += field(user.Username()) + field(password)
	}
	head := field("MQTT") + string([]byte{mqttLevel, flags, 0, keepAliveSeconds})
	answer, err := s.request(ctx, packet(mqttConnect, head, who), mqttConnack)
	switch {
	case err != nil:
		return err
	case len(answer) != 2:
		return ErrProtocol
	case answer[1] == 4 || answer[1] == 5:
		return refusedBy("the broker refuses the user name or the password")
	case answer[1] != 0:
		return fmt.Errorf("signaling: the broker refuses the connection (code %d)", answer[1])
	}
	const number, quality = "\x00\x01", "\x00"
	read := packet(mqttSubscribe, number, field(s.topic), quality, field(s.topic+"/"+s.self.ID), quality)
	if answer, err = s.request(ctx, read, mqttSuback); err != nil {
		return err
	}
	if len(answer) != 4 || answer[2]|answer[3] != 0 {
		return refusedBy("the broker does not let this user read " + s.topic)
	}
	return s.publish(s.topic, signaling.TypePing, nil)
}

func refusedBy(why string) error { return &signaling.Error{Code: signaling.CodeBroker, Text: why} }

// request sends a packet and returns the body of the response of type want.
func (s *brokerSocket) request(ctx context.Context, b []byte, want byte) ([]byte, error) {
	if err := s.send(b); err != nil {
		return nil, err
	}
	for {
		first, body, err := s.next()
		if err != nil || first == want {
			return body, err
		}
		if first != 0 {
			continue // skip an early announcement; its sender will repeat it
		}
		select {
		case b, ok := <-s.raw.messages():
			if !ok {
				return nil, s.raw.err()
			}
			s.stream = append(s.stream, b...)
		case <-ctx.Done():
			return nil, fmt.Errorf("signaling: the broker does not answer: %w", ctx.Err())
		}
	}
}

// next returns the next received packet. first is the packet's first byte, or 0 if there is no packet.
func (s *brokerSocket) next() (first byte, body []byte, err error) {
	first, body, s.stream, err = cutPacket(s.stream)
	return first, body, err
}

func (s *brokerSocket) send(b []byte) error {
	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	return s.raw.write(b)
}

func (s *brokerSocket) encrypt(topic string, kind signaling.Type, payload []byte) string {
	nonce := make([]byte, nonceBytes)
	rand.Read(nonce) // never fails
	m := signaling.Message{Type: kind, Peer: &s.self, Payload: payload}
	return string(s.room.encryptWith(nonce, topic, "", "", m.Encode()))
}

func (s *brokerSocket) publish(topic string, kind signaling.Type, payload []byte) error {
	return s.send(packet(mqttPublish, field(topic), s.encrypt(topic, kind, payload)))
}

// run handles the broker's packets and the timers.
func (s *brokerSocket) run() {
	defer close(s.inbox)
	defer s.raw.close()
	defer s.gatherTimer.Stop()
	announce := time.NewTicker(announceEvery)
	defer announce.Stop()
	for s.endErr == nil {
		select {
		case b, ok := <-s.raw.messages():
			if !ok {
				s.endErr = s.raw.err()
				return
			}
			s.stream = append(s.stream, b...)
			s.endErr = s.handlePackets()
		case <-s.gatherTimer.C:
			if !s.echoed && !s.welcomed {
				s.endErr = refusedBy("the broker does not pass on what this user writes to " + s.topic)
			} else if !s.welcomed {
				s.welcome()
			}
		case <-announce.C:
			for p, heard := range s.peers {
				if time.Since(heard) > goneAfter {
					s.removePeer(p)
				}
			}
			s.endErr = s.publish(s.topic, signaling.TypeJoined, nil)
		}
	}
}

func (s *brokerSocket) handlePackets() error {
	for {
		first, body, err := s.next()
		switch {
		case err != nil || first == 0:
			return err
		case first == mqttPong:
			s.deliver(signaling.Message{Type: signaling.TypePong})
		case first&0xf0 == mqttPublish:
			topic, encrypted, ok := cutField(body)
			if !ok {
				return ErrProtocol
			}
			plain, err := s.room.Decrypt(string(topic), "", "", encrypted)
			if err != nil {
				continue // not encrypted with this room's key
			}
			if m, err := signaling.Decode(plain); err == nil && m.Peer != nil && m.Peer.Check() == nil {
				if err := s.handleMessage(m); err != nil {
					return err
				}
			}
		}
	}
}

// handleMessage handles a message from a server of the room.
func (s *brokerSocket) handleMessage(m signaling.Message) error {
	from := *m.Peer
	if from == s.self {
		switch {
		case m.Type == signaling.TypePing && !s.echoed: // the peers' replies need about one more round trip
			s.echoed = true
			s.gatherTimer.Reset(max(minGatherTime, 2*time.Since(s.pingedAt)))
		case m.Type == signaling.TypeLeft: // the MQTT will of this server's previous connection
			return s.publish(s.topic, signaling.TypeJoined, nil)
		}
		return nil
	}
	if m.Type == signaling.TypeLeft {
		s.removePeer(from)
		return nil
	}
	_, known := s.peers[from]
	if !known && len(s.peers) >= signaling.MaxPeersPerRoom {
		return nil
	}
	s.peers[from] = time.Now()
	if !known && s.welcomed {
		s.deliver(signaling.Message{Type: signaling.TypeJoined, Peer: &from})
	}
	switch m.Type {
	case signaling.TypePing:
		return s.publish(s.topic+"/"+from.ID, signaling.TypeJoined, nil)
	case signaling.TypeSignal:
		if !s.welcomed {
			s.welcome()
		}
		s.deliver(m)
	}
	return nil
}

// welcome sends the list of peers to the session.
func (s *brokerSocket) welcome() {
	s.welcomed = true
	s.deliver(signaling.Message{Type: signaling.TypeWelcome, Peers: slices.Collect(maps.Keys(s.peers)), ICE: s.ice})
}

func (s *brokerSocket) removePeer(p signaling.Peer) {
	if _, known := s.peers[p]; known {
		delete(s.peers, p)
		if s.welcomed {
			s.deliver(signaling.Message{Type: signaling.TypeLeft, Peer: &p})
		}
	}
}

func (s *brokerSocket) deliver(m signaling.Message) {
	select {
	case s.inbox <- m.Encode():
	case <-s.closed:
	}
}

func (s *brokerSocket) messages() <-chan []byte { return s.inbox }

func (s *brokerSocket) err() error { return s.endErr }

// write translates a message of the signaling protocol to MQTT.
func (s *brokerSocket) write(b []byte) error {
	m, err := signaling.Decode(b)
	switch {
	case err != nil:
		return err
	case m.Type == signaling.TypeSignal:
		return s.publish(s.topic+"/"+m.To, m.Type, m.Payload)
	case m.Type == signaling.TypePing:
		return s.send(packet(mqttPing))
	}
	return nil
}

func (s *brokerSocket) close() {
	s.closeOnce.Do(func() {
		close(s.closed)
		s.raw.close() // the broker then publishes this client's MQTT will
	})
}
