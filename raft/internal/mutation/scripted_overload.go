package main

// scripted_overload.go: the mutants of the checks that protect a slow state machine.

const (
	logged = "node/internal/proposal/logged.go"
	shed   = "node/shed.go"
)

var overloadMutants = []script{
	{"node.TestBurstIsRefusedAtOnceAndLeavesNoBacklog", []patch{
		{"no command is refused", shed, "case commands > 1 &&", "case false &&"},
	}},
	{"node.TestOverloadByRareSlowCommandsIsRefused", []patch{
		{"only the latest calls count", shed, "return max(recent, busy)", "return max(recent, 0*busy)"},
	}},
	{"node.TestOneLongApplyCausesNoRefusal", []patch{
		{"the longest call counts", shed, "(sum - longest - second)", "sum"},
	}},
	{"node.TestSlowLeaderGetsEachCommandOnce", []patch{
		{"a committed command is sent again", logged, "p.executed = index", ""},
	}},
	{"node.TestLeaderThatCommitsSlowlyGetsEachCommandOnce", []patch{
		{"an appended command is sent again", logged, "p.at = now", ""},
	}},
}
