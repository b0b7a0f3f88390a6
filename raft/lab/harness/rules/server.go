package rules

import (
	"math"
	"slices"
	"time"
)

// A server is the Observer's model of one Raft server. It holds the facts that several checkers need. Facts that only
// one checker needs are kept by that checker.
type server struct {
	id          int
	incarnation int // changes with each restart
	starts      int // the number of incarnations so far
	up          bool
	startedAt   time.Duration
	connected   bool
	handling    map[*call]bool // requests that have been delivered but not answered

	log      knownLog
	possible possibleLog
	knows    knowledge
	timer    electionTimer
	storage  storage
	durable
	volatile
}

// durable holds the facts about a server that remain valid after a restart, because the server may have persisted them.
type durable struct {
	heard        termAt        // the highest term that has reached the server
	heardLeader  termAt        // the highest term of a leader that has reached the server
	lastContact  time.Duration // when the server last heard from any leader, or was leader itself
	revealedTerm int           // the highest term that the server has sent to others
	// accepted is the term and the time of the last request that the server accepted, which shows that it was in that
	// term then. acceptedBefore is the last such request in a lower term.
	accepted, acceptedBefore termAt
	lastState                getState

	votes     map[int]vote // by term
	lastVoted int          // the term of its last vote
	// voteRequestAt is the time at which each candidate first asked the server for its vote in a term.
	voteRequestAt map[voteRequest]time.Duration
	campaigned    map[int]bool // the terms in which it asked for votes, and so may have voted for itself
	tallies       map[int]tally

	lastAppended entryID // the newest entry that the server may have appended
	// verified holds the last index up to which the server's log has passed a leader's consistency check, and that
	// leader's term.
	verified    entryID
	commitLimit int // the last index that the server may treat as committed

	appliedAt time.Duration // when lastApplied last changed
}

// volatile holds the facts about a server that are reset when it restarts.
type volatile struct {
	term      int // the highest term that the server's behavior shows it has adopted
	termSince time.Duration
	// statedTerm is the highest term in the server's own requests, replies and results of GetState. It is lower than
	// term if the server has accepted a request, but replied with an earlier term or with none.
	statedTerm    int
	termAtRestart int  // the value of revealedTerm at the last restart
	forgotTerm    bool // the server restarted in a term below termAtRestart
	// staleReply is the last reply whose term was higher than its request's, but lower than the server's.
	staleReply termAt
	// refusal is a draft finding for the last RequestVote that the server refused with a reply term below the request's
	// term. refusedTerm is the term of that request.
	refusal     Finding
	refusedTerm int

	campaignTerm int // the last term in which the server asked for votes
	electedTerm  int // the last term in which the server acted as leader, or claimed to be in GetState or Start

	leaderTerm  int // the highest term in which the server sent AppendEntries or InstallSnapshot
	leaderSince time.Duration
	refusedAt   time.Duration // when Start last returned false
	match       []int         // by follower: the last index acknowledged in leaderTerm

	// acked holds the last index that the server acknowledged, and the term of the leader that received the
	// acknowledgment. The server must accept the entries that this leader sends next.
	acked   entryID
	ackedAt time.Duration
	proven  entryID // the newest entry that the server's messages prove it has
	// shortOfAcked is the last accepted request whose entries end before acked.index. shortOfLog is the last accepted
	// request whose entries end before the server's log does. A buggy follower truncates its log after such a request.
	shortOfAcked, shortOfLog *call

	installed   entryID // the last entry of the snapshot that a leader has sent to the server most recently
	lastApplied int
}

// termAt is a term together with the time at which it was observed.
type termAt struct {
	term int
	at   time.Duration
}

// getState is a result of GetState.
type getState struct {
	termAt
	incarnation int
	isLeader    bool
}

type voteRequest struct{ term, candidate int }

// A vote is a vote that a server granted to another server.
type vote struct {
	candidate, incarnation int
	at                     time.Duration
	replyTerm              int // 0 if the reply had no term
}

// A tally has the replies from other servers that a candidate received for one term.
type tally struct {
	replied, granted map[int]bool
	duplicate        bool // some vote arrived more than once
}

// storage is the model of a server's persistent state.
type storage struct {
	hash                     uint64
	changedAt                time.Duration // -1 until something is saved
	hadSnapshot, hasSnapshot bool          // whether any save included a snapshot, and whether the last save did
	snapshotIndex            int           // the last index in the newest snapshot
	restoredIndex            int           // the last index in the snapshot that the service restored at the last restart
}

func newServer(id, servers int) *server {
	return &server{
		id:  id,
		log: knownLog{entries: make([]knownEntry, 1), changedAt: -1},
		possible: possibleLog{
			entries: map[entryID]bool{}, firstTerm: map[int]int{}, overwritten: map[int]bool{}, ownTerms: map[int]bool{},
		},
		knows:   knowledge{newest: make([]entryID, servers)},
		storage: storage{changedAt: -1},
		durable: durable{
			accepted: termAt{at: -1}, acceptedBefore: termAt{at: -1}, lastState: getState{termAt: termAt{term: -1}},
			votes: map[int]vote{}, voteRequestAt: map[voteRequest]time.Duration{}, campaigned: map[int]bool{},
			tallies: map[int]tally{},
		},
		volatile: volatile{match: make([]int, servers)},
	}
}

func (s *server) restart(incarnation, restoredIndex int, now time.Duration) {
	s.incarnation, s.up, s.startedAt, s.handling = incarnation, true, now, map[*call]bool{}
	s.starts++
	s.timer, s.storage.restoredIndex = electionTimer{resetAt: now}, restoredIndex
	s.volatile = volatile{
		termSince: now, termAtRestart: s.revealedTerm, match: make([]int, len(s.match)),
		lastApplied: max(s.storage.snapshotIndex, restoredIndex),
	}
}

// isDeposed reports whether a higher term has reached the server than the last in which it acted as leader.
func (s *server) isDeposed() bool { return s.heard.term > s.electedTerm }

// isRunning reports whether the given incarnation is the current one and has not crashed.
func (s *server) isRunning(incarnation int) bool { return s.up && s.incarnation == incarnation }

// acceptedIn records that the server was in a term at the given time.
func (s *server) acceptedIn(term int, at time.Duration) {
	switch {
	case term > s.accepted.term:
		s.acceptedBefore, s.accepted = s.accepted, termAt{term, at}
	case term == s.accepted.term:
		s.accepted.at = max(s.accepted.at, at)
	}
}

// lastSeenBelow returns the last time at which the server was certainly in a term below the given term, or -1.
func (s *server) lastSeenBelow(term int) time.Duration {
	if s.accepted.term < term {
		return s.accepted.at
	}
	return s.acceptedBefore.at
}

// hasVoted reports whether the server has voted in a term, for another server or for itself.
func (s *server) hasVoted(term int) bool {
	_, voted := s.votes[term]
	return voted || s.campaigned[term]
}

// votesIn returns the number of votes that the server has received in a term, including its own.
func (s *server) votesIn(term int) int { return len(s.tallies[term].granted) + 1 }

// mayBeLeader reports whether the server has been leader and has not heard from a later leader.
func (s *server) mayBeLeader() bool { return s.leaderTerm > 0 && s.leaderTerm >= s.heardLeader.term }

// mayHave reports whether the server may have, or may once have had, an entry.
func (s *server) mayHave(id entryID) bool {
	if id.index <= 0 || s.possible.entries[id] || s.possible.ownTerms[id.term] {
		return true
	}
	for c := range s.handling { // the request may have taken effect before the reply
		i := id.index - c.index - 1
		hasEntry := i >= 0 && i < len(c.entries) && c.entries[i] == id.term
		if hasEntry || c.kind == installSnapshot && c.lastEntry() == id {
			return true
		}
	}
	return false
}

// lacksEntries reports whether a request has an entry that the server cannot have had before.
func (s *server) lacksEntries(c *call) bool {
	for i := range c.entries {
		if id := c.entry(i); id.index > s.possible.compacted && !s.mayHave(id) {
			return true
		}
	}
	return false
}

// mayAccept records that the server may have accepted the entries of a request.
func (s *server) mayAccept(c *call) {
	s.possible.addRequest(c)
	s.lastAppended, s.verified = newer(s.lastAppended, c.lastEntry()), s.verifiedIfAccepted(c)
	s.commitLimit = max(s.commitLimit, min(s.knows.commit, s.verified.index))
}

// verifiedIfAccepted returns the value that s.verified has once the server has accepted request c.
func (s *server) verifiedIfAccepted(c *call) entryID {
	return newer(s.verified, entryID{c.index + len(c.entries), c.term})
}

// savedSinceRequest reports whether the persistent state has changed since the arrival of c, or of any request that the
// server is still handling. The handler of such a concurrent request may have persisted the entries of c.
func (s *server) savedSinceRequest(c *call) bool {
	earliest := c.deliveredAt
	for other := range s.handling {
		earliest = min(earliest, other.deliveredAt)
	}
	return s.storage.changedAt >= earliest
}

// outgoingKnowledge returns an upper bound on the information that the server can put into a message that it sends now.
func (s *server) outgoingKnowledge() knowledge {
	k := knowledge{s.knows.commit, slices.Clone(s.knows.newest)}
	k.newest[s.id] = s.lastAppended
	for c := range s.handling {
		k.newest[s.id] = newer(k.newest[s.id], c.lastEntry())
	}
	return k
}

// majorityIndex returns the highest index that a majority may have received from the leader s in a term. If withOwn is
// set, the leader counts toward the majority. Servers with entries from a later term count too,
// because they may have had all of this leader's entries before.
func (s *server) majorityIndex(term int, withOwn bool) int {
	has := make([]int, len(s.knows.newest))
	for id, entry := range s.knows.newest {
		switch {
		case id == s.id && !withOwn:
		case id == s.id || entry.term > term:
			has[id] = math.MaxInt
		case entry.term == term:
			has[id] = entry.index
		}
	}
	slices.Sort(has)
	return has[(len(has)-1)/2]
}

// majorityMayHave reports whether, as far as this leader can know, a majority may have an entry from an earlier term.
func (s *server) majorityMayHave(entry entryID) bool {
	n := 1
	for id, newest := range s.knows.newest {
		if id != s.id && newest.term >= entry.term && newest.index >= entry.index {
			n++
		}
	}
	return 2*n > len(s.knows.newest)
}
