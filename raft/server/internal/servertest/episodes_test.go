//go:build !js

package servertest

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"tabraft/raft/testkit/must"
)

// maxServers limits the size of a cluster.
const maxServers = 6

// pause waits for a random time, which is often shorter than a round trip or an election.
func (c *cluster) pause() {
	c.run(c.between(0, pick(c, []time.Duration{20 * time.Millisecond, 300 * time.Millisecond, 2 * time.Second})))
}

// startCluster starts a cluster whose servers all have empty directories. Some of them may lose power meanwhile.
func (c *cluster) startCluster() {
	for _, s := range c.servers {
		s.list = listOf(c.servers...)
	}
	if len(c.servers) >= 3 && !c.room && c.chance(4) {
		present := c.shuffled()[:len(c.servers)/2+1]
		c.note("%d start with BootstrapWithMajority", idsOf(present))
		for _, s := range present {
			s.majority = true
			c.start(s)
		}
		if !c.commits(progressLimit) {
			c.fail("endless wait: a majority does not bootstrap")
		}
		return
	}
	crashes := len(c.servers) > 1 && !c.room && c.chance(3)
	c.note("%d start with empty directories", idsOf(c.servers))
	for _, s := range c.shuffled() {
		c.start(s)
		if crashes && !c.chance(3) {
			s.disk.writesUntilFailure.Store(int32(1 + c.random.IntN(3)))
		}
	}
	if crashes {
		c.run(c.between(time.Second, 2*time.Second))
		c.resumeBootstrap()
	}
}

// resumeBootstrap checks that a majority makes progress after a crash during the bootstrap, provided that one of its
// servers has the first entry.
func (c *cluster) resumeBootstrap() {
	all := c.shuffled()
	stored := func(s *host) bool { return s.incarnation != nil && s.Status().DurableIndex > 0 }
	if len(all) < 3 || c.assumeRollback || !slices.ContainsFunc(all[1:], stored) {
		return
	}
	c.note("all servers crash, and %d stays down", all[0].id)
	for _, s := range all {
		c.crash(s, false)
	}
	for _, s := range all[1:] {
		c.start(s)
	}
	if !c.commits(progressLimit) {
		c.fail("crash taken for a loss: a quorum is up after a crash during the bootstrap, but no write commits")
	}
}

// grow adds servers until the cluster has the given size, sometimes while one server is down. It copies the directories
// first, and may restore the copies afterwards.
func (c *cluster) grow(size int) {
	c.copyAll()
	if len(c.servers) >= 3 && c.chance(2) {
		c.crashOne()
	}
	for len(c.servers) < size {
		c.join()
		c.pause()
	}
	c.run(2 * time.Second)
	if c.chance(3) {
		c.oldCopies()
	}
}

// randomFaults picks a few kinds of faults at random, and then injects only those, so that each episode has a focus.
func (c *cluster) randomFaults() {
	all := []func(){
		c.crashOne, c.powerCut, c.partition, c.isolateOne, c.copyAll, c.damageOne, c.damageOne, c.damageMinority,
		c.join, c.remove, c.replaceOne, c.snapshot, c.transfer, c.checkWaiting, c.fillDisk, c.stallOne,
		c.bootRetired, c.throttleOne,
	}
	steps := []func(){c.restartSome, c.heal}
	for range 2 + c.random.IntN(5) {
		steps = append(steps, pick(c, all))
	}
	for range 3 + c.random.IntN(8) {
		pick(c, steps)()
		c.pause()
	}
}

// oldCopies restores the directories of a minority from their oldest or latest copies, and restarts those servers
// during a partition.
func (c *cluster) oldCopies() {
	for _, s := range c.running() {
		if len(s.copies) > 0 && c.mayDamage(s) {
			c.crash(s, false)
			c.restoreCopy(s, pick(c, []image{s.copies[0], s.copies[len(s.copies)-1]}))
		}
	}
	c.partition()
	c.restartAll()
	c.run(3 * time.Second)
}

// interruptedRecovery empties the oldest server's directory, and isolates that server after every few packets while it
// replays the old configurations.
func (c *cluster) interruptedRecovery() {
	s := c.servers[0]
	if !c.mayDamage(s) {
		return
	}
	c.crash(s, false)
	c.note("%d loses its directory, and is then isolated again and again", s.id)
	c.wipe(s)
	for range 8 {
		c.network.isolate(s.address, 1+c.random.IntN(12))
		c.run(1500 * time.Millisecond)
	}
}

// blackout cuts the power to all servers, each at a different stage of a write.
func (c *cluster) blackout() {
	for range 3 {
		c.cutPower(c.running())
		c.restartAll()
		c.commits(3 * time.Second)
	}
}

// minorityDown checks that a crash is not mistaken for data loss: a restarted majority makes progress while the
// minority is down.
func (c *cluster) minorityDown() {
	if c.assumeRollback {
		return // with AssumeRollback, restarted servers must wait for the others
	}
	for _, s := range c.shuffled() {
		if c.hasQuorum(slices.DeleteFunc(c.running(), func(other *host) bool { return other == s })) {
			c.note("%d crashes, and stays down", s.id)
			c.crash(s, false)
		}
	}
	rest, cause := c.running(), "a power cut"
	if c.chance(3) {
		cause = "a chown"
		s := pick(c, rest)
		c.note("%d crashes, and its files get the same owner again", s.id)
		c.crash(s, false)
		touch(c.t, s.dir)
	} else {
		c.powerCut()
	}
	c.pause()
	c.note("%d are up", idsOf(rest))
	for _, s := range rest {
		c.start(s)
	}
	if !c.commits(progressLimit) {
		c.checkWaiting()
		c.fail("crash taken for a loss: a quorum is up after %s, but no write commits", cause)
	}
}

// forcedRecovery loses more data than the cluster tolerates. Some servers miss the latest writes, and the others lose
// their data or stay down until the operator has accepted the loss.
func (c *cluster) forcedRecovery() {
	voters := c.awaitLeader().Status().Configuration.Voters
	if len(voters) < 3 {
		return
	}
	all := c.shuffled()
	survivor := all[slices.IndexFunc(all, func(s *host) bool { return slices.Contains(voters, s.id) })]
	if !c.chance(4) {
		c.note("%d is isolated", survivor.id)
		c.network.isolate(survivor.address, c.random.IntN(2)*c.random.IntN(20))
	}
	c.run(c.between(time.Second, 6*time.Second))
	if c.chance(2) {
		c.snapshot()
		c.run(time.Second)
	}
	if c.chance(2) {
		c.note("%d reconnects, but has no space for a snapshot or no time to catch up", survivor.id)
		for _, s := range all {
			c.network.reset(s.address, survivor.address)
		}
		survivor.disk.nearlyFull.Store(true)
		c.network.isolate(survivor.address, 1+c.random.IntN(60))
		c.run(3 * time.Second)
		survivor.disk.nearlyFull.Store(false)
	}
	for _, s := range all {
		if s != survivor {
			c.note("%d crashes", s.id)
			c.crash(s, false)
		}
	}
	present := []*host{survivor}
	for _, s := range all {
		if s == survivor || c.hasQuorum(present) && !c.chance(3) {
			continue
		}
		s.damaged, present = true, append(present, s)
	}
	if !c.minorityLost() {
		c.weaken(acceptedLoss, "a majority loses data")
	}
	for _, s := range present[1:] {
		c.damage(s)
	}
	c.heal()
	if c.weakened == undetectedMajority {
		c.run(noticeLimit)
		return // the operator may have to choose a history first
	}
	for attempts := 0; !c.commits(noticeLimit); attempts++ {
		c.checkWaiting()
		if !c.hasQuorum(c.running()) {
			return // in a room, a wiped server has returned under a new ID
		}
		if (attempts > 2*len(present) || !c.acceptLoss()) && !c.commits(progressLimit) && c.hasQuorum(c.running()) {
			if !c.bestLogCanLead() {
				return // the operator has to restore that log
			}
			c.fail("no way out: no write commits, although a quorum is up and the operator has accepted the loss")
		}
	}
}

// badSector makes the leader's snapshots unreadable while a follower needs one. That follower must still catch up. The
// result reports whether the leader has tried to read one.
func (c *cluster) badSector() (wasRead bool) {
	leader := c.awaitLeader()
	if len(leader.Status().Configuration.Voters) < 3 || !c.mayDamage(leader) {
		return false
	}
	follower := pick(c, without(c.servers, leader))
	c.note("%d crashes, and falls behind", follower.id)
	c.crash(follower, false)
	c.run(2 * time.Second)
	c.snapshot()
	c.run(time.Second)
	if leader.incarnation == nil {
		return false
	}
	c.note("the snapshots of %d get a bad sector, and %d starts", leader.id, follower.id)
	disk, committed := leader.disk, leader.Status().CommitIndex
	for name := range readImage(leader.dir) {
		if strings.HasPrefix(name, "snapshot-") {
			disk.unreadable.Store(name, true)
		}
	}
	c.start(follower)
	c.quiet = true // further writes would soon cause a new snapshot
	hasCaughtUp := c.until(progressLimit, func() bool {
		return follower.incarnation != nil && follower.Status().LastApplied >= committed
	})
	c.quiet = false
	disk.unreadable.Clear()
	if !hasCaughtUp {
		c.fail("endless wait: server %d does not catch up, because %d cannot read its snapshot", follower.id, leader.id)
	}
	return disk.failedReads.Load() > 0
}

func (c *cluster) fillDisk() {
	if s := pick(c, c.servers); s.incarnation != nil {
		c.note("the disk of %d fills up", s.id)
		s.disk.nearlyFull.Store(true)
		s.disk.full.CompareAndSwap(false, c.chance(2))
	}
}

func (c *cluster) stallOne() {
	if s, call := pick(c, c.servers), pick(c, []string{"Apply", "Snapshot", "View"}); s.incarnation != nil {
		c.note("the state machine of %d hangs in %s", s.id, call)
		s.machine.hangsIn.Store(call)
	}
}

func (c *cluster) crashOne() {
	s := pick(c, c.servers)
	c.note("%d crashes", s.id)
	c.crash(s, c.chance(2))
}

func (c *cluster) powerCut() {
	hit := c.running()
	if c.chance(2) {
		hit = slices.DeleteFunc(hit, func(*host) bool { return c.chance(2) })
	}
	c.cutPower(hit)
}

// cutPower cuts the power to some servers, in the middle of a write if there is one.
func (c *cluster) cutPower(hit []*host) {
	for _, s := range hit {
		s.disk.writesUntilFailure.Store(1)
	}
	if leader := c.leader(); leader != nil {
		c.checker.write(leader.incarnation, 100)
	}
	time.Sleep(c.between(0, 3*(c.latency+c.diskLatency)))
	c.note("%d lose power", idsOf(hit))
	for _, s := range hit {
		c.crash(s, true)
	}
}

func (c *cluster) restartSome() {
	for _, s := range c.shuffled() {
		if s.incarnation == nil && !c.chance(3) {
			c.note("%d starts", s.id)
			c.start(s)
		}
	}
}

func (c *cluster) restartAll() {
	c.note("all servers start")
	for _, s := range c.shuffled() {
		c.start(s)
	}
}

// partition splits the servers into two groups. Sometimes only one direction is blocked.
func (c *cluster) partition() {
	all := c.servers
	if c.chance(2) { // otherwise the split separates older servers from newer ones
		all = c.shuffled()
	}
	at, oneWay, reset := 1+c.random.IntN(len(all)), c.chance(4), c.chance(2)
	if oneWay {
		c.note("%d cannot send to %d", idsOf(all[:at]), idsOf(all[at:]))
	} else {
		c.note("partition %d | %d", idsOf(all[:at]), idsOf(all[at:]))
	}
	for _, a := range all[:at] {
		for _, b := range all[at:] {
			c.network.block(a.address, b.address)
			if !oneWay {
				c.network.block(b.address, a.address)
			}
			if reset {
				c.network.reset(a.address, b.address)
			}
		}
	}
}

func (c *cluster) isolateOne() { c.isolate(pick(c, c.servers)) }

// isolate partitions a server from the others in the middle of its next exchange.
func (c *cluster) isolate(s *host) {
	packets := c.random.IntN(24)
	c.note("%d is isolated after %d more packets", s.id, packets)
	c.network.isolate(s.address, packets)
}

func (c *cluster) throttleOne() { c.throttle(pick(c, c.servers)) }

func (c *cluster) throttle(s *host) {
	c.note("%d gets a slow link", s.id)
	c.network.throttle(s.address)
}

func (c *cluster) heal() {
	c.note("the network heals")
	c.network.heal()
}

func (c *cluster) copyAll() {
	c.run(0) // waits until no write is half done
	c.note("all directories are copied")
	for _, s := range c.servers {
		s.copies = append(s.copies, readImage(s.dir))
	}
}

// mayDamage marks a server as damaged and returns true, unless a majority would then have lost data.
func (c *cluster) mayDamage(s *host) bool {
	was := s.damaged
	s.damaged = true
	if c.minorityLost() {
		return true
	}
	s.damaged = was
	return false
}

func (c *cluster) damageOne() {
	s := pick(c, c.servers)
	if c.chance(3) {
		s = c.servers[0] // the oldest server's log has the oldest configurations
	}
	if !c.mayDamage(s) {
		return
	}
	c.crash(s, false)
	if c.chance(2) {
		c.isolate(s)
	}
	c.damage(s)
}

func (c *cluster) damageMinority() {
	for _, s := range c.shuffled() {
		if c.mayDamage(s) {
			c.crash(s, false)
			c.damage(s)
		}
	}
}

// damage makes a stopped server lose data, and then starts the server.
func (c *cluster) damage(s *host) {
	s.durable = nil
	switch kind := c.random.IntN(6); {
	case kind < 2 && len(s.copies) > 0:
		c.restoreCopy(s, pick(c, s.copies))
	case kind == 2 && len(s.copies) > 0:
		number := c.random.IntN(len(s.copies))
		c.note("the whole disk of %d is rolled back to its copy %d", s.id, number+1)
		c.undetectable()
		s.copies[number].replace(c.t, s.dir)
	case kind == 3:
		files := readImage(s.dir)
		name := files.longestLog()
		size := c.random.IntN(len(files[name]) + 1)
		c.note("the log of %d is truncated from %d to %d bytes", s.id, len(files[name]), size)
		if s.staleLength { // an outdated lengthFile hides the truncation
			c.undetectable()
		}
		if files[name] != nil {
			must.Succeed(c.t, os.Truncate(filepath.Join(s.dir, name), int64(size)))
		}
	default:
		c.note("%d loses its directory", s.id)
		c.wipe(s)
		return
	}
	c.start(s)
}

func (c *cluster) undetectable() {
	if !c.assumeRollback || c.staleLists {
		c.undetected("the rollback leaves no evidence on the disk")
	}
}

func (c *cluster) restoreCopy(s *host, files image) {
	c.note("the directory of %d is restored from a copy with a log of %d bytes", s.id, len(files[files.longestLog()]))
	if c.staleLists && slices.ContainsFunc(without(c.servers, s), func(other *host) bool { return !s.dials(other) }) {
		c.undetected("the list of addresses lacks members that the copy may lack, too")
	}
	c.empty(s)
	files.writeTo(c.t, s.dir)
}

func (c *cluster) join() {
	if len(c.servers) < maxServers {
		s := c.add(true)
		c.note("%d joins", s.id)
		c.start(s)
	}
}

// remove requests the removal of a server, unless the others would have no intact majority.
func (c *cluster) remove() {
	s, running := pick(c, c.servers), c.running()
	if s.leaving || len(running) == 0 {
		return
	}
	s.leaving = true
	if !c.minorityLost() {
		s.leaving = false
		return
	}
	at := pick(c, running)
	c.note("%d is asked to remove %d", at.id, s.id)
	c.requestRemoval(at, s.id)
}

// replaceOne replaces a server by a new one. It does nothing with AssumeRollback, because a restarted server would wait
// for the replaced one forever.
func (c *cluster) replaceOne() {
	if s := pick(c, c.servers); !c.assumeRollback && c.mayDamage(s) {
		c.replace(s)
	}
}

func (c *cluster) snapshot() {
	c.note("the running servers take snapshots")
	for _, s := range c.running() {
		go s.Snapshot(context.Background())
	}
}

func (c *cluster) transfer() {
	if leader, to := c.leader(), pick(c, c.servers); leader != nil {
		c.note("%d transfers leadership to %d", leader.id, to.id)
		n := leader.Node
		c.transfers.Add(1)
		go func() {
			defer c.transfers.Add(-1)
			_ = n.Transfer(context.Background(), to.id) // a transfer may fail during faults
			time.Sleep(4 * c.latency)                   // its TimeoutNow may still be on the way then
		}()
	}
}
