package sim

import (
	"io"
)

// run.go: one run, generated from a seed or replayed from a list of events.

// Result holds the outcome of one simulation run, including the violated invariant, if any.
type Result struct {
	Stats  Stats
	Broken *Broken // nil if every invariant held
}

// Run runs a world with the given settings. If trace is not nil, a transcript of the run is written
// to it.
func Run(set Settings, trace io.Writer) (Result, error) {
	w, err := newWorld(set)
	if err != nil {
		return Result{}, err
	}
	return w.run(trace), nil
}

func (w *world) run(trace io.Writer) Result {
	if trace != nil {
		w.trace = &transcript{trace}
	}
	broken := w.guard(func() {
		w.scheduler = newScheduler(w)
		w.scheduler.run(w.set.Steps)
		w.record = nil
		w.runFaultFreePhase()
	})
	return Result{w.stats, broken}
}

// Record is like Run, but also returns the events, for Replay and Shrink.
func Record(set Settings) (Result, []Event, error) {
	w, err := newWorld(set)
	if err != nil {
		return Result{}, nil, err
	}
	events := []Event{}
	w.record = &events
	r := w.run(nil)
	return r, events, nil
}

// Replay runs the given events, and then the fault-free phase. It skips events that are impossible.
func Replay(set Settings, events []Event, trace io.Writer) (Result, error) {
	w, err := newWorld(set)
	if err != nil {
		return Result{}, err
	}
	if trace != nil {
		w.trace = &transcript{trace}
	}
	broken := w.guard(func() {
		for i := range events {
			e := events[i]
			w.apply(&e)
		}
		w.checkHistories()
		w.runFaultFreePhase()
	})
	return Result{w.stats, broken}, nil
}
