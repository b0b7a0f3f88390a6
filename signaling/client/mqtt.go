package client

import (
	"encoding/binary"
	"fmt"
	"strings"
)

// This file encodes the subset of MQTT 3.1.1 that a room needs. All messages use QoS 0, so they may be lost.

const (
	mqttProtocol = "mqtt" // the subprotocol of the WebSocket
	mqttLevel    = 4      // the protocol level of MQTT 3.1.1
	// maxPacket bounds a packet from the broker, in bytes: an encrypted message and its topic.
	maxPacket = maxReceived + 2<<10
)

// The first byte of a packet: its type and flags.
const (
	mqttConnect   = 0x10
	mqttConnack   = 0x20
	mqttPublish   = 0x30
	mqttSubscribe = 0x82
	mqttSuback    = 0x90
	mqttPing      = 0xc0
	mqttPong      = 0xd0
)

// The flags of a connect packet.
const (
	connectClean    = 0x02
	connectWill     = 0x04
	connectPassword = 0x40
	connectUser     = 0x80
)

// packet prefixes the concatenated parts with the fixed header.
func packet(first byte, parts ...string) []byte {
	body := strings.Join(parts, "")
	b := binary.AppendUvarint([]byte{first}, uint64(len(body))) // MQTT's "remaining length" uses this varint encoding
	return append(b, body...)
}

// field encodes s as an MQTT string, which has a two-byte length prefix.
func field(s string) string { return string([]byte{byte(len(s) >> 8), byte(len(s))}) + s }

// cutField parses a field from the start of b. ok is false if b is too short.
func cutField(b []byte) (is, rest []byte, ok bool) {
	if len(b) < 2 || len(b)-2 < int(binary.BigEndian.Uint16(b)) {
		return nil, nil, false
	}
	end := 2 + int(binary.BigEndian.Uint16(b))
	return b[2:end], b[end:], true
}

// cutPacket returns the first packet of a stream, and what follows it. first is the packet's first byte, or 0 if the
// packet is incomplete.
func cutPacket(b []byte) (first byte, body, rest []byte, err error) {
	if len(b) < 2 {
		return 0, nil, b, nil
	}
	size, n := binary.Uvarint(b[1:min(len(b), 5)])
	switch {
	case b[0] == 0:
		return 0, nil, nil, fmt.Errorf("%w: a packet of the reserved type 0", ErrProtocol)
	case n < 0 || n == 0 && len(b) >= 5 || size > maxPacket:
		return 0, nil, nil, fmt.Errorf("%w: a packet that is too long", ErrProtocol)
	case n == 0 || len(b)-1-n < int(size):
		return 0, nil, b, nil
	}
	end := 1 + n + int(size)
	return b[0], b[1+n : end], b[end:], nil
}
