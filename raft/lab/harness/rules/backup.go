package rules

import "time"

var SlowBackup = rule("backs-up-one-by-one", about{
	sentence: "A leader backs up over a follower's log by more than one entry at a time.",
	where:    "end of section 5.3; the lab needs it",
	question: "How many requests does it take to find the place from which the logs are equal?",
	look:     "The end of section 5.3 says what a follower can tell the leader to make this faster.",
	explains: ranks{NoAgreement: 7, TooManyRPCs: 5, TooManyBytes: 2, Timeout: 3},
	because:  []reason{gotAnswer},
})

var NoBackup = rule("never-backs-up", about{
	sentence: "If AppendEntries fails because of log inconsistency, the leader decrements nextIndex and retries; if it has no entry there, it sends its snapshot.",
	where:    "Figure 2, Leaders (5.3); section 7",
	question: "The follower says no to the same request again. What should be different in the next one?",
	look:     "Look at what your leader does with a refusal, and what it does if its log no longer holds the entry.",
	explains: ranks{NoAgreement: 8, Timeout: 4, Stalled: 1},
	because:  []reason{gotAnswer},
})

var ResendsMatched = rule("resends-what-matched", about{
	sentence: "After a success, matchIndex is prevLogIndex plus the number of entries sent, and nextIndex follows it.",
	where:    "Figure 2, Leaders (5.3)",
	question: "The follower has these entries already. What does the leader think that it has?",
	look:     "matchIndex comes from the request that was answered, not from the log as it is now.",
	explains: ranks{NoAgreement: 19, TooManyRPCs: 6, TooManyBytes: 1},
	because: []reason{func(did, r *record) bool {
		return sameLink(did, r) && r.kind == replied && r.args.kind != requestVote && !r.reply.no
	}},
})

const (
	// stepsBack is how many refusals in a row, each one entry further back, count as slow.
	stepsBack = 12
	// samePlace is how many refusals in a row at the same index are too many.
	samePlace = 5
	// resendsInARow is how many requests with only acknowledged entries are too many. A few may have
	// been sent before the acknowledgement arrived.
	resendsInARow = 4
)

// backups has the rules about how a leader finds what a follower lacks.
type backups struct {
	*common
	resent []int // by leader: the number of requests in a row with acknowledged entries
}

// A backup is a leader's search for the place where a follower's log matches.
type backup struct {
	term, index, steps int
	since              time.Duration // the first refusal at this index
	same               int           // the number of refusals at this index
}

func (w *backups) backsUp(now time.Duration, c *callSeen, s *server) {
	b := &s.backup[c.to]
	if c.reply.term > c.term || w.servers[c.to].term > c.term || !c.hasLog {
		return // refused because of its term
	}
	switch {
	case b.term == c.term && c.index == b.index-1:
		b.steps++
	case b.term == c.term && c.index == b.index: // asked again
	case b.term == c.term && c.index > b.index:
		return // an old reply that arrives late
	default:
		b.steps = 0
	}
	if b.term != c.term || c.index != b.index {
		b.same, b.since = 0, now
	}
	b.term, b.index = c.term, c.index
	if b.same++; b.same >= samePlace && now-b.since > newsTime {
		if old := s.refused[c.to]; old != nil {
			w.findAll(old.doubts)
		}
		w.likely(NoBackup, acks, now, s.id,
			"server %d, leader of term %d, was refused %d times by server %d with prevLogIndex %d, and does not go back",
			s.id, c.term, b.same, c.to, c.index)
	}
	if b.steps >= stepsBack {
		w.likely(SlowBackup, indexes|acks, now, s.id, "server %d, leader of term %d, goes back over server %d's log one entry at a time, %d times up to index %d",
			s.id, c.term, c.to, b.steps, c.index)
	}
}

// resends finds leaders that send entries, or a snapshot, which the follower has acknowledged.
func (w *backups) resends(now time.Duration, c *callSeen, s *server) {
	if c.kind == appendEntries && c.count == 0 || w.refuted&indexes != 0 {
		return
	}
	has := 0
	if k := s.view.newest[c.to]; k.term == c.term {
		has = k.index
	}
	refused := s.backup[c.to].term == c.term // the follower has refused the last request
	if snapshot := c.kind == installSnapshot; refused || c.index >= has && !(snapshot && c.index > 0 && c.index == has) {
		w.resent[s.id] = 0
		return
	}
	if w.resent[s.id]++; w.resent[s.id] < resendsInARow {
		return
	}
	if c.kind == installSnapshot {
		w.likely(ResendsMatched, indexes, now, s.id, "server %d, leader of term %d, sends server %d its snapshot up to index %d again and again, although it has acknowledged all up to index %d in that term",
			s.id, c.term, c.to, c.index, has)
	} else {
		w.likely(ResendsMatched, indexes, now, s.id, "server %d, leader of term %d, sends server %d entries from index %d on, although it has acknowledged all up to index %d in that term",
			s.id, c.term, c.to, c.index+1, has)
	}
}
