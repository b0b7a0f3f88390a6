package tab

import (
	"fmt"
	"slices"
	"sync"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/node"
	"tabraft/raft/wire"
	"tabraft/wasm/tab/view"
)

// This file keeps reads linearizable if another tab can take the server over, as with a log in IndexedDB.
//
// A suspended tab may resume before it hears of the takeover. Its writes then fail, but ReadIndex writes nothing, so
// the old server would still count toward the quorum of a read, although the new one has gone on. A server can
// contribute to a read in three ways:
//
//   - It runs its own page's read.
//   - As the leader, it gives another server a read index.
//   - As a follower, it answers a new round of the leader's heartbeats.
//
// Each of these waits for a call of Config.CheckOwner that has begun after the request arrived, so safety depends on no
// clock. One check serves all requests that were waiting when it began.

// maxAwaitingCheck limits the requests that wait for a check. Further ones fail with CodeOverloaded.
const maxAwaitingCheck = kv.MaxOutstanding

// ownerChecks runs an incarnation's calls of Config.CheckOwner, one at a time.
type ownerChecks struct {
	inc *incarnation

	mu        sync.Mutex
	waiting   []func(*node.Failure)
	isRunning bool
	// term and round identify the latest round of heartbeats that a check has followed.
	term, round uint64
}

// after calls then with the result of the next check, in the order of the calls. Without Config.CheckOwner it calls
// then at once. It does not block, and then must not either.
func (o *ownerChecks) after(then func(*node.Failure)) {
	if o.inc.s.cfg.CheckOwner == nil {
		then(nil)
		return
	}
	o.mu.Lock()
	if len(o.waiting) >= maxAwaitingCheck {
		o.mu.Unlock()
		then(nodeFailure(node.ErrOverloaded))
		return
	}
	defer o.mu.Unlock()
	o.waiting = append(o.waiting, then)
	if !o.isRunning {
		o.isRunning = true
		go o.run()
	}
}

// run checks for as long as requests are waiting.
func (o *ownerChecks) run() {
	for batch := o.takeWaiting(); len(batch) > 0; batch = o.takeWaiting() {
		failed := o.check()
		for _, then := range batch {
			then(failed)
		}
	}
}

func (o *ownerChecks) takeWaiting() (batch []func(*node.Failure)) {
	o.mu.Lock()
	defer o.mu.Unlock()
	batch, o.waiting = o.waiting, nil
	o.isRunning = len(batch) > 0
	return batch
}

// check runs one check. A failure stops the server as that of a write does, unless the storage is only slow.
func (o *ownerChecks) check() *node.Failure {
	switch err := o.inc.s.cfg.CheckOwner(); {
	case err == nil:
		return nil
	case view.CauseOf(err) == view.CauseBusy:
		return newFailure(CodeNoLeader, "this server cannot confirm a read: "+err.Error())
	default:
		go o.inc.s.end(o.inc.number, fmt.Errorf("storage failed: %w", err))
		return newFailure(CodeStopped, "this server is stopped: "+err.Error())
	}
}

// withhold returns the part of an outgoing frame that confirms no read, or nil if there is none. It sends the rest
// after a check. A reply to a new round is sent at once too, without the round's number, because a check may wait for a
// long write, and the leader must not take that for a crash.
func (o *ownerChecks) withhold(to raft.ID, frame []byte) []byte {
	if o.inc.s.cfg.CheckOwner == nil {
		return frame
	}
	f, err := wire.Decode(frame)
	if err != nil || !slices.ContainsFunc(f.Messages, o.confirmsRead) {
		return frame
	}
	var now, later []raft.Message
	for _, m := range f.Messages {
		if o.confirmsRead(m) {
			later = append(later, m)
			m.Round = 0
		}
		if m.Type != raft.ReadIndexReply {
			now = append(now, m)
		}
	}
	o.after(func(failed *node.Failure) {
		if failed == nil { // otherwise the messages count as lost, and the other server asks again
			o.noteRounds(later)
			o.inc.send(to, wire.AppendRaft(nil, f.Cluster, later))
		}
	})
	if len(now) == 0 {
		return nil
	}
	return wire.AppendRaft(nil, f.Cluster, now)
}

// confirmsRead reports whether an outgoing message needs a check.
func (o *ownerChecks) confirmsRead(m raft.Message) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return m.Type == raft.ReadIndexReply || o.answersNewRound(m)
}

// noteRounds records that a check has followed the rounds which the messages answer.
func (o *ownerChecks) noteRounds(messages []raft.Message) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, m := range messages {
		if o.answersNewRound(m) {
			o.term, o.round = m.Term, m.Round
		}
	}
}

// answersNewRound reports whether a message answers a round that no check has followed. The caller holds mu.
func (o *ownerChecks) answersNewRound(m raft.Message) bool {
	isReply := m.Type == raft.AppendEntriesReply || m.Type == raft.InstallSnapshotReply
	return isReply && m.Round > 0 && (m.Term != o.term || m.Round > o.round)
}
