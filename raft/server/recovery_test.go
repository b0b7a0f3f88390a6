package server

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/server/internal/fixture"
	"tabraft/raft/util/must"
	"tabraft/raft/util/tier"
)

// rollBackInPlace restores files as the snapshot of a disk does: nothing shows that they were changed.
func rollBackInPlace(t *testing.T, dir, old string) {
	for _, name := range []string{"log-a", "log-b", "length"} {
		b, err := os.ReadFile(filepath.Join(old, name))
		must.Succeed(t, err)
		must.Succeed(t, os.WriteFile(filepath.Join(dir, name), b, 0o600))
	}
}

// powerCut lets servers 1 and 2 acknowledge "red" while 3 is away. Then all stop, and server 2 loses it.
func powerCut(t *testing.T, fault func(t *testing.T, dir, old string)) []*member {
	t.Helper()
	all := startMembers(t, 3)
	stop(all[2], all[1])
	old := t.TempDir()
	must.Succeed(t, os.CopyFS(old, os.DirFS(all[1].cfg.Dir)))
	start(all[1])
	all[0].write("red")
	stop(all[0], all[1])
	fault(t, all[1].cfg.Dir, old)
	return all
}

// awaitWaiting checks that server 2 waits for server 1, and does not elect a leader with server 3.
func awaitWaiting(t *testing.T, all []*member) {
	t.Helper()
	fixture.Eventually(t, "server 3 knows that 2 waits for 1", func() bool {
		r := all[1].Status().Recovery
		return r.Phase == node.PhaseSurvey && slices.Equal(r.Waiting, []raft.ID{1}) &&
			slices.Equal(all[2].Status().Silent, []raft.ID{2})
	})
	all[1].awaitLog("start the missing servers")
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if err := all[2].ViewContext(ctx, func() {}); err == nil || all[1].metric("tabraft_recovering") != "1" {
		t.Errorf("a read gives %v, and tabraft_recovering is %s", err, all[1].metric("tabraft_recovering"))
	}
}

func TestDiskFaultOnAMinorityLosesNothing(t *testing.T) {
	tier.Long(t)
	recovers := func(t *testing.T, all []*member) {
		start(all[1], all[2])
		awaitWaiting(t, all)
		start(all[0])
		all[1].awaitLog("recovered")
		all[0].stop()
		all[1].want("red")
	}
	for _, fault := range fixture.DiskFaults {
		t.Run(fault.Name, func(t *testing.T) {
			t.Parallel()
			recovers(t, powerCut(t, fault.Apply))
		})
	}
	t.Run("rolled back without a trace, with AssumeRollback", func(t *testing.T) {
		t.Parallel()
		all := powerCut(t, rollBackInPlace)
		all[1].cfg.AssumeRollback = true
		recovers(t, all)
	})
}

// This is the limit that the manual states.
func TestRollbackWithoutATraceOrAWitnessIsNotNoticed(t *testing.T) {
	tier.Long(t)
	all := powerCut(t, rollBackInPlace)
	start(all[1], all[2])
	all[1].want("green")
}

func TestAcceptLossGoesOnWithoutTheMissingServer(t *testing.T) {
	tier.Long(t)
	all := powerCut(t, fixture.DiskFaults[0].Apply)
	start(all[1], all[2])
	awaitWaiting(t, all)
	all[1].AcceptLoss()
	all[2].want("green")
}

func TestLostMajorityStops(t *testing.T) {
	tier.Long(t)
	all := startMembers(t, 3)
	stop(all...)
	all[1].wipe()
	all[2].wipe()
	start(all...)
	all[1].awaitLog("a majority of the servers has lost data")
	all[1].AcceptLoss()
	all[2].want("green")
}

func TestMajorityRestartsWithoutTheRest(t *testing.T) {
	tier.Long(t)
	all := startMembers(t, 3)
	stop(all...)
	start(all[0], all[1])
	all[1].want("green")
}
