package reference

import (
	"encoding/binary"
	"io"

	"tabraft/raft"
)

// index.go: the lab numbers commands, but the core numbers entries. Up to the commit index, the
// commands among the entries never change. So the numbers of applied commands are kept, and other
// commands are counted when their numbers are needed.

type indexes struct {
	first int      // the number of the last command in the snapshot
	where []uint64 // the entry of each command that was applied after it
	last  uint64   // the last entry that apply or reset has seen
}

// reset begins again after a snapshot.
func (x *indexes) reset(s *raft.Snapshot) {
	*x = indexes{first: int(binary.BigEndian.Uint64(s.Data)), last: s.Index}
}

// covers reports whether reset or apply has reached the end of a snapshot.
func (x *indexes) covers(s *raft.Snapshot) bool { return s.Index <= x.last }

// applied returns the number of the last applied command.
func (x *indexes) applied() int { return x.first + len(x.where) }

// apply returns the number of a command that is applied.
func (x *indexes) apply(entry uint64) int {
	x.where = append(x.where, entry)
	x.last = entry
	return x.applied()
}

// ahead returns the number that a command in the log will have.
func (x *indexes) ahead(core *raft.Core, entry uint64) int {
	n := x.applied()
	for _, e := range core.Entries(x.last+1, entry) {
		if e.Kind == raft.EntryCommand {
			n++
		}
	}
	return n
}

// at returns the entry of a command that was applied after the snapshot.
func (x *indexes) at(command int) (entry uint64, ok bool) {
	i := command - x.first - 1
	if i < 0 || i >= len(x.where) {
		return 0, false
	}
	return x.where[i], true
}

// forget deletes the numbers up to a command, since a snapshot includes it.
func (x *indexes) forget(command int) {
	x.where = append([]uint64(nil), x.where[command-x.first:]...)
	x.first = command
}

// withIndex puts a command's number before the service's state. The core's snapshot has both.
func withIndex(command int, state []byte) []byte {
	return append(binary.BigEndian.AppendUint64(nil, uint64(command)), state...)
}

func serviceState(s *raft.Snapshot) []byte { return s.Data[8:] }

// buffer is memory that labgob writes to and reads from.
type buffer []byte

func (b *buffer) Write(p []byte) (int, error) {
	*b = append(*b, p...)
	return len(p), nil
}

func (b *buffer) Read(p []byte) (int, error) {
	if len(*b) == 0 {
		return 0, io.EOF
	}
	n := copy(p, *b)
	*b = (*b)[n:]
	return n, nil
}
