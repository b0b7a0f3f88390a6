package stage

import (
	"fmt"
	"strings"

	"tabraft/raft"
)

// text.go: formats servers, messages and entries for command output. Entries are written index/term.

func (w *World) printChanges(h *host, was *checkedState) {
	if w.isMuted {
		return
	}
	is := &h.seen
	var news []string
	if is.Role != was.Role || is.Term != was.Term {
		news = append(news, fmt.Sprintf("%s of term %d", is.Role, is.Term))
	}
	if is.Vote != raft.None && (is.Vote != was.Vote || is.Term != was.Term) {
		news = append(news, fmt.Sprintf("votes for %d", is.Vote))
	}
	if is.Leader != was.Leader && is.Role == raft.Follower {
		if is.Leader == raft.None {
			news = append(news, "knows no leader")
		} else {
			news = append(news, fmt.Sprintf("follows %d", is.Leader))
		}
	}
	if is.SnapshotIndex > was.SnapshotIndex {
		news = append(news, fmt.Sprintf("snapshot of %d, log from %d on", is.SnapshotIndex, is.log.base+1))
	}
	same := is.log.lastCommonIndex(&was.log)
	if same < was.log.last() {
		news = append(news, "deletes "+entriesText(was.log.after(same)))
	}
	if same < is.log.last() {
		news = append(news, "appends "+entriesText(is.log.after(same)))
	}
	if is.CommitIndex > was.CommitIndex {
		news = append(news, fmt.Sprintf("commits up to %d", is.CommitIndex))
	}
	if len(news) > 0 {
		w.printf("%d: %s", h.id, strings.Join(news, "; "))
	}
}

func entryText(e *raft.Entry) string { return fmt.Sprintf("%d/%d %s", e.Index, e.Term, contentText(e)) }

func contentText(e *raft.Entry) string {
	switch e.Kind {
	case raft.EntryNoop:
		return "noop"
	case raft.EntryConfiguration:
		c, err := raft.DecodeConfiguration(e.Data)
		if err != nil {
			return err.Error()
		}
		return c.String()
	}
	return string(e.Data)
}

func entriesText(es []raft.Entry) string {
	texts := make([]string, len(es))
	for i := range es {
		texts[i] = entryText(&es[i])
	}
	return "[" + strings.Join(texts, ", ") + "]"
}

func saveText(s *raft.Save) string {
	text := fmt.Sprintf("#%d: term %d", s.Seq, s.HardState.Term)
	if s.HardState.Vote != raft.None {
		text += fmt.Sprintf(", vote %d", s.HardState.Vote)
	}
	if s.Snapshot != nil {
		text += fmt.Sprintf(", all replaced by snapshot of %d", s.Snapshot.Index)
	}
	if len(s.Entries) > 0 {
		text += " " + entriesText(s.Entries)
	}
	return text
}

func messageText(m *raft.Message) string {
	return fmt.Sprintf("%d->%d %s term %d%s", m.From, m.To, m.Type, m.Term, detailsText(m))
}

// detailsText describes a message except for its type and term.
func detailsText(m *raft.Message) string {
	switch m.Type {
	case raft.RequestPreVote, raft.RequestVote:
		s := fmt.Sprintf(", last %d/%d", m.LogIndex, m.LogTerm)
		if m.Force {
			s += ", forced"
		}
		return s
	case raft.InstallSnapshot:
		return fmt.Sprintf(", snapshot of %d/%d, bytes %d to %d of %d", m.LogIndex, m.LogTerm,
			m.Chunk.Offset, int(m.Chunk.Offset)+len(m.Chunk.Data), m.Chunk.Size)
	case raft.InstallSnapshotReply:
		if m.Reject {
			return fmt.Sprintf(", a gap: %d bytes of %d came", m.Hint, m.LogIndex)
		}
		return fmt.Sprintf(", %d bytes of %d came", m.Hint, m.LogIndex)
	case raft.TimeoutNow, raft.ReadIndex:
		return ""
	case raft.ReadIndexReply:
		return fmt.Sprintf(", at %d", m.LogIndex)
	case raft.RequestPreVoteReply, raft.RequestVoteReply:
		if m.Reject {
			return ", refused"
		}
		return ", granted"
	case raft.AppendEntries:
		s := fmt.Sprintf(", prev %d/%d, commit %d", m.LogIndex, m.LogTerm, m.Commit)
		if len(m.Entries) > 0 {
			s += " " + entriesText(m.Entries)
		}
		return s + roundText(m)
	}
	if m.Reject {
		return fmt.Sprintf(", refused at %d, try %d/%d", m.LogIndex, m.Hint, m.LogTerm)
	}
	return fmt.Sprintf(", match %d", m.LogIndex) + roundText(m)
}

func roundText(m *raft.Message) string {
	if m.Round == 0 {
		return ""
	}
	return fmt.Sprintf(", round %d", m.Round)
}

func (w *World) status(a args) {
	for _, h := range w.runningHosts(numbers(a.words)) {
		s := h.core.Status()
		w.printf("%d: %s of term %d, vote %d, leader %d, last %d (durable %d), commit %d, %s", h.id, s.Role, s.Term,
			s.Vote, s.Leader, s.LastIndex, s.DurableIndex, s.CommitIndex, s.Configuration)
		for _, p := range s.Progress {
			how := map[raft.ProgressState]string{raft.Probe: "probing", raft.Replicate: "replicating",
				raft.SendSnapshot: "sending the snapshot"}[p.State]
			if p.State == raft.SendSnapshot {
				how += fmt.Sprintf(" of %d (%d of %d bytes)", p.SnapshotIndex, p.SnapshotReceived, p.SnapshotSize)
			}
			w.printf("   %d: match %d, next %d, %s, %d in flight", p.ID, p.Match, p.Next, how, p.Inflight)
		}
	}
}

func (w *World) printLog(a args) {
	for _, h := range w.runningHosts(numbers(a.words)) {
		s, log := fmt.Sprintf("%d:", h.id), &h.seen.log
		if log.base > 0 {
			s += fmt.Sprintf(" (compacted up to %d/%d)", log.base, log.baseTerm)
			if log.base == h.seen.CommitIndex {
				s += " ||"
			}
		}
		for i := range log.entries {
			e := &log.entries[i]
			if i > 0 && e.Index-1 != h.seen.CommitIndex {
				s += ","
			}
			s += " " + entryText(e)
			if e.Index == h.seen.CommitIndex {
				s += " ||"
			}
		}
		w.printf("%s", s)
	}
}
