package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"tabraft/raft"
)

// trace.go: notices storage that has gone back in time. Raft assumes that this never happens. But
// people restore backups and virtual machines, and school computers reset themselves at night. Such
// a server has forgotten votes and entries that the others rely on.
//
// So connected servers tell one another their traces, and store the watermarks in those of the voters. There are
// three rules. None of them changes anything unless storage has gone back:
//
//   - A server that has less than it once told recovers (recovery.go). Without Config.Repair it ends instead
//     if the other one has run since then, and its user can join as a new server.
//   - While a voter is connected that has committed an entry, this server does not help to elect a
//     server without that entry.
//   - If two servers have committed different entries, they ignore each other. Status.Foreign has
//     the other one, since only people can decide whose entries to keep.

// ErrWentBack: the storage has less than this server once told others.
var ErrWentBack = errors.New("what is stored here is older than what this server has told the others, as if a backup had been restored")

// maxTold is how many servers a node remembers.
const maxTold = 2 * raft.MaxMembers

// watermark is what a server has stored, and can never take back.
type watermark struct {
	// Term and Vote are stored. So is the log up to Index, the last entry of this term; 0 if there
	// is none. Within a term, a vote does not change, and entries of that term are not deleted.
	Term  uint64  `json:"term"`
	Vote  raft.ID `json:"vote"`
	Index uint64  `json:"index"`
}

// trace is what the others should remember of a server's storage.
type trace struct {
	watermark
	// Commit is the commitIndex, CommitTerm the term of that entry, and CommitSum its checksum; 0
	// if only a snapshot has the entry.
	Commit     uint64 `json:"commit"`
	CommitTerm uint64 `json:"commitTerm"`
	CommitSum  uint32 `json:"commitSum"`
	// loaded: the watermark was told to an earlier run of this server.
	loaded bool
}

// covers reports whether a server that has told earlier can have the storage that t describes.
func (t *trace) covers(earlier *trace) bool {
	// Either vote may have been forgotten by a recovery. It is enough then that the server cannot vote again.
	sameVote := earlier.Vote == raft.None || earlier.Vote == t.Vote ||
		t.Vote == raft.Abstained || earlier.Vote == raft.Abstained && t.Vote != raft.None
	return t.Term > earlier.Term || t.Term == earlier.Term && sameVote && t.Index >= earlier.Index
}

// position is the end of a log.
type position struct{ Term, Index uint64 }

// before reports whether a log is less up-to-date than another (section 5.4.1).
func (p position) before(q position) bool {
	return p.Term < q.Term || p.Term == q.Term && p.Index < q.Index
}

// logState is a server's term, log and configuration in memory, for the survey of a server that recovers.
type logState struct {
	Term      uint64    `json:"term"`
	LastTerm  uint64    `json:"lastTerm"`
	LastIndex uint64    `json:"lastIndex"`
	Leads     bool      `json:"leads,omitempty"`
	Voters    []raft.ID `json:"voters,omitempty"`
	Outgoing  []raft.ID `json:"outgoing,omitempty"`
}

func (n *Node) logState() *logState {
	v, conf := n.view()
	return &logState{v.Term, n.termAt(v.LastIndex), v.LastIndex, v.Role == raft.Leader, conf.Voters, conf.Outgoing}
}

// end returns the end of the sender's log. For an older program it is an estimate.
func (t *traces) end() position {
	if t.Log == nil {
		return position{t.Mine.Term, t.Mine.Index}
	}
	return position{t.Log.LastTerm, t.Log.LastIndex}
}

// traces are what one server tells another one.
type traces struct {
	Cluster uint64 `json:"cluster"`
	Mine    trace  `json:"mine"`
	// Log is nil in the traces of older programs. Phase and Lost are of the sender's recovery.
	Log   *logState `json:"log,omitempty"`
	Phase Phase     `json:"phase,omitempty"`
	Lost  bool      `json:"lost,omitempty"`
	// Proposal and Digest are of the sender's Bootstrap, while it waits. Proposals has those of all founders, if the
	// sender has bootstrapped in this run.
	Proposal  uint64   `json:"proposal,omitempty"`
	Digest    uint64   `json:"digest,omitempty"`
	Proposals []uint64 `json:"proposals,omitempty"`
	// Yours is what the receiver once told the sender; nil if that is nothing.
	Yours *trace `json:"yours,omitempty"`
	// Loaded replaces Yours if it was told to an earlier run of the sender.
	Loaded *trace `json:"loaded,omitempty"`
	// Apart: the two have committed different entries.
	Apart bool `json:"apart,omitempty"`
	// Protocol is what the sender understands: see protocol.go.
	Protocol int `json:"protocol,omitempty"`
}

// Traces returns what to tell another server about what is stored, for its TakeTraces. It is to be told
// to each server that connects, before any frame of this node: otherwise a server whose storage has gone
// back could vote, and a higher term would hide what it has lost. With raft.None, Traces returns what to
// tell all connected servers from time to time, and soon after an EventRecovery.
func (n *Node) Traces(to raft.ID) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	stored, commit, durable := n.saving.stored, n.core.View().CommitIndex, n.core.Status().DurableIndex
	t := traces{Cluster: n.cluster, Apart: n.apart(to), Protocol: n.protocol, Mine: trace{
		watermark: watermark{Term: stored.Term, Vote: stored.Vote},
		Commit:    commit, CommitTerm: n.termAt(commit), CommitSum: n.sum(commit),
	}}
	if n.termAt(durable) == stored.Term {
		t.Mine.Index = durable
	}
	if told := n.told[to]; told != nil && told.loaded {
		t.Loaded = told
	} else {
		t.Yours = told
	}
	r := &n.recovery
	t.Log, t.Phase, t.Lost = n.logState(), r.Phase, r.stored.Lost != ""
	t.Proposal, t.Digest, t.Proposals = r.bootstrap.Cluster, r.bootstrap.Digest, r.proposals
	return encodeJSON(t)
}

func encodeJSON(value any) string {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err) // our own type
	}
	return string(text)
}

// TakeTraces takes the Traces of a connected server. It returns an error if they cannot be read.
func (n *Node) TakeTraces(from raft.ID, text string) error {
	var t traces
	if err := json.Unmarshal([]byte(text), &t); err != nil {
		return fmt.Errorf("what it tells of its storage cannot be read: %w", err)
	}
	n.call(func() {
		n.noteProtocol(from, t.Protocol)
		if reason := n.lossShownBy(&t); reason != "" {
			n.noteLoss(reason, t.Loaded != nil)
		}
		if n.err != nil {
			return
		}
		if n.noteRecovering(from, &t); n.cluster == 0 || t.Cluster != n.cluster {
			return
		}
		if told := n.toldBy(from); t.Mine.covers(told) {
			*told = t.Mine
		}
		if now := n.now(); now-n.recovery.savedAt >= watermarkPause {
			n.saveWatermarks(now)
		}
		if (t.Apart || n.contradicts(&t.Mine)) && !n.apart(from) {
			n.setForeign(func(m map[raft.ID]uint64) { m[from] = n.cluster })
		}
	}, func(error) {})
	return nil
}

// lossShownBy returns how another server's traces show that this server's storage has lost something, or "".
func (n *Node) lossShownBy(t *traces) string {
	switch {
	case n.recovery.Phase == PhaseBootstrap, n.cluster != 0 && t.Cluster != 0 && t.Cluster != n.cluster:
	case t.Yours != nil && !n.has().covers(t.Yours), t.Loaded != nil && !n.has().covers(t.Loaded):
		return "the storage is older than what this server has told the others"
	case n.cfg.Cluster == 0 && n.core.View().Term == 0 && t.Log != nil &&
		(slices.Contains(t.Log.Voters, n.cfg.ID) || slices.Contains(t.Log.Outgoing, n.cfg.ID)):
		return "the storage is empty, but this server is a voter" // a new one becomes a voter after it has stored a term
	}
	return ""
}

// has returns the trace of this server's memory, which is never behind its storage.
func (n *Node) has() *trace {
	v := n.core.View()
	t := &trace{watermark: watermark{Term: v.Term, Vote: v.Vote}}
	if n.termAt(v.LastIndex) == v.Term {
		t.Index = v.LastIndex
	}
	return t
}

// toldBy returns what another server has told. It may be changed.
func (n *Node) toldBy(id raft.ID) *trace {
	t := n.told[id]
	if t == nil {
		if len(n.told) >= maxTold {
			clear(n.told)
		}
		t = &trace{}
		n.told[id] = t
	}
	return t
}

// noteStored notes what a server has stored, as its answer says. This is earlier than its next
// trace.
func (n *Node) noteStored(m *raft.Message) {
	t := watermark{Term: m.Term}
	switch {
	case m.Reject:
		return
	case m.Type == raft.RequestVoteReply:
		t.Vote = n.cfg.ID
	case m.Type == raft.AppendEntriesReply && n.termAt(m.LogIndex) == m.Term:
		t.Index = m.LogIndex
	default:
		return
	}
	told := n.toldBy(m.From)
	if told.Term < t.Term {
		told.watermark = watermark{Term: t.Term}
	}
	if told.Term == t.Term {
		told.Vote, told.Index = max(told.Vote, t.Vote), max(told.Index, t.Index)
	}
}

// termAt returns the term of the entry at an index, 0 if it is not known.
func (n *Node) termAt(index uint64) uint64 {
	term, _ := n.core.Term(index)
	return term
}

// sum returns the checksum of an entry, 0 if only a snapshot has the entry.
func (n *Node) sum(index uint64) uint32 {
	es := n.core.Entries(index, index)
	if index == 0 || len(es) == 0 {
		return 0
	}
	return crc32.Update(uint32(es[0].Kind), crc32.IEEETable, es[0].Data)
}

// contradicts reports whether the last committed entry of another server differs from the entry
// here. Without a loss, two entries with the same index and term are equal. So are two committed
// entries with the same index.
func (n *Node) contradicts(its *trace) bool {
	term, known := n.core.Term(its.Commit)
	switch {
	case !known || its.Commit == 0:
		return false
	case term != its.CommitTerm:
		return its.Commit <= n.core.View().CommitIndex
	}
	sum := n.sum(its.Commit)
	return sum != 0 && its.CommitSum != 0 && sum != its.CommitSum
}

// apart reports whether a server of this cluster has committed other entries than this one.
func (n *Node) apart(id raft.ID) bool { return n.cluster != 0 && n.foreign[id] == n.cluster }

// wouldLose reports whether a message may help to elect a server that lacks an entry which a connected
// voter has committed: a request for a vote or, if this server is the candidate, a vote. Without a
// loss, no majority would vote for such a server. While this server recovers, the same holds for the entries that it
// may have lost, and for all messages until it knows which these are.
func (n *Node) wouldLose(m *raft.Message) bool {
	if n.recovery.Phase.silent() {
		return true
	}
	index, term := m.LogIndex, m.LogTerm
	switch m.Type {
	case raft.RequestPreVote, raft.RequestVote:
	case raft.RequestPreVoteReply, raft.RequestVoteReply, raft.TimeoutNow:
		if m.Reject {
			return false
		}
		index = n.core.View().LastIndex
		term = n.termAt(index)
	default:
		return false
	}
	if n.recovery.Phase == PhaseCatchUp && (position{term, index}).before(n.recovery.floor) {
		return true
	}
	for id, t := range n.told {
		if n.peers[id] && n.core.Configuration().IsVoter(id) && !n.apart(id) &&
			(term < t.CommitTerm || term == t.CommitTerm && index < t.Commit) {
			return true
		}
	}
	return false
}
