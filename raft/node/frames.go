package node

import (
	"fmt"
	"time"

	"tabraft/raft"
	"tabraft/raft/wire"
)

// frames.go: handles the frames that other servers send.

// handleFrame handles a frame from a peer. It rejects a frame that is corrupt, names another sender, or belongs to
// another cluster.
func (n *Node) handleFrame(now time.Duration, peer raft.ID, b []byte) {
	f, err := n.decoder.Decode(b)
	if err != nil {
		n.reject(peer, err)
		return
	}
	if f.From != peer {
		n.reject(peer, fmt.Errorf("a frame from %s came over the connection with %s", f.From, peer))
		return
	}
	if f.Kind == wire.KindReport {
		n.handleReport(now, &f)
		return
	}
	if n.diverged(peer) || n.isIncompatible(peer) {
		return
	}
	switch f.Kind {
	case wire.KindJoin:
		n.handleJoin(f)
		return
	case wire.KindJoinReply:
		n.handleJoinReply(f)
		return
	}
	if n.cluster == 0 { // no cluster has admitted this server yet, but it may be fetching the initial state of one
		if f.Kind == wire.KindBlock {
			n.executor.handleBlock(now, f)
		}
		return
	}
	if !n.checkCluster(&f) || n.recovery.stopAt != 0 {
		return
	}
	switch f.Kind {
	case wire.KindRaft:
		n.handleMessages(now, &f)
	case wire.KindPropose, wire.KindProposeSession:
		n.handlePropose(now, f)
	case wire.KindFetch, wire.KindBlock:
		n.executor.handleBlock(now, f)
	case wire.KindProposeReply:
		n.executor.compareReplies(f.Replies)
		n.proposals.HandleReplies(n.proposalRound(now), f.Replies)
	case wire.KindRemove:
		n.requestRemoval(f.From, f.Remove)
	case wire.KindRemoveRefused:
		if f.From == n.core.View().Leader {
			n.refuseRemoval(f.Remove)
		}
	case wire.KindTransfer:
		n.handleTransfer(f)
	case wire.KindGreet: // the peer belongs to the same cluster
	}
}

func (n *Node) handleMessages(now time.Duration, f *wire.Frame) {
	for i := range f.Messages {
		m := &f.Messages[i]
		m.To = n.cfg.ID
		n.emitMessage(EventReceived, m.From, m)
		err := n.step(now, m)
		if err != nil {
			n.reject(f.From, err)
		} else {
			n.recovery.watermarks.NoteReply(n.core, m)
		}
		switch m.Type {
		case raft.AppendEntries, raft.InstallSnapshot:
			if err == nil {
				if n.heardTerm == m.Term && n.core.Configuration().IsVoter(n.cfg.ID) { // learners get fewer heartbeats
					n.noteLate(now, now-n.heardLeader-n.leaderSilence(), 1)
				}
				n.heardTerm, n.heardCommit = m.Term, m.Commit
				n.heardLeader = now
				n.noteBacklog(now, m)
			}
		case raft.RequestPreVote, raft.RequestVote:
			n.notifyRemoved(f.From)
		}
	}
}

func (n *Node) step(now time.Duration, m *raft.Message) error {
	if err := n.checkTerm(m); err != nil {
		return err
	}
	if m.Chunk != nil && m.Chunk.External {
		return n.executor.install(now, m)
	}
	return n.core.Step(now, *m)
}
