package proposal

import (
	"errors"
	"slices"

	"tabraft/raft"
	"tabraft/raft/node/internal/seqmap"
	"tabraft/raft/wire"
)

// forwarded.go: the leader's side. It appends the commands that other servers forward, and replies with their results.

const (
	// MaxForwarded and maxForwardedBytes limit the commands of one server that are in the log but not applied, and
	// their bytes. Further commands are refused. A correct server may have sent each of its pending commands twice.
	MaxForwarded      = 2 * 8192
	maxForwardedBytes = 8 << 20
	// replyOverhead is the memory that a reply takes besides its result.
	replyOverhead = 64
)

// Forwarded has the commands that other servers have forwarded to this one. The zero value has none.
type Forwarded struct {
	// waiters has the origin of each command in the log, by index, until that index is applied.
	waiters seqmap.Map[waiter]
	// loads has the number and total size of each server's waiting commands. Servers without any have no entry.
	loads map[raft.ID]load
	// replies has the replies that are not sent yet, in order. Flush limits them to maxForwardedBytes per server.
	replies  map[raft.ID][]wire.ProposalReply
	sequence sequence
}

// waiter identifies a forwarded command whose sender waits for the result.
type waiter struct {
	peer    raft.ID
	request uint64
	size    int    // size of the command
	term    uint64 // term of the entry
}

type load struct{ commands, bytes int }

// Handle appends the commands that a member has forwarded, or refuses them.
func (f *Forwarded) Handle(r *Round, from raft.ID, kind raft.EntryKind, commands []wire.Proposal) {
	f.sequence.enter(r.Log.View().Term)
	for i, q := range commands {
		refusal := f.append(r, from, kind, q)
		if refusal.Code == wire.CodeOK {
			continue
		}
		// The later commands must not overtake this one, so they get the same answer.
		for _, q := range commands[i:] {
			refusal.Request = q.Request
			f.reply(from, refusal)
		}
		return
	}
}

// append appends a forwarded command and returns the zero reply, or returns the reason why it cannot.
func (f *Forwarded) append(r *Round, from raft.ID, kind raft.EntryKind, q wire.Proposal) (refusal wire.ProposalReply) {
	if l := f.loads[from]; l.commands >= MaxForwarded || l.commands > 0 && l.bytes+len(q.Command) > maxForwardedBytes {
		code := wire.CodeOverloaded
		if f.waiters.First() <= r.Log.View().CommitIndex {
			code = wire.CodeUnavailable // only this server's state machine is behind, so the sender should retry
		}
		return wire.ProposalReply{Code: code, Leader: r.self()}
	}
	if !f.sequence.allows(from, q) {
		return wire.ProposalReply{Code: wire.CodeUnavailable, Index: f.sequence.last[from] + 1}
	}
	index, term, err := r.append(kind, q.Command)
	if err == nil {
		f.sequence.appended(from, q)
		f.await(index, waiter{from, q.Request, len(q.Command), term})
		return wire.ProposalReply{}
	}
	refusal = wire.ProposalReply{Code: wire.CodeNotLeader, Leader: r.Log.View().Leader}
	if errors.Is(err, raft.ErrOverloaded) {
		refusal.Code = wire.CodeOverloaded
	} else if errors.Is(err, raft.ErrTransferring) || refusal.Leader == raft.None {
		refusal.Code = wire.CodeUnavailable
	}
	return refusal
}

// await adds a waiter. It replaces the waiter for an earlier entry at that index, which was never committed.
func (f *Forwarded) await(index uint64, w waiter) {
	if old, found := f.waiters.Remove(index); found {
		f.count(old, -1)
	}
	f.waiters.Set(index, w)
	f.count(w, +1)
}

// count adds a waiter to its server's load, or subtracts it.
func (f *Forwarded) count(w waiter, sign int) {
	if f.loads == nil {
		f.loads = map[raft.ID]load{}
	}
	if l := f.loads[w.peer]; l.commands+sign == 0 {
		delete(f.loads, w.peer)
	} else {
		f.loads[w.peer] = load{l.commands + sign, l.bytes + sign*w.size}
	}
}

// Waits reports whether any forwarded command waits for its entry to be applied.
func (f *Forwarded) Waits() bool { return !f.waiters.Empty() }

// Applied is called for each entry that the server self has applied. executed is false if the state machine has dropped
// the entry as a duplicate.
func (f *Forwarded) Applied(self raft.ID, e *raft.Entry, result []byte, executed bool) {
	w, found := f.waiters.Remove(e.Index)
	if !found {
		return
	}
	f.count(w, -1)
	switch {
	case w.term != e.Term: // a later leader has overwritten the entry
		f.reply(w.peer, wire.ProposalReply{Request: w.request, Code: wire.CodeNotLeader})
	case !executed || len(result) > wire.MaxCommand:
		f.reply(w.peer, wire.ProposalReply{Request: w.request, Code: wire.CodeTooLarge, Index: e.Index, Term: e.Term})
	default:
		f.reply(w.peer, wire.ProposalReply{Request: w.request, Index: e.Index, Term: e.Term, Leader: self,
			Result: result})
	}
}

// Sender returns the server that waits for the entry at index, or None.
func (f *Forwarded) Sender(index uint64) raft.ID {
	if w := f.waiters.Get(index); w != nil {
		return w.peer
	}
	return raft.None
}

// Retry tells the servers to send the commands up to index again, because Applied will not be called for them.
func (f *Forwarded) Retry(index uint64) {
	for w := range f.waiters.RemoveUpTo(index) {
		f.count(w, -1)
		f.reply(w.peer, wire.ProposalReply{Request: w.request, Code: wire.CodeUncertain})
	}
}

func (f *Forwarded) reply(to raft.ID, r wire.ProposalReply) {
	if f.replies == nil {
		f.replies = map[raft.ID][]wire.ProposalReply{}
	}
	f.replies[to] = append(f.replies[to], r)
}

// Flush sends the replies. If the link to a connected server is full, up to maxForwardedBytes of replies wait for the
// next call. Further replies are dropped, and that server sends their commands again.
func (f *Forwarded) Flush(transport Transport, h wire.Header, connected map[raft.ID]bool) {
	if len(f.replies) == 0 {
		return // cheaper than a loop over an empty map
	}
	for to, rest := range f.replies {
		for len(rest) > 0 {
			count := wire.FitProposeReply(rest)
			if !transport.Send(to, wire.AppendProposeReply(nil, h, rest[:count])) {
				break
			}
			rest = rest[count:]
		}
		bytes := 0
		over := slices.IndexFunc(rest, func(r wire.ProposalReply) bool {
			bytes += replyOverhead + len(r.Result)
			return bytes > maxForwardedBytes
		})
		if over >= 0 {
			rest = rest[:over]
		}
		f.replies[to] = rest
		if len(rest) == 0 || !connected[to] {
			delete(f.replies, to)
		}
	}
}
