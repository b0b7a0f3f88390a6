package main

var evictMutants = []mutant{
	{name: "entries evicted before they are applied", rule: "evict.go: Evict",
		old: "index = min(index, c.lastApplied, c.saves.durableIndex)", new: "index = min(index, c.log.lastIndex())"},
	{name: "entries evicted that a snapshot's save needs", rule: "evict.go: Evict",
		old: "&& c.saves.snapshot == nil {", new: "{"},
	{name: "snapshot sent although the entries after it are evicted",
		rule: "evict.go: a follower waits for a new snapshot",
		old:  "return p.next <= base && c.SnapshotIndex() < base", new: "return false && base > 0"},
	{name: "withheld entries sent to a new learner", rule: "evict.go: Withhold",
		old: "return max(c.log.base, c.withheld)", new: "return c.log.base"},
	{name: "entries withheld from a voter", rule: "evict.go: Withhold",
		old: "if isEmpty && !c.Configuration().IsVoter(p.id) {", new: "if isEmpty {"},
	{name: "snapshot abandoned when more entries are withheld", rule: "evict.go: Withhold",
		old: "isEmpty := p.next == 1 && p.snapshot == nil", new: "isEmpty := p.next == 1"},
}
