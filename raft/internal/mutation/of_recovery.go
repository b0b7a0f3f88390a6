package main

var recoveryMutants = []mutant{
	{name: "a forgotten vote is given again", rule: "recovery.go: Abstain",
		old: "c.votedFor = Abstained\n", new: ""},
	{name: "a remembered vote is replaced", rule: "recovery.go: Abstain",
		old: "c.votedFor == None && c.currentTerm > 0", new: "c.currentTerm > 0"},
	{name: "it abstains in its old term", rule: "recovery.go: Abstain",
		old: "min(term, maxTerm)", new: "min(term, c.currentTerm)"},
	{name: "the leader keeps the lost acknowledgements", rule: "recovery.go: Forget",
		old: "p.match = 0\n", new: ""},
}
