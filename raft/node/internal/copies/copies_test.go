package copies

import (
	"testing"
	"time"

	"tabraft/raft"
)

// leader is a Log, and drives a Tracker.
type leader struct {
	Tracker
	t     *testing.T
	now   time.Duration
	view  raft.View
	match map[raft.ID]uint64
}

func (l *leader) View() raft.View              { return l.view }
func (l *leader) MatchIndex(id raft.ID) uint64 { return l.match[id] }

// newLeader returns a leader with ten entries, which has been alone so far.
func newLeader(t *testing.T) *leader {
	l := &leader{t: t, view: raft.View{Term: 1, LastIndex: 10}, match: map[raft.ID]uint64{}}
	l.connect()
	return l
}

func (l *leader) connect(ids ...raft.ID) { l.SetServers(l.now, l.view, ids) }

// after lets time pass, and checks the result of Copied.
func (l *leader) after(d time.Duration, want uint64) {
	l.t.Helper()
	l.now += d
	l.Update(l.now, l)
	if l.Copied() != want {
		l.t.Fatalf("at %v, Copied is %d, want %d", l.now, l.Copied(), want)
	}
}

func TestSilentServerCausesOnePause(t *testing.T) {
	l := newLeader(t)
	l.connect(2)
	l.match[2] = 10
	l.after(0, 10)
	l.after(time.Hour, 10) // it lacks nothing, so it has nothing to store
	l.view.LastIndex++
	l.after(0, 10)
	if l.Deadline() != l.now+Patience {
		t.Errorf("at %v, the deadline is %v", l.now, l.Deadline())
	}
	l.after(Patience-1, 10)
	l.after(1, All)
	l.view.LastIndex++
	l.after(0, All)
	l.match[2] = 12
	l.after(time.Minute, 12)
}

func TestNewcomerCountsOnceItHasCaughtUpUnderASteadyLoad(t *testing.T) {
	l := newLeader(t)
	l.connect(2)
	l.after(0, All)
	l.match[2], l.view.LastIndex = 10, 20 // the first ten entries took too long
	l.after(2*Patience, All)
	l.match[2], l.view.LastIndex = 20, 30
	l.after(Patience/2, 20)
}

func TestFastestServerCounts(t *testing.T) {
	l := newLeader(t)
	l.connect(2, 3)
	l.match[2], l.match[3] = 10, 10
	l.after(0, 10)
	l.match[3], l.view.LastIndex = 12, 12
	l.after(0, 12)
	l.connect(2)
	l.after(0, 10)
	l.connect()
	l.after(0, All)
}

func TestNewLeaderWaitsForServersOfWhichItKnowsNothing(t *testing.T) {
	l := newLeader(t)
	l.view.Term++
	l.connect(2)
	l.after(0, 0)
	l.after(Patience, All)
}
