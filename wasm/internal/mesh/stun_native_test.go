//go:build !js

package mesh

import (
	"net"
	"strings"
	"testing"
	"time"

	"github.com/pion/stun"

	"tabraft/signaling"
)

// A STUN or TURN server, or an impostor, can send a zero-length address, which must not crash the program. pion panics
// if such an address is at the end of its read buffer. For STUN that buffer has 1280 bytes, and for TURN it is as long
// as the message.

func TestSTUNAnswerWithoutAddressIsDropped(t *testing.T) {
	const buffer, header, attribute = 1280, 20, 4
	server := answerSTUN(t, func(asked *stun.Message) []*stun.Message {
		bad := stun.MustBuild(asked, stun.BindingSuccess)
		bad.Add(stun.AttrSoftware, make([]byte, buffer-header-2*attribute))
		bad.Add(stun.AttrXORMappedAddress, nil)
		return []*stun.Message{bad, stun.MustBuild(asked, stun.BindingSuccess, &stun.XORMappedAddress{IP: net.IPv4(192, 0, 2, 7), Port: 7})}
	})
	found := make(chan struct{})
	gather(t, signaling.ICEServer{URLs: []string{"stun:" + server}}, func(candidate string) {
		if strings.Contains(candidate, "192.0.2.7") {
			close(found)
		}
	})
	await(t, found, "the sound answer after the malformed one")
}

func TestTURNMessageWithoutAddressIsDropped(t *testing.T) {
	again := make(chan struct{}, 100)
	answered := map[[stun.TransactionIDSize]byte]bool{}
	server := answerSTUN(t, func(m *stun.Message) []*stun.Message {
		if answered[m.TransactionID] { // the program is still running, and retries its request
			again <- struct{}{}
			return []*stun.Message{stun.MustBuild(m, stun.NewType(stun.MethodAllocate, stun.ClassErrorResponse), stun.CodeBadRequest)}
		}
		answered[m.TransactionID] = true
		bad := stun.MustBuild(m, stun.NewType(stun.MethodData, stun.ClassIndication))
		bad.Add(stun.AttrXORPeerAddress, nil)
		return []*stun.Message{bad}
	})
	gather(t, signaling.ICEServer{URLs: []string{"turn:" + server}, Username: "u", Credential: "p"}, func(string) {})
	await(t, again, "the request's repetition after the malformed message")
}

// answerSTUN starts a server that answers STUN messages, and returns its address.
func answerSTUN(t *testing.T, answers func(asked *stun.Message) []*stun.Message) string {
	server, err := net.ListenPacket("udp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Close() })
	go func() {
		b := make([]byte, 1500)
		for {
			n, from, err := server.ReadFrom(b)
			if err != nil {
				return
			}
			asked := &stun.Message{Raw: b[:n]}
			if asked.Decode() != nil {
				continue
			}
			for _, m := range answers(asked) {
				_, _ = server.WriteTo(m.Raw, from) // a failed write makes the test time out
			}
		}
	}()
	return server.LocalAddr().String()
}

// gather creates a connection that gathers ICE candidates.
func gather(t *testing.T, server signaling.ICEServer, found func(candidate string)) {
	t.Helper()
	callbacks := ignoreEvents
	callbacks.Candidate = found
	c, err := newConnection([]signaling.ICEServer{server}, true, callbacks)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	if _, err := c.Describe(""); err != nil {
		t.Fatal(err)
	}
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
}

func await(t *testing.T, c <-chan struct{}, what string) {
	t.Helper()
	select {
	case <-c:
	case <-time.After(20 * time.Second):
		t.Fatalf("waited in vain for %s", what)
	}
}
