package node

import (
	"errors"
	"fmt"
	"time"

	"tabraft/raft"
)

// saving.go: starts saves, and handles storage that hangs. In a browser that happens when another tab is frozen while
// it uses the storage. Such a server keeps running, but can neither acknowledge entries nor vote in a new term. So it
// notifies the observer and, if it is the leader, transfers leadership. Everything resumes when the save completes.
//
// The other servers could keep committing under this leader, but a server with hanging storage may soon fail, and they
// would then wait for an election. The leader transfers only if a majority of other voters has stored more than it has,
// because otherwise no other server could be elected.

const (
	// SlowSave is how long a save may take before Status and EventStorage report it, and a leader transfers leadership.
	// Time during which the server was suspended does not count.
	SlowSave = 5 * time.Second
	// transferPause is the time between two attempts to transfer leadership, because each attempt delays commands.
	transferPause = 30 * time.Second
	// commitPause is the idle time after which storeCommit saves the commit index.
	commitPause = 500 * time.Millisecond
)

// ErrSlowSave is the error of an EventStorage.
var ErrSlowSave = errors.New("the storage has not answered for 5 seconds")

// saving tracks the saves in flight. Only the event loop uses it.
type saving struct {
	inFlight []saveInFlight // unfinished saves, the oldest first
	begun    int            // the number of saves started so far
	began    time.Duration  // when the latest save began
	stored   raft.HardState // the term, vote and commit index of the finished saves
	latest   int            // the number of the save that wrote stored
	slow     bool           // the oldest unfinished save has taken at least SlowSave
	since    time.Duration  // when the oldest save began, if slow is set
	next     time.Duration  // when a leader may try to transfer again
}

type saveInFlight struct {
	number int
	seq    uint64 // the Seq of the raft.Save
	hard   raft.HardState
	began  time.Duration
}

func (s *saving) begin(save *raft.Save, now time.Duration) {
	s.begun++
	s.began = now
	s.inFlight = append(s.inFlight, saveInFlight{s.begun, save.Seq, save.HardState, now})
}

func (s *saving) end(seq uint64) {
	for i := range s.inFlight {
		if s.inFlight[i].seq == seq {
			if u := s.inFlight[i]; u.number > s.latest { // results may arrive out of order
				s.latest, s.stored = u.number, u.hard
			}
			s.inFlight = append(s.inFlight[:i], s.inFlight[i+1:]...)
			return
		}
	}
}

// slept subtracts the duration of a suspension from the age of unfinished saves.
func (s *saving) slept(long time.Duration) {
	for i := range s.inFlight {
		s.inFlight[i].began += long
	}
}

// checkSlowSaves checks whether the storage hangs. It needs no timer, because the core's deadlines cause rounds often
// enough.
func (n *Node) checkSlowSaves(now time.Duration) {
	s := &n.saving
	slow := len(s.inFlight) > 0 && now-s.inFlight[0].began >= SlowSave
	if slow || s.slow {
		was := s.slow
		s.slow = slow
		if slow {
			s.since = s.inFlight[0].began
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
		n.transferToBest(now, min(st.DurableIndex+1, st.LastIndex)) // to a voter that has stored more than this server
	}
}

// storeCommit saves commitIndex when nothing was saved for commitPause. The core saves it only along with other
// changes. Without this, a restarted server would not know that its last entries are committed, and would apply them
// only after an election.
func (n *Node) storeCommit(now time.Duration) {
	s := &n.saving
	if len(s.inFlight) > 0 || now-s.began < commitPause || n.core.View().CommitIndex <= s.stored.Commit {
		return
	}
	save := &raft.Save{HardState: s.stored}
	st := n.core.Status()
	if save.HardState.Commit = min(st.CommitIndex, st.DurableIndex); save.HardState.Commit > s.stored.Commit {
		n.save(now, save)
	}
}

// save starts writing a raft.Save to the storage, and tracks it until it finishes.
func (n *Node) save(now time.Duration, save *raft.Save) {
	seq := save.Seq
	n.saving.begin(save, now)
	n.cfg.Storage.Save(save, func(err error) { n.inbox.stored(saveResult{seq, err}) })
}

// takeSaveResults tells the core which saves are durable.
func (n *Node) takeSaveResults(now time.Duration) {
	if len(n.saving.inFlight) == 0 {
		return
	}
	n.saveResults = n.inbox.reports.take(n.saveResults)
	for _, x := range n.saveResults {
		if x.err != nil {
			n.end(fmt.Errorf("storage failed: %w", x.err))
			return
		}
		n.saving.end(x.seq)
		if x.seq == 0 {
			continue // a save by storeCommit, which the core did not request
		}
		if n.executor.holdSave(x.seq) {
			continue
		}
		n.saved(now, x.seq)
		if n.err != nil {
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
