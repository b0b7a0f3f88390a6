//go:build !js

package servertest

import (
	"encoding/binary"
	"fmt"
	"slices"
	"sync"

	"tabraft/raft"
	"tabraft/raft/node"
)

// history is the state of the state machine: the numbers of the applied commands, in order.
type history []uint32

// agrees reports whether one history is a prefix of the other.
func (h history) agrees(other history) bool {
	n := min(len(h), len(other))
	return slices.Equal(h[:n], other[:n])
}

func (h history) encode() (data []byte) {
	for _, number := range h {
		data = binary.BigEndian.AppendUint32(data, number)
	}
	return data
}

// machine is a node.StateMachine that passes each of its states to the checker.
type machine struct {
	id      raft.ID
	checker *checker
	applied history // guarded by checker.mu
}

func (m *machine) Apply(_ uint64, command []byte) []byte {
	k := m.checker
	k.mu.Lock()
	defer k.mu.Unlock()
	m.applied = append(m.applied, binary.BigEndian.Uint32(command))
	k.observe(m)
	return binary.BigEndian.AppendUint32(nil, uint32(len(m.applied)))
}

func (m *machine) Snapshot() []byte { return m.history().encode() }

func (m *machine) Restore(data []byte) error {
	k := m.checker
	k.mu.Lock()
	defer k.mu.Unlock()
	m.applied = nil
	for number := range slices.Chunk(data, 4) {
		m.applied = append(m.applied, binary.BigEndian.Uint32(number))
	}
	k.observe(m)
	return nil
}

func (m *machine) history() history {
	m.checker.mu.Lock()
	defer m.checker.mu.Unlock()
	return slices.Clip(m.applied)
}

// checker checks safety. All state machines must apply the same commands, and each write and read must see all writes
// and reads that had finished when it began. For an append-only list, that is linearizability.
type checker struct {
	mu sync.Mutex
	// suspendedFor, if not empty, says why writes may currently be lost. Nothing is checked meanwhile.
	suspendedFor string
	// epoch counts the calls of resume. Requests of earlier epochs are not checked.
	epoch       int
	longest     history
	seen        int // the length of the longest history that a client has seen
	exactlyOnce bool
	commands    uint32 // the number of the last command
	newestAcked uint32 // the highest number of an acknowledged command
	violation   string // the first violation that was found
}

func (k *checker) violate(format string, args ...any) {
	if k.violation == "" && k.suspendedFor == "" {
		k.violation = fmt.Sprintf(format, args...)
	}
}

// observe checks a machine's new state. The caller holds mu.
func (k *checker) observe(m *machine) {
	if !m.applied.agrees(k.longest) {
		k.violate("lost write: server %d has applied other commands than an earlier server", m.id)
		return
	}
	for _, number := range m.applied[min(len(k.longest), len(m.applied)):] {
		if k.exactlyOnce && slices.Contains(k.longest, number) {
			k.violate("repeated write: server %d has applied command %d twice", m.id, number)
		}
		k.longest = append(k.longest, number)
	}
}

// suspend stops the checks, because the faults exceed what the cluster promises to tolerate.
func (k *checker) suspend(reason string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.suspendedFor = reason
}

// resume turns the checks back on, once the cluster has agreed on a history.
func (k *checker) resume(h history) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.suspendedFor, k.longest, k.seen = "", slices.Clone(h), len(h)
	k.epoch++
}

// state returns the fields that the test's goroutine needs. excused is true while the checks are suspended.
func (k *checker) state() (excused bool, commands, newestAcked uint32, violation string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.suspendedFor != "", k.commands, k.newestAcked, k.violation
}

// write proposes a new command with size bytes of padding, and does not wait for the result.
func (k *checker) write(inc *incarnation, size int) {
	k.mu.Lock()
	k.commands++
	number, seen, epoch := k.commands, k.seen, k.epoch
	k.mu.Unlock()
	command := append(binary.BigEndian.AppendUint32(nil, number), make([]byte, size)...)
	inc.ProposeFunc(command, 0, func(r node.Result, err error) {
		k.mu.Lock()
		defer k.mu.Unlock()
		if err != nil || epoch != k.epoch {
			return
		}
		position := int(binary.BigEndian.Uint32(r.Value))
		if position <= seen || position > len(k.longest) || k.longest[position-1] != number {
			k.violate("lost write: server %d acknowledged a write as number %d, after clients had seen %d",
				inc.id, position, seen)
		}
		k.seen, k.newestAcked = max(k.seen, position), max(k.newestAcked, number)
	})
}

// read begins a linearizable read. If it succeeds, done is called with mu held.
func (k *checker) read(inc *incarnation, done func(node.ReadResult, history)) {
	k.mu.Lock()
	seen, epoch := k.seen, k.epoch
	k.mu.Unlock()
	inc.ReadFunc(0, func(at node.ReadResult, err error) {
		k.mu.Lock()
		defer k.mu.Unlock()
		if err != nil || epoch != k.epoch {
			return
		}
		h := slices.Clip(inc.machine.applied)
		if len(h) < seen {
			k.violate("stale read: server %d returned %d commands, after clients had seen %d", inc.id, len(h), seen)
		}
		k.seen = max(k.seen, len(h))
		done(at, h)
	})
}
