package reference

import (
	"encoding/binary"
	"io"

	"tabraft/raft"
)

// The lab numbers commands, but the core numbers entries, which include no-ops and configurations. Committed entries
// never change, so the numbers of applied commands are stored, and later commands are counted on demand.

type indexes struct {
	snapshotCommand int      // the number of the last command in the snapshot
	logIndexes      []uint64 // the log index of each command that was applied after the snapshot
	lastEntry       uint64   // the last entry that apply or reset has seen
}

// reset restarts the numbering of commands after a snapshot.
func (x *indexes) reset(s *raft.Snapshot) {
	*x = indexes{snapshotCommand: int(binary.BigEndian.Uint64(s.Data)), lastEntry: s.Index}
}

// covers reports whether all entries in a snapshot have already been passed to reset or apply.
func (x *indexes) covers(s *raft.Snapshot) bool { return s.Index <= x.lastEntry }

// applied returns the number of the last applied command.
func (x *indexes) applied() int { return x.snapshotCommand + len(x.logIndexes) }

// apply records that the command at a log index is applied, and returns the command's number.
func (x *indexes) apply(entry uint64) int {
	x.logIndexes = append(x.logIndexes, entry)
	x.lastEntry = entry
	return x.applied()
}

// numberOf returns the command number of a log entry that has not been applied yet.
func (x *indexes) numberOf(core *raft.Core, entry uint64) int {
	n := x.applied()
	for _, e := range core.Entries(x.lastEntry+1, entry) {
		if e.Kind == raft.EntryCommand {
			n++
		}
	}
	return n
}

// logIndexOf returns the log index of a command that was applied after the snapshot.
func (x *indexes) logIndexOf(command int) (entry uint64, ok bool) {
	i := command - x.snapshotCommand - 1
	if i < 0 || i >= len(x.logIndexes) {
		return 0, false
	}
	return x.logIndexes[i], true
}

// forget drops the numbers of the commands that a snapshot covers.
func (x *indexes) forget(command int) {
	x.logIndexes = append([]uint64(nil), x.logIndexes[command-x.snapshotCommand:]...)
	x.snapshotCommand = command
}

// withIndex prefixes the service's state with a command number, to form the core's snapshot.
func withIndex(command int, state []byte) []byte {
	return append(binary.BigEndian.AppendUint64(nil, uint64(command)), state...)
}

func serviceState(s *raft.Snapshot) []byte { return s.Data[8:] }

// buffer is an in-memory io.Writer and io.Reader for labgob.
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
