package node

import (
	"context"
	"errors"
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/raft/internal/recovery"
	"tabraft/raft/node/internal/membership"
	"tabraft/raft/wire"
)

// remove.go: removes a member on request. The caller repeats its request to the leader until it sees the committed
// configuration, or the leader refuses.
//
// A configuration does not say why it omits a server, and its format is fixed. So the leader passes the request on to
// that server, ahead of the configuration.
//
// A server that is still catching up keeps asking to join until that frame reaches it, which can take long on a slow
// link. So the other members get the frame too, and none of them admits the server again over the same connection. With
// Config.Repair, they also recognize its directory on a later connection: see recovery/joiners.go.

var (
	// ErrNotMember: the server to remove is not in the cluster.
	ErrNotMember = errors.New("there is no such server in the cluster")
	// ErrLastVoter: a cluster without voters could never decide anything again.
	ErrLastVoter = errors.New("the cluster's only voter cannot be removed")
	// ErrWouldLoseQuorum: the voters that would remain have no majority that answers the leader and has caught up.
	ErrWouldLoseQuorum = errors.New("without that server, too few voters would be reachable for a quorum; " +
		"first bring back or remove the voters that do not answer, and let the others catch up")
)

// leastRefuseAfter is the minimum time for which a leader waits for the remaining voters before it refuses a removal.
const leastRefuseAfter = 1500 * time.Millisecond

// removals tracks who waits for a removal. Only the event loop uses it.
type removals struct {
	// calls has this server's calls of Remove that have not returned.
	calls []*removal
	// requesters has, on the leader, the other members that have requested each member's removal.
	requesters map[raft.ID][]requester
	// dismissed has the servers whose removal on request has begun during their present connection.
	dismissed map[raft.ID]bool
}

// requester is a member that has asked for a removal, with the leader's last index at that time.
type requester struct {
	id        raft.ID
	lastIndex uint64
}

// removal is one call of Remove.
type removal struct {
	id      raft.ID
	refused chan struct{} // gets a value when the leader refuses
}

// requested reports whether a call of Remove on this server is waiting for server id to be removed.
func (r *removals) requested(id raft.ID) bool {
	return slices.ContainsFunc(r.calls, func(c *removal) bool { return c.id == id })
}

// refuseRemoval fails the calls of Remove that wait for the removal of server id, on this server and on the servers
// that sent the request to this leader.
//
// A requester that is behind gets no refusal, and goes on asking. The refusal would wait behind its backlog, and
// meanwhile the leader could grant one of its repeated requests.
func (n *Node) refuseRemoval(id raft.ID) {
	r := &n.membership.removals
	for _, c := range r.calls {
		if c.id == id && len(c.refused) == 0 {
			c.refused <- struct{}{}
		}
	}
	progress := n.core.Status().Progress
	for _, to := range r.requesters[id] {
		hasCaughtUp := func(f raft.ProgressStatus) bool { return f.ID == to.id && f.Match >= to.lastIndex }
		if slices.ContainsFunc(progress, hasCaughtUp) {
			n.cfg.Transport.Send(to.id, wire.AppendRemoveRefused(nil, n.header(), id))
		}
	}
	delete(r.requesters, id)
}

// Remove removes a server from the cluster, and waits until this is committed. Any member can call it, for any member,
// itself and the leader included. The removed server stops with ErrRemoved.
//
// It fails with ErrWouldLoseQuorum, and changes nothing, unless a majority of the remaining voters answers the leader
// and has caught up. It fails with ErrNotMember or ErrLastVoter only after a linearizable read, which can fail with
// ErrNoLeader. Otherwise it waits while there is no leader, and while this server is behind. If ctx ends meanwhile, the
// server may still be removed. It does nothing if ctx has ended before the call.
func (n *Node) Remove(ctx context.Context, id raft.ID) error {
	if err := n.checkMembers(ctx, id, canBeRemoved); err != nil {
		return err
	}
	m, call := &n.membership, &removal{id, make(chan struct{}, 1)}
	inLoop := func(f func()) { n.call(f, func(error) {}) }
	inLoop(func() { m.calls = append(m.calls, call) })
	defer inLoop(func() { m.calls = slices.DeleteFunc(m.calls, func(c *removal) bool { return c == call }) })
	retry := make(chan struct{}, 1)
	timer := n.cfg.Clock.Timer(func() { retry <- struct{}{} })
	defer timer.Stop()
	for {
		inLoop(func() { n.requestRemoval(n.cfg.ID, id) })
		timer.Reset(n.now() + membership.RetryInterval)
		select {
		case <-retry:
		case <-n.done:
		case <-call.refused:
			return ErrWouldLoseQuorum
		case <-ctx.Done():
			return ctx.Err()
		}
		s := n.Status()
		if n.Err() == ErrRemoved && id == n.cfg.ID {
			return nil
		}
		if err := n.Err(); err != nil {
			return err
		}
		if !s.Configuration.IsMember(id) && s.ConfigurationIndex <= s.CommitIndex {
			return nil
		}
	}
}

func canBeRemoved(conf raft.Configuration, id raft.ID) error {
	switch {
	case !conf.IsMember(id):
		return ErrNotMember
	case len(conf.Voters) == 1 && conf.Voters[0] == id:
		return ErrLastVoter
	}
	return nil
}

// checkMembers returns the error of ctx, or that of check for the server id. This server's log may lack the latest
// configuration, so it returns an error of check only after a linearizable read.
func (n *Node) checkMembers(ctx context.Context, id raft.ID, check func(raft.Configuration, raft.ID) error) error {
	if check(n.Status().Configuration, id) == nil {
		return ctx.Err()
	}
	if _, err := n.Read(ctx); err != nil {
		return err
	}
	return check(n.Status().Configuration, id)
}

// requestRemoval handles the request of the member from, which may be this server, to remove the member id.
func (n *Node) requestRemoval(from, id raft.ID) {
	m, self := &n.membership, n.cfg.ID
	switch v, conf := n.view(); {
	case v.Role != raft.Leader:
		if from == v.Leader {
			n.noteDismissal(id)
		}
		if from == self && v.Leader != raft.None {
			n.cfg.Transport.Send(v.Leader, wire.AppendRemove(nil, n.header(), id))
		}
	case conf.IsMember(from) && conf.IsMember(id):
		m.policy.Remove(id, n.now(), v.CommitIndex)
		m.changes++
		// Bound the map by clearing it. That is safe, because the members repeat their requests.
		if m.requesters == nil || len(m.requesters) > raft.MaxMembers {
			m.requesters = map[raft.ID][]requester{}
		}
		isKnown := slices.ContainsFunc(m.requesters[id], func(r requester) bool { return r.id == from })
		if from != self && !isKnown {
			m.requesters[id] = append(m.requesters[id], requester{from, v.LastIndex})
		}
	}
}

// dismiss tells a member, and the others of conf, that this leader is removing it on request.
func (n *Node) dismiss(id raft.ID, conf raft.Configuration) {
	n.noteDismissal(id)
	for _, to := range conf.Members() {
		if to != n.cfg.ID {
			n.cfg.Transport.Send(to, wire.AppendRemove(nil, n.header(), id))
		}
	}
}

// noteDismissal records that the leader is removing a member on request.
func (n *Node) noteDismissal(id raft.ID) {
	m, r, v := &n.membership, &n.recovery, n.core.View()
	if id == n.cfg.ID {
		r.history.DismissedIn = max(1, v.Term) // a new server may not have seen a term yet
		r.saveHistory()
		return
	}
	if r.history.NoteDismissals(recovery.Dismissal{Joiner: r.history.Joiners[id], Commit: v.CommitIndex}) {
		r.save()
	}
	if n.peers[id] {
		if m.dismissed == nil {
			m.dismissed = map[raft.ID]bool{}
		}
		m.dismissed[id] = true
	}
}

// noteJoiner records whether a server is joining, and with which directory.
func (n *Node) noteJoiner(id raft.ID, report *recovery.Report) {
	r := &n.recovery
	previous := r.history.Joiners[id]
	if !r.history.NoteJoiner(id, report.JoinID) {
		return
	}
	// If a new directory replaces a member that was joining, a later removal of the id must keep out both.
	isNewDirectory := report.Admitted.Index == 0
	if v, conf := n.view(); isNewDirectory && conf.IsMember(id) {
		r.history.NoteDismissals(recovery.Dismissal{Joiner: previous, Commit: v.CommitIndex})
	}
	r.save()
}

// joinID returns the JoinID to report. A crash can undo this server's admission until a later save has finished, so the
// others must not forget the JoinID before that.
func (n *Node) joinID() recovery.JoinID {
	r := &n.recovery
	if r.history.JoinID == 0 && n.saving.latest <= r.savesAtAdmission {
		return r.formerJoinID
	}
	return r.history.JoinID
}

// wasDismissed reports whether a server that asks to join is one that was removed on request.
func (n *Node) wasDismissed(id raft.ID) bool {
	h := &n.recovery.history
	return n.membership.dismissed[id] || h.IsDismissed(h.Joiners[id])
}

// isJoining reports whether this server's log may lack its admission, and so cannot show its removal either.
func (n *Node) isJoining() bool {
	v, conf := n.view()
	return n.recovery.history.Joining || !conf.IsMember(n.cfg.ID) && !v.LeftOut
}

// isDismissedJoiner reports whether this server was told of its removal before it had caught up.
func (n *Node) isDismissedJoiner() bool { return n.recovery.history.DismissedIn > 0 && n.isJoining() }

// removalError returns ErrRemoved if this server has asked for its removal, or was told that somebody else has.
// Otherwise it was removed for its absence or during it, and the result is ErrRemovedAway.
func (n *Node) removalError() error {
	v, conf := n.view()
	term := n.recovery.history.DismissedIn
	// A removal that a change of leader has interrupted counts only if it has reached this server's log.
	reachedLog := v.LeftOut || conf.Joint()
	dismissed := term > 0 && (term == v.Term || reachedLog)
	if n.membership.requested(n.cfg.ID) || dismissed || n.isDismissedJoiner() {
		return ErrRemoved
	}
	return ErrRemovedAway
}
