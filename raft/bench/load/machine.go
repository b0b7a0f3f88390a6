package load

import (
	"encoding/binary"
	"fmt"
	"sync/atomic"
)

// minCommand is the size of the number at the start of every command.
const minCommand = 8

// Number returns the number at the start of a command.
func Number(command []byte) uint64 { return binary.LittleEndian.Uint64(command) }

// command returns a command of size bytes.
func command(number uint64, size int) []byte {
	b := make([]byte, size)
	binary.LittleEndian.PutUint64(b, number)
	return b
}

// Machine is one server's state machine. It has the number of applied commands, and a checksum that
// depends on their order.
type Machine struct {
	count, sum uint64
	published  atomic.Uint64
	_          [40]byte // so that two servers' machines do not share a cache line
}

// Apply applies one command. Only the server's own goroutine may call it.
func (m *Machine) Apply(command []byte) {
	m.count++
	m.sum = addToSum(m.sum, Number(command))
}

// Publish makes the current count visible to other goroutines. A server calls it after a series of calls of Apply.
func (m *Machine) Publish() { m.published.Store(m.count) }

// Published returns how many commands had been applied at the last call of Publish.
func (m *Machine) Published() uint64 { return m.published.Load() }

// State encodes the state, for a snapshot.
func (m *Machine) State() []byte {
	return binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(nil, m.count), m.sum)
}

// SetState replaces the state by the result of an earlier call of State.
func (m *Machine) SetState(b []byte) error {
	if len(b) != 16 {
		return fmt.Errorf("a state of %d bytes", len(b))
	}
	m.count, m.sum = binary.LittleEndian.Uint64(b), binary.LittleEndian.Uint64(b[8:])
	m.Publish()
	return nil
}

// addToSum adds a number to an order-dependent checksum. The multiplier is the 64-bit FNV prime.
func addToSum(sum, number uint64) uint64 { return sum*1099511628211 + number + 1 }

// check returns an error unless the machine has applied count commands, with the checksum sum.
func (m *Machine) check(count, sum uint64) error {
	switch {
	case m.count != count:
		return fmt.Errorf("a server applied %d commands of %d", m.count, count)
	case m.sum != sum:
		return fmt.Errorf("a server applied the %d commands in another order", count)
	}
	return nil
}
