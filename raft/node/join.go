package node

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/raft/wire"
)

// join.go: the protocol for joining and leaving the cluster. The policy is in members.go.
//
// A new server sends a Join to the servers that it is connected to. Their replies name the leader and the cluster's id.
// The server stores the id, and then asks the leader to admit it. Every request gets a reply, if only with the code for
// "unknown".

const (
	// awayAfter is how long a server hears from no leader before it considers itself disconnected. If it learns of its
	// removal within awayAfter of hearing from a leader again, it stops with ErrRemovedAway.
	awayAfter = 5 * time.Second
	// joinReplyTimeout is how long the reply to a Join may take; later replies are ignored. It allows for the
	// linearizable read with which a leader confirms its leadership before it reports a removal.
	joinReplyTimeout = 2 * ProposeTimeout
)

// errNotAsked rejects a JoinReply from a server to which this one has sent no request.
var errNotAsked = errors.New("it sent an unsolicited reply to a join request")

// ErrNotMember: the server to remove is not in the cluster.
var ErrNotMember = errors.New("there is no such server in the cluster")

// ErrOutside: the server that received the request to join is not in a cluster itself yet. Other servers may be.
var ErrOutside = errors.New("the server that was asked is not in a cluster yet")

// ErrFull: the cluster has as many members as it may have.
var ErrFull = fmt.Errorf("the cluster is full: %d servers", raft.MaxMembers)

// ErrLastVoter: a cluster without voters could never decide anything again.
var ErrLastVoter = errors.New("the cluster's only voter cannot be removed")

// membership is this server's state for membership changes. Only the event loop uses it.
type membership struct {
	joiner
	// next is the time of the next membership review. A change of basis causes an earlier review.
	next  time.Duration
	basis reviewBasis
	// changes counts the changes that the core's state does not show: of connections, requests and settings.
	changes  int
	entering bool // the cluster's id is being stored
	// asked is when each connected server last got a request that it may answer with a JoinReply.
	asked map[raft.ID]time.Duration
	// On the leader: the servers that asked to join, the members to be removed, and the removed servers that are about
	// to be notified.
	joining, leaving, notifying map[raft.ID]bool
	// due has the time at which each disconnected member will be removed. The map is replaced, never modified.
	due map[raft.ID]time.Duration
}

// reviewBasis is the state on which the last review of the members was based.
type reviewBasis struct {
	role          raft.Role
	leader        raft.ID
	configuration uint64
	changes       int
}

// reviewMembers advances joining, leaving and the leader's membership changes, if the state has changed or a review is
// due. v is the core's state. It reports whether the core has new output to process.
func (n *Node) reviewMembers(now time.Duration, v raft.View) bool {
	m := &n.membership
	if is := (reviewBasis{v.Role, v.Leader, v.ConfigurationIndex, m.changes}); is != m.basis {
		m.basis = is
	} else if now < m.next {
		return false
	}
	if n.recovery.Phase == PhaseBootstrap {
		m.next = never
		return false
	}
	if v.Role == raft.Leader {
		m.lost = -1
		return n.changeMembers(now, v)
	}
	m.joining, m.leaving, m.due = nil, nil, nil
	to, expelled, next := m.nextTarget(now, n.cfg.ID, v, *n.core.Configuration(), n.peers)
	m.next = next
	if to != raft.None {
		n.noteAsked(to)
		n.cfg.Transport.Send(to, wire.AppendJoin(nil, n.header(), wire.Join{Expelled: expelled || n.isEmptyInitialVoter()}))
	}
	return false
}

// changeMembers starts the next membership change, if one is due and possible.
func (n *Node) changeMembers(now time.Duration, v raft.View) bool {
	m, conf := &n.membership, *n.core.Configuration()
	maps.DeleteFunc(m.joining, func(id raft.ID, _ bool) bool { return conf.IsMember(id) || !n.peers[id] })
	maps.DeleteFunc(m.leaving, func(id raft.ID, _ bool) bool { return !conf.IsMember(id) })
	known := members{
		now: now, conf: conf, commit: v.CommitIndex, progress: n.core.Status().Progress, connected: n.peers,
		busy:    isChanging(v, conf) || v.Transferring != raft.None,
		joining: slices.Sorted(maps.Keys(m.joining)), leaving: slices.Sorted(maps.Keys(m.leaving)),
		voters: n.cfg.Voters, removeAfter: n.removeAfter,
	}
	d := known.decide()
	m.next, m.due = d.next, d.due
	if !d.changed {
		return false
	}
	if _, err := n.core.Reconfigure(d.voters, d.learners); err != nil {
		n.reject(raft.None, fmt.Errorf("changing the members: %w", err))
		m.leaving = nil
		return false
	}
	for _, id := range d.away {
		n.emit(Event{Kind: EventExpired, Peer: id})
	}
	return true
}

// isChanging reports whether a leader must commit an entry before it can start a membership change.
func isChanging(v raft.View, conf raft.Configuration) bool {
	return conf.Joint() || v.ConfigurationIndex > v.CommitIndex || !v.TermCommitted
}

// SetRemoveAfter changes Config.RemoveAfter. With 0 or less, no member is removed automatically.
func (n *Node) SetRemoveAfter(after time.Duration) {
	n.inbox.put(input{kind: inputCall, call: func() {
		n.removeAfter = atLeastMin(after)
		n.membership.changes++
	}})
}

func atLeastMin(after time.Duration) time.Duration {
	if after <= 0 {
		return 0
	}
	return max(after, MinRemoveAfter)
}

// noteAsked records that a request was sent to a server, so that a JoinReply from that server will be accepted.
func (n *Node) noteAsked(id raft.ID) {
	if !n.peers[id] {
		return // the request cannot arrive
	}
	if n.membership.asked == nil {
		n.membership.asked = map[raft.ID]time.Duration{}
	}
	n.membership.asked[id] = n.now()
}

// handleJoin answers a server that wants to join.
func (n *Node) handleJoin(f wire.Frame) {
	if n.cfg.MayJoin != nil {
		if err := n.cfg.MayJoin(f.From); err != nil {
			n.reject(f.From, err)
			return
		}
	}
	v, conf := n.view()
	reply := wire.JoinReply{Leader: v.Leader}
	switch {
	case f.Cluster != 0 && n.cluster != 0 && f.Cluster != n.cluster:
		reply.Code = wire.CodeOtherCluster
	case !conf.IsMember(n.cfg.ID):
		reply.Code = wire.CodeOutside
	case v.Leader == raft.None:
		reply.Code = wire.CodeUnavailable
	case v.Role != raft.Leader:
		reply.Code = wire.CodeNotLeader
	case conf.IsMember(f.From):
	case f.Join.Expelled:
		if n.notifyRemoved(f.From) {
			return // the reply is sent after a linearizable read
		}
		reply.Code = wire.CodeChanging
	case !n.membership.joining[f.From] && len(conf.Members())+len(n.membership.joining) >= raft.MaxMembers:
		reply.Code = wire.CodeFull
	case f.Cluster == n.cluster:
		if n.membership.joining == nil {
			n.membership.joining = map[raft.ID]bool{}
		}
		n.membership.joining[f.From] = true
		n.membership.changes++
		if isChanging(v, conf) {
			reply.Code = wire.CodeChanging
		}
	}
	n.cfg.Transport.Send(f.From, wire.AppendJoinReply(nil, n.header(), reply))
}

// notYet has the errors that explain to users why a cluster has not admitted this server.
var notYet = map[wire.Code]error{
	wire.CodeOutside:     ErrOutside,
	wire.CodeFull:        ErrFull,
	wire.CodeUnavailable: errors.New("no leader is known at the moment"),
	wire.CodeChanging:    errors.New("another change of members has to be committed first"),
}

// handleJoinReply handles the reply to a Join, or the notice that this server was removed. It is accepted only from
// servers that were asked, because it can stop this server or decide which cluster a new server joins.
func (n *Node) handleJoinReply(f wire.Frame) {
	switch asked, ok := n.membership.asked[f.From]; {
	case !ok:
		n.reject(f.From, errNotAsked)
		return
	case n.now()-asked > joinReplyTimeout:
		return
	}
	v, conf := n.view()
	reply := &f.JoinReply
	member := conf.IsMember(n.cfg.ID)
	if f.From == n.membership.leader {
		n.membership.unanswered = 0
		if reply.Code == wire.CodeUnavailable || reply.Code == wire.CodeOutside {
			n.membership.leader = raft.None // the sender is not the leader, and others may know who is
		}
	}
	if why := notYet[reply.Code]; why != nil && !member {
		n.emit(Event{Kind: EventNotYet, Peer: f.From, Err: why})
	}
	switch {
	case reply.Code == wire.CodeUnavailable, reply.Code == wire.CodeOutside, reply.Code == wire.CodeFull, f.Cluster == 0:
	case n.cluster != 0 && f.Cluster != n.cluster:
		if f.From == n.membership.leader { // noted before this server had a cluster
			n.membership.leader = raft.None
		}
		n.reject(f.From, fmt.Errorf("%w: this is cluster %016x, you belong to %016x", ErrOtherCluster, f.Cluster, n.cluster))
		n.noteForeign(f.From, f.Cluster) // its greeting may have come before this server had a cluster
	case reply.Code == wire.CodeRemoved:
		if n.cluster != 0 && (member || v.LeftOut || n.isEmptyInitialVoter()) &&
			(v.Leader == raft.None || v.Leader == f.From) {
			n.end(n.removalError(member))
		}
	case member:
		n.membership.leader = reply.Leader
	default:
		n.enterCluster(f.Cluster)
		if n.membership.leader != reply.Leader {
			n.membership.leader = reply.Leader
			n.membership.changes++
		}
	}
}

// removalError returns ErrRemovedAway if this server was removed while it was disconnected, and otherwise ErrRemoved.
// It was disconnected if its log does not have the removal and it has heard from no leader for awayAfter, or if it has
// only just heard from one again: a tab that was suspended finds the notice among its queued messages.
func (n *Node) removalError(unknown bool) error {
	silent := n.heardLeader < 0 || n.now()-n.heardLeader > awayAfter
	cameBack := n.heardAgain >= 0 && n.now()-n.heardAgain < awayAfter
	if unknown && silent || cameBack {
		return ErrRemovedAway
	}
	return ErrRemoved
}

// noteLeader records that this server has heard from a leader. heardAgain changes after a restart, and after a silence
// that is long enough for a leader to remove a server.
func (n *Node) noteLeader(now time.Duration) {
	if n.heardLeader < 0 && n.cfg.Cluster != 0 || n.heardLeader >= 0 && now-n.heardLeader > MinRemoveAfter {
		n.heardAgain = now
	}
	n.heardLeader = now
}

// enterCluster stores the id of the cluster that admits this server. The server takes part in the cluster once the id
// is durable.
func (n *Node) enterCluster(cluster uint64) {
	if n.cluster != 0 || n.membership.entering {
		return
	}
	n.membership.entering = true
	go func() {
		var err error
		if n.cfg.Admitted != nil {
			err = n.cfg.Admitted(cluster)
		}
		n.inbox.put(input{kind: inputCall, call: func() {
			if err != nil {
				n.end(fmt.Errorf("storing the cluster's id: %w", err))
				return
			}
			n.cluster = cluster
			if n.recovery.Phase != PhaseNormal {
				n.emit(Event{Kind: EventRecovery}) // so that the others get a new storage report
			}
			n.membership.changes++
		}})
	}()
}

// notifyRemoved tells a server that a committed configuration does not contain it, which stops that server. So the
// leader first confirms its leadership with a linearizable read, because a newer leader may have admitted the server
// again. notifyRemoved reports whether the notice may be sent.
func (n *Node) notifyRemoved(id raft.ID) bool {
	outside := func() bool {
		v, conf := n.view()
		return v.Role == raft.Leader && v.TermCommitted && v.ConfigurationIndex <= v.CommitIndex && !conf.IsMember(id)
	}
	if !outside() {
		return false
	}
	if n.membership.notifying[id] {
		return true
	}
	if n.membership.notifying == nil {
		n.membership.notifying = map[raft.ID]bool{}
	}
	q := &read{done: func(_ ReadResult, err error) {
		delete(n.membership.notifying, id)
		if err == nil && outside() {
			reply := wire.JoinReply{Code: wire.CodeRemoved, Leader: n.cfg.ID}
			n.cfg.Transport.Send(id, wire.AppendJoinReply(nil, n.header(), reply))
		}
	}}
	if q.register(n, n.now()) != nil {
		return false
	}
	n.membership.notifying[id] = true
	return true
}

// handleRemove handles another member's request to remove a server.
func (n *Node) handleRemove(f wire.Frame) {
	if v, conf := n.view(); v.Role == raft.Leader && conf.IsMember(f.From) {
		n.wantRemoved(f.Remove)
	}
}

func (n *Node) wantRemoved(id raft.ID) {
	if n.membership.leaving == nil {
		n.membership.leaving = map[raft.ID]bool{}
	}
	if len(n.membership.leaving) < raft.MaxMembers {
		n.membership.leaving[id] = true
		n.membership.changes++
	}
}

// Remove removes a server from the cluster, and waits until this is committed. Any member can call
// it, for any member, itself and the leader included. The removed server stops with ErrRemoved.
func (n *Node) Remove(ctx context.Context, id raft.ID) error {
	conf := n.Status().Configuration
	switch {
	case !conf.IsMember(id):
		return ErrNotMember
	case len(conf.Voters) == 1 && conf.Voters[0] == id:
		return ErrLastVoter
	}
	for {
		n.inbox.put(input{kind: inputCall, call: func() { n.askRemoval(id) }})
		if err := n.wait(ctx, joinRetryInterval); err != nil {
			return err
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

func (n *Node) askRemoval(id raft.ID) {
	v, _ := n.view()
	switch {
	case v.Role == raft.Leader:
		n.wantRemoved(id)
	case v.Leader != raft.None:
		n.cfg.Transport.Send(v.Leader, wire.AppendRemove(nil, n.header(), id))
	}
}

// wait sleeps for d on the node's Clock.
func (n *Node) wait(ctx context.Context, d time.Duration) error {
	ch := make(chan struct{}, 1)
	t := n.cfg.Clock.Timer(func() { ch <- struct{}{} })
	t.Reset(n.now() + d)
	defer t.Stop()
	select {
	case <-ch:
		return nil
	case <-n.done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
