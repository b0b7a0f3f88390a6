package recovery

import (
	"encoding/json"

	"tabraft/raft"
)

// watermark.go: detects storage that was rolled back. People restore backups and virtual machines, and school computers
// reset themselves at night, all without leaving evidence on the disk. So servers remember what the others have
// reported as durable, and tell each server its own last reported state when it connects. A server whose state is older
// than its own earlier report has lost data.

// MaxServers is the number of servers for which a node keeps a report or a watermark.
const MaxServers = 2 * raft.MaxMembers

// Watermark is a lower bound of a server's durable state. It never decreases unless storage loses data.
type Watermark struct {
	// Term and Vote are durable, and so is the log up to Index, which is the last entry of this term or 0 if there is
	// none. Within a term, a vote does not change and entries of that term are not deleted.
	Term  uint64  `json:"term"`
	Vote  raft.ID `json:"vote"`
	Index uint64  `json:"index"`
}

// covers reports whether a server that was in the state earlier can reach the state w without losing data.
func (w Watermark) covers(earlier Watermark) bool {
	// A recovery may have erased either vote. In that case it is enough that the server cannot vote again.
	sameVote := earlier.Vote == raft.None || earlier.Vote == w.Vote ||
		w.Vote == raft.Abstained || earlier.Vote == raft.Abstained && w.Vote != raft.None
	return w.Term > earlier.Term || w.Term == earlier.Term && sameVote && w.Index >= earlier.Index
}

// Watermarks has the highest watermark of each other server.
type Watermarks map[raft.ID]*remembered

type remembered struct {
	Watermark
	// loaded is set if the watermark was read from storage, and no report since the restart has confirmed it.
	loaded bool
}

// DecodeWatermarks reads the output of Encode. Any other text has no watermarks.
func DecodeWatermarks(text string) Watermarks {
	var stored map[raft.ID]Watermark
	all := Watermarks{}
	if json.Unmarshal([]byte(text), &stored) == nil {
		for id, mark := range stored {
			all[id] = &remembered{mark, true}
		}
	}
	return all
}

// Encode returns the watermarks of the voters as JSON, or "" if there are none.
func (all Watermarks) Encode(conf *raft.Configuration) string {
	marks := map[raft.ID]Watermark{}
	for id, m := range all {
		if conf.IsVoter(id) {
			marks[id] = m.Watermark
		}
	}
	if len(marks) == 0 {
		return ""
	}
	return encodeJSON(marks)
}

func (all Watermarks) of(id raft.ID) *remembered {
	if all[id] == nil {
		if len(all) >= MaxServers {
			clear(all)
		}
		all[id] = &remembered{}
	}
	return all[id]
}

// NoteReport raises a server's watermark to that of its report. For a server that is catching up, NoteReport accepts
// even a lower watermark, because that server has accounted for its loss and may never reach its old term again.
func (all Watermarks) NoteReport(from raft.ID, r *Report) {
	if m := all.of(from); r.Mine.covers(m.Watermark) || r.Phase == CatchingUp && r.Lost {
		*m = remembered{Watermark: r.Mine.Watermark}
	}
}

// NoteReply raises a server's watermark from one of its Raft replies to the given core, without waiting for its next
// report.
func (all Watermarks) NoteReply(core *raft.Core, m *raft.Message) {
	mark := Watermark{Term: m.Term}
	switch {
	case m.Reject:
		return
	case m.Type == raft.RequestVoteReply:
		mark.Vote = m.To
	case m.Type == raft.AppendEntriesReply:
		// A server that is still receiving the entries of earlier terms has stored this term, at least.
		if termAt(core, m.LogIndex) == m.Term {
			mark.Index = m.LogIndex
		}
	default:
		return
	}
	known := all.of(m.From)
	if known.Term < mark.Term {
		known.Watermark = Watermark{Term: mark.Term}
	}
	if known.Term == mark.Term {
		known.Vote, known.Index = max(known.Vote, mark.Vote), max(known.Index, mark.Index)
	}
}

// Remind adds the receiver's watermark to a report.
func (all Watermarks) Remind(to raft.ID, r *Report) {
	switch m := all[to]; {
	case m == nil:
	case m.loaded:
		r.Loaded = &Durable{Watermark: m.Watermark}
	default:
		r.Yours = &Durable{Watermark: m.Watermark}
	}
}

// ShowsLoss describes the loss of data that a report proves for the server of the given core, or returns "". isNew is
// set if the server started with empty storage.
func (r *Report) ShowsLoss(core *raft.Core, isNew bool) string {
	own := core.Report()
	mark := Watermark{Term: own.Term, Vote: core.View().Vote}
	if own.Last.Term == own.Term {
		mark.Index = own.Last.Index
	}
	switch {
	case r.Yours != nil && !mark.covers(r.Yours.Watermark), r.Loaded != nil && !mark.covers(r.Loaded.Watermark):
		return "the storage is older than the state that this server reported to its peers"
	case isNew && own.Term == 0 && r.hasVoter(own.From): // a new server votes only after it has stored a term
		return "the storage is empty, but this server is a voter"
	}
	return ""
}
