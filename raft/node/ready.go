package node

import (
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/raft/wire"
)

// ready.go: processes the core's raft.Ready.

// processReady sends, saves and applies what each Ready of the core contains, until the core has no more.
func (n *Node) processReady(now time.Duration) {
	for n.err == nil {
		n.submitReads(now)
		rd, ok := n.core.Ready()
		if !ok {
			if len(n.saving.inFlight) == 0 || n.inbox.reports.tryIdle() {
				return
			}
			n.takeSaveResults(now)
			continue
		}
		// Send the messages first, so that the other servers work while this one saves and applies.
		n.send(rd.Messages)
		if rd.Save != nil {
			if rd.Save.Snapshot != nil {
				if rd.Snapshot != nil {
					n.recovery.history.NoteInstall(n.sharing(n.core.View().Leader), rd.Snapshot.Index)
				}
				n.recovery.saveHistory() // it summarizes the entries that compaction deletes
			}
			n.noteSave(rd.Save)
			n.save(now, rd.Save)
		}
		if rd.Snapshot != nil {
			n.executor.restore(rd.Snapshot)
			if n.err != nil {
				return
			}
		}
		if len(rd.Committed) > 0 {
			n.executor.apply(rd.Committed)
		}
		if len(rd.Reads) > 0 {
			n.reads.Grant(rd.Reads)
			n.backlog.answeredAt = now
		}
		if rd.Save != nil {
			n.takeSaveResults(now) // a fast storage may have finished the save already
		}
	}
}

// send packs the messages for each server into as few frames as possible, in order. The messages for one server must be
// adjacent. Followers that lack the same entries share the same frames.
func (n *Node) send(ms []raft.Message) {
	var last []raft.Message
	frames := make([][]byte, 0, 4) // the frames for the previous follower
	for len(ms) > 0 {
		to, k := ms[0].To, 0
		for ; k < len(ms) && ms[k].To == to; k++ {
			m := &ms[k]
			if m.Type == raft.RequestPreVote || m.Type == raft.RequestVote {
				n.noteAsked(to) // a leader may answer that this server was removed
			}
			n.emitMessage(EventSent, to, m)
		}
		if !slices.EqualFunc(last, ms[:k], sameAppend) {
			last, frames = ms[:k], frames[:0]
			for rest := last; len(rest) > 0; {
				fit := wire.FitRaft(rest)
				frames = append(frames, wire.AppendRaft(nil, n.cluster, rest[:fit]))
				rest = rest[fit:]
			}
		}
		for _, frame := range frames {
			if !n.diverged(to) && !n.isIncompatible(to) {
				n.cfg.Transport.Send(to, frame)
			}
		}
		ms = ms[k:]
	}
}

// sameAppend reports whether two messages of one leader are AppendEntries that differ in their receiver only. The
// entries need no comparison, because a leader never changes its own entries.
func sameAppend(a, b raft.Message) bool {
	return a.Type == raft.AppendEntries && b.Type == raft.AppendEntries && a.Term == b.Term && a.Round == b.Round &&
		a.Commit == b.Commit && a.LogIndex == b.LogIndex && len(a.Entries) == len(b.Entries)
}
