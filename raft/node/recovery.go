package node

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"time"

	"tabraft/raft"
)

// recovery.go: brings back a server whose storage has lost something, or may have. Such a server has forgotten votes
// and acknowledgements that others rely on, so it must not simply go on (compare Viewstamped Replication Revisited,
// 4.3, and Protocol-Aware Recovery, FAST 2018). It recovers in two phases, and begins again after a restart.
//
// Survey. The server takes no Raft message and does not campaign. It collects the traces of the others until it has
// an upper bound for all that it may have promised. It has one in either of two cases:
//
//   - It has heard every voter of the most up-to-date log. Every candidate that it voted for has stored the term, and
//     every entry that it helped to commit is also on a server that has lost nothing, unless a majority has.
//   - A leader has committed an entry that is newer than the survey, and so without this server. That leader has all
//     committed entries, and a candidate that still holds a forgotten vote can no longer win.
//
// A majority of answers would not do: a server that was not heard could still count a forgotten vote.
//
// Catch-up. The server enters the highest term that it has heard of, and abstains in it. It follows the leader and
// counts for commits. In elections it acts as if it had the most up-to-date log of the survey, until it has stored
// such a log itself.

// Recovery is what a server stores, besides Raft's state, to notice and survive a loss of storage.
type Recovery struct {
	// Suspect and Lost are the reasons why the storage may have lost something, or certainly has. While one is not
	// empty, the server recovers.
	Suspect string `json:"suspect"`
	Lost    string `json:"lost"`
	// Watermarks is what the other voters have stored, encoded by the node.
	Watermarks string `json:"watermarks"`
}

// RecoveryStorage is a Storage that keeps a Recovery. With any other Storage, a server forgets at each restart
// that it was recovering, and what the others have stored.
type RecoveryStorage interface {
	// LoadRecovery returns the last Recovery that was saved. The storage sets Suspect or Lost if it has found damage.
	LoadRecovery() Recovery
	// SaveRecovery returns at once. The Recovery becomes durable soon, and no later than the next Save, which fails
	// if that is impossible.
	SaveRecovery(Recovery)
}

// Phase says why a server is not a full voter at the moment.
type Phase uint8

const (
	// PhaseNormal: nothing keeps the server from voting.
	PhaseNormal Phase = iota
	// PhaseBootstrap: the storage is empty. The server waits for the other founders, or for an existing cluster.
	PhaseBootstrap
	// PhaseSurvey: the storage may have lost something. The server neither votes nor counts for a majority.
	PhaseSurvey
	// PhaseMajorityLost: as PhaseSurvey, but a majority of the voters has lost storage. Only AcceptLoss ends it.
	PhaseMajorityLost
	// PhaseCatchUp: the server counts, but votes only for a log that has all that it may have lost.
	PhaseCatchUp
)

// silent reports whether a server in this phase takes no Raft messages.
func (p Phase) silent() bool { return p != PhaseNormal && p != PhaseCatchUp }

// RecoveryStatus says how far a server has recovered. Its slices must not be changed.
type RecoveryStatus struct {
	Phase Phase
	// Reason is what happened to the storage.
	Reason string
	// Waiting has the servers that this one waits for. Mismatched has those of them that want to bootstrap with
	// another first save.
	Waiting, Mismatched []raft.ID
}

// watermarkPause is the shortest time between two saves of the watermarks. They are also saved when a voter
// disconnects.
const watermarkPause = 2 * time.Second

// recovery belongs to the loop.
type recovery struct {
	RecoveryStatus
	stored  Recovery
	savedAt time.Duration
	// heard has the latest traces of each server, while the phase is silent.
	heard map[raft.ID]*traces
	// leaders has the end of each leader's log when the survey first heard it lead.
	leaders map[raft.ID]position
	// floor is the most up-to-date log of the survey, that of the server holder.
	floor  position
	holder raft.ID
	// accepted is set by AcceptLoss.
	accepted bool
	// silent has the other servers that last said that they are in a silent phase.
	silent map[raft.ID]bool
	founding
}

// initRecovery loads the Recovery, and begins the phase that the storage calls for.
func (n *Node) initRecovery() error {
	r := &n.recovery
	r.heard, r.leaders, r.silent = map[raft.ID]*traces{}, map[raft.ID]position{}, map[raft.ID]bool{}
	if s, ok := n.cfg.Storage.(RecoveryStorage); ok {
		r.stored = s.LoadRecovery()
	} else if n.cfg.Repair {
		return errors.New("Config.Repair needs a RecoveryStorage")
	}
	var marks map[raft.ID]watermark
	if json.Unmarshal([]byte(r.stored.Watermarks), &marks) == nil { // otherwise there are none
		for id, mark := range marks {
			n.told[id] = &trace{watermark: mark, loaded: true}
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

// saveWatermarks stores what the other voters have told, if it has changed.
func (n *Node) saveWatermarks(now time.Duration) {
	marks := map[raft.ID]watermark{}
	for id, t := range n.told {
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

// noteLoss is called when another server has shown that this one's storage has lost something. If that server
// has restarted since, the whole cluster may have, and might have no majority that could let a new server in. So this
// one recovers then, even without Config.Repair.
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

// AcceptLoss lets a server that recovers go on as soon as it hears a majority of the voters, itself included.
// Acknowledged commands that none of them has are lost. It is for a cluster that cannot recover, because the
// servers that it waits for are gone for good. It does nothing on a server that does not recover at the moment.
func (n *Node) AcceptLoss() {
	n.call(func() { n.recovery.accepted = n.recovery.Phase.silent() }, func(error) {})
}

// noteRecovering takes the part of another server's traces that recovery needs.
func (n *Node) noteRecovering(from raft.ID, t *traces) {
	r, v := &n.recovery, n.core.View()
	if r.Phase == PhaseCatchUp && from == r.holder && v.Leader == raft.None && t.end().before(r.floor) {
		n.beginSurvey() // the entries were not durable, and perhaps no log has them any more
	}
	if r.Phase.silent() && (len(r.heard) < maxTold || r.heard[from] != nil) {
		r.heard[from] = t
		if t.Log != nil && t.Log.Leads && r.leaders[from].Term != t.Log.Term {
			r.leaders[from] = t.end()
		}
	}
	if delete(r.silent, from); t.Phase == PhaseNormal || t.Cluster != n.cluster || n.apart(from) {
		return
	}
	if t.Phase.silent() && len(r.silent) < maxTold {
		r.silent[from] = true
	}
	for _, p := range n.core.Status().Progress {
		if p.ID == from && (t.end().Index < p.Match || t.end().Term < n.termAt(p.Match)) {
			n.core.Forget(from)
		}
	}
	if conf := n.core.Configuration(); t.Phase.silent() && v.Role == raft.Leader && v.CommitIndex == v.LastIndex {
		// The survey needs a new entry. If the configuration cannot be repeated now, the next traces try again.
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

// survey begins the catch-up if the traces so far bound all that this server may have promised.
func (n *Node) survey(now time.Duration) {
	r := &n.recovery
	all := map[raft.ID]*traces{n.cfg.ID: {Log: n.logState(), Lost: r.stored.Lost != ""}}
	for id, t := range r.heard {
		if t.Cluster == n.cluster && !n.apart(id) {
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
			// An older program. As the leader it would never send again what this server has lost, so its term ends.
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

// coreDeadline returns when the core is to be ticked. A silent server does not campaign.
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
