//go:build !js

package servertest

import (
	"encoding/binary"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// history is the state of the state machine: the numbers of the applied commands, in order.
type history []uint32

// extends reports whether h begins with prefix.
func (h history) extends(prefix history) bool {
	return len(h) >= len(prefix) && slices.Equal(h[:len(prefix)], prefix)
}

// agrees reports whether one history is a prefix of the other.
func (h history) agrees(other history) bool { return h.extends(other) || other.extends(h) }

// machine is a node.StateMachine that can be slow.
type machine struct {
	observe func(history) // gets each new state
	// hangsIn names the call that does not return for now, and applyTime is the duration of each Apply.
	hangsIn   atomic.Value
	applyTime atomic.Int64

	mu      sync.Mutex
	applied history
}

func (m *machine) enter(call string) {
	for m.hangsIn.Load() == call {
		time.Sleep(tick)
	}
}

func (m *machine) resume() {
	m.hangsIn.Store("")
	m.applyTime.Store(0)
}

func (m *machine) set(h history) {
	m.mu.Lock()
	m.applied = h
	m.mu.Unlock()
	m.observe(slices.Clip(h))
}

func (m *machine) history() history {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clip(m.applied)
}

func (m *machine) Apply(_ uint64, command []byte) []byte {
	m.enter("Apply")
	time.Sleep(time.Duration(m.applyTime.Load()))
	m.set(append(m.applied, binary.BigEndian.Uint32(command)))
	return binary.BigEndian.AppendUint32(nil, uint32(len(m.applied)))
}

func (m *machine) Snapshot() (data []byte, _ error) {
	m.enter("Snapshot")
	for _, number := range m.applied {
		data = binary.BigEndian.AppendUint32(data, number)
	}
	return data, nil
}

func (m *machine) Restore(data []byte) error {
	m.set(decodeHistory(data))
	return nil
}

func decodeHistory(data []byte) (h history) {
	for number := range slices.Chunk(data, 4) {
		h = append(h, binary.BigEndian.Uint32(number))
	}
	return h
}

// streamer is a machine that is a node.Streamer.
type streamer struct{ *machine }

func (s streamer) SnapshotStream() func(io.Writer) error {
	data, _ := s.Snapshot()
	return func(w io.Writer) error {
		time.Sleep(tick / 2) // commands are applied meanwhile
		_, err := w.Write(data)
		return err
	}
}

func (s streamer) RestoreStream(r io.Reader) error {
	data, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	return s.Restore(data)
}
