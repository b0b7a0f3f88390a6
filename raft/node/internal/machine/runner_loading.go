package machine

import (
	"fmt"
	"slices"
)

// runner_loading.go: what a Runner may have to do after a start, before it can apply new entries.

// NoteLeader says that the server knows a leader, so a database that is not trusted may be replaced. It must not be
// called concurrently.
func (r *Runner) NoteLeader() {
	if r.awaitsLeader() {
		r.calledAt.Store(int64(never)) // the wait was no call of the state machine
		close(r.led)
	}
}

// awaitsLeader reports whether the database must not be replaced yet.
func (r *Runner) awaitsLeader() bool { return r.led != nil && !isClosed(r.led) }

// awaitLeader waits on the Runner's goroutine until the database may be replaced.
func (r *Runner) awaitLeader() error {
	if !r.awaitsLeader() {
		return nil
	}
	select {
	case <-r.led:
		r.calledAt.Store(int64(r.cfg.Now()))
		return nil
	case <-r.quit:
		return ErrStopped
	}
}

// queueEvicted reads the entries that follow the last applied one, and puts them at the front of the queue. It runs on
// the Runner's goroutine, which holds mu.
func (r *Runner) queueEvicted() {
	if len(r.outcomes) > 0 { // outcomes keep their entries in memory, so wait until the loop has collected the outcomes
		r.cfg.WakeLoop()
		r.awaitsCollection = true
		r.wake.Wait()
		r.awaitsCollection = false
		r.calledAt.Store(int64(r.cfg.Now()))
		return
	}
	r.mu.Unlock()
	entries, err := r.cfg.ReadEvicted()
	r.calledAt.Store(int64(r.cfg.Now()))
	if err != nil {
		// The leader's snapshot may have replaced the log. If so, the event loop calls Restore before its round ends,
		// so wait for that round.
		r.cfg.AwaitRound()
	}
	r.mu.Lock()
	switch {
	case r.restores != nil || r.err != nil:
	case err != nil:
		r.err = fmt.Errorf("reading the log after entry %d: %w", r.at.Index, err)
		r.outcomes = append(r.outcomes, Outcome{Err: r.err})
		r.cfg.WakeLoop()
	default:
		if entries[len(entries)-1].Index == r.cfg.Evicted {
			r.cfg.ReadEvicted = nil // frees the reader's memory
		}
		for len(entries) > 0 && entries[0].Index <= r.resumedAt {
			entries = entries[1:]
		}
		for i := range entries {
			r.backlog.Add(int64(EntrySize(&entries[i])))
		}
		if len(entries) > 0 {
			r.queue = slices.Insert(r.queue, 0, entries)
		}
	}
}
