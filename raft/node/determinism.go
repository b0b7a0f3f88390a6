package node

import (
	"hash/crc32"

	"tabraft/raft"
	"tabraft/raft/node/internal/machine"
	"tabraft/raft/wire"
)

// determinism.go: notices an Apply that is not deterministic. For each command that it has forwarded, a follower gets
// two results: the leader's, in the reply, and its own. They arrive in either order, and must be equal.

// maxUncompared limits the results that wait for their counterpart. Some never get it, because a reply is lost or a
// snapshot replaces the entry. At the limit, all are forgotten.
const maxUncompared = 2 * maxOutstanding

// compareReplies takes the leader's results.
func (w *worker) compareReplies(replies []wire.ProposalReply) {
	for i := range replies {
		if r := &replies[i]; r.Code == wire.CodeOK {
			w.compareResult(r.Index, r.Result)
		}
	}
}

// compareOwnResult takes this server's result for a command that it has proposed.
func (w *worker) compareOwnResult(o *machine.Outcome) {
	if o.HasResult && w.n.observed.role != raft.Leader { // a leader gets no reply
		w.compareResult(o.Entry.Index, o.Result)
	}
}

// compareResult remembers the first result of a committed entry, and compares the second with it.
func (w *worker) compareResult(index uint64, result []byte) {
	sum := crc32.ChecksumIEEE(result)
	first, isSecond := w.uncompared[index]
	if isSecond {
		delete(w.uncompared, index)
		if sum != first {
			w.n.emit(Event{Kind: EventResultsDiffer, Index: index, Result: result})
		}
		return
	}
	if w.uncompared == nil || len(w.uncompared) >= maxUncompared {
		w.uncompared = map[uint64]uint32{}
	}
	w.uncompared[index] = sum
}
