package node

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"tabraft/raft"
	"tabraft/raft/node/internal/capacity"
	"tabraft/raft/node/internal/machine"
)

// shed.go: load shedding for a node with a worker. A committed command must be applied even if its caller has left, so
// a burst that enters the log would keep the state machine busy long after its end. Propose therefore refuses a command
// if the commands ahead of it will take most of the time until its context's deadline. Package capacity estimates
// that time.

// These errors match ErrOverloaded in errors.Is.
var (
	errTooLate = &Failure{"overloaded",
		"the commands ahead of this one would take until its deadline; it was not executed, so try again later"}
	errPendingBytes = &Failure{"overloaded",
		"too many bytes of commands are waiting; try again when some have been answered"}
)

var errorOfVerdict = [...]error{capacity.TooManyBytes: errPendingBytes, capacity.TooLate: errTooLate}

// demand counts the commands that the state machine has yet to apply.
type demand struct {
	// pending counts the commands of this server's clients that have no outcome, even if their callers have left.
	pending atomic.Int64
	// committed counts the committed entries that are not applied, and own those of them that may be among pending. The
	// event loop writes both.
	committed, own atomic.Int64
}

// isOwn reports whether an entry may be the command of one of this server's clients. A plain command does not say.
func (w *worker) isOwn(e *raft.Entry, server raft.ID) bool {
	return e.Index > w.replayEnd && (e.Kind == raft.EntryCommand || server == w.n.cfg.ID)
}

// publishDemand is called by the event loop when entries were committed or applied.
func (w *worker) publishDemand() {
	w.demand.own.Store(int64(w.ownQueued))
	w.demand.committed.Store(int64(w.committed) - int64(max(w.n.applied, w.restoredTo, w.resumedAt)))
}

// accept counts a command of the given size as pending, or returns the reason why it must not enter the log. A command
// with nothing ahead of it is always accepted, so an outdated estimate is soon corrected.
func (w *worker) accept(ctx context.Context, size int) (capacity.Admission, error) {
	a := capacity.Admission{Bytes: machine.EntryOverhead + size}
	pending := w.demand.pending.Add(1)
	var err error
	if deadline, has := ctx.Deadline(); has {
		a.Allowed = time.Until(deadline)
		err = w.checkApplyTime(pending, a.Allowed)
	}
	if err == nil {
		err = errorOfVerdict[w.pipeline.Enter(&a)]
	}
	if err != nil {
		w.countOutcome(err)
	}
	return a, err
}

// checkApplyTime returns an error if the state machine would need most of the time that is left for a command.
func (w *worker) checkApplyTime(pending int64, left time.Duration) error {
	d := &w.demand
	commands := d.committed.Load() + max(1, pending-d.own.Load()) // includes this one
	wait := w.runner.TimeFor(int(commands))
	switch {
	case left <= 0:
		return context.DeadlineExceeded
	case commands > 1 && wait > capacity.Usable(left):
		return errTooLate
	}
	return nil
}

// timedOut is called when an accepted command has missed its deadline. If most commands wait for the state machine,
// that is no sign of a slow disk or network.
func (w *worker) timedOut(a capacity.Admission) {
	committed := w.demand.own.Load()
	if uncommitted := w.demand.pending.Load() - committed; uncommitted > committed {
		w.pipeline.NoteTimeout(a)
	}
}

// finished is called once for each accepted command, with its error.
func (w *worker) finished(a capacity.Admission, err error) {
	w.pipeline.Leave(a, err == nil)
	w.countOutcome(err)
}

func (w *worker) countOutcome(err error) {
	w.demand.pending.Add(-1)
	if err != nil && errors.Is(err, ErrOverloaded) {
		w.n.refused.Add(1)
	}
}
