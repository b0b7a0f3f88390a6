//go:build !js

package signaling

import (
	"bytes"
	"encoding/base64"
	"slices"
)

// This file relays a payload in base64, as it was received. Decoding and re-encoding it would take half of the
// server's CPU time.

// isBase64 reports for each byte whether it is a base64 digit. The padding `=` is not.
var isBase64 = func() (is [256]bool) {
	for c := range is {
		is[c] = c >= 'A' && c <= 'Z' || c >= 'a' && c <= 'z' || c >= '0' && c <= '9' || c == '+' || c == '/'
	}
	return is
}()

// cutSignal is the fast path for parsing a client's signal. It recognizes only the exact output of Encode; for
// anything else ok is false, and the caller falls back to Decode.
func cutSignal(b []byte) (to string, payload []byte, ok bool) {
	rest, ok := bytes.CutPrefix(b, []byte(`{"type":"signal","to":"`))
	if !ok || len(rest) < 16 {
		return "", nil, false
	}
	receiver := rest[:16]
	rest, ok = bytes.CutPrefix(rest[16:], []byte(`","payload":"`))
	if !ok {
		return "", nil, false
	}
	payload, ok = bytes.CutSuffix(rest, []byte(`"}`))
	text := bytes.TrimSuffix(bytes.TrimSuffix(payload, []byte("=")), []byte("="))
	to = string(receiver)
	if !ok || len(text) == 0 || len(payload)%4 != 0 || len(payload) > base64.StdEncoding.EncodedLen(MaxPayloadBytes) ||
		!ValidID(to) {
		return "", nil, false
	}
	return to, payload, !slices.ContainsFunc(text, func(c byte) bool { return !isBase64[c] })
}

// maxEnvelope is an upper bound on the bytes that appendSignal adds to the payload.
const maxEnvelope = 128

// appendSignal appends a signal from p with this payload, in base64. The result is the same as that
// of Encode.
func appendSignal(b []byte, p *Peer, payload []byte) []byte {
	for _, s := range []string{`{"type":"signal","peer":{"id":"`, p.ID, `","incarnation":"`, p.Incarnation,
		`","kind":"`, string(p.Kind), `"},"payload":"`} {
		b = append(b, s...)
	}
	return append(append(b, payload...), `"}`...)
}
