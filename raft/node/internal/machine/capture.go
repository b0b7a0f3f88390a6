package machine

import (
	"bytes"
	"errors"
	"io"
)

// capture.go: reads the state of a machine, to store it or to compare it with a stored one.

// Capture returns a function that writes the current state, and must be called unless size is above 0. size is 0 for a
// Streamer.
func Capture(m StateMachine) (write func(io.Writer) error, size int) {
	if streamer, ok := m.(Streamer); ok {
		return streamer.SnapshotStream(), 0
	}
	data, err := m.Snapshot()
	if err != nil {
		return func(io.Writer) error { return err }, 0
	}
	return func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	}, len(data)
}

// hasState reports whether a machine's own snapshot has exactly the stored bytes.
func hasState(m StateMachine, stored io.Reader) bool {
	c := &comparingWriter{stored: stored, buffer: make([]byte, 4<<10)}
	write, _ := Capture(m)
	if write(c) != nil || c.err != nil {
		return false
	}
	_, err := stored.Read(c.buffer)
	return err == io.EOF
}

var errDiffers = errors.New("the state differs from the stored one")

// comparingWriter fails as soon as its input differs from the stored bytes.
type comparingWriter struct {
	stored io.Reader
	buffer []byte
	err    error
}

func (c *comparingWriter) Write(b []byte) (n int, err error) {
	for n < len(b) && c.err == nil {
		part := c.buffer[:min(len(b)-n, len(c.buffer))]
		if _, err := io.ReadFull(c.stored, part); err != nil || !bytes.HasPrefix(b[n:], part) {
			c.err = errDiffers
			break
		}
		n += len(part)
	}
	return n, c.err
}
