package rules

import "time"

// A common has what all rules need: the servers, and what was found so far.
type common struct {
	report
	servers   []*server
	senders   map[int]int // by term: the server that sent AppendEntries or InstallSnapshot
	passed    map[CoveragePoint]bool
	snapshots bool               // snapshots were taken
	started   map[any][]entryKey // by command: the results of Start
	lastStart time.Duration
	timeouts  timeouts
}

// A server has what all rules need to know of a server. What only one of them needs stands beside it.
type server struct {
	id          int
	life        int
	up          bool
	connected   bool
	connectedAt time.Duration
	beganAt     time.Duration
	open        map[*callSeen]bool // requests that it is handling

	term    int // the highest term that it has shown to know in this life, since termAt
	termAt  time.Duration
	heard   int // the highest term that has reached it, in any life, since heardAt
	heardAt time.Duration

	applied   int // since appliedAt
	appliedAt time.Duration

	voter     // votes.go
	candidate // leads.go
	leader    // leads.go
	terms     // terms.go
	follower  // append.go
	committer // commit.go
	disk      // told.go
	taster    // trials.go
	view      view
	given     given
	timer     timer
	backup    []backup
	beats     []beats
}

// newServer returns the server id of n servers.
func newServer(id, n int) *server {
	return &server{
		id: id, voter: newVoter(), candidate: newCandidate(), leader: newLeader(n), terms: newTerms(),
		follower: newFollower(n), committer: committer{match: make([]int, n)}, disk: newDisk(),
		view: view{newest: make([]entryKey, n)}, given: newGiven(),
		backup: make([]backup, n), beats: make([]beats, n),
	}
}

// begin starts a new life of a server. What it may have saved stays.
func (s *server) begin(life, restored int, now time.Duration) {
	s.life, s.up, s.beganAt = life, true, now
	s.open = map[*callSeen]bool{}
	s.term, s.termAt = 0, now
	s.applied = max(s.snapshot, restored)
	s.restored = restored
	s.candidate.begin()
	s.leader.begin()
	s.terms.begin()
	s.follower.begin()
	s.committer.begin()
	s.taster = taster{}
	s.timer = timer{resetAt: now}
	clear(s.backup)
	clear(s.beats)
}

// knows records that a server has reached a term.
func (s *server) knows(term int, now time.Duration) {
	if term > s.term {
		s.term, s.termAt = term, now
	}
	s.hears(term, now)
}

// hears records that a message with a term has reached a server.
func (s *server) hears(term int, now time.Duration) {
	if s.timer.why == asLeader && term > s.sendsTerm {
		s.timer.set(now, asLeader) // the leader steps down
	} else if s.timer.why == byElection && term > s.asked {
		s.timer.set(now, byTerm)
	}
	if term > s.heard {
		s.passes(now)
		s.heard, s.heardAt = term, now
	}
}
