package recovery

import (
	"math"
	"slices"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/lineage"
)

// member is a server of cluster 7, an hour after its start. The given servers are connected, and share its history.
func member(id raft.ID, connected ...raft.ID) (*Rivals, Self) {
	return &Rivals{History: &History{}, Outage: 5 * time.Second}, Self{Now: time.Hour, ID: id, Cluster: 7,
		Members: &three, Shares: func(id raft.ID) bool { return slices.Contains(connected, id) }}
}

// serving returns the log of a server that follows a leader.
func serving(voters ...raft.ID) *Log { return &Log{LastIndex: 9, Voters: voters, Follows: true} }

func reportOf(r *Rivals) *Report {
	return &Report{Cluster: 7, Log: &Log{}, Successor: r.History.Successor, Overruled: r.History.Overruled}
}

// successors returns the reports of successors that serve.
func successors(t *testing.T) map[string]*Report {
	first := raft.Bootstrap(1)
	core := newCore(t, raft.Stored{HardState: first.HardState, Entries: first.Entries})
	core.Recover(0, true, nil)
	core.AcceptLoss(0)
	var forced History
	forced.add(commit{Term: core.View().Term + 1, Index: 2, Before: first.HardState.Term})
	return map[string]*Report{
		"restore":       {Cluster: 8, Origin: Origin{Ancestry: []lineage.Branch{{Parent: 7}}}, Log: serving(3, 4)},
		"accepted loss": {Cluster: 7, Origin: forced.Origin, Log: serving(1, 2, 3)},
	}
}

func TestSuccessorCountsOnlyWhileItServes(t *testing.T) {
	for name, change := range map[string]func(*Rival){
		"":                   func(*Rival) {},
		"at another address": func(r *Rival) { r.HoldsPlace = false },
		"under a new id":     func(r *Rival) { r.ID = 4 },
		"beside the member":  func(r *Rival) { r.ID = 2 },
		"without a leader":   func(r *Rival) { r.Report.Log.Follows = false },
		"with one voter":     func(r *Rival) { r.Report.Log = serving(3) },
		"without a log":      func(r *Rival) { r.Report.Log.LastIndex = 0 },
		"that was replaced":  func(r *Rival) { r.Report.Successor = &Successor{} },
		"of another history": func(r *Rival) { r.Report.Origin = Origin{} },
	} {
		for kind, report := range successors(t) {
			r, self := member(1, 2)
			r.NoteService(self.Now, time.Hour)
			rival := Rival{ID: 3, Report: report, HoldsPlace: true}
			change(&rival)
			r.Meet(self, rival)
			if r.Superseded() != (name == "") {
				t.Errorf("%s %s: stops: %t", kind, name, r.Superseded())
			}
			r.Meet(self, Rival{ID: 3, Report: successors(t)[kind], HoldsPlace: true})
			if r.History.Successor == nil {
				t.Errorf("%s %s: it does not count once it serves", kind, name)
			}
		}
	}
}

func TestRestoreReplacesBranchesAfterItsBackup(t *testing.T) {
	r, self := member(1)
	r.History.Origin = successors(t)["accepted loss"].Origin
	r.Meet(self, Rival{ID: 3, Report: successors(t)["restore"], HoldsPlace: true})
	if !r.Superseded() {
		t.Error("it keeps serving")
	}
}

func TestOutvotedServerStopsOnlyUntilItsNextStart(t *testing.T) {
	drill := successors(t)["restore"]
	drill.Log.Follows = false
	r, self := member(1)
	r.Meet(self, Rival{ID: 2, Report: &Report{Cluster: 9, Log: &Log{LastIndex: 1}}, HoldsPlace: true})
	r.Meet(self, Rival{ID: 3, Report: drill, HoldsPlace: true})
	if r.Superseded() {
		t.Error("two different histories count as a quorum")
	}
	r.Meet(self, Rival{ID: 3, Report: drill}) // it also dials this server
	r.Meet(self, Rival{ID: 2, Report: drill, HoldsPlace: true})
	if !r.Superseded() || r.History.Successor != nil {
		t.Errorf("%+v, %+v", r, r.History)
	}
}

func TestMembersPassOnASuccessor(t *testing.T) {
	for name, c := range map[string]struct {
		from, place, connected raft.ID
		own                    History
	}{
		"":                              {from: 2, place: 3},
		"from a non-member":             {from: 4, place: 3},
		"in a removed server's place":   {from: 2, place: 4},
		"in this server's place":        {from: 2, place: 1},
		"after the member has returned": {from: 2, place: 3, connected: 3},
		"that was overruled":            {from: 2, place: 3, own: History{Overruled: []uint64{8}}},
		"of an earlier branch":          {from: 2, place: 3, own: History{Origin: successors(t)["accepted loss"].Origin}},
	} {
		r, self := member(1, c.connected)
		r.History = &c.own
		r.Learn(self, c.from, &Report{Cluster: 7, Log: &Log{}, Successor: &Successor{8, c.place}})
		if r.Superseded() != (name == "") {
			t.Errorf("a successor %s: stops: %t", name, r.Superseded())
		}
	}
}

func TestChoiceToKeepAHistoryLastsAndSpreads(t *testing.T) {
	rival := Rival{ID: 3, Report: successors(t)["restore"], HoldsPlace: true}
	chosen, one := member(1)
	other, two := member(2)
	chosen.Meet(one, rival)
	other.Meet(two, rival)
	chosen.Keep()
	chosen.Meet(one, rival)
	other.Learn(two, 1, reportOf(chosen))
	if chosen.Superseded() || other.Superseded() {
		t.Errorf("%+v, %+v", chosen.History, other.History)
	}
}

func TestNewMemberLearnsTheAncestryAndTheTimeInService(t *testing.T) {
	r, self := member(1)
	report := successors(t)["restore"]
	report.Serving = time.Minute
	r.Learn(self, 2, report)
	if len(r.History.Ancestry) != 1 || r.Serving(self.Now) != time.Minute ||
		r.Serving(self.Now+2*r.Outage) != 0 {
		t.Errorf("%+v, %+v", r, r.History)
	}
}

func TestServerThatBeganAloneYieldsToItsRunningCluster(t *testing.T) {
	for name, change := range map[string]func(*Rivals, *Self, *Report){
		"":                             func(*Rivals, *Self, *Report) {},
		"was only restarted":           func(r *Rivals, _ *Self, _ *Report) { r.alone = false },
		"is a copy of another cluster": func(r *Rivals, _ *Self, _ *Report) { r.bootstrapped = false },
		"was restored":                 func(r *Rivals, _ *Self, _ *Report) { r.History.Ancestry = []lineage.Branch{{}} },
		"has grown":                    func(_ *Rivals, self *Self, _ *Report) { self.Members = &three },
		"is no voter there":            func(_ *Rivals, _ *Self, other *Report) { other.Log = serving(2, 3) },
		"began first":                  func(_ *Rivals, _ *Self, other *Report) { other.Serving = time.Second },
	} {
		r, self := member(1)
		self.Members = &raft.Configuration{Voters: []raft.ID{1}}
		r.NoteAlone(self.Now-time.Minute, true)
		rival := Rival{ID: 2, Report: &Report{Cluster: 8, Log: serving(1, 2, 3), Serving: time.Hour}}
		change(r, &self, rival.Report)
		r.Meet(self, rival)
		if (r.History.Successor != nil) != (name == "") {
			t.Errorf("a server that %s: %+v", name, r.History)
		}
		r.Keep()
		r.Meet(self, rival)
		if r.Superseded() {
			t.Errorf("a server that %s cannot be kept", name)
		}
	}
}

func TestCommandBeyondAForcedRecoveryIsNotOverwritten(t *testing.T) {
	first := raft.BootstrapCluster(three.Voters...)
	for kind, kept := range map[raft.EntryKind]bool{raft.EntryCommand: true, raft.EntryNoop: false} {
		entries := append(slices.Clip(first.Entries), raft.Entry{Index: 2, Term: 2, Kind: kind})
		core := newCore(t, raft.Stored{HardState: raft.HardState{Term: 2, Commit: 1}, Entries: entries})
		if new(History).Contradicts(core, successors(t)["accepted loss"]) != kept {
			t.Errorf("an entry of kind %v is kept: %t", kind, !kept)
		}
	}
}

func TestHistoryHasNoCommitBeyondTheLog(t *testing.T) {
	var h History
	h.Adopt(&Report{Commits: []commit{{Term: 2, Index: 2}, {Term: 3, Index: 5}, {Term: 4, Index: 9}}}, 8)
	if len(h.Commits) != 2 {
		t.Errorf("adopted: %+v", h.Commits)
	}
	h.Trim(4)
	if len(h.Commits) != 1 {
		t.Errorf("after a restart: %+v", h.Commits)
	}
}

// Package tlsnet of every version refuses a report of more than 4 KiB.
func TestReportWithFullListsFitsARecord(t *testing.T) {
	const term, index, id = 99_999, 999_999_999_999, math.MaxUint64
	commits := slices.Repeat([]commit{{term, index, term, math.MaxUint32}}, maxCommits)
	durable := Durable{Watermark{term, id, index}, index, term, math.MaxUint32}
	at := raft.Position{Term: term, Index: index}
	ids := slices.Repeat([]raft.ID{99}, 5)
	ancestry := slices.Repeat([]lineage.Branch{{Parent: id, At: at}}, lineage.MaxAncestry)
	r := Report{
		Cluster: id, Mine: durable, Yours: &durable, Log: &Log{term, term, index, ids, ids, true, false, true},
		Proposals: slices.Repeat([]uint64{id}, 7), Commits: commits, Removed: ids, Protocol: 2, Applied: index,
		Origin:    Origin{Ancestry: ancestry, Branches: commits}, // Initial is shorter, and excludes Ancestry
		Overruled: slices.Repeat([]uint64{id}, maxOverruled), Admitted: at, Serving: math.MaxInt64,
		Rivals: slices.Repeat([]uint32{math.MaxUint32}, maxRivals), Incarnation: math.MaxUint32,
		Twins:  slices.Repeat([]Twin{{99, math.MaxUint32}}, maxTwins),
		JoinID: math.MaxUint32, Dismissals: slices.Repeat([]Dismissal{{math.MaxUint32, index}}, maxDismissals),
	}
	if size := len(r.Encode()); size > 4<<10 {
		t.Errorf("%d bytes", size)
	}
}
