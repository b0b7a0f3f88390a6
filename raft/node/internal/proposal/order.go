package proposal

import (
	"tabraft/raft"
	"tabraft/raft/wire"
)

// order.go: keeps a server's commands in order when one of them is lost or refused. Each forwarded command names its
// predecessor, which is the latest earlier command that may still be sent again. A leader refuses the command unless it
// has appended the predecessor in its own term. So every log that has a command also has, before it, the earlier
// commands that do not fail. Commands are still pipelined, and no state is replicated.
//
// The distance to the predecessor travels in the upper bits of the request number, and is 0 if there is none. A leader
// returns the number unchanged.

const (
	distanceShift = 50
	requestMask   = 1<<distanceShift - 1
	maxDistance   = 1<<(64-distanceShift) - 1
	// sameIncarnation bounds the difference between a server's pending request numbers. After a restart they begin at
	// random: see Config.FirstRequest.
	sameIncarnation = 1 << 20
)

// withPredecessor returns the number under which a command is forwarded.
func (t *Tracker[C]) withPredecessor(request uint64) uint64 {
	for earlier := request - 1; earlier >= t.pending.First(); earlier-- {
		if p := t.pending.Get(earlier); p != nil && p.executed == 0 {
			return min(request-earlier, maxDistance)<<distanceShift | request
		}
	}
	return request
}

// outOfOrder handles the refusal of a command whose predecessor the leader lacks. The leader has appended the commands
// below next, and will refuse all others that are in flight, so they are sent again.
func (t *Tracker[C]) outOfOrder(refused *pending[C], next uint64) {
	refused.sent--
	refused.releaseIfUnsent()
	if refused.leader == raft.None || refused.sent > 0 {
		return // an earlier refusal has had this effect, or another copy may have been accepted
	}
	first := t.pending.First()
	if next-first < sameIncarnation {
		first = next
	}
	for request := first; request <= t.last; request++ {
		if p := t.pending.Get(request); p != nil {
			t.sendAgain(p)
		}
	}
}

// sequence is a leader's record of the commands that it has appended for other servers.
type sequence struct {
	term uint64
	// last has each server's highest request number that was appended in term.
	last map[raft.ID]uint64
}

// enter forgets the commands of earlier terms, because their entries may have been replaced.
func (s *sequence) enter(term uint64) {
	if s.last == nil || s.term != term {
		s.term, s.last = term, map[raft.ID]uint64{}
	}
}

// hasReached reports whether the given request, or a later one of the same incarnation, has been appended.
func (s *sequence) hasReached(from raft.ID, request uint64) bool {
	return s.last[from]-request < sameIncarnation
}

// allows reports whether a command may be appended without overtaking its predecessor.
func (s *sequence) allows(from raft.ID, q wire.Proposal) bool {
	distance := q.Request >> distanceShift
	return distance == 0 || s.hasReached(from, q.Request&requestMask-distance)
}

// appended records that a command has been appended.
func (s *sequence) appended(from raft.ID, q wire.Proposal) {
	if request := q.Request & requestMask; !s.hasReached(from, request) {
		s.last[from] = request
	}
}
