//go:build !js

package signaling

import (
	"bytes"
	"encoding/base64"
	"reflect"
	"testing"

	"tabraft/raft/testkit/must"
)

// The server relays a signal's payload without decoding it, and the result must equal what Message.Encode produces.
// cutSignal must reject signals in any other form, so that Decode handles them.
func TestRelayedSignalMatchesEncode(t *testing.T) {
	from := Peer{ID: "00000000000000aa", Incarnation: "00000000000000bb", Kind: KindNative}
	for size := 1; size <= MaxPayloadBytes; size = size*3 + 1 {
		m := Message{Type: TypeSignal, To: "00000000000000cc", Payload: bytes.Repeat([]byte{0xfb, 0xef}, size)[:size]}
		to, payload, ok := cutSignal(m.Encode())
		if !ok || to != m.To {
			t.Fatalf("%d bytes: to %q, %v", size, to, ok)
		}
		want := Message{Type: TypeSignal, Peer: &from, Payload: m.Payload}.Encode()
		if got := appendSignal(nil, &from, payload); !bytes.Equal(got, want) {
			t.Fatalf("relayed %.200s, want %.200s", got, want)
		}
	}
	tooLarge := base64.StdEncoding.EncodeToString(make([]byte, MaxPayloadBytes+3))
	for _, text := range []string{
		``, `{`, `{"type":"signal","to":"`, `{"type":"signal","to":"00000000000000cc","payload":""}`,
		`{"type":"signal","to":"00000000000000cc","payload":"AAA"}`, `{"type":"signal","to":"00000000000000cc","payload":"===="}`,
		`{"type":"signal","to":"00000000000000cc","payload":"AA\"A"}`, `{"type":"signal","to":"00000000000000CC","payload":"AAAA"}`,
		`{"type":"signal","to":"00000000000000cc","payload":"AAAA","code":"AAAA"}`,
		`{"type":"signal","to":"00000000000000cc","payload":"` + tooLarge + `"}`,
	} {
		if _, _, ok := cutSignal([]byte(text)); ok {
			t.Errorf("%.100s was taken", text)
		}
	}
}

// Whatever cutSignal accepts, Decode must accept with the same meaning, and the receiver must get that payload.
func FuzzRelayedSignal(f *testing.F) {
	for _, payload := range []string{"a", "ab", "abc", "\xfb\xef\xff"} {
		f.Add(Message{Type: TypeSignal, To: peer(2, 1).ID, Payload: []byte(payload)}.Encode())
	}
	from := peer(1, 1)
	f.Fuzz(func(t *testing.T, sent []byte) {
		to, payload, ok := cutSignal(sent)
		m, err := Decode(sent)
		if !ok {
			if err == nil && m.Type == TypeSignal && m.Peer == nil {
				if _, _, ok := cutSignal(Message{Type: m.Type, To: m.To, Payload: m.Payload}.Encode()); !ok {
					t.Fatal("the encoding of this signal does not take the fast path")
				}
			}
			return
		}
		must.Succeed(t, err)
		if want := (Message{Type: TypeSignal, To: to, Payload: m.Payload}); !reflect.DeepEqual(m, want) {
			t.Fatalf("Decode returns %+v, want %+v", m, want)
		}
		received, err := Decode(appendSignal(nil, &from, payload))
		must.Succeed(t, err)
		if want := (Message{Type: TypeSignal, Peer: &from, Payload: m.Payload}); !reflect.DeepEqual(received, want) {
			t.Fatalf("the receiver gets %+v, want %+v", received, want)
		}
	})
}

// BenchmarkRelayedSignal compares the fast path with encoding/json, for a payload of the size of an offer.
func BenchmarkRelayedSignal(b *testing.B) {
	from := peer(1, 1)
	sent := Message{Type: TypeSignal, To: peer(2, 1).ID, Payload: make([]byte, 700)}.Encode()
	b.Run("own", func(b *testing.B) {
		for b.Loop() {
			_, payload, _ := cutSignal(sent)
			appendSignal(make([]byte, 0, len(payload)+maxEnvelope), &from, payload)
		}
	})
	b.Run("json", func(b *testing.B) {
		for b.Loop() {
			m, _ := Decode(sent)
			Message{Type: TypeSignal, Peer: &from, Payload: m.Payload}.Encode()
		}
	})
}
