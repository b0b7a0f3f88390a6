//go:build !js

package servertest

import (
	"strings"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/internal/recovery"
	"tabraft/raft/node"
	"tabraft/raft/testkit/must"
)

// Each script fails without the rule that it is about, in whichever order the goroutines run. Package mutation removes
// those rules.

// script runs an episode on a working cluster, whose servers keep their lists of addresses.
func script(t *testing.T, size int, episode func(*cluster)) {
	runSeeds(t, 1, 1, func(c *cluster) {
		c.profile = profile{
			voters: size, staleLists: true, snapshotBytes: -1, latency: time.Millisecond, diskLatency: time.Millisecond,
		}
		for range size {
			c.add(false)
		}
		for _, s := range c.servers {
			s.list = listOf(c.servers...)
		}
		c.restartAll()
		c.settle()
		episode(c)
	})
}

// report returns the storage report of a server.
func (c *cluster) report(s *host) *recovery.Report {
	report, err := recovery.DecodeReport(s.StorageReport(raft.None))
	must.Succeed(c.t, err)
	return report
}

// stopWithLaggard stops all servers, after writes that one of them has missed.
func (c *cluster) stopWithLaggard(s *host) {
	c.crash(s, false)
	if !c.commits(progressLimit) {
		c.fail("endless wait: no write commits without %d", s.id)
	}
	for _, s := range c.servers {
		c.crash(s, false)
	}
}

func TestUnreadableSnapshotStrandsNoFollower(t *testing.T) {
	script(t, 3, func(c *cluster) {
		if !c.badSector() {
			c.fail("the follower has not needed the snapshot")
		}
		c.settle()
	})
}

func TestDrillMachineInAMembersPlaceStopsNobody(t *testing.T) {
	for _, spares := range []int{1, 3} {
		for _, outage := range []bool{false, true} {
			script(t, 3, func(c *cluster) {
				c.replaceByDrillMachine(c.find(1), c.servers[:spares], outage)
				c.settle()
			})
		}
	}
}

// The drill serves, but no member dials it. Its list has one address of the real cluster by mistake.
func TestRunningDrillAtOtherAddressesStopsNobody(t *testing.T) {
	script(t, 3, func(c *cluster) {
		b := c.takeBackup()
		drill := newLedger(b.has)
		c.others = []*host{c.newHost(2), c.newHost(3)}
		for _, s := range c.others {
			s.belongs, s.list, s.restore = drill, listOf(c.others...), b.file
			c.start(s)
		}
		c.serves(drill, progressLimit)
		spare := c.others[1]
		c.crash(c.find(3), false)
		c.crash(spare, false)
		spare.list = listOf(c.find(1), c.others[0], spare)
		c.start(spare)
		c.mustServe("a drill has connected")
		c.mustWarn()
	})
}

// Only server 1 of the old quorum reaches the survivor, and only after that quorum has served for a while.
func TestOldQuorumStopsAfterARestoreUntilItIsKept(t *testing.T) {
	script(t, 3, func(c *cluster) {
		b, site, survivor := c.takeBackup(), without(c.servers, c.find(3)), c.find(3)
		for _, s := range site {
			c.network.block(s.address, survivor.address)
		}
		c.servers, c.others = []*host{survivor}, site
		c.add(false)
		c.prepareRestore(b)
		c.restartAll()
		c.mustServe("a restore")
		c.heal()
		c.network.block(site[1].address, survivor.address)
		c.mustBeSuperseded(site)
		c.mustServe("the return of a site")
		c.network.isolate(survivor.address, 0)
		for _, s := range site {
			s.halted = nil
			c.start(s)
		}
		if c.serves(site[0].belongs, noticeLimit) {
			c.fail("two histories: the replaced one serves again after a restart")
		}
		c.keepReplaced(site)
	})
}

// The first server lists only itself, and the others reach it only long after it has bootstrapped again.
func TestFirstServerThatHasLostItsDiskStops(t *testing.T) {
	script(t, 1, func(c *cluster) {
		s := c.find(1)
		c.crash(s, false)
		c.voters = 3
		c.join()
		c.join()
		c.settle()
		c.network.isolate(s.address, 0)
		c.restoreAlone(s, backup{})
		c.run(progressLimit)
		c.heal()
		c.mustBeSuperseded([]*host{s})
		c.rejoin(s)
		c.settle()
	})
}

func TestUnfinishedRestoreStartsNoEmptyCluster(t *testing.T) {
	for _, setFlags := range []func(*host){
		func(*host) {},
		func(s *host) { s.majority = true },
		func(s *host) { s.join, s.majority = s.id == 1, true },
	} {
		for begun := 1; begun <= 2; begun++ {
			script(t, 3, func(c *cluster) {
				c.prepareRestore(c.takeBackup())
				c.forgetRestore(c.servers[:begun], setFlags)
				c.restartAll()
				c.settle()
			})
		}
	}
}

// Server 1 begins a restore, and is down while the others start. Then it starts with Join.
func TestUnfinishedRestoreJoinsOnlyAClusterWithItsData(t *testing.T) {
	for _, others := range []string{"resume", "restore", "start empty"} {
		script(t, 3, func(c *cluster) {
			b, s := c.takeBackup(), c.find(1)
			switch c.stopWithLaggard(s); others {
			case "restore":
				c.prepareRestore(b)
			case "start empty":
				c.prepareRestore(backup{})
			}
			c.empty(s)
			s.restore = b.file
			c.start(s)
			c.run(time.Second)
			c.crash(s, false)
			for _, other := range without(c.servers, s) {
				other.majority = true
				c.start(other)
			}
			c.awaitLeader()
			s.restore, s.join = "", true
			if others != "start empty" {
				c.settle()
				return
			}
			c.servers, c.others = without(c.servers, s), []*host{s}
			for range 2 {
				s.halted = nil
				c.start(s)
				c.run(noticeLimit)
				if s.halted == nil || !strings.Contains(s.halted.Error(), adviceUnfinished) {
					c.fail("forgotten restore: server 1 does not refuse the empty cluster")
				}
			}
		})
	}
}

func TestRestoreDoesNotJoinTheOldCluster(t *testing.T) {
	script(t, 3, func(c *cluster) {
		for range 3 { // from the second round on, the old cluster was itself restored
			b, s := c.takeBackup(), c.find(3)
			c.empty(s)
			c.servers, c.others, s.restore = without(c.servers, s), []*host{s}, b.file
			c.start(s)
			c.run(noticeLimit)
			if s.halted == nil || !strings.Contains(s.halted.Error(), "to rejoin it, leave out Restore") {
				c.fail("forgotten restore: server 3 does not stop")
			}
			c.servers, c.others, s.restore, s.halted = append(c.servers, s), nil, "", nil
			c.settle()
			c.restoreAll(b)
			c.settle()
		}
	})
}

// The server may be late for the restore, or may have lost its disk since. So it joins, but not silently.
func TestRestoreWarnsIfItJoinsARestoredCluster(t *testing.T) {
	script(t, 3, func(c *cluster) {
		older := c.takeBackup()
		c.commits(progressLimit)
		restored := c.takeBackup()
		c.prepareRestore(restored)
		c.restartAll()
		c.settle()
		for _, s := range c.servers {
			if s.says(adviceNotRestoring) {
				c.fail("false warning: server %d has restored the backup", s.id)
			}
		}
		for _, b := range []backup{restored, older} {
			s := c.find(3)
			c.empty(s)
			s.restore = b.file
			c.settle()
			if !s.says(adviceNotRestoring) {
				c.fail("forgotten restore: server 3 has joined without a warning")
			}
		}
	})
}

func TestEmptiedLogStartsNoEmptyCluster(t *testing.T) {
	script(t, 1, func(c *cluster) {
		c.emptySoleLog("log-a", "log-b", lengthFile)
		c.settle()
	})
}

// The copy has the proposal that would show that its server has never voted.
func TestCopyFromBeforeTheBootstrapRecovers(t *testing.T) {
	script(t, 3, func(c *cluster) {
		s := c.find(2)
		c.prepareRestore(backup{})
		c.start(s)
		c.run(time.Second)
		early := readImage(s.dir)
		c.settle()
		c.stopWithLaggard(c.find(3))
		c.restoreCopy(s, early)
		c.start(s)
		c.start(c.find(3))
		c.run(noticeLimit)
		if s.Status().Recovery.Reason != recovery.EmptyStorage {
			c.fail("lost write: server 2 passes for one that has never voted")
		}
		c.settle()
	})
}

func TestMovedDirectoryTakesOverInEitherOrder(t *testing.T) {
	for _, originalFirst := range []bool{false, true} {
		for i, gap := range []time.Duration{0, 100 * time.Millisecond, 5 * time.Second} {
			script(t, 3, func(c *cluster) {
				c.assumeRollback = originalFirst
				c.move(c.servers[i], originalFirst, gap)
				c.settle()
			})
		}
	}
}

func TestCopyAtAnUnlistedAddressDisplacesNoMember(t *testing.T) {
	script(t, 3, func(c *cluster) {
		s := c.find(2)
		twin := c.twinOf(s)
		c.start(s)
		c.mustServe("a restart")
		c.start(twin)
		c.mustKeepID(s, twin)
	})
}

// An original without an admission looks like a replacement, so only a running copy keeps it out.
func TestDirectoryThatMovesDuringItsRecoveryTakesOver(t *testing.T) {
	script(t, 3, func(c *cluster) {
		s := c.find(1)
		c.mayDamage(s)
		c.crash(s, false)
		c.wipe(s)
		old := c.twinOf(s)
		s.dir, old.dir = old.dir, s.dir
		c.start(old)
		c.start(s)
		c.mustKeepID(s, old)
		c.settle()
	})
}

func TestRestartOrChownKeepsTheAdmission(t *testing.T) {
	script(t, 3, func(c *cluster) {
		s := c.find(1)
		admitted := c.report(s).Admitted
		for _, c.assumeRollback = range []bool{false, true} {
			c.crash(s, false)
			touch(c.t, s.dir)
			c.settle()
			if c.report(s).Admitted != admitted {
				c.fail("server 1 was admitted at %v, and again at %v", admitted, c.report(s).Admitted)
			}
		}
	})
}

// The server with the last writes connects a moment after the others have formed a quorum. The loss was accepted on
// the server that has just started, or earlier on its peer.
func TestAcceptedLossWaitsForServersThatAreAboutToConnect(t *testing.T) {
	for _, onPeer := range []bool{false, true} {
		script(t, 3, func(c *cluster) {
			complete, emptied, lagging := c.find(1), c.find(2), c.find(3)
			c.stopWithLaggard(lagging)
			c.assumeRollback = onPeer // only a recovering server accepts a loss
			c.start(lagging)
			c.assumeRollback = false
			lagging.AcceptLoss()
			c.run(2 * recovery.DialTime)
			c.wipe(emptied)
			if !onPeer {
				emptied.AcceptLoss()
			}
			c.run(recovery.DialTime * 3 / 4)
			if emptied.Status().Recovery.Phase != node.PhaseSurvey {
				c.fail("lost write: server 2 has given up the writes of server 1")
			}
			c.start(complete)
			c.settle()
		})
	}
}

// A server that crashes right after a snapshot must still be able to tell that its history is a successor.
func TestSnapshotBringsTheBranchesOfItsHistory(t *testing.T) {
	script(t, 3, func(c *cluster) {
		s := c.find(1)
		c.stopWithLaggard(s)
		c.start(c.find(3))
		c.wipe(c.find(2))
		c.find(2).AcceptLoss()
		c.mustServe("AcceptLoss")
		c.snapshot()
		c.run(time.Second)
		// The leader's report ends the survey, so its next one comes long after the snapshot.
		c.network.block(without(c.running(), c.awaitLeader())[0].address, s.address)
		c.rejoin(s)
		c.until(progressLimit, func() bool { return s.Status().SnapshotIndex > 0 })
		if s.Status().SnapshotIndex == 0 || len(c.report(s).Branches) != 1 {
			c.fail("server 1 has no snapshot, or does not know of the accepted loss")
		}
	})
}

// Only server 1 lists server 4, and it misses the removal. Then all servers recover together.
func TestRemovalReachesTheOnlyServerThatListsIt(t *testing.T) {
	script(t, 3, func(c *cluster) {
		c.join()
		c.settle()
		s := c.find(1)
		c.crash(s, false)
		s.list = listOf(c.servers...)
		c.retire(c.find(4))
		must.Succeed(c.t, c.awaitLeader().Remove(c.t.Context(), 4))
		c.mustServe("a removal")
		c.stopWithLaggard(s)
		c.assumeRollback = true
		c.network.block(c.find(2).address, c.find(3).address) // so no new commit can end the survey
		c.restartAll()
		if !c.until(noticeLimit, func() bool { return s.Status().Recovery.Phase == node.PhaseCatchUp }) {
			c.fail("endless wait: server 1 waits for a removed server")
		}
		c.settle()
	})
}

// The survivor follows a leader of whose term it has no entry, because it has no space for the leader's snapshot.
func TestAcceptLossOnASurvivorThatWasCatchingUp(t *testing.T) {
	script(t, 3, func(c *cluster) {
		gone, emptied, survivor := c.find(1), c.find(2), c.find(3)
		c.crash(survivor, false)
		c.run(2 * time.Second)
		c.cutPower(c.running())
		c.start(gone)
		c.start(emptied)
		c.run(5 * time.Second)
		c.snapshot()
		c.run(time.Second)
		c.start(survivor)
		survivor.disk.nearlyFull.Store(true)
		c.run(4 * time.Second)
		c.cutPower(c.running())
		c.start(survivor)
		emptied.damaged = true
		c.wipe(emptied)
		c.run(noticeLimit)
		if !c.acceptLoss() {
			c.fail("no advice: server %d waits", emptied.id)
		}
		c.mustServe("AcceptLoss")
		c.settle()
	})
}
