package node

import (
	"errors"
	"fmt"
	"time"

	"tabraft/raft"
	"tabraft/raft/internal/recovery"
	"tabraft/raft/node/internal/membership"
	"tabraft/raft/wire"
)

// join.go: the protocol for joining the cluster. The policy is in package membership.
//
// A new server sends a Join to the servers that it is connected to. Their replies name the leader and the cluster's id.
// The server stores the id, and then asks the leader to admit it. Every request gets a reply, even if that reply only
// says that no leader is known.

const (
	// MinRemoveAfter is the minimum of Config.RemoveAfter. Shorter times are raised to it.
	MinRemoveAfter = time.Second
	// joinReplyTimeout is how long the reply to a Join may take; later replies are ignored. It allows for the
	// linearizable read with which a leader confirms its leadership before it reports a removal.
	joinReplyTimeout = 2 * ProposeTimeout
)

// errNotAsked rejects a JoinReply from a server to which this one has sent no request.
var errNotAsked = errors.New("it sent an unsolicited reply to a join request")

// ErrOutside: the server that received the request to join is not in a cluster itself yet. Other servers may be.
var ErrOutside = errors.New("the server that was asked is not in a cluster yet")

// ErrFull: the cluster has as many members as it may have.
var ErrFull = fmt.Errorf("the cluster is full: %d servers", raft.MaxMembers)

// memberState is this server's state for membership changes. Only the event loop uses it.
type memberState struct {
	joiner membership.Joiner
	policy membership.Policy // holds requests only while this server is the leader
	// next is the time of the next membership review. A change of the state in the field basis causes an earlier
	// review.
	next  time.Duration
	basis reviewBasis
	// changes counts the changes that the core's state does not show: of connections, requests and settings.
	changes  int
	entering bool // the cluster's id is being stored
	// asked is when each connected server last got a request that it may answer with a JoinReply.
	asked map[raft.ID]time.Duration
	// notifying has the removed servers that this leader is about to notify.
	notifying map[raft.ID]bool
	// due has the time at which each disconnected member will be removed.
	due map[raft.ID]time.Duration
	removals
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
	if n.recovery.Phase == PhaseBootstrap || n.cfg.Repair && n.cluster == 0 { // findCluster comes first
		m.next = never
		return false
	}
	if v.Role == raft.Leader {
		m.joiner.Leads()
		return n.changeMembers(now)
	}
	m.policy.Reset()
	m.due, m.requesters = nil, nil
	to, byLog, next := m.joiner.NextTarget(now, n.cfg.ID, v, *n.core.Configuration(), n.peers)
	m.next = next
	if to != raft.None {
		n.noteAsked(to)
		n.cfg.Transport.Send(to, wire.AppendJoin(nil, n.header(), wire.Join{Expelled: n.isExpelled(byLog)}))
	}
	return false
}

// isExpelled reports whether a Join must say that this server is no newcomer, so that a leader which does not list it
// refuses it. byLog tells whether this server's log shows that it has been a member.
func (n *Node) isExpelled(byLog bool) bool {
	if n.isEmptyInitialVoter() || n.isDismissedJoiner() {
		return true
	}
	// The log of a joining server may show the membership of an earlier server with the same id.
	return byLog && !n.recovery.history.Joining
}

// changeMembers carries out the policy's decision, and reports whether a membership change has started.
func (n *Node) changeMembers(now time.Duration) bool {
	m := &n.membership
	known := membership.Cluster{Status: n.core.Status(), Now: now, Connected: n.peers}
	known.Abstaining = n.serversIn(recovery.Phase.Silent)
	known.Recovering = n.serversIn(func(p recovery.Phase) bool { return p != recovery.Normal })
	if n.cfg.Devices != nil {
		known.Devices = n.cfg.Devices()
	}
	if n.cfg.OnOtherDevices != nil {
		n.findOtherDevices(now)
	}
	if n.cfg.AlwaysOn != nil {
		known.AlwaysOn = n.cfg.AlwaysOn()
	}
	d := m.policy.Decide(&known)
	m.next, m.due = d.Next, d.Due
	if n.cfg.Devices != nil && len(known.Progress) > 0 {
		m.next = min(m.next, now+membership.RetryInterval) // Devices may change at any time
	}
	for _, id := range d.Refused {
		n.refuseRemoval(id)
	}
	if !d.Changed {
		return false
	}
	if _, err := n.core.Reconfigure(d.Voters, d.Learners); err != nil {
		n.reject(raft.None, fmt.Errorf("changing the members: %w", err))
		return false
	}
	for _, id := range d.Requested {
		n.dismiss(id, known.Configuration)
	}
	for _, id := range d.Away {
		n.emit(Event{Kind: EventExpired, Peer: id})
	}
	return true
}

// SetRemoveAfter changes Config.RemoveAfter. With 0 or less, no member is removed automatically.
func (n *Node) SetRemoveAfter(after time.Duration) {
	n.inbox.put(input{kind: inputCall, call: func() {
		n.membership.policy.RemoveAfter = atLeastMin(after)
		n.membership.changes++
	}})
}

// atLeastMin raises a positive duration to MinRemoveAfter, and returns 0 for any other.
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
	case f.Join.Expelled || n.wasDismissed(f.From):
		if n.notifyRemoved(f.From) {
			return // the reply is sent after a linearizable read
		}
		reply.Code = wire.CodeChanging
	case !n.membership.policy.HasRoom(f.From, conf):
		reply.Code = wire.CodeFull
	case f.Cluster == n.cluster:
		n.membership.policy.Admit(f.From)
		n.membership.changes++
		if membership.Changing(v, conf) {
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
	_, conf := n.view()
	reply := &f.JoinReply
	member := conf.IsMember(n.cfg.ID)
	joiner := &n.membership.joiner
	joiner.Answered(f.From, reply.Code == wire.CodeUnavailable || reply.Code == wire.CodeOutside)
	if why := notYet[reply.Code]; why != nil && !member {
		n.emit(Event{Kind: EventNotYet, Peer: f.From, Err: why})
	}
	switch {
	case reply.Code == wire.CodeUnavailable, reply.Code == wire.CodeOutside, reply.Code == wire.CodeFull, f.Cluster == 0:
	case n.cluster != 0 && f.Cluster != n.cluster:
		joiner.Answered(f.From, true) // the sender may have been named as the leader before this server had a cluster
		n.reject(f.From, fmt.Errorf("%w: this is cluster %016x, you belong to %016x", ErrOtherCluster, f.Cluster, n.cluster))
		n.noteForeign(f.From, f.Cluster) // the sender's greeting may have come before this server had a cluster
	case reply.Code == wire.CodeRemoved:
		n.handleRemoved(f.From)
	case member:
		joiner.Follow(reply.Leader)
	default:
		n.enterCluster(f.Cluster)
		if joiner.Follow(reply.Leader) {
			n.membership.changes++
		}
	}
}

// handleRemoved stops this server, if it believes the server that says it was removed.
func (n *Node) handleRemoved(from raft.ID) {
	v := n.core.View()
	followsAnother := v.Leader != raft.None && v.Leader != from
	if n.cluster == 0 || followsAnother || !n.recovery.believesRemoval(n.now(), from, v.CommitIndex) {
		return
	}
	if n.isJoining() && !n.isEmptyInitialVoter() {
		n.noteDismissal(n.cfg.ID) // it has asked to be admitted, which a leader denies only after a dismissal
	}
	n.end(n.removalError())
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
			for id := range n.recovery.heard {
				n.informCore(n.now(), id)
			}
			if n.recovery.Phase != PhaseNormal {
				n.emit(Event{Kind: EventRecovery}) // so that the others get a new storage report
			}
			n.membership.changes++
		}})
	}()
}

// notifyRemoved tells a server that a committed configuration does not contain it, which stops that server. So the
// leader first confirms its leadership with a linearizable read, because a newer leader may have admitted the server
// again. notifyRemoved reports whether such a read is in progress.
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
	q := read{done: func(_ ReadResult, err error) {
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
