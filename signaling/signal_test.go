//go:build !js

package signaling

import (
	"bytes"
	"encoding/base64"
	"testing"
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
