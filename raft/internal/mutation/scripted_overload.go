package main

// scripted_overload.go: the mutants of the checks that protect a slow state machine.

const (
	applyCost = "node/apply_cost.go"
	logged    = "node/internal/proposal/logged.go"
	shed      = "node/shed.go"
)

var overloadMutants = []script{
	{"node.TestBurstIsRefusedAtOnceAndLeavesNoBacklog", []patch{
		{"no command is refused", shed, "case commands > 1 &&", "case false &&"},
	}},
	{"node.TestOverloadByRareSlowCommandsIsRefused", []patch{
		{"only the latest calls count", applyCost, "(rests[:count]), busy)", "(rests[:count]), 0*busy)"},
	}},
	{"node.TestOverloadWithRareCostlyCommands", []patch{
		{"only the median pair counts", applyCost, "[:max(1, len(pairs)-1)]", "[(len(pairs)-1)/2:][:1]"},
	}},
	{"node.TestOneLongApplyCausesNoRefusal", []patch{
		{"the longest call counts", applyCost, "sum += min(d, limit)", "sum += d + 0*limit"},
	}},
	{"node.TestSlowLeaderGetsEachCommandOnce", []patch{
		{"a committed command is sent again", logged, "p.executed = index", ""},
	}},
	{"node.TestLeaderThatCommitsSlowlyGetsEachCommandOnce", []patch{
		{"an appended command is sent again", logged, "p.at = now", ""},
	}},
}
