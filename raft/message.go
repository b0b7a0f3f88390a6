package raft

import (
	"fmt"
	"strconv"
)

// ID identifies a server for as long as its stored state exists. It is random and never zero.
type ID uint64

// None is the ID of no server.
const None ID = 0

// String returns the ID as 16 hex digits. Logs, names of locks and signaling messages use this
// form. ParseID reads it.
func (id ID) String() string { return fmt.Sprintf("%016x", uint64(id)) }

// ParseID reads the 16 hex digits that String returns. It refuses zero.
func ParseID(s string) (ID, error) {
	if len(s) != 16 {
		return None, fmt.Errorf("raft: server id %.40q has %d characters, not 16", s, len(s))
	}
	n, err := strconv.ParseUint(s, 16, 64)
	if err != nil || n == 0 {
		return None, fmt.Errorf("raft: %q is not a server id", s)
	}
	return ID(n), nil
}

// MarshalText implements encoding.TextMarshaler with the digits of String. The text of None is
// empty.
func (id ID) MarshalText() ([]byte, error) {
	if id == None {
		return nil, nil
	}
	return []byte(id.String()), nil
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (id *ID) UnmarshalText(text []byte) (err error) {
	*id = None
	if len(text) > 0 {
		*id, err = ParseID(string(text))
	}
	return err
}

// EntryKind says what a log entry carries.
type EntryKind uint8

const (
	// EntryCommand carries a command for the state machine.
	EntryCommand EntryKind = iota
	// EntryNoop is the empty entry with which a leader starts its term, so
	// that entries of earlier terms can commit (sections 5.4.2 and 8).
	EntryNoop
	// EntryConfiguration carries a Configuration (section 6).
	EntryConfiguration
	// EntryUpgrade carries the version of the commands that may follow, as one byte. A program that
	// lacks that version stops at the entry, so it never applies commands that it would misread.
	EntryUpgrade
	// EntrySession carries a command with its number in a client session, so that a duplicate can be
	// recognized (dissertation, 6.3). The driver defines the encoding.
	EntrySession
)

func (k EntryKind) known() bool { return k <= EntrySession }

func (k EntryKind) String() string {
	switch k {
	case EntryCommand:
		return "command"
	case EntryNoop:
		return "noop"
	case EntryConfiguration:
		return "configuration"
	case EntryUpgrade:
		return "upgrade"
	case EntrySession:
		return "session"
	}
	return fmt.Sprintf("EntryKind(%d)", uint8(k))
}

// Entry is one slot of the replicated log (section 5.3). Its Data is never changed, so any number
// of readers may share it.
type Entry struct {
	Index uint64
	Term  uint64
	Kind  EntryKind
	Data  []byte
}

// MessageType is the type of a message between servers.
type MessageType uint8

const (
	// RequestPreVote asks a server whether it would vote for the sender. It changes no term
	// (dissertation, 9.6). Its Term is the term in which the sender would campaign: currentTerm + 1.
	RequestPreVote MessageType = 1 + iota
	// RequestPreVoteReply answers a RequestPreVote. If the vote is granted, its Term is the term of
	// the request. If not, it is the voter's currentTerm.
	RequestPreVoteReply
	// RequestVote is the RPC of section 5.2.
	RequestVote
	// RequestVoteReply answers a RequestVote.
	RequestVoteReply
	// AppendEntries is the RPC of section 5.3; without entries it is the
	// heartbeat of section 5.2.
	AppendEntries
	// AppendEntriesReply answers an AppendEntries, and an InstallSnapshot once the whole snapshot is
	// stored.
	AppendEntriesReply
	// InstallSnapshot carries a part of a snapshot (section 7, Figure 13).
	InstallSnapshot
	// InstallSnapshotReply tells the leader how much of the snapshot has arrived.
	InstallSnapshotReply
	// TimeoutNow asks a voter to campaign at once (dissertation, 3.10).
	TimeoutNow
	// ReadIndex asks the leader how far a server must have applied the log to
	// answer a read (dissertation, 6.4).
	ReadIndex
	// ReadIndexReply answers a ReadIndex.
	ReadIndexReply
)

var messageTypeNames = [...]string{"?", "RequestPreVote", "RequestPreVoteReply",
	"RequestVote", "RequestVoteReply", "AppendEntries", "AppendEntriesReply",
	"InstallSnapshot", "InstallSnapshotReply", "TimeoutNow", "ReadIndex", "ReadIndexReply"}

// Known reports whether t is one of the types above.
func (t MessageType) Known() bool { return t > 0 && int(t) < len(messageTypeNames) }

func (t MessageType) String() string {
	if t.Known() {
		return messageTypeNames[t]
	}
	return fmt.Sprintf("MessageType(%d)", uint8(t))
}

// Message is a message from one core to another. All types share one struct, so that sending
// allocates nothing. They use these fields:
//
//	                      Term  LogIndex       LogTerm       Commit        Reject  Hint           Round
//	RequestPreVote        asked lastLogIndex   lastLogTerm
//	RequestPreVoteReply   *                                                yes
//	RequestVote           yes   lastLogIndex   lastLogTerm
//	RequestVoteReply      yes                                              yes
//	AppendEntries         yes   prevLogIndex   prevLogTerm   leaderCommit                         yes
//	AppendEntriesReply    yes   match or prev  conflictTerm                yes     conflictIndex  echoed
//	InstallSnapshot       yes   lastIncluded-  -Term                                              yes
//	InstallSnapshotReply  yes   the same                                   a gap   bytes received echoed
//	TimeoutNow            yes
//	ReadIndex             yes                                                      ticket
//	ReadIndexReply        yes   read index                                         ticket
//
//	* the request's term if granted, the voter's currentTerm if refused
//
// In addition, AppendEntries has Entries, InstallSnapshot has a Chunk, and a RequestVote may have
// Force.
type Message struct {
	Type MessageType
	// Reject marks a reply that refuses.
	Reject bool
	// Force marks the RequestVote of a server that the leader asked to take over. Servers answer it
	// even if they hear from that leader.
	Force    bool
	From, To ID
	Term     uint64
	// LogIndex is, in an AppendEntriesReply, the last index known to match the leader's log. In a
	// refusal, it is the refused prevLogIndex.
	LogIndex uint64
	LogTerm  uint64
	Commit   uint64
	// Hint is, in a rejection of AppendEntries, the largest index at which the follower's log may still match (end of
	// section 5.3).
	Hint uint64
	// Round is the number of the leader's latest round of heartbeats; see read.go. By echoing the number, a server
	// confirms that it still followed the leader when the message arrived.
	Round   uint64
	Entries []Entry
	Chunk   *Chunk
}

// Snapshot replaces the log up to an index (section 7). It must not be changed.
type Snapshot struct {
	// Index and Term are lastIncludedIndex and lastIncludedTerm of Figure 13.
	Index, Term uint64
	// Configuration is the configuration in force at Index, and ConfigurationIndex the index of its
	// entry.
	Configuration      Configuration
	ConfigurationIndex uint64
	// Data is the state machine's state after it applied Index.
	Data []byte
	// External is set if Data only identifies the state, which the driver stores and transfers itself.
	External bool
}

// Chunk is a part of a snapshot in an InstallSnapshot. Every chunk describes the whole snapshot,
// since any chunk may arrive first.
type Chunk struct {
	// Size is the length of the snapshot's Data in bytes. This part begins at Offset.
	Offset, Size uint64
	// Configuration is encoded as in an EntryConfiguration.
	Configuration      []byte
	ConfigurationIndex uint64
	Data               []byte
	External           bool // as in Snapshot
}

// HardState is the state, apart from the log, that a server must store before it answers an RPC
// ("persistent state on all servers", Figure 2).
type HardState struct {
	Term uint64 // currentTerm
	Vote ID     // votedFor
	// Commit is a lower bound of commitIndex, which is volatile in the paper. A restarted server can
	// thus show which entries it knew to be committed. A new Commit alone causes no save.
	Commit uint64
}

// Save is the state that storage must make durable, all of it or nothing, before the driver calls
// Core.Saved with its Seq.
type Save struct {
	// Seq numbers the saves of one core, from 1, without gaps.
	Seq uint64
	// HardState replaces the stored one.
	HardState HardState
	// Snapshot, if not nil, replaces the stored snapshot and the whole stored log. Entries are then
	// the whole log after it.
	Snapshot *Snapshot
	// Entries have consecutive indexes. Without a Snapshot, storage first deletes all stored entries
	// from the index of Entries[0] on, then appends Entries. If there are no Entries, the stored log
	// stays as it is.
	Entries []Entry
}

// Ready is the output of a core: the state to store, the messages to send and the entries to apply; see doc.go. The
// driver must not change the data. The driver may retain every field except the Messages slice.
type Ready struct {
	// Save is nil if there is nothing to store.
	Save *Save
	// Messages may be sent at once: the core holds back every message that depends on a save until
	// that save is reported. The slice is valid until the next call of Ready.
	Messages []Message
	// Snapshot, if not nil, is the new state of the state machine, to be set before it applies
	// Committed.
	Snapshot *Snapshot
	// Committed are the entries to apply, in index order. Each entry is handed out once.
	Committed []Entry
	// Reads are the answers to earlier calls of ReadIndex.
	Reads []Read
}

// Read is the answer to a call of ReadIndex. The reads that wait for this ticket may be served once
// the state machine has applied Index.
type Read struct {
	Ticket, Index uint64
}

// Stored is a server's last durable state, which storage returns when the server starts.
type Stored struct {
	HardState HardState
	// Snapshot is nil if no snapshot was stored. Entries follow the snapshot, or begin at index 1.
	Snapshot *Snapshot
	Entries  []Entry
	// Evicted, if set, describes the committed entries between Snapshot and Entries, which stay in storage: see
	// Core.Evict. It has no Data. Ready.Committed skips these entries, so the driver must read and apply them itself.
	Evicted *Snapshot
}
