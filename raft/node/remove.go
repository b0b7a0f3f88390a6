package node

import (
	"context"
	"errors"
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/raft/node/internal/membership"
	"tabraft/raft/wire"
)

// remove.go: removes a member on request. The caller repeats its request to the leader until it sees the committed
// configuration, or the leader refuses.
//
// A configuration does not say why it omits a server, and its format is fixed. So the leader passes the request on to
// that server, ahead of the configuration. Older versions ignore that frame.

var (
	// ErrNotMember: the server to remove is not in the cluster.
	ErrNotMember = errors.New("there is no such server in the cluster")
	// ErrLastVoter: a cluster without voters could never decide anything again.
	ErrLastVoter = errors.New("the cluster's only voter cannot be removed")
	// ErrWouldLoseQuorum: the voters that would remain have no majority that answers the leader.
	ErrWouldLoseQuorum = errors.New("without that server, too few voters would be reachable for a quorum; " +
		"first bring back or remove the voters that do not answer")
)

// leastRefuseAfter is the minimum time for which a leader waits for the remaining voters before it refuses a removal.
const leastRefuseAfter = 1500 * time.Millisecond

// removals tracks who waits for a removal. Only the event loop uses it.
type removals struct {
	// calls has this server's calls of Remove that have not returned.
	calls []*removal
	// requesters has, on the leader, the other members that have requested each member's removal.
	requesters map[raft.ID][]raft.ID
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

// refuse fails the calls of Remove that wait for the removal of server id, on this server and on the servers that sent
// the request to this leader.
func (r *removals) refuse(id raft.ID, t Transport, h wire.Header) {
	for _, c := range r.calls {
		if c.id == id && len(c.refused) == 0 {
			c.refused <- struct{}{}
		}
	}
	for _, to := range r.requesters[id] {
		t.Send(to, wire.AppendRemoveRefused(nil, h, id))
	}
	delete(r.requesters, id)
}

// Remove removes a server from the cluster, and waits until this is committed. Any member can call it, for any member,
// itself and the leader included. The removed server stops with ErrRemoved.
//
// It fails with ErrWouldLoseQuorum, and changes nothing, unless a majority of the remaining voters answers the leader.
// Without a leader it waits until ctx ends, and the server may then still be removed. It does nothing if ctx has ended
// before the call.
func (n *Node) Remove(ctx context.Context, id raft.ID) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	conf := n.Status().Configuration
	switch {
	case !conf.IsMember(id):
		return ErrNotMember
	case len(conf.Voters) == 1 && conf.Voters[0] == id:
		return ErrLastVoter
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

// requestRemoval handles the request of the member from, which may be this server, to remove the member id.
func (n *Node) requestRemoval(from, id raft.ID) {
	m, self := &n.membership, n.cfg.ID
	switch v, conf := n.view(); {
	case v.Role != raft.Leader:
		if from == v.Leader && id == self {
			n.dismiss(self)
		}
		if from == self && v.Leader != raft.None {
			n.cfg.Transport.Send(v.Leader, wire.AppendRemove(nil, n.header(), id))
		}
	case conf.IsMember(from) && conf.IsMember(id):
		m.policy.Remove(id, n.now())
		m.changes++
		// Bound the map by clearing it. That is safe, because the members repeat their requests.
		if m.requesters == nil || len(m.requesters) > raft.MaxMembers {
			m.requesters = map[raft.ID][]raft.ID{}
		}
		if from != self && !slices.Contains(m.requesters[id], from) {
			m.requesters[id] = append(m.requesters[id], from)
		}
	}
}

// dismiss tells a member that it is being removed on request or, if that is this server, stores the fact.
func (n *Node) dismiss(id raft.ID) {
	if id == n.cfg.ID {
		n.recovery.history.DismissedIn = n.core.View().Term
		n.recovery.saveHistory()
	} else {
		n.cfg.Transport.Send(id, wire.AppendRemove(nil, n.header(), id))
	}
}

// removalError returns ErrRemoved if this server has asked for its removal, or was told that somebody else has.
// Otherwise it was removed for its absence or during it, and the result is ErrRemovedAway.
func (n *Node) removalError() error {
	v, conf := n.view()
	term := n.recovery.history.DismissedIn
	// A removal that a change of leader has interrupted counts only if it has reached this server's log.
	reachedLog := v.LeftOut || conf.Joint()
	dismissed := term > 0 && (term == v.Term || reachedLog)
	if n.membership.requested(n.cfg.ID) || dismissed {
		return ErrRemoved
	}
	return ErrRemovedAway
}
