package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"tabraft/raft"
)

// watermark.go: detects storage that was rolled back. Raft assumes that this never happens, but people restore backups
// and virtual machines, and school computers reset themselves at night. Such a server has forgotten votes and entries
// that the others rely on.
//
// So connected servers exchange storage reports (Node.Traces), and store the watermarks of the voters. Three rules
// follow, none of which has any effect unless storage was rolled back:
//
//   - A server that is behind a watermark that it once reported recovers (recovery.go). Without Config.Repair it stops
//     instead, if the witness has been running ever since, and its user can join as a new server.
//   - While a voter that has committed an entry is connected, this server does not help to elect a server without that
//     entry.
//   - Two servers that have committed different entries ignore each other. Status.Foreign lists the other server,
//     because only a person can decide whose entries to keep.

// ErrWentBack: the storage was rolled back. Its state is older than a state that this server reported to its peers.
var ErrWentBack = errors.New("what is stored here is older than what this server has told the others, as if a " +
	"backup had been restored")

// maxReported is how many servers' storage states a node remembers.
const maxReported = 2 * raft.MaxMembers

// watermark is a lower bound of a server's durable state. It never decreases unless storage loses data.
type watermark struct {
	// Term and Vote are durable, and so is the log up to Index, which is the last entry of this term or 0 if there is
	// none. Within a term, a vote does not change and entries of that term are not deleted.
	Term  uint64  `json:"term"`
	Vote  raft.ID `json:"vote"`
	Index uint64  `json:"index"`
}

// storageState is what other servers remember about a server's storage: its watermark and its last committed entry.
type storageState struct {
	watermark
	// Commit is the commitIndex, CommitTerm the term of that entry, and CommitSum its checksum; 0
	// if only a snapshot has the entry.
	Commit     uint64 `json:"commit"`
	CommitTerm uint64 `json:"commitTerm"`
	CommitSum  uint32 `json:"commitSum"`
	// loaded is set if the watermark was reported to an earlier incarnation of this server.
	loaded bool
}

// covers reports whether a server can get from the previously reported state, earlier, to the state t without losing
// data.
func (t *storageState) covers(earlier *storageState) bool {
	// Either vote may have been forgotten by a recovery. It is enough then that the server cannot vote again.
	sameVote := earlier.Vote == raft.None || earlier.Vote == t.Vote ||
		t.Vote == raft.Abstained || earlier.Vote == raft.Abstained && t.Vote != raft.None
	return t.Term > earlier.Term || t.Term == earlier.Term && sameVote && t.Index >= earlier.Index
}

// position is the term and index of a log's last entry.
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

// end returns the end of the sender's log, which is an estimate if the sender is an older program.
func (t *storageReport) end() position {
	if t.Log == nil {
		return position{t.Mine.Term, t.Mine.Index}
	}
	return position{t.Log.LastTerm, t.Log.LastIndex}
}

// storageReport is the message that Traces encodes.
type storageReport struct {
	Cluster uint64       `json:"cluster"`
	Mine    storageState `json:"mine"`
	// Log is nil in the reports of older programs. Phase and Lost describe the sender's recovery.
	Log   *logState `json:"log,omitempty"`
	Phase Phase     `json:"phase,omitempty"`
	Lost  bool      `json:"lost,omitempty"`
	// Proposal and Digest are those of the sender's Bootstrap, while it waits to bootstrap. Proposals has the proposals
	// of all initial voters, if this incarnation of the sender has bootstrapped the cluster.
	Proposal  uint64   `json:"proposal,omitempty"`
	Digest    uint64   `json:"digest,omitempty"`
	Proposals []uint64 `json:"proposals,omitempty"`
	// Yours is the state that the receiver last reported to the sender, or nil.
	Yours *storageState `json:"yours,omitempty"`
	// Loaded replaces Yours if that state was reported to an earlier incarnation of the sender.
	Loaded *storageState `json:"loaded,omitempty"`
	// Apart is set if sender and receiver have committed different entries.
	Apart bool `json:"apart,omitempty"`
	// Protocol is the sender's protocol version: see protocol.go.
	Protocol int `json:"protocol,omitempty"`
}

// Traces returns this server's storage report, with its watermarks, for another server's TakeTraces. Send it to each
// server that connects, before any frame of this node. Otherwise a server whose storage was rolled back could vote, and
// the higher term would hide its loss. With raft.None, Traces returns the report to send to all connected servers
// periodically, and soon after an EventRecovery.
func (n *Node) Traces(to raft.ID) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	stored, commit, durable := n.saving.stored, n.core.View().CommitIndex, n.core.Status().DurableIndex
	t := storageReport{Cluster: n.cluster, Apart: n.diverged(to), Protocol: n.protocol, Mine: storageState{
		watermark: watermark{Term: stored.Term, Vote: stored.Vote},
		Commit:    commit, CommitTerm: n.termAt(commit), CommitSum: n.entryChecksum(commit),
	}}
	if n.termAt(durable) == stored.Term {
		t.Mine.Index = durable
	}
	if told := n.reported[to]; told != nil && told.loaded {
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

// TakeTraces handles the storage report (Traces) of a connected server. It returns an error if the report is malformed.
func (n *Node) TakeTraces(from raft.ID, text string) error {
	var t storageReport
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
		if told := n.reportedBy(from); t.Mine.covers(told) {
			*told = t.Mine
		}
		if now := n.now(); now-n.recovery.savedAt >= watermarkPause {
			n.saveWatermarks(now)
		}
		if (t.Apart || n.contradicts(&t.Mine)) && !n.diverged(from) {
			n.setForeign(func(m map[raft.ID]uint64) { m[from] = n.cluster })
		}
	}, func(error) {})
	return nil
}

// lossShownBy describes the loss of data that another server's report proves for this server's storage, or returns "".
func (n *Node) lossShownBy(t *storageReport) string {
	switch {
	case n.recovery.Phase == PhaseBootstrap, n.cluster != 0 && t.Cluster != 0 && t.Cluster != n.cluster:
	case t.Yours != nil && !n.ownState().covers(t.Yours), t.Loaded != nil && !n.ownState().covers(t.Loaded):
		return "the storage is older than what this server has told the others"
	case n.cfg.Cluster == 0 && n.core.View().Term == 0 && t.Log != nil &&
		(slices.Contains(t.Log.Voters, n.cfg.ID) || slices.Contains(t.Log.Outgoing, n.cfg.ID)):
		return "the storage is empty, but this server is a voter" // a new one becomes a voter after it has stored a term
	}
	return ""
}

// ownState returns the storageState of this server's memory, which is never behind its storage.
func (n *Node) ownState() *storageState {
	v := n.core.View()
	t := &storageState{watermark: watermark{Term: v.Term, Vote: v.Vote}}
	if n.termAt(v.LastIndex) == v.Term {
		t.Index = v.LastIndex
	}
	return t
}

// reportedBy returns the state that another server has reported. The caller may update it.
func (n *Node) reportedBy(id raft.ID) *storageState {
	t := n.reported[id]
	if t == nil {
		if len(n.reported) >= maxReported {
			clear(n.reported)
		}
		t = &storageState{}
		n.reported[id] = t
	}
	return t
}

// noteStored raises a peer's watermark from one of the peer's Raft replies, without waiting for its next storage
// report.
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
	told := n.reportedBy(m.From)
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

// entryChecksum returns the checksum of an entry, 0 if only a snapshot has the entry.
func (n *Node) entryChecksum(index uint64) uint32 {
	es := n.core.Entries(index, index)
	if index == 0 || len(es) == 0 {
		return 0
	}
	return crc32.Update(uint32(es[0].Kind), crc32.IEEETable, es[0].Data)
}

// contradicts reports whether another server's last committed entry differs from this server's entry at that index.
// Unless storage has lost data, two entries with the same index and term are equal, and so are two committed entries
// with the same index.
func (n *Node) contradicts(its *storageState) bool {
	term, known := n.core.Term(its.Commit)
	switch {
	case !known || its.Commit == 0:
		return false
	case term != its.CommitTerm:
		return its.Commit <= n.core.View().CommitIndex
	}
	sum := n.entryChecksum(its.Commit)
	return sum != 0 && its.CommitSum != 0 && sum != its.CommitSum
}

// diverged reports whether a server of this cluster has committed different entries than this server.
func (n *Node) diverged(id raft.ID) bool { return n.cluster != 0 && n.foreign[id] == n.cluster }

// wouldLose reports whether a message could help to elect a server that lacks an entry which a connected voter has
// committed. Such a message is a vote request or, if this server is the candidate, a vote. Unless storage has lost
// data, no majority would vote for that server anyway. A recovering server protects the entries that it may have lost
// in the same way, and drops all messages until it knows which entries those are.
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
	for id, t := range n.reported {
		if n.peers[id] && n.core.Configuration().IsVoter(id) && !n.diverged(id) &&
			(term < t.CommitTerm || term == t.CommitTerm && index < t.Commit) {
			return true
		}
	}
	return false
}
