package signaling

import "fmt"

// Code names a refusal in an `error` message.
type Code string

// The refusals. All but [CodeNoSuchPeer] close the connection with the close code given by
// [Code.Close].
const (
	CodeBadHello   Code = "bad-hello"    // the subprotocol is not a well-formed hello
	CodeVersion    Code = "version"      // the hello names another protocol version
	CodeRoomFull   Code = "room-full"    // the room has MaxPeersPerRoom peers
	CodeOrigin     Code = "origin"       // the page's origin is neither the server's nor in Config.Origins
	CodeTooLarge   Code = "too-large"    // MaxMessageBytes or MaxPayloadBytes was exceeded
	CodeFlood      Code = "flood"        // a rate limit, such as MessagesPerSecond, was exceeded
	CodeSlow       Code = "slow"         // the client reads too slowly: see MaxQueueMessages and MaxQueueBytes
	CodeBadMessage Code = "bad-message"  // not JSON, unknown, or malformed
	CodeGoingAway  Code = "going-away"   // the server is shutting down
	CodeBroker     Code = "broker"       // the MQTT broker that replaces the signaling server denies access
	CodeNoSuchPeer Code = "no-such-peer" // the receiver of a signal is not in the room; the connection stays open
)

// closeCodes are the WebSocket close codes. Applications may use 4000 and up (RFC 6455, section
// 7.4.2). 1001 means "going away".
var closeCodes = map[Code]int{
	CodeBadHello:   4001,
	CodeVersion:    4002,
	CodeRoomFull:   4003,
	CodeOrigin:     4004,
	CodeTooLarge:   4006,
	CodeFlood:      4007,
	CodeSlow:       4008,
	CodeBadMessage: 4009,
	CodeGoingAway:  1001,
}

// Close returns the WebSocket close code that goes with c, or 0 if c never closes a connection.
func (c Code) Close() int { return closeCodes[c] }

// CodeOfClose returns the code that goes with a WebSocket close code, or "" if this package does
// not use the close code.
func CodeOfClose(closeCode int) Code {
	for c, n := range closeCodes {
		if n == closeCode {
			return c
		}
	}
	return ""
}

// Fatal reports whether retrying is pointless until the configuration or the room changes.
func (c Code) Fatal() bool {
	switch c {
	case CodeBadHello, CodeVersion, CodeRoomFull, CodeOrigin, CodeBroker:
		return true
	}
	return false
}

// Error is a refusal. The server sends it in an `error` message, and the client returns it as an
// error.
type Error struct {
	Code Code
	Text string // human-readable; never contains payloads or keys
}

func (e *Error) Error() string { return fmt.Sprintf("signaling: %s (%s)", e.Text, e.Code) }

func refuse(c Code, format string, args ...any) *Error {
	return &Error{Code: c, Text: fmt.Sprintf(format, args...)}
}
