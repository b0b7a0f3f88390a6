//go:build !js

package tab

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/wasm/tab/view"
)

// After the leader leaves, all other servers describe the same election.
func TestAllServersDescribeTheElection(t *testing.T) {
	for name, handover := range map[string]bool{"handover": true, "no handover": false} {
		t.Run(name, func(t *testing.T) {
			virtualWorld(t, func(t *testing.T, w *world) {
				servers := w.tabs(3, "broadcast")
				old := w.awaitLeader(servers...)
				rest := without(servers, old)
				if e := rest[0].State().Election; e != nil {
					t.Errorf("before any change of leader: %+v", e)
				}
				old.SetSettings(view.Settings{HandOver: handover})
				began := time.Now()
				old.Leave()
				leader := w.awaitLeader(rest...)
				voter, took := without(rest, leader)[0], time.Since(began)
				w.await("the winner's report", func() bool { return voter.State().Election != nil })
				e := leader.State().Election
				if e.Previous != old.id || e.Leader != leader.id || e.Term != leader.State().Term ||
					e.Handover != handover || !slices.Equal(e.Votes, []raft.ID{leader.id, voter.id}) ||
					e.DurationMs > (took+time.Second).Milliseconds() || !handover && e.DurationMs == 0 {
					t.Errorf("after %v the leader reports %+v", took, e)
				}
				if got := voter.State().Election; !reflect.DeepEqual(got, e) {
					t.Errorf("the voter reports %+v, the leader %+v", got, e)
				}

				// A leader of an older version publishes no record.
				f := voter.facts()
				report := f.Run.Reports[leader.id]
				report.Election = nil
				f.Run.Reports[leader.id] = report
				got := *f.State().Election
				got.DurationMs = e.DurationMs
				if !reflect.DeepEqual(&got, e) {
					t.Errorf("without the leader's record the voter reports %+v, want %+v", got, e)
				}
			})
		})
	}
}

// Learners take no part in an election, but still describe it as the winner does.
func TestLearnersDescribeTheElection(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		servers := w.tabs(node.DefaultVoters, "broadcast")
		learner := w.join()
		w.await("a standby", func() bool { return learner.State().Role == view.RoleStandby })
		old := w.awaitLeader(servers...)
		old.Leave()
		leader := w.awaitLeader(without(servers, old)...)
		w.await("the winner's report", func() bool { return learner.State().Election != nil })
		got, want := learner.State().Election, leader.State().Election
		if !reflect.DeepEqual(got, want) || !got.Handover || len(got.Votes) <= node.DefaultVoters/2 {
			t.Errorf("the learner reports %+v, the leader %+v", got, want)
		}
	})
}
