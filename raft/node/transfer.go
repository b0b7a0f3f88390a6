package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/raft/wire"
)

// transfer.go: leadership transfer, on request or when the leader shuts down.

// transferSlack is added to the leader's transfer timeout, to allow for the request and its effect to travel.
const transferSlack = 500 * time.Millisecond

// ErrNotTransferred: the target did not become the leader in time. Its log may be far behind, or it may be unreachable.
// As with any timeout, a request that was delayed, or sent just before the deadline, can still take effect.
var ErrNotTransferred = errors.New("the server did not take over in time")

// transfers holds the calls of Transfer that are still waiting for their result.
type transfers []*handover

// handover is one call of Transfer that waits for its result.
type handover struct {
	target raft.ID
	until  time.Duration // when the call fails
	done   func(error)
	leader raft.ID       // the leader that was last asked
	again  time.Duration // when that leader's attempt times out, and the request is repeated
}

// Transfer makes a voter the leader, and waits until it leads. Any server can call it. It fails
// with
//
//   - ErrNotMember or raft.ErrNotVoter if a linearizable read shows that the server cannot lead,
//   - ErrNoLeader if there is no leader now,
//   - raft.ErrTransferring if another transfer is in progress,
//   - ErrNotTransferred if the server does not take over in time.
//
// It does nothing if ctx has ended before the call.
func (n *Node) Transfer(ctx context.Context, target raft.ID) error {
	if err := n.checkMembers(ctx, target, canLead); err != nil {
		return err
	}
	return await(ctx, func(done func(error)) { n.call(func() { n.beginTransfer(target, done) }, done) })
}

// transferTime returns how long a transfer may take.
func (n *Node) transferTime() time.Duration {
	return 2*n.electionTimeout() + transferSlack
}

func canLead(conf raft.Configuration, id raft.ID) error {
	switch {
	case !conf.IsMember(id):
		return ErrNotMember
	case !conf.IsVoter(id):
		return fmt.Errorf("%w: %s is a learner", raft.ErrNotVoter, id)
	}
	return nil
}

func (n *Node) beginTransfer(target raft.ID, done func(error)) {
	n.transfers = append(n.transfers, &handover{target: target, done: done, until: n.now() + n.transferTime()})
}

// deadline returns the next time at which advanceTransfers must run even without an input.
func (ts transfers) deadline() time.Duration {
	at := never
	for _, t := range ts {
		at = min(at, t.until)
		if t.leader != raft.None {
			at = min(at, t.again)
		}
	}
	return at
}

// advanceTransfers sends the requests for transfers to the leader, and answers the calls that have finished.
func (n *Node) advanceTransfers(now time.Duration) {
	if len(n.transfers) == 0 {
		return
	}
	waiting := n.transfers[:0]
	for _, t := range n.transfers {
		v, _ := n.view()
		if over, err := n.advanceTransfer(now, t, v); over {
			n.answers = append(n.answers, func() { t.done(err) })
		} else {
			waiting = append(waiting, t)
		}
	}
	clear(n.transfers[len(waiting):])
	n.transfers = waiting
}

// advanceTransfer reports whether a transfer has finished, and with which error.
func (n *Node) advanceTransfer(now time.Duration, t *handover, v raft.View) (over bool, err error) {
	switch {
	case v.Leader == t.target:
		return true, nil
	case now >= t.until && v.Leader == raft.None:
		return true, ErrNoLeader
	case now >= t.until:
		return true, ErrNotTransferred
	case v.Leader == raft.None:
		t.leader = raft.None
		return false, nil
	case v.Leader == t.leader && now < t.again:
		return false, nil
	case v.Leader == t.leader && now+n.electionTimeout() > t.until: // that attempt could succeed after the call failed
		t.again = t.until
		return false, nil
	}
	t.leader, t.again = v.Leader, now+n.electionTimeout()
	if v.Leader != n.cfg.ID {
		n.cfg.Transport.Send(v.Leader, wire.AppendTransfer(nil, n.header(), t.target))
		return false, nil
	}
	err = n.core.Transfer(now, t.target)
	return err != nil, err
}

// transferToBest transfers leadership to the voter with the longest durable log. It does so only if a majority of
// responsive voters, not counting this server, has stored all entries up to the index least. Otherwise those voters
// could not elect the target and continue without this server.
func (n *Node) transferToBest(now time.Duration, least uint64) {
	st := n.core.Status()
	if st.Role != raft.Leader {
		return
	}
	able := map[raft.ID]bool{}
	best := raft.ProgressStatus{}
	for _, p := range st.Progress {
		if now-p.LastHeard < n.electionTimeout() && p.Match >= least {
			able[p.ID] = true
			if slices.Contains(st.Configuration.Voters, p.ID) && p.Match > best.Match {
				best = p
			}
		}
	}
	if best.ID != raft.None && st.Configuration.HasQuorum(func(id raft.ID) bool { return able[id] }) {
		_ = n.core.Transfer(now, best.ID) // an error means that another transfer is in progress
	}
}

func (ts transfers) fail(err error) {
	for _, t := range ts {
		t.done(err)
	}
}

// handleTransfer handles another member's request for a transfer. It sends no reply, because that member learns of the
// new leader anyway.
func (n *Node) handleTransfer(f wire.Frame) {
	v, conf := n.view()
	if v.Role != raft.Leader || !conf.IsMember(f.From) {
		return
	}
	err := n.core.Transfer(n.now(), f.Transfer)
	if err != nil {
		n.reject(f.From, err)
	}
}
