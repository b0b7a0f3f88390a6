package causes

import (
	"time"

	"tabraft/raft/lab/harness/rules"
)

var OnceForEachEntry = rules.Define("execution-differs-from-log",
	"Each server executes every command in the log exactly once, and nothing else.",
	"section 2 of the paper: replicated state machines",
	"Does anything call DoOp besides the loop that reads applyCh?",
	"Submit should only wait for the result that this loop gets from DoOp.")

// A Machine holds the call statistics of one server's replicated state machine, since that server last started.
type Machine struct {
	Server   int
	Done     int  // calls of DoOp
	Restored bool // Restore was called
	Waiting  int  // calls of Submit that have not returned
}

// Machines explains why replicated state machines diverge or do not respond.
func (r *Recorder) Machines(all []Machine, now time.Duration) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, m := range all {
		if s := r.servers[m.Server]; len(s.initialSnapshot) > 0 && !m.Restored {
			return newFinding(SnapshotNotRead, s.startedAt, m.Server, "",
				"server %d restarted with a snapshot, but did not call Restore", m.Server)
		}
	}
	last := 0 // the highest index in any log
	for p := range r.entries {
		last = max(last, p.index)
	}
	for _, m := range all {
		if last > 0 && m.Done > last {
			return newFinding(OnceForEachEntry, now, m.Server, "",
				"server %d has called DoOp %d times since it started; no entry beyond index %d was sent", m.Server, m.Done, last)
		}
	}
	leads := r.leaderAt(now)
	for _, m := range all {
		if m.Waiting > 0 && leads != nil && leads.server != m.Server {
			return stalled(WaitsAfterDeposed, leads.since, m.Server,
				"server %d still has calls waiting in Submit (%d); server %d acted as leader at %s", m.Server, m.Waiting,
				leads.server, seconds(leads.since))
		}
	}
	return nil
}
