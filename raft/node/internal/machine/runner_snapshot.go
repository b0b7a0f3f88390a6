package machine

import (
	"errors"
	"fmt"
)

// runner_snapshot.go: takes and restores the snapshots of a Runner.

// ErrNotEncoded marks the error of a snapshot that the state machine has returned, and not the disk.
var ErrNotEncoded = errors.New("the state machine has failed")

// TakeSnapshot captures the state between two entries, and writes its file on another goroutine. check may refuse the
// size of a state that is not streamed. done is called on either goroutine, unless the Runner stops before the capture.
func (r *Runner) TakeSnapshot(check func(size int) error, done func(Position, Reference, error)) {
	r.BetweenEntries(func(at Position, err error) {
		if err != nil {
			return
		}
		write, size := Capture(r.machine)
		if err := check(size); err != nil {
			done(at, Reference{Size: uint64(size)}, err)
			return
		}
		state := func(w *blockWriter) error {
			err := write(w)
			if err != nil && w.err == nil {
				return fmt.Errorf("%w: %w", ErrNotEncoded, err)
			}
			return err
		}
		table := r.sessions.encode()
		r.running.Go(func() {
			ref, err := writeSnapshot(r.cfg.Store, at.Index, table, state, r.quit)
			done(at, ref, err)
		})
	})
}

// Restore queues a snapshot in place of everything that is queued.
func (r *Runner) Restore(p *Snapshot) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.err != nil {
		p.Close()
		return
	}
	r.restores.Close()
	r.restores, r.queue = p, nil
	r.backlog.Store(0)
	r.wake.Signal()
}

// loadSnapshot restores a snapshot on the Runner's goroutine, and lets Activity show the progress.
func (r *Runner) loadSnapshot(p *Snapshot) error {
	if p.file != nil {
		p.file = watchedFile{p.file, r}
	}
	r.readAt.Store(int64(r.cfg.Now()))
	r.restoring.Store(p)
	defer func() {
		r.calledAt.Store(int64(r.cfg.Now())) // first, or the restore would look like a call that hangs
		r.restoring.Store(nil)
	}()
	return r.load(p, r.quit)
}

// watchedFile is the file of a snapshot that is being restored.
type watchedFile struct {
	SnapshotFile
	runner *Runner
}

func (f watchedFile) ReadAt(b []byte, offset int64) (int, error) {
	f.runner.readAt.Store(int64(f.runner.cfg.Now()))
	return f.SnapshotFile.ReadAt(b, offset)
}
