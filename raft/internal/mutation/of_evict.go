package main

var evictMutants = []mutant{
	{name: "entries evicted before they are applied", rule: "evict.go: Evict",
		old: "index = min(index, c.lastApplied, c.saves.durableIndex)", new: "index = min(index, c.log.lastIndex())"},
	{name: "entries evicted that a snapshot's save needs", rule: "evict.go: Evict",
		old: "&& c.saves.snapshot == nil {", new: "{"},
	{name: "snapshot sent although the entries after it are evicted",
		rule: "evict.go: a follower waits for a new snapshot",
		old:  "return p.next <= c.log.base && c.SnapshotIndex() < c.log.base", new: "return false"},
}
