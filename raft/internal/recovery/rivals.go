package recovery

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/raft/lineage"
)

// rivals.go: collects the facts for lineage.Meet about servers with another history, and records its verdicts.

const (
	// maxRivals limits the rivals that a server tracks, and maxOverruled the successors that a History remembers.
	maxRivals    = 16
	maxOverruled = 8
	// forgetAfter is how long a refused server is remembered after its last attempt to connect.
	forgetAfter = 5 * time.Second
)

// ErrOutvoted says why a server has stopped although no successor is recorded.
var ErrOutvoted = errors.New("they hold the places of a quorum of this server's voters")

// Rival is a server with another history, in this cluster or in another one.
type Rival struct {
	ID     raft.ID
	Report *Report
	// Meet sets Verdict, and Descends if the rival's history is a successor of this one.
	Verdict  lineage.Verdict
	Descends bool
	// HoldsPlace is set if the rival answers where this server looks for its id.
	HoldsPlace bool
	// Address is set if the transport has refused the rival. Otherwise the rival is connected.
	Address string
	history uint64
	metAt   time.Duration
}

// Successor describes the history that has replaced a server's own.
type Successor struct {
	ID uint64 `json:"id"`
	// Place is the member whose place it holds.
	Place raft.ID `json:"place"`
}

// Self is the state of the server that decides.
type Self struct {
	Now     time.Duration
	ID      raft.ID
	Cluster uint64
	Members *raft.Configuration
	// Shares reports whether a server with this server's history is connected under an id.
	Shares func(raft.ID) bool
}

// lacks reports whether no server of this history is present in a member's place.
func (s Self) lacks(id raft.ID) bool { return s.Members.IsMember(id) && id != s.ID && !s.Shares(id) }

// Rivals is a server's knowledge of other histories.
type Rivals struct {
	History *History
	// Outage is the time without a leader after which a history counts as out of service.
	Outage time.Duration
	All    []Rival

	// While inService is set, this history has had no outage between the times since and servedAt.
	inService       bool
	since, servedAt time.Duration
	// alone is set if this server has begun to serve without hearing from any other, at the time aloneAt. bootstrapped
	// is set if it has started a new cluster then.
	alone, bootstrapped bool
	aloneAt             time.Duration
	// outvoted is set once another history has held a quorum of the voters' places. It is not stored, because this
	// server cannot serve in that case anyway, and the cause may be a wrong list of addresses.
	outvoted bool
}

// NoteService records that this history has a leader, and has been in service for at least the given time.
func (r *Rivals) NoteService(now, long time.Duration) {
	r.since = now - max(long, r.Serving(now))
	r.inService, r.servedAt = true, now
}

// Serving returns for how long this history has been in service.
func (r *Rivals) Serving(now time.Duration) time.Duration {
	if !r.inService || now-r.servedAt > r.Outage {
		return 0
	}
	return now - r.since
}

// NoteAlone records that this server has ended a bootstrap or a survey as the only voter.
func (r *Rivals) NoteAlone(now time.Duration, bootstrapped bool) {
	r.alone, r.aloneAt, r.bootstrapped = true, now, bootstrapped
}

// Superseded reports whether this server must not serve.
func (r *Rivals) Superseded() bool { return r.outvoted || r.History.Successor != nil }

// Meet decides about a rival, and reports whether the rival, its service or the verdict is new.
func (r *Rivals) Meet(self Self, rival Rival) (changed bool) {
	i := slices.IndexFunc(r.All, func(known Rival) bool {
		return known.ID == rival.ID && known.Report.Incarnation == rival.Report.Incarnation
	})
	if changed = i < 0; changed {
		r.All = append(r.All[max(0, len(r.All)+1-maxRivals):], Rival{})
		i = len(r.All) - 1
	}
	was, other := r.All[i], rival.Report.record(rival.Report.Cluster, self.Cluster)
	rival.HoldsPlace, rival.history, rival.metAt = rival.HoldsPlace || was.HoldsPlace, other.ID, self.Now
	r.All[i] = rival
	holds := func(id raft.ID) bool {
		return self.lacks(id) && slices.ContainsFunc(r.All, func(x Rival) bool {
			return x.ID == id && x.HoldsPlace && x.Report.hasHistory() && x.history == other.ID
		})
	}
	m := lineage.Meeting{
		Own: r.History.record(self.Cluster, rival.Report.Cluster), Other: other, HoldsPlace: holds(rival.ID),
		HoldsQuorum: self.Members.HasQuorum(holds), Usurps: r.usurps(self, rival.Report),
		Kept: slices.Contains(r.History.Overruled, other.ID),
	}
	if rival.Report.HasLeader() {
		m.OtherServes, m.OtherVoters = true, len(rival.Report.Log.Voters)
	}
	verdict := lineage.Meet(m)
	switch {
	case verdict != lineage.Stop:
	case m.Replaced() || m.Usurps:
		r.History.Successor = cmp.Or(r.History.Successor, &Successor{other.ID, rival.ID})
	default:
		r.outvoted = true
	}
	r.All[i].Verdict, r.All[i].Descends = verdict, other.Succeeds(m.Own)
	return changed || verdict != was.Verdict || rival.Report.HasLeader() != was.Report.HasLeader()
}

func (r *Rivals) usurps(self Self, other *Report) bool {
	related := other.Cluster == self.Cluster
	return r.alone && (related || r.bootstrapped && len(r.History.Ancestry) == 0) && other.hasVoter(self.ID) &&
		len(self.Members.Voters) == 1 && self.Now-r.aloneAt < other.Serving+r.Outage
}

// overrule records that this history stays in service despite a successor.
func (r *Rivals) overrule(successor uint64) {
	h := r.History
	if !slices.Contains(h.Overruled, successor) {
		h.Overruled = append(h.Overruled[max(0, len(h.Overruled)+1-maxOverruled):], successor)
	}
	if h.Successor != nil && h.Successor.ID == successor {
		h.Successor = nil
	}
}

// Keep puts a superseded server back into service, because a person has chosen its history.
func (r *Rivals) Keep() {
	if s := r.History.Successor; s != nil {
		r.overrule(s.ID)
		r.alone = false
	}
}

// Learn takes over what a server of this history knows. A successor that a member has met also stops this server,
// unless a person has overruled it, or this server sees that it no longer holds its place.
func (r *Rivals) Learn(self Self, from raft.ID, report *Report) {
	if len(r.History.Ancestry) == 0 {
		r.History.Ancestry = report.Ancestry
	}
	if report.record(self.Cluster, self.Cluster).ID != r.History.record(self.Cluster, self.Cluster).ID {
		return // one of the two has not reached a branch yet
	}
	if report.HasLeader() {
		r.NoteService(self.Now, report.Serving)
	}
	for _, id := range report.Overruled {
		r.overrule(id)
	}
	s := report.Successor
	if s != nil && self.Members.IsMember(from) && self.lacks(s.Place) && !slices.Contains(r.History.Overruled, s.ID) {
		r.History.Successor = cmp.Or(r.History.Successor, s)
	}
}

// Forget drops a connected rival whose connection has ended.
func (r *Rivals) Forget(id raft.ID) {
	r.All = slices.DeleteFunc(r.All, func(x Rival) bool { return x.ID == id && x.Address == "" })
}

// Expire drops the refused rivals that no longer try to connect, and reports whether there were any.
func (r *Rivals) Expire(now time.Duration) bool {
	before := len(r.All)
	r.All = slices.DeleteFunc(r.All, func(x Rival) bool { return x.Address != "" && now-x.metAt > forgetAfter })
	return len(r.All) < before
}
