package stage

import (
	"fmt"
	"strings"

	"tabraft/raft"
)

// sentenceOf paraphrases a message as a sentence from its sender to its receiver. The reason for a rejection
// is in rejection.go.
func sentenceOf(m *raft.Message) string {
	end := "My log is empty."
	if m.LogIndex > 0 {
		end = fmt.Sprintf("My log ends with entry %d of term %d.", m.LogIndex, m.LogTerm)
	}
	switch m.Type {
	case raft.RequestPreVote:
		return fmt.Sprintf("Would you vote for me in term %d? %s", m.Term, end)
	case raft.RequestPreVoteReply:
		if m.Reject {
			return "No, I would not vote for you."
		}
		return "Yes, I would vote for you."
	case raft.RequestVote:
		return fmt.Sprintf("Vote for me in term %d. %s", m.Term, end)
	case raft.RequestVoteReply:
		if m.Reject {
			return fmt.Sprintf("Vote refused in term %d.", m.Term)
		}
		return fmt.Sprintf("Vote granted in term %d.", m.Term)
	case raft.AppendEntries:
		if len(m.Entries) == 0 {
			return fmt.Sprintf("I lead term %d. Entries up to %d are committed.", m.Term, m.Commit)
		}
		return fmt.Sprintf("After entry %d of term %d, append %s.", m.LogIndex, m.LogTerm, namesOf(m.Entries))
	case raft.AppendEntriesReply:
		if m.Reject {
			return "I reject your request."
		}
		return fmt.Sprintf("My log matches yours up to entry %d.", m.LogIndex)
	case raft.InstallSnapshot:
		return fmt.Sprintf("Here is a chunk of the snapshot up to entry %d.", m.LogIndex)
	case raft.InstallSnapshotReply:
		if m.Reject {
			return "I reject this chunk."
		}
		return fmt.Sprintf("I have %d bytes of it.", m.Hint)
	case raft.TimeoutNow:
		return "Take over: campaign now."
	case raft.ReadIndex:
		return "A client wants to read. Up to which entry must I apply first?"
	}
	return fmt.Sprintf("Apply up to entry %d, then answer the read.", m.LogIndex)
}

// namesOf describes log entries in a few words, for a sentence about a message.
func namesOf(entries []raft.Entry) string {
	names := make([]string, len(entries))
	for i, e := range entries {
		switch e.Kind {
		case raft.EntryNoop:
			names[i] = fmt.Sprintf("the no-op of term %d", e.Term)
		case raft.EntryConfiguration:
			names[i] = "a configuration"
		default:
			names[i] = string(e.Data)
		}
	}
	return strings.Join(names, ", ")
}
