package main

var graceMutants = []mutant{
	{name: "a follower has no grace period", rule: "doc.go: SetGrace",
		old: "c.silence(c.leaderContact) < c.grace.period", new: "false"},
	{name: "the grace period outlasts the leader's connection", rule: "doc.go: SetGrace",
		old: "c.leader != None && ", new: ""},
	{name: "the grace period outlasts another server's pre-vote", rule: "doc.go: SetGrace",
		old: "c.grace.endedAt <= c.leaderContact", new: "true"},
	{name: "a leader has no grace period", rule: "doc.go: SetGrace",
		old: "c.silence(p.lastHeard) < c.grace.period", new: "false"},
	{name: "a leader excuses closed connections", rule: "doc.go: SetGrace",
		old: "!c.disconnected[p.id] && ", new: ""},
}
