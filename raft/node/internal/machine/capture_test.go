package machine

import (
	"bytes"
	"errors"
	"io"
	"testing"
)

// carelessStreamer writes its parts one by one, and ignores the writer's errors.
type carelessStreamer struct {
	StateMachine
	Streamer
	parts [][]byte
	err   error
}

func (m carelessStreamer) SnapshotStream() func(io.Writer) error {
	return func(w io.Writer) error {
		for _, part := range m.parts {
			_, _ = w.Write(part)
		}
		return m.err
	}
}

func TestOnlyTheSameBytesAreTheSameState(t *testing.T) {
	long := bytes.Repeat([]byte("0123456789"), 1000)
	stored := append(bytes.Clone(long), "end"...)
	for name, test := range map[string]struct {
		own  carelessStreamer
		want bool
	}{
		"at once":       {carelessStreamer{parts: [][]byte{stored}}, true},
		"in parts":      {carelessStreamer{parts: [][]byte{nil, long, []byte("e"), []byte("nd")}}, true},
		"nothing":       {carelessStreamer{}, false},
		"shorter":       {carelessStreamer{parts: [][]byte{long}}, false},
		"longer":        {carelessStreamer{parts: [][]byte{stored, {0}}}, false},
		"another end":   {carelessStreamer{parts: [][]byte{long, []byte("enD")}}, false},
		"with an error": {carelessStreamer{parts: [][]byte{stored}, err: errors.ErrUnsupported}, false},
	} {
		if got := hasState(test.own, bytes.NewReader(stored)); got != test.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}
