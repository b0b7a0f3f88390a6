package recovery

import (
	"math"
	"slices"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/lineage"
)

// member is a server of cluster 7 that has been in service for the given time, an hour after its start.
func member(id raft.ID, serving time.Duration) (*Rivals, Self) {
	r := &Rivals{History: &History{}, Outage: 5 * time.Second}
	if serving > 0 {
		r.NoteService(time.Hour, serving)
	}
	return r, Self{Now: time.Hour, ID: id, Cluster: 7, Members: &three, HasLeader: serving > 0,
		Shares: func(raft.ID) bool { return false }}
}

func reportOf(r *Rivals) *Report {
	return &Report{Cluster: 7, Successor: r.History.Successor, Outlived: r.History.Outlived}
}

// successors returns the reports of histories that began a minute ago.
func successors(t *testing.T) map[string]*Report {
	first := raft.Bootstrap(1)
	core := newCore(t, raft.Stored{HardState: first.HardState, Entries: first.Entries})
	core.Recover(0, true, nil)
	core.AcceptLoss(0)
	var forced History
	forced.add(commit{Term: core.View().Term + 1, Index: 2, Before: first.HardState.Term})
	forced.Grow(time.Minute)
	return map[string]*Report{
		"restore":       {Cluster: 8, Origin: Origin{Ancestry: []lineage.Branch{{Parent: 7}}, Age: time.Minute}},
		"accepted loss": {Cluster: 7, Origin: forced.Origin},
	}
}

func TestOnlyAHistoryThatHadAnOutageIsReplaced(t *testing.T) {
	for name, successor := range successors(t) {
		for serving, stops := range map[time.Duration]bool{0: true, time.Second: true, 2 * time.Minute: false} {
			witness, self := member(1, serving)
			witness.Meet(self, Rival{ID: 3, Report: successor})
			if witness.Meet(self, Rival{ID: 4, Report: successor, HoldsPlace: true}); witness.Superseded() {
				t.Errorf("%s: a spare has stopped a member", name)
			}
			witness.Meet(self, Rival{ID: 3, Report: successor, HoldsPlace: true})
			other, self := member(2, serving)
			if other.Learn(self, 1, reportOf(witness)); witness.Superseded() != stops || other.Superseded() != stops {
				t.Errorf("%s, in service for %v: %+v, %+v", name, serving, witness.History, other.History)
			}
		}
	}
}

func TestMemberThatWasCutOffReturnsToAQuorumThatKeptServing(t *testing.T) {
	for name, successor := range successors(t) {
		cutOff, one := member(1, 0)
		serving, two := member(2, 2*time.Minute)
		cutOff.Meet(one, Rival{ID: 3, Report: successor, HoldsPlace: true})
		serving.Learn(two, 1, reportOf(cutOff))
		if cutOff.Learn(one, 2, reportOf(serving)); cutOff.Superseded() || serving.Superseded() {
			t.Errorf("%s: %+v, %+v", name, cutOff.History, serving.History)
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
	if h.Trim(4); len(h.Commits) != 1 {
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
		Origin:   Origin{ancestry, commits, math.MaxInt64},
		Outlived: slices.Repeat([]uint64{id}, maxOutlived), Admitted: at, Serving: math.MaxInt64,
		Rivals: slices.Repeat([]uint32{math.MaxUint32}, maxRivals), Incarnation: math.MaxUint32,
		Twins: slices.Repeat([]Twin{{99, math.MaxUint32}}, maxTwins),
	}
	if size := len(r.Encode()); size > 4<<10 {
		t.Errorf("%d bytes", size)
	}
}
