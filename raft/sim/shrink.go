package sim

import "slices"

// shrink.go: minimizes a failing run by delta debugging (Zeller and Hildebrandt, "Simplifying and Isolating
// Failure-Inducing Input"). It removes chunks of events, largest first, and keeps each shorter run that violates the
// same invariant, until no single event can be removed.

// maxShrink limits the total number of events that one Shrink replays, so that Shrink takes at most some tens of
// seconds.
const maxShrink = 50_000_000

// Shrink minimizes a list of events that violates an invariant. It returns a short list that violates the same
// invariant, and the violation. If there is no violation, it returns the given events and nil. progress, if not nil, is
// called after each attempt with the current number of events.
func Shrink(set Settings, events []Event, progress func(left int)) ([]Event, *Broken) {
	s := &shrinker{set: set, progress: progress}
	broken, events := s.try(events)
	if broken == nil {
		return events, nil
	}
	s.rule, s.events, s.broken = broken.Rule, events, broken
	for {
		before := len(s.events)
		s.leaveOutGroups()
		for size := max(1, len(s.events)/2); ; size /= 2 {
			s.leaveOutChunks(size)
			if size == 1 {
				break
			}
		}
		if len(s.events) == before || s.spent >= maxShrink {
			s.dropTimes()
			return s.events, s.broken
		}
	}
}

type shrinker struct {
	set      Settings
	rule     string
	events   []Event // the shortest list so far
	broken   *Broken
	spent    int // how many events were replayed
	progress func(int)
}

// try replays events until an invariant is violated, and returns the violation and the events that had an effect. If
// the violation is in the fault-free phase, the returned events include that phase up to the violation.
func (s *shrinker) try(events []Event) (*Broken, []Event) {
	w, err := newWorld(s.set)
	if err != nil {
		return nil, events
	}
	took := make([]Event, 0, len(events))
	broken := w.guard(func() {
		for i := range events {
			e := events[i]
			took = append(took, e)
			if !w.apply(&e) {
				took = took[:len(took)-1]
			}
		}
		w.checkHistories() // if a history is not linearizable, the fault-free phase need not run
		events = took
		w.record = &took
		w.runFaultFreePhase()
	})
	s.spent += w.steps
	if broken == nil || broken.End {
		return broken, events
	}
	return broken, took
}

// keep replays a shorter list of events, and adopts it if it violates the same invariant.
func (s *shrinker) keep(events []Event) {
	if s.spent >= maxShrink {
		return
	}
	if broken, took := s.try(events); s.isSame(broken) && len(took) < len(s.events) {
		s.events, s.broken = took, broken
	}
	if s.progress != nil {
		s.progress(len(s.events))
	}
}

// isSame reports whether a run violated the same invariant in the same way as the original run: either at a single
// event, or in a check of the whole run.
func (s *shrinker) isSame(broken *Broken) bool {
	return broken != nil && broken.Rule == s.rule && (s.broken.End || !broken.End)
}

// dropTimes sets the times of all events to 0, provided that the invariant is then still violated. Time then passes
// only where a timer needs it.
func (s *shrinker) dropTimes() {
	events := slices.Clone(s.events)
	for i := range events {
		events[i].At = 0
	}
	if broken, took := s.try(events); s.isSame(broken) && len(took) <= len(s.events) {
		s.events, s.broken = took, broken
	}
}

// leaveOutGroups tries to leave out all events of a server, of a client, or of a kind.
func (s *shrinker) leaveOutGroups() {
	for n := uint8(1); int(n) <= s.set.Servers; n++ {
		s.leaveOut(func(e *Event) bool {
			return e.A == n || e.B == n && e.Kind != Client && e.Kind != Reconfigure
		})
	}
	for n := uint8(1); int(n) <= s.set.Clients; n++ {
		s.leaveOut(func(e *Event) bool { return e.Kind == Client && e.B == n })
	}
	for k := range kindNames {
		s.leaveOut(func(e *Event) bool { return e.Kind == Kind(k) })
	}
}

func (s *shrinker) leaveOut(which func(*Event) bool) {
	var rest []Event
	for i := range s.events {
		if !which(&s.events[i]) {
			rest = append(rest, s.events[i])
		}
	}
	if len(rest) < len(s.events) {
		s.keep(rest)
	}
}

// leaveOutChunks tries to remove each chunk of size events. It begins with the last chunks, because they are the least
// likely to be needed for the violation.
func (s *shrinker) leaveOutChunks(size int) {
	for end := len(s.events); end > 0; {
		begin := max(0, end-size)
		rest := make([]Event, 0, len(s.events)-(end-begin))
		rest = append(append(rest, s.events[:begin]...), s.events[end:]...)
		s.keep(rest)
		end = min(begin, len(s.events))
	}
}
