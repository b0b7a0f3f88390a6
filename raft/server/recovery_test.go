package server

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/server/internal/fixture"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// rollBackInPlace overwrites the log files in dir with their copies in old. Like restoring a disk snapshot, this leaves
// no evidence of the rollback.
func rollBackInPlace(t *testing.T, dir, old string) {
	for _, name := range []string{"log-a", "log-b", "length"} {
		b, err := os.ReadFile(filepath.Join(old, name))
		must.Succeed(t, err)
		must.Succeed(t, os.WriteFile(filepath.Join(dir, name), b, 0o600))
	}
}

// powerCut commits the command "red" on servers 1 and 2 while server 3 is down. Then it stops all servers and applies a
// disk fault that makes server 2 lose that command.
func powerCut(t *testing.T, fault func(t *testing.T, dir, old string)) []*member {
	t.Helper()
	all := startMembers(t, 3)
	// A fault that cuts the log's snapshot is damage, which no server accepts. So entries make up most of the log.
	_, err := all[1].Snapshot(t.Context())
	must.Succeed(t, err)
	all[1].write(strings.Repeat("long ", 1000))
	writeToAll(t, all, "green")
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

// A rollback that leaves no evidence can lose an acknowledged write. The manual documents this limitation.
func TestRollbackWithoutAnyEvidenceIsNotDetected(t *testing.T) {
	tier.Long(t)
	all := powerCut(t, rollBackInPlace)
	start(all[1], all[2])
	all[1].want("green")
}

func TestAcceptLossContinuesWithoutTheMissingServer(t *testing.T) {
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

// grownFromOne returns a cluster that has grown from one server to three, with the state "red". The first server's
// Config.Servers still lists only that server.
func grownFromOne(t *testing.T) []*member {
	all := newMembers(t, 3)
	all[0].cfg.Servers = all[0].cfg.Servers[:1]
	start(all[0])
	for _, m := range all[1:] {
		m.cfg.Join = true
		start(m)
	}
	fixture.Eventually(t, "three vote", func() bool {
		conf := all[2].Status().Configuration
		return len(conf.Voters) == 3 && !conf.Joint()
	})
	all[0].write("red")
	all[1].want("red")
	all[2].want("red")
	return all
}

func TestFirstServerThatBootstrapsAgainStopsAndSaysWhatToDo(t *testing.T) {
	tier.Long(t)
	all := grownFromOne(t)
	all[0].wipe()
	start(all[0])
	all[0].awaitLog("move this directory away and start again with Join")
	<-all[0].Done()
	if !errors.Is(all[0].Err(), node.ErrSuperseded) {
		t.Error(all[0].Err())
	}
	all[0].wipe()
	all[0].cfg.Join = true
	start(all[0])
	all[0].awaitLog("recovered")
	all[0].want("red")
}

func TestEmptyServerWithJoinSaysWhatItWaitsFor(t *testing.T) {
	tier.Long(t)
	m := newMembers(t, 3)[0]
	m.cfg.Join = true
	start(m)
	m.awaitLog(`leave out Join to start or restore one" id=1 waiting="[2 3]"`)
	if m.metric("tabraft_recovering") != "1" {
		t.Error("the metric shows a healthy server")
	}
}

func TestMajorityRestoresAfterAServerWasReplaced(t *testing.T) {
	tier.Long(t)
	backup, all := startMembers(t, 1)[0].backup(), newMembers(t, 4)
	list := slices.Clone(all[0].cfg.Servers)
	list[2] = ""
	for _, m := range all {
		m.cfg.Servers, m.cfg.Restore = list, backup
	}
	start(all[0])
	all[0].awaitLog("set BootstrapWithMajority")
	all[3].cfg.BootstrapWithMajority = true
	start(all[3])
	all[0].want("green")
	start(all[1])
	all[1].want("green")
}

func TestClusterIDProposalSurvivesARestartDuringBootstrap(t *testing.T) {
	tier.Long(t)
	all := newMembers(t, 2)
	proposal := func() string {
		b, _ := os.ReadFile(filepath.Join(all[0].cfg.Dir, proposalName))
		return string(b)
	}
	start(all[0])
	before := proposal()
	all[0].stop()
	start(all[0])
	if before == "" || proposal() != before {
		t.Errorf("%x became %x", before, proposal())
	}
	all[0].stop()
	copied := t.TempDir()
	must.Succeed(t, os.CopyFS(copied, os.DirFS(all[0].cfg.Dir)))
	all[0].cfg.Dir = copied
	start(all[0])
	if proposal() == before {
		t.Error("a copy, which may be old, has kept the proposal")
	}
	start(all[1])
	all[0].write("green")
	if proposal() != "" {
		t.Error("the server could pass for a new one after a loss")
	}
}

// The manual names these tools. The copy is made while the server runs, which leaves the least evidence.
func TestServerRecoversAfterItsFilesWerePutBack(t *testing.T) {
	tier.Long(t)
	if runtime.GOOS != "linux" {
		t.Skip("the manual promises this for Linux only")
	}
	for command, unnoticed := range map[string]bool{
		"cp -a copy/. data": false, "tar -cC copy . | tar -xC data": false, "rsync -a --delete copy/ data": false,
		"rsync -a --inplace --delete copy/ data": true,
	} {
		t.Run(command, func(t *testing.T) {
			if _, err := exec.LookPath(strings.Fields(command)[0]); err != nil {
				tier.Missing(t, err.Error())
			}
			t.Parallel()
			all := startMembers(t, 3)
			shell := func(line string) {
				cmd := exec.Command("sh", "-c", line)
				cmd.Dir = filepath.Dir(all[1].cfg.Dir)
				must.Succeed(t, cmd.Run())
			}
			stop(all[2])
			shell("cp -a data copy && touch -d yesterday copy/l*") // rsync compares whole seconds
			all[0].write("red")
			stop(all[0], all[1])
			shell(command)
			all[1].cfg.AssumeRollback = unnoticed
			start(all[1], all[2])
			awaitWaiting(t, all)
			start(all[0])
			all[2].want("red")
		})
	}
}

func TestMovedClusterContinuesOverAWrappedTransport(t *testing.T) {
	tier.Long(t)
	all := startMembers(t, 3)
	stop(all...)
	for _, m := range all {
		cfg := m.cfg
		cfg.Dir, cfg.Machine = t.TempDir(), &textMachine{}
		must.Succeed(t, os.CopyFS(cfg.Dir, os.DirFS(m.cfg.Dir)))
		env, err := realEnvironment(), error(nil)
		env.Tune = func(c *node.Config) { c.Transport = struct{ node.Transport }{c.Transport} }
		m.Server, err = StartIn(cfg, env)
		must.Succeed(t, err)
	}
	defer stop(all...)
	all[0].want("green")
}
