package main

// scripted_overload.go: the mutants of the checks that protect an overloaded server.

const (
	applyCost = "node/internal/capacity/cost.go"
	logged    = "node/internal/proposal/logged.go"
	pipeline  = "node/internal/capacity/pipeline.go"
	submit    = "node/internal/proposal/submit.go"
	ticket    = "node/internal/proposal/ticket.go"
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
	{"node.TestOverloadKeepsHalfOfTheBestRateAtAnyBottleneck", []patch{
		{"a slow pipeline refuses nothing", pipeline, "if a.at < p.congestedUntil &&", "if false &&"},
		{"congestion ends although commands queue", pipeline, "hasQueued && now <", "hasQueued && false && now <"},
	}},
	{"node.TestLongLatencyIsNotTakenForOverload", []patch{
		{"a longer latency counts as a queue", pipeline, "if a.alone || p.latency", "if p.latency"},
	}},
	{"node.TestPendingCommandsAreLimitedByBytes", []patch{
		{"pending bytes without limit", pipeline, "case p.pending+a.Bytes > MaxPendingBytes:", "case false:"},
	}},
	{"node.TestUnsentCommandIsDroppedWhenItsCallerLeaves", []patch{
		{"an abandoned command is sent", ticket, "t.state.Or(left)", "t.state.Load()"},
	}},
	{"node.TestErrorSaysWhetherACommandCanStillBeApplied", []patch{
		{"a command is sent without its ticket", submit, "case !p.Ticket.claim():", "case false:"},
	}},
	{"node/internal/proposal.TestCommandIsUnsentUntilALeaderMayHaveIt", []patch{
		{"a failed transmission counts", submit, "t.commandOf(q).releaseIfUnsent()", ""},
	}},
	{"node/internal/proposal.TestOutcomesAreCorrectUnderRandomFaults", []patch{
		{"a refusal hides an earlier copy", ticket, " && p.sent == 0", ""},
	}},
	{"node.TestSlowLeaderGetsEachCommandOnce", []patch{
		{"a committed command is sent again", logged, "p.executed = index", ""},
	}},
	{"node.TestLeaderThatCommitsSlowlyGetsEachCommandOnce", []patch{
		{"an appended command is sent again", logged, "p.at = now", ""},
	}},
}
