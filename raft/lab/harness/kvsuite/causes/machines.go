package causes

import (
	"time"

	"tabraft/raft/lab/harness/rules"
)

var OnceForEachEntry = rules.Define("operation-without-entry",
	"Each server carries out each command of the log once, and nothing else.",
	"section 2 of the paper: replicated state machines",
	"Who calls DoOp, beside the loop over applyCh?",
	"Submit only waits for the result that this loop gets from DoOp.")

// A Machine is what is known of the service on a replicated state machine since its server's start.
type Machine struct {
	Server   int
	Done     int  // calls of DoOp
	Restored bool // Restore was called
	Waiting  int  // calls of Submit that have not returned
}

// Machines explains why replicated state machines differ, or do not answer.
func (r *Recorder) Machines(all []Machine, now time.Duration) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, m := range all {
		if s := r.servers[m.Server]; len(s.first) > 0 && !m.Restored {
			return found(SnapshotNotRead, s.began, m.Server, "", "server %d has started with a snapshot, and Restore was not called", m.Server)
		}
	}
	last := 0 // in any log
	for p := range r.entries {
		last = max(last, p.index)
	}
	for _, m := range all {
		if last > 0 && m.Done > last {
			return found(OnceForEachEntry, now, m.Server, "", "server %d has called DoOp %d times since its start, and the log has %d commands", m.Server, m.Done, last)
		}
	}
	leads := r.leads(now)
	for _, m := range all {
		if m.Waiting > 0 && leads != nil && leads.server != m.Server {
			return found(WaitsForEver, leads.since, m.Server, "", "server %d still has %d calls of Submit that wait; server %d leads since %s", m.Server, m.Waiting, leads.server, seconds(leads.since))
		}
	}
	return nil
}
