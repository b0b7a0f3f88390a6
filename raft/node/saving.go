package node

import (
	"errors"
	"fmt"
	"time"

	"tabraft/raft"
)

// saving.go: handles storage that does not answer, such as a disk that hangs. In a browser, another
// tab may have been stopped while it used the storage. Such a server runs on, but it can neither
// acknowledge entries nor vote in a new term. So it tells the observer, and a leader lets another
// voter lead. Everything that waits goes on when the save ends.
//
// The other servers could also commit with this leader. But a server with such storage may fail
// soon, and then they would have to wait for an election. The leader transfers only if the other
// voters are a majority that has stored more. Otherwise no other server could be elected.

const (
	// SlowSave is how long a save may take before Status and EventStorage report it, and a leader
	// lets another voter lead. Time during which the server was suspended does not count.
	SlowSave = 5 * time.Second
	// transferPause is the time between two attempts to let another voter lead, since each attempt
	// delays commands.
	transferPause = 30 * time.Second
	// commitPause: see storeCommit.
	commitPause = 500 * time.Millisecond
)

// ErrSlowSave is the error of an EventStorage.
var ErrSlowSave = errors.New("the storage has not answered for 5 seconds")

// saving belongs to the loop.
type saving struct {
	under  []saveUnderWay // unfinished saves, the oldest first
	begun  int            // number of saves
	began  time.Duration  // when the last one began
	stored raft.HardState // by the finished saves
	latest int            // number of the save that stored it
	slow   bool
	since  time.Duration // when the oldest save began, if slow is set
	next   time.Duration // when a leader may try to transfer again
}

type saveUnderWay struct {
	number int
	seq    uint64 // of the raft.Save
	hard   raft.HardState
	began  time.Duration
}

func (s *saving) begin(save *raft.Save, now time.Duration) {
	s.begun++
	s.began = now
	s.under = append(s.under, saveUnderWay{s.begun, save.Seq, save.HardState, now})
}

func (s *saving) end(seq uint64) {
	for i := range s.under {
		if s.under[i].seq == seq {
			if u := s.under[i]; u.number > s.latest { // reports may overtake one another
				s.latest, s.stored = u.number, u.hard
			}
			s.under = append(s.under[:i], s.under[i+1:]...)
			return
		}
	}
}

// slept is called after the server was suspended for a time.
func (s *saving) slept(long time.Duration) {
	for i := range s.under {
		s.under[i].began += long
	}
}

// lookAtSaves checks whether the storage answers. The core's deadlines cause rounds often enough
// for this.
func (n *Node) lookAtSaves(now time.Duration) {
	s := &n.saving
	slow := len(s.under) > 0 && now-s.under[0].began >= SlowSave
	if slow || s.slow {
		was := s.slow
		if s.slow = slow; slow {
			s.since = s.under[0].began
		}
		switch {
		case slow && !was:
			s.next = now
			n.emit(Event{Kind: EventStorage, Err: ErrSlowSave})
		case !slow:
			n.emit(Event{Kind: EventStorage})
		}
	}
	if slow && now >= s.next {
		s.next = now + transferPause
		st := n.core.Status()
		n.transferToBest(now, min(st.DurableIndex+1, st.LastIndex)) // to one that has stored more than this server
	}
}

// storeCommit stores the commitIndex when nothing was saved for commitPause. The core stores it only
// together with other news. So without this, a server that starts again would not know that its last
// entries are committed, and would show and apply them only after an election.
func (n *Node) storeCommit(now time.Duration) {
	s, commit := &n.saving, n.core.View().CommitIndex
	if commit <= s.stored.Commit || len(s.under) > 0 || now-s.began < commitPause {
		return
	}
	save := &raft.Save{HardState: s.stored}
	if save.HardState.Commit = min(commit, n.core.Status().DurableIndex); save.HardState.Commit > s.stored.Commit {
		n.save(now, save)
	}
}

// save begins a save.
func (n *Node) save(now time.Duration, save *raft.Save) {
	seq := save.Seq
	n.saving.begin(save, now)
	n.cfg.Storage.Save(save, func(err error) { n.inbox.stored(report{seq, err}) })
}

// takeReports tells the core which saves are done.
func (n *Node) takeReports(now time.Duration) {
	n.reported = n.inbox.reports.take(n.reported)
	for _, x := range n.reported {
		if x.err != nil {
			n.end(fmt.Errorf("storage failed: %w", x.err))
			return
		}
		if n.saving.end(x.seq); x.seq == 0 {
			continue // the core does not know of it: see storeCommit
		}
		if n.worker != nil && n.worker.holdSave(x.seq) {
			continue
		}
		if n.saved(now, x.seq); n.err != nil {
			return
		}
	}
}

// saved tells the core that a save is durable.
func (n *Node) saved(now time.Duration, seq uint64) {
	if err := n.core.Saved(now, seq); err != nil {
		n.end(err)
		return
	}
	n.snapshotSaved(seq)
}
