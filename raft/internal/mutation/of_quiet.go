package main

var quietMutants = []mutant{
	{name: "a quiet follower times out between two heartbeats", rule: "doc.go: SetQuiet",
		old: "c.electionDeadline += c.quiet.slack", new: ""},
	{name: "a quiet follower that wakes keeps its long timeout", rule: "doc.go: SetQuiet",
		old: "if c.role == Follower {", new: "if false {"},
	{name: "a quiet leader that wakes waits for its rare heartbeat", rule: "doc.go: SetQuiet",
		old: "c.heartbeatDeadline = min(c.heartbeatDeadline, c.now)", new: ""},
	{name: "a quiet period counts as silence", rule: "doc.go: SetQuiet",
		old: "max(heard, min(heard+c.quiet.slack, c.quiet.until))", new: "heard"},
	{name: "a quiet period excuses later silence", rule: "doc.go: SetQuiet",
		old: "min(heard+c.quiet.slack, c.quiet.until)", new: "heard+c.quiet.slack"},
}
