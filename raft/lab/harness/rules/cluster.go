package rules

import "time"

// MaxDelay is the longest time by which a run in virtual time delays a goroutine: see engine.HasDelays.
const MaxDelay = 2 * time.Millisecond

// Config holds the settings of an Observer.
type Config struct {
	Servers int
	// Only RPCs whose labrpc.Link.Group equals Group are observed. Name, if set, is the prefix of every finding's text.
	Group int
	Name  string
	// StartTime is the start of the test. All times are relative to it.
	StartTime time.Time
	// Virtual is set if time passes only while all goroutines are blocked.
	Virtual bool
	// Persistence is set if servers must persist their state before they reply, as they must from part C on.
	Persistence bool
	// KeepAfterViolation makes a finding's timeline continue after the violation.
	KeepAfterViolation bool
	// RecordStacks records the stack of each event, so that a finding can name a line of the student's code.
	RecordStacks bool
	// OnViolation is called for each certain finding. It must not call the Observer.
	OnViolation func(Finding)
	// OnFlood, if not nil, is called with a description of a flood of requests: see check_flood.go. It must not call the
	// Observer either.
	OnFlood func(string)
}

// A cluster is the state that all checkers share: the models of the servers, and the findings so far.
type cluster struct {
	reporter
	cfg          Config
	servers      []*server
	leaders      map[int]int // by term: the server that sent AppendEntries or InstallSnapshot
	hasSnapshots bool
	milestones   milestones
	// hadTerm says for each kind of request whether one has had a term other than 0.
	hadTerm   [preVote + 1]bool
	lastStart event    // the last Start that accepted a command, which a flood may push out of the event log
	failure   Kind     // set once a failure is being explained
	diagnosis *Finding // what the messages say about that failure, or nil
	source    Source   // of that diagnosis
	covered   map[CoveragePoint]bool

	termBegan     map[int]time.Duration // when a term was first seen
	termForgotten bool                  // some server has restarted in an earlier term
	// contestedSince is set if servers applied different commands at an index. It is the time at which the earliest
	// term with an entry at that index began. No earlier event can have caused the conflict.
	contestedSince time.Duration
}

// before reports whether time a is certainly earlier than time b. In real time it requires a margin, because events are
// observed with some delay.
func (c *cluster) before(a, b time.Duration) bool {
	const realTimeMargin = 50 * time.Millisecond
	if c.cfg.Virtual {
		return a < b
	}
	return a+realTimeMargin < b
}

// isStale reports whether a server was certainly in a higher term when a request reached it.
func (c *cluster) isStale(rpc *call, s *server) bool {
	return rpc.term < s.term && c.before(s.termSince, rpc.deliveredAt)
}

func (c *cluster) isMajority(n int) bool { return 2*n > len(c.servers) }

func (c *cluster) cover(point CoveragePoint) { c.covered[point] = true }

// matrix returns a table with one element for each pair of servers.
func matrix[T any](servers int) [][]T {
	rows := make([][]T, servers)
	for i := range rows {
		rows[i] = make([]T, servers)
	}
	return rows
}
