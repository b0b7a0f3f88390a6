package node

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"time"

	"tabraft/raft"
)

// recovery.go: recovers a server whose storage has lost data, or may have. Such a server has forgotten votes and
// acknowledgments that others rely on, so it must not simply resume (compare Viewstamped Replication Revisited, 4.3,
// and Protocol-Aware Recovery, FAST 2018). It recovers in two phases, and starts over after a restart.
//
// Survey. The server ignores Raft messages and does not campaign. It collects the other servers' storage reports until
// it has an upper bound for everything that it may have promised, which is the case if either holds:
//
//   - It has heard from every voter of the most up-to-date log. Every candidate that it voted for has stored the term,
//     and every entry that it helped to commit is also on an intact server, unless a majority has lost data.
//   - A leader has committed an entry since the survey began, and so without this server. That leader has all committed
//     entries, and a candidate that still holds a forgotten vote can no longer win.
//
// Reports from a majority are not enough, because a server outside it could still count a forgotten vote.
//
// Catch-up. The server enters the highest term that it has heard of, and abstains in that term. It follows the leader
// and counts toward commits. In elections it acts as if it had the survey's most up-to-date log, until it has stored
// such a log itself.

// Recovery is what a server stores, besides Raft's state, to notice and survive a loss of storage.
type Recovery struct {
	// Suspect is the reason why the storage may have lost data, and Lost the reason why it certainly has. While either
	// is set, the server recovers.
	Suspect string `json:"suspect"`
	Lost    string `json:"lost"`
	// Watermarks has the watermarks of the other voters, encoded by the node.
	Watermarks string `json:"watermarks"`
}

// RecoveryStorage is a Storage that keeps a Recovery. With any other Storage, a restart makes a server forget that it
// was recovering, and the other servers' watermarks.
type RecoveryStorage interface {
	// LoadRecovery returns the last Recovery that was saved. The storage sets Suspect or Lost if it has found damage.
	LoadRecovery() Recovery
	// SaveRecovery returns at once. The Recovery becomes durable soon, and no later than the next Save, which fails
	// if that is impossible.
	SaveRecovery(Recovery)
}

// Phase is a server's stage in bootstrapping or in recovering from storage loss. It limits how the server votes.
type Phase uint8

const (
	// PhaseNormal: nothing keeps the server from voting.
	PhaseNormal Phase = iota
	// PhaseBootstrap: the storage is empty. The server waits for the other initial voters, or for an existing cluster.
	PhaseBootstrap
	// PhaseSurvey: the storage may have lost data. The server neither votes nor counts toward a quorum.
	PhaseSurvey
	// PhaseMajorityLost: as PhaseSurvey, but a majority of the voters has lost storage. Only AcceptLoss ends it.
	PhaseMajorityLost
	// PhaseCatchUp: the server counts toward a quorum, but votes only for a candidate that has every entry which this
	// server may have lost.
	PhaseCatchUp
)

// silent reports whether a server in this phase ignores Raft messages.
func (p Phase) silent() bool { return p != PhaseNormal && p != PhaseCatchUp }

// RecoveryStatus says how far a server has recovered. Its slices must not be changed.
type RecoveryStatus struct {
	Phase Phase
	// Reason is what happened to the storage.
	Reason string
	// Waiting lists the servers whose reports this server still needs. Mismatched lists the waited-for servers that
	// would bootstrap with a different first save.
	Waiting, Mismatched []raft.ID
}

// watermarkPause is the shortest time between two saves of the watermarks. They are also saved when a voter
// disconnects.
const watermarkPause = 2 * time.Second

// recovery is the progress of a recovery. Only the event loop uses it.
type recovery struct {
	RecoveryStatus
	stored  Recovery
	savedAt time.Duration
	// heard has the latest storage report of each server, during a silent phase.
	heard map[raft.ID]*storageReport
	// leaders has the last log position of each leader, from its first report as a leader during the survey.
	leaders map[raft.ID]position
	// floor is the end of the most up-to-date log that the survey found, and holder the server that has it.
	floor  position
	holder raft.ID
	// accepted is set by AcceptLoss.
	accepted bool
	// silent has the other servers whose last storage report named a silent phase.
	silent map[raft.ID]bool
	bootstrapState
}

// initRecovery loads the Recovery, and enters the phase that the state of the storage requires.
func (n *Node) initRecovery() error {
	r := &n.recovery
	r.heard, r.leaders, r.silent = map[raft.ID]*storageReport{}, map[raft.ID]position{}, map[raft.ID]bool{}
	if s, ok := n.cfg.Storage.(RecoveryStorage); ok {
		r.stored = s.LoadRecovery()
	} else if n.cfg.Repair {
		return errors.New("Config.Repair needs a RecoveryStorage")
	}
	var marks map[raft.ID]watermark
	if json.Unmarshal([]byte(r.stored.Watermarks), &marks) == nil { // otherwise there are none
		for id, mark := range marks {
			n.reported[id] = &storageState{watermark: mark, loaded: true}
		}
	}
	if n.cluster == 0 && n.cfg.Bootstrap != nil {
		if !canBootstrap {
			return errors.New("Config.Bootstrap is not available in browsers")
		}
		return n.beginBootstrap()
	}
	if r.stored.Suspect != "" || r.stored.Lost != "" {
		n.beginSurvey()
	}
	return nil
}

func (n *Node) saveRecovery() {
	if s, ok := n.cfg.Storage.(RecoveryStorage); ok {
		s.SaveRecovery(n.recovery.stored)
	}
}

// saveWatermarks stores the other voters' watermarks if they have changed.
func (n *Node) saveWatermarks(now time.Duration) {
	marks := map[raft.ID]watermark{}
	for id, t := range n.reported {
		if n.core.Configuration().IsVoter(id) {
			marks[id] = t.watermark
		}
	}
	if text := encodeJSON(marks); len(marks) > 0 && text != n.recovery.stored.Watermarks {
		n.recovery.stored.Watermarks, n.recovery.savedAt = text, now
		n.saveRecovery()
	}
}

// setRecovery changes the RecoveryStatus, and tells the observer.
func (n *Node) setRecovery(phase Phase, waiting, mismatched []raft.ID) {
	r := &n.recovery
	reason := r.stored.Lost
	if reason == "" {
		reason = r.stored.Suspect
	}
	if phase != r.Phase || reason != r.Reason ||
		!slices.Equal(waiting, r.Waiting) || !slices.Equal(mismatched, r.Mismatched) {
		r.RecoveryStatus = RecoveryStatus{phase, reason, waiting, mismatched}
		n.emit(Event{Kind: EventRecovery})
	}
}

// noteLoss is called when another server has shown that this server's storage has lost data. If that server has
// restarted since it learned the watermark, the whole cluster may have restarted, and might lack a quorum to admit a
// replacement. In that case this server recovers even without Config.Repair.
func (n *Node) noteLoss(reason string, restarted bool) {
	r := &n.recovery
	switch _, remembers := n.cfg.Storage.(RecoveryStorage); {
	case !n.cfg.Repair && !(restarted && remembers):
		n.end(ErrWentBack)
	case r.stored.Lost == "":
		r.stored.Lost = reason
		n.saveRecovery()
		if !r.Phase.silent() {
			n.core.Abstain(n.now(), 0)
			n.beginSurvey()
		}
	}
}

func (n *Node) beginSurvey() {
	clear(n.recovery.leaders)
	n.setRecovery(PhaseSurvey, nil, nil)
}

// AcceptLoss lets a recovering server resume as soon as it hears from a majority of the voters, itself included.
// Acknowledged commands that none of them has are lost. Use it when a cluster cannot recover because the servers that
// it waits for are gone for good. It does nothing on a server that is not recovering.
func (n *Node) AcceptLoss() {
	n.call(func() { n.recovery.accepted = n.recovery.Phase.silent() }, func(error) {})
}

// noteRecovering records the part of another server's storage report that recovery needs.
func (n *Node) noteRecovering(from raft.ID, t *storageReport) {
	r, v := &n.recovery, n.core.View()
	if r.Phase == PhaseCatchUp && from == r.holder && v.Leader == raft.None && t.end().before(r.floor) {
		n.beginSurvey() // the entries were not durable, and perhaps no log has them any more
	}
	if r.Phase.silent() && (len(r.heard) < maxReported || r.heard[from] != nil) {
		r.heard[from] = t
		if t.Log != nil && t.Log.Leads && r.leaders[from].Term != t.Log.Term {
			r.leaders[from] = t.end()
		}
	}
	if delete(r.silent, from); t.Phase == PhaseNormal || t.Cluster != n.cluster || n.diverged(from) {
		return
	}
	if t.Phase.silent() && len(r.silent) < maxReported {
		r.silent[from] = true
	}
	for _, p := range n.core.Status().Progress {
		if p.ID == from && (t.end().Index < p.Match || t.end().Term < n.termAt(p.Match)) {
			n.core.Forget(from)
		}
	}
	if conf := n.core.Configuration(); t.Phase.silent() && v.Role == raft.Leader && v.CommitIndex == v.LastIndex {
		// The survey needs a newly committed entry, so we propose the same configuration again. If that is not possible
		// now, the next storage report retries.
		_, _ = n.core.Reconfigure(conf.Voters, conf.Learners)
	}
}

// advanceRecovery ends the present phase if it can.
func (n *Node) advanceRecovery(now time.Duration) {
	r := &n.recovery
	switch r.Phase {
	case PhaseBootstrap:
		if canBootstrap {
			n.advanceBootstrap()
		}
	case PhaseSurvey, PhaseMajorityLost:
		if n.cluster != 0 {
			n.survey(now)
		}
	case PhaseCatchUp:
		st := n.core.Status()
		durable := position{n.termAt(st.DurableIndex), st.DurableIndex}
		if st.Leader != raft.None && n.saving.stored.Term == st.Term && n.saving.stored.Vote == st.Vote &&
			!durable.before(r.floor) {
			r.stored.Suspect, r.stored.Lost = "", ""
			n.saveRecovery()
			n.setRecovery(PhaseNormal, nil, nil)
		}
	}
}

// survey starts the catch-up phase if the storage reports so far bound everything that this server may have promised.
func (n *Node) survey(now time.Duration) {
	r := &n.recovery
	all := map[raft.ID]*storageReport{n.cfg.ID: {Log: n.logState(), Lost: r.stored.Lost != ""}}
	for id, t := range r.heard {
		if t.Cluster == n.cluster && !n.diverged(id) {
			all[id] = t
		}
	}
	var conf raft.Configuration // of the most up-to-date log that has one
	var confEnd, floor position
	term, holder, committed := uint64(0), n.cfg.ID, false
	for _, id := range slices.Sorted(maps.Keys(all)) {
		t := all[id]
		if floor.before(t.end()) {
			floor, holder = t.end(), id
		}
		if t.Log == nil {
			// The leader is an older program, which would never resend the entries that this server has lost. So we
			// force a new term.
			term = max(term, t.Mine.Term+1)
			continue
		}
		term = max(term, t.Log.Term)
		if confEnd.before(t.end()) {
			conf, confEnd = raft.Configuration{Voters: t.Log.Voters, Outgoing: t.Log.Outgoing}, t.end()
		}
		if first, led := r.leaders[id]; led && t.Mine.CommitTerm == first.Term && t.Mine.Commit > first.Index {
			committed = true
		}
	}
	waiting := slices.DeleteFunc(slices.Clone(conf.Members()), func(id raft.ID) bool { return all[id] != nil })
	switch {
	case committed, r.accepted && conf.HasQuorum(func(id raft.ID) bool { return all[id] != nil }):
	case conf.HasQuorum(func(id raft.ID) bool { return all[id] != nil && all[id].Lost }):
		n.setRecovery(PhaseMajorityLost, waiting, nil)
		return
	case len(waiting) > 0 || len(conf.Voters) == 0:
		n.setRecovery(PhaseSurvey, waiting, nil)
		return
	}
	n.core.Abstain(now, term)
	clear(r.heard)
	r.floor, r.holder, r.accepted = floor, holder, false
	n.setRecovery(PhaseCatchUp, nil, nil)
}

// coreDeadline returns the time of the core's next Tick. A server in a silent phase is not ticked, so it does not
// campaign.
func (n *Node) coreDeadline() time.Duration {
	if n.recovery.Phase.silent() {
		return never
	}
	return n.core.NextDeadline()
}

// silentServers returns the connected servers that do not count for a majority, this one included.
func (n *Node) silentServers() (ids []raft.ID) {
	if n.recovery.Phase.silent() {
		ids = append(ids, n.cfg.ID)
	}
	for id := range n.recovery.silent {
		if n.peers[id] {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}
