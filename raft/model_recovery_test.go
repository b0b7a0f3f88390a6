package raft

import (
	"slices"
	"testing"

	"tabraft/raft/testkit/tier"
)

// model_recovery_test.go: models in which one disk loses its vote and any suffix of its log. Reports are delivered
// instantly, because a recovering server cannot tell whether a report was delayed. Messages that explorer.dead pruned
// before the loss stay pruned, even if the loss would give them an effect.

// recoveryModels are explored in every test run.
var recoveryModels = []*model{
	{name: "loss", cfg: plainRaft, voters: 3, maxTerm: 3, elected: true, sync: true,
		limits: limits{inTimeout: 1, inLose: 1, inHelp: 1}, covers: "recoveries,elections"},
	{name: "loss during elections", cfg: plainRaft, voters: 3, maxTerm: 2, sync: true,
		limits: limits{inTimeout: 2, inLose: 1, inHelp: 1}, covers: "recoveries,elections"},
	{name: "loss at one of two", cfg: plainRaft, voters: 2, maxTerm: 4, elected: true, sync: true,
		limits: limits{inTimeout: 2, inPropose: 1, inLose: 1}, covers: "recoveries,candidates in catch-up"},
	{name: "loss and a restart under suspicion", cfg: plainRaft, voters: 3, maxTerm: 3, elected: true, sync: true,
		listed: []ID{1, 2, 3}, assumeRollback: true,
		limits: limits{inTimeout: 1, inCrash: 1, inLose: 1}, covers: "recoveries,candidates in catch-up"},
}

func TestModelRecovery(t *testing.T) {
	tier.Once(t)
	for _, m := range recoveryModels {
		t.Run(m.name, func(t *testing.T) { exploreAll(t, m, maxStates) })
	}
}

func TestModelRecoveryAfterGrowthFromOneServer(t *testing.T) {
	tier.Long(t)
	exploreAll(t, &model{cfg: plainRaft, voters: 1, maxTerm: 3, elected: true, sync: true,
		targets: []uint32{allServers},
		limits:  limits{inTimeout: 1, inReconfigure: 1, inLose: 1, inHelp: 1},
		covers:  "recoveries,sole voters in catch-up"}, maxStates)
}

// ofRecovery is like ofServer, but tries the inputs for data losses and reports.
func (x *explorer) ofRecovery(
	st *modelState, s *modelServer, may func(inputKind) bool, try func(inputKind, int) bool,
) bool {
	ok := true
	if may(inLose) && x.majoritiesNeedSeveralServers(st) {
		for kept := range len(s.disk.Entries) + 1 {
			ok = ok && try(inLose, kept)
		}
	}
	for _, number := range st.servers {
		switch from := x.servers[number]; {
		case from == s:
		case s.core.recovery.phase.silent():
			ok = ok && try(inSurvey, int(from.report))
		case s.core.role == Leader && from.suspect && may(inHelp):
			ok = ok && try(inHelp, int(from.report))
		}
	}
	return ok
}

// majoritiesNeedSeveralServers reports whether the last committed configuration needs more than one server for each
// majority.
func (x *explorer) majoritiesNeedSeveralServers(st *modelState) bool {
	h := &x.histories[st.history].modelHistory
	for index := h.committed(); ; index-- {
		if content, _ := h.commitAt(index); x.contents[content].Kind == EntryConfiguration {
			conf, _ := DecodeConfiguration(x.contents[content].Data)
			return len(conf.Voters) > 1 && len(conf.Outgoing) != 1
		}
	}
}

// lose restarts a server after its disk has lost the vote and all entries after the index kept.
func (x *explorer) lose(s *modelServer, kept int) {
	d := Stored{Entries: slices.Clip(s.disk.Entries[:kept])}
	if kept > 0 {
		d.HardState = HardState{Term: d.Entries[kept-1].Term, Commit: min(s.disk.HardState.Commit, uint64(kept))}
	}
	s.disk, s.saving, s.suspect, s.lost = d, nil, true, true
	x.start(s)
}

func (x *explorer) reportNumber(r Report) uint32 {
	e := encoder{to: &x.renamings[0]}
	e.report(&r)
	n, known := x.reportOf[string(e.b)]
	if !known {
		n = uint32(len(x.reports))
		x.reports, x.reportOf[string(e.b)] = append(x.reports, r), n
	}
	return n
}
