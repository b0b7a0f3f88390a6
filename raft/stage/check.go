package stage

import (
	"bytes"
	"errors"
	"fmt"
	"hash/fnv"

	"tabraft/raft"
)

// check.go: the invariants that are checked after every input: the five properties of Figure 3, that reads are not
// stale, and that the core acknowledges nothing before it is on disk.

// rule is a safety property.
type rule struct {
	name string
	// text is the rule in one sentence, in the paper's words if the paper has it.
	text string
}

// Indexes into rules. The world stops when a rule is violated.
const (
	ruleElection = iota
	ruleAppendOnly
	ruleMatching
	ruleComplete
	ruleMachine
	ruleReads
	ruleLinear
	ruleCore // a bug in package raft, or in this one
)

// rules are the properties of Figure 3 of the paper, the guarantees for clients from section 8, and the core's
// contract.
var rules = [...]rule{
	{"Election Safety", "At most one leader can be elected in a given term."},
	{"Leader Append-Only", "A leader never overwrites or deletes entries in its log; it only appends new entries."},
	{"Log Matching", "If two logs contain an entry with the same index and term, then the logs are identical in " +
		"all entries up through the given index."},
	{"Leader Completeness", "If a log entry is committed in a given term, then that entry will be present in the " +
		"logs of the leaders for all higher-numbered terms."},
	{"State Machine Safety", "If a server has applied a log entry at a given index, no other server will ever " +
		"apply a different log entry for the same index."},
	{"Fresh reads", "A read sees every write that was committed before the read began."},
	{"Linearizable", "Each operation appears to take effect at one instant between its request and its reply."},
	{"The core's contract", "Nothing is acknowledged before it is durable."},
}

// Broken is a safety violation: the name of the property, and a description of how it was violated.
type Broken struct {
	Rule, Text string
	server     raft.ID // the server that broke the rule
}

func (b *Broken) Error() string { return b.Rule + ": " + b.Text }

// fail reports a violation by panicking with a *Broken, which guard recovers.
func (w *World) fail(rule int, h *host, format string, args ...any) {
	panic(&Broken{rules[rule].name, fmt.Sprintf(format, args...), h.id})
}

// committedEntry is a committed entry, with the lowest term in which a leader has committed it. state is a hash of the
// log up to this entry, and stands in for the state machine's state.
type committedEntry struct {
	raft.Entry
	committedIn uint64
	state       []byte
	isSkipped   bool // it is a retry that the state machine recognizes
	eventRef
}

// entryID is an entry's index and term. By the Log Matching Property they identify the entry and all entries before it.
type entryID struct{ index, term uint64 }

type voteKey struct {
	voter raft.ID
	term  uint64
}

// serverEvent is a server's id, with the event in which it won an election or was voted for.
type serverEvent struct {
	raft.ID
	eventRef
}

// election is a server's victory in a term, and the last entry of its log at that moment.
type election struct {
	serverEvent
	last entryID
}

// discard is the first command that a server deleted when it truncated its log.
type discard struct {
	server  raft.ID
	command string
}

// history records the cluster's past, for checks that span servers and time.
type history struct {
	leaders   map[uint64]election     // by term
	votes     map[voteKey]serverEvent // the candidate that got a server's vote in a term
	entries   map[entryID]raft.Entry  // every entry ever in a log
	prevTerms map[entryID]uint64      // the term of each entry's predecessor
	commits   []committedEntry        // every committed entry
	// These fields serve the goal conditions of lessons.
	written        bool // a write has been confirmed to a client
	leaderCrashes  int  // how often the leader of the newest term was stopped
	lastDiscard    discard
	lastRefusal    string              // describes the last vote that was refused
	received       map[voteKey]raft.ID // the votes that have reached their candidate
	refusals       map[refusal]bool
	snapshotSender raft.ID // of the last snapshot that a server installed
}

func newHistory() history {
	return history{leaders: map[uint64]election{}, votes: map[voteKey]serverEvent{},
		entries:   map[entryID]raft.Entry{},
		prevTerms: map[entryID]uint64{}, refusals: map[refusal]bool{}, received: map[voteKey]raft.ID{}}
}

// lastLedTerm returns the newest term that has had a leader, or 0.
func (w *World) lastLedTerm() (newest uint64) {
	for term := range w.leaders {
		newest = max(newest, term)
	}
	return newest
}

// committed returns the index of the last entry that any server has committed.
func (w *World) committed() uint64 { return uint64(len(w.commits)) }

// addCommit records that the leader of a term has committed e.
func (w *World) addCommit(e raft.Entry, term uint64) {
	h := fnv.New64a()
	if n := len(w.commits); n > 0 {
		h.Write(w.commits[n-1].state)
	}
	fmt.Fprintf(h, "%d %d %s", e.Index, e.Kind, e.Data)
	isSkipped := !w.bugs[runTwice] && w.isDuplicateWrite(e)
	w.commits = append(w.commits, committedEntry{e, term, h.Sum(nil), isSkipped, w.mark(`"commitIndex"`)})
}

// diskHasEntry reports whether a disk holds an entry, in its log or in its snapshot.
func (w *World) diskHasEntry(d *raft.Stored, e raft.Entry) bool {
	if d.Snapshot != nil && e.Index <= d.Snapshot.Index {
		return e.Index <= w.committed() && w.commits[e.Index-1].Term == e.Term
	}
	i := int(e.Index) - 1 - int(lastOf(d)) + len(d.Entries)
	return i < len(d.Entries) && d.Entries[i].Term == e.Term
}

// observe checks a server after an input.
func (w *World) observe(h *host) {
	c, was := h.core, h.seen
	c.CheckInvariants()
	h.seen.View, h.seen.conf, h.seen.log = c.View(), *c.Configuration(), logOf(c)
	is := &h.seen
	w.countCommitted(h)
	switch {
	case is.Term < was.Term:
		w.fail(ruleCore, h, "S%d goes back from term %d to %d", h.id, was.Term, is.Term)
	case is.Term == was.Term && was.Vote != raft.None && is.Vote != was.Vote:
		w.fail(ruleCore, h, "S%d changes its vote in term %d from S%d to S%d", h.id, is.Term, was.Vote, is.Vote)
	case is.CommitIndex < was.CommitIndex:
		w.fail(ruleCore, h, "S%d goes back from commitIndex %d to %d", h.id, was.CommitIndex, is.CommitIndex)
	}
	w.checkLog(h, &was)
	if is.Role == raft.Leader {
		w.checkLeader(h)
	}
	if is.CommitIndex > was.CommitIndex {
		w.checkCommit(h, &was)
	}
}

// checkLog checks Leader Append-Only and Log Matching.
func (w *World) checkLog(h *host, was *checkedState) {
	log, old := &h.seen.log, &was.log
	for i := log.lastCommonIndex(old) + 1; i <= old.last(); i++ {
		if e := old.at(i); e.Kind == raft.EntryCommand {
			w.lastDiscard = discard{h.id, string(e.Data)}
			break
		}
	}
	if was.Role == raft.Leader && h.seen.Role == raft.Leader && was.Term == h.seen.Term &&
		log.lastCommonIndex(old) < old.last() {
		w.fail(ruleAppendOnly, h, "S%d leads in term %d and deletes from its own log", h.id, was.Term)
	}
	for i := log.last(); i > log.base; i-- {
		e := *log.at(i)
		if old.term(i) == e.Term {
			break
		}
		p, prev := entryID{e.Index, e.Term}, log.term(e.Index-1)
		if known, ok := w.entries[p]; !ok {
			w.entries[p], w.prevTerms[p] = e, prev
		} else if !sameEntry(known, e) || w.prevTerms[p] != prev {
			w.fail(ruleMatching, h, "S%d has another entry %d of term %d, or another one before it, than was "+
				"seen before", h.id, e.Index, e.Term)
		}
	}
	if s := h.core.Snapshot(); s != nil && s.Index > old.base && (s.Index > w.committed() ||
		w.commits[s.Index-1].Term != s.Term) {
		w.fail(ruleMachine, h, "S%d has a snapshot of entry %d of term %d, which is not committed", h.id,
			s.Index, s.Term)
	}
}

// checkLeader checks Election Safety and Leader Completeness.
func (w *World) checkLeader(h *host) {
	term := h.seen.Term
	leads := serverEvent{h.id, w.mark(`"role":"leader"`)}
	if first, known := w.leaders[term]; known {
		if first.ID != h.id {
			w.proof = []eventRef{first.eventRef, leads.eventRef}
			w.fail(ruleElection, h, "S%d and S%d both lead in term %d%s", first.ID, h.id, term, w.votedTwice(term))
		}
		return
	}
	log := &h.seen.log
	w.leaders[term] = election{leads, entryID{log.last(), log.term(log.last())}}
	for _, f := range w.commits {
		if f.committedIn < term && f.Index > log.base && log.term(f.Index) != f.Term {
			w.proof = []eventRef{f.eventRef, leads.eventRef}
			w.fail(ruleComplete, h, "S%d leads in term %d without entry %d of term %d, which was committed in "+
				"term %d. It will replace it in every log",
				h.id, term, f.Index, f.Term, f.committedIn)
		}
	}
}

// checkLaterLeaders checks Leader Completeness for an entry that h has just committed. A leader that has not heard of
// its successors can still commit.
func (w *World) checkLaterLeaders(h *host, f committedEntry) {
	for term := w.lastLedTerm(); term > f.committedIn; term-- {
		if later, hasLeader := w.leaders[term]; hasLeader && !w.precedes(entryID{f.Index, f.Term}, later.last) {
			w.proof = []eventRef{later.eventRef, f.eventRef}
			w.fail(ruleComplete, h, "S%d commits entry %d of term %d in term %d, but S%d was elected in term %d "+
				"without it", h.id, f.Index, f.Term, f.committedIn, later.ID, term)
		}
	}
}

// precedes reports whether an entry is in the log that ends with last.
func (w *World) precedes(e, last entryID) bool {
	for last.index > e.index {
		last = entryID{last.index - 1, w.prevTerms[last]}
	}
	return last == e
}

// checkCommit checks State Machine Safety, and that a committed entry is on the disks of a quorum.
func (w *World) checkCommit(h *host, was *checkedState) {
	log := &h.seen.log
	for i := max(was.CommitIndex, log.base) + 1; i <= h.seen.CommitIndex; i++ {
		e := *log.at(i)
		if i <= w.committed() {
			f := &w.commits[i-1]
			if !sameEntry(e, f.Entry) {
				w.proof = []eventRef{f.eventRef, w.mark(`"commitIndex"`)}
				w.fail(ruleMachine, h, "S%d applies entry %d of term %d, where others have applied that of term "+
					"%d", h.id, i, e.Term, f.Term)
			}
			if h.seen.Term < f.committedIn { // an old leader commits after a later one
				f.committedIn, f.eventRef = h.seen.Term, w.mark(`"commitIndex"`)
				w.checkLaterLeaders(h, *f)
			}
			continue
		}
		if was.Role != raft.Leader && h.seen.Role != raft.Leader {
			w.fail(ruleCore, h, "S%d commits entry %d, which no leader did", h.id, i)
		}
		w.addCommit(e, h.seen.Term)
		w.checkLaterLeaders(h, w.commits[i-1])
		if i == h.seen.CommitIndex && !w.hasLostRule && !(w.onQuorumOfDisks(was.conf.Voters, e) &&
			w.onQuorumOfDisks(was.conf.Outgoing, e)) {
			w.fail(ruleCore, h, "S%d commits entry %d of term %d, which is not on the disks of a quorum of %s",
				h.id, i, e.Term, &was.conf)
		}
	}
}

// onQuorumOfDisks reports whether a majority of these servers have an entry on disk. It does not rely on the core's own
// count, which is under test.
func (w *World) onQuorumOfDisks(ids []raft.ID, e raft.Entry) bool {
	have := 0
	for _, id := range ids {
		if h := w.host(id); h != nil && w.diskHasEntry(&h.disk, e) {
			have++
		}
	}
	return len(ids) == 0 || 2*have > len(ids)
}

func sameEntry(a, b raft.Entry) bool {
	return a.Index == b.Index && a.Term == b.Term && a.Kind == b.Kind && bytes.Equal(a.Data, b.Data)
}

// apply simulates the state machine applying an entry.
func (w *World) apply(h *host, e raft.Entry) {
	if e.Index <= min(h.counted, h.seen.applied) {
		return // with the bug commitByCounting, the entry has already been applied
	}
	h.seen.applied++
	if e.Index != h.seen.applied {
		w.fail(ruleCore, h, "S%d applies entry %d when %d is due", h.id, e.Index, h.seen.applied)
	}
	if e.Index > w.committed() || !sameEntry(e, w.commits[e.Index-1].Entry) {
		w.fail(ruleMachine, h, "S%d applies entry %d of term %d, which is not committed", h.id, e.Index, e.Term)
	}
	w.answerWrites(h, e)
}

func (w *World) checkRestored(h *host, s *raft.Snapshot) {
	if s.Index <= h.seen.applied || s.Index > w.committed() || !bytes.Equal(s.Data[:8], w.commits[s.Index-1].state) {
		w.fail(ruleMachine, h, "S%d is given a snapshot of %d that is not the state, after it applied %d", h.id,
			s.Index, h.seen.applied)
	}
}

// checkWritten checks a disk after a save. The parameter named "was" holds the disk's content before the save.
func (w *World) checkWritten(h *host, s *raft.Save, was *raft.Stored) {
	for _, old := range was.Entries {
		// A server that does not know the committing leader's term may still accept a different
		// entry from an earlier leader.
		if i := old.Index; i <= w.committed() && w.commits[i-1].Term == old.Term && !w.diskHasEntry(&h.disk, old) &&
			s.HardState.Term >= w.commits[i-1].committedIn {
			w.fail(ruleMachine, h, "S%d deletes the committed entry %d", h.id, i)
		}
	}
	if was.Snapshot != nil && (h.disk.Snapshot == nil || h.disk.Snapshot.Index < was.Snapshot.Index) {
		w.fail(ruleCore, h, "S%d: save %d goes back behind the snapshot of %d", h.id, s.Seq, was.Snapshot.Index)
	}
}

func (w *World) checkSave(h *host, s *raft.Save) {
	last := h.lastSave
	switch {
	case s.Seq != last.Seq+1:
		w.fail(ruleCore, h, "S%d: save %d follows save %d", h.id, s.Seq, last.Seq)
	case s.HardState.Term < last.HardState.Term || s.HardState.Commit < last.HardState.Commit:
		w.fail(ruleCore, h, "S%d: save %d goes back from %+v to %+v", h.id, s.Seq, last.HardState, s.HardState)
	case s.HardState.Term == last.HardState.Term && last.HardState.Vote != raft.None &&
		s.HardState.Vote != last.HardState.Vote:
		w.fail(ruleCore, h, "S%d: save %d changes the vote in term %d", h.id, s.Seq, s.HardState.Term)
	}
}

// checkDurable checks that the term, vote and entries that a message acknowledges are on the sender's disk.
func (w *World) checkDurable(h *host, m raft.Message) {
	if m.From != h.id {
		w.fail(ruleCore, h, "S%d sends as S%d", h.id, m.From)
	}
	disk := h.disk.HardState
	if m.Type == raft.RequestPreVote || m.Type == raft.RequestPreVoteReply || m.Type == raft.ReadIndex {
		return
	}
	if disk.Term < m.Term {
		w.fail(ruleCore, h, "S%d sends %s of term %d, its disk knows term %d", h.id, m.Type, m.Term, disk.Term)
	}
	switch {
	case m.Type == raft.RequestVote:
		w.checkVote(h, m.Term, h.id)
	case m.Type == raft.RequestVoteReply && m.Reject:
		w.noteRefusedVote(h, &m)
	case m.Type == raft.AppendEntriesReply && m.Reject:
		w.refusals[refusal{h.id, m.To, w.rejectionIn(&m).cause}] = true
	case m.Type == raft.RequestVoteReply:
		w.checkVote(h, m.Term, m.To)
	case (m.Type == raft.AppendEntries || m.Type == raft.InstallSnapshot || m.Type == raft.TimeoutNow) &&
		w.leaders[m.Term].ID != h.id:
		w.fail(ruleCore, h, "S%d sends %s of term %d, which it does not lead", h.id, m.Type, m.Term)
	case m.Type == raft.AppendEntriesReply && !m.Reject && disk.Term == m.Term:
		if lastOf(&h.disk) < m.LogIndex {
			w.fail(ruleCore, h, "S%d acknowledges entry %d, its disk ends at %d", h.id, m.LogIndex, lastOf(&h.disk))
		}
		if l := w.host(m.To); l != nil && l.core != nil && l.seen.Role == raft.Leader && l.seen.Term == m.Term &&
			m.LogIndex > l.seen.log.base && !w.hasLostRule &&
			!w.diskHasEntry(&h.disk, *l.seen.log.at(m.LogIndex)) {
			w.fail(ruleCore, h, "S%d acknowledges entry %d, its disk has another one than the leader", h.id, m.LogIndex)
		}
	}
}

// checkVote checks a message that reveals h's vote: the vote must be on disk, and be h's only one in that term.
func (w *World) checkVote(h *host, term uint64, candidate raft.ID) {
	if disk := h.disk.HardState; disk.Term == term && disk.Vote != candidate {
		w.fail(ruleCore, h, "S%d tells of its vote for S%d in term %d, its disk says S%d", h.id, candidate, term,
			disk.Vote)
	}
	key := voteKey{h.id, term}
	vote := serverEvent{candidate, w.mark(`"type":"RequestVote"`)}
	before, again := w.votes[key]
	if again && before.ID != candidate {
		if !w.hasLostRule {
			w.fail(ruleElection, h, "S%d votes for S%d and for S%d in term %d", h.id, before.ID, candidate, term)
		}
		w.doubleVotes = append(w.doubleVotes, secondVote{key, before, vote})
		return
	}
	w.votes[key] = vote
}

// guard runs f and returns the violation that it caused, or nil.
func guard(f func()) (broken *Broken) {
	defer func() {
		switch r := recover().(type) {
		case nil:
		case *Broken:
			broken = r
		case error:
			invariant := (*raft.InvariantError)(nil)
			if !errors.As(r, &invariant) {
				panic(r)
			}
			broken = &Broken{Rule: rules[ruleCore].name, Text: invariant.What}
		default:
			panic(r)
		}
	}()
	f()
	return nil
}
