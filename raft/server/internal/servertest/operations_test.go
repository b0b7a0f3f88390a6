//go:build !js

package servertest

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"tabraft/raft/node"
	"tabraft/raft/testkit/must"
)

// mustServe checks that the cluster commits, now and after the other machines have had time to disturb it.
func (c *cluster) mustServe(despite string) {
	c.run(noticeLimit)
	if !c.commits(progressLimit) {
		c.fail("disturbed: no write commits after %s", despite)
	}
}

// mustWarn checks that the log and the metrics of some server show another history.
func (c *cluster) mustWarn() {
	if !slices.ContainsFunc(c.running(), func(s *host) bool {
		return s.says(adviceChoose) && s.metric("tabraft_foreign_servers") != "0"
	}) {
		c.fail("no warning: another history is connected")
	}
}

// restartTogether crashes all servers, and starts them again.
func (c *cluster) restartTogether() {
	c.cutPower(c.running())
	c.pause()
	c.restartAll()
}

// restartWithSameLists is like restartTogether, but the lists still name a member that has left the history.
func (c *cluster) restartWithSameLists() {
	stale := c.staleLists
	c.staleLists = true
	c.restartTogether()
	c.staleLists = stale
}

// restoreAlone starts a machine outside the cluster as the only server of a restored one.
func (c *cluster) restoreAlone(s *host, b backup) {
	c.empty(s)
	c.servers, c.others = without(c.servers, s), append(c.others, s)
	s.belongs, s.list, s.join, s.restore = newLedger(b.has), listOf(s), false, b.file
	c.start(s)
}

// spareWithData adds a machine that has run another cluster, without emptying its directory.
func (c *cluster) spareWithData() {
	spare, b := c.newHost(c.lastID+1), backup{}
	if c.chance(2) {
		spare.id = pick(c, c.servers).id
	}
	if !c.chance(4) {
		b = c.takeBackup()
	}
	c.note("a spare runs alone as %d, with a backup of %d commands", spare.id, len(b.has))
	c.restoreAlone(spare, b)
	c.run(c.between(time.Second, 5*time.Second))
	c.crash(spare, false)
	c.note("the spare starts with Join and the cluster's list")
	spare.join, spare.restore, spare.list = true, "", listOf(append(slices.Clone(c.servers), spare)...)
	c.start(spare)
	if s := pick(c, c.servers); c.chance(2) {
		c.restartTogether()
	} else if c.chance(2) && c.mayDamage(s) {
		c.rejoin(s)
	}
	c.mustServe("a spare has connected")
	if len(c.servers) > 1 {
		c.mustWarn()
	}
	if spare.id > c.lastID && len(c.servers) < maxServers {
		c.lastID++
		c.rejoin(spare)
	}
}

// mistakenRestore restores a backup on one member, while the others keep serving.
func (c *cluster) mistakenRestore() {
	s, b := pick(c, c.servers), c.takeBackup()
	if !c.mayDamage(s) {
		return
	}
	c.note("%d restores a backup alone, by mistake", s.id)
	c.crash(s, false)
	c.pause()
	if c.chance(2) {
		c.network.isolate(s.address, 0)
	}
	c.restoreAlone(s, b)
	c.pause()
	c.heal()
	c.mustServe("a restore on one member")
	if slices.ContainsFunc(c.servers, func(other *host) bool { return other.dials(s) }) {
		c.mustWarn()
	}
	if c.chance(2) && !c.assumeRollback {
		c.restartWithSameLists()
		c.mustServe("a restore on one member, and a restart")
	}
	c.rejoin(s)
}

func (c *cluster) drillMachineBoots() {
	if s := pick(c, c.servers); c.mayDamage(s) {
		c.replaceByDrillMachine(s, pick(c, [][]*host{{s}, c.servers}), c.chance(2) && !c.assumeRollback)
	}
}

// replaceByDrillMachine restores a backup on spares with the ids of the given servers. Later, perhaps after an outage,
// one of the spares takes the place of s, and boots with the drill's directory.
func (c *cluster) replaceByDrillMachine(s *host, drilled []*host, outage bool) {
	c.note("spares restore a backup as %d", idsOf(drilled))
	b, spares := c.takeBackup(), []*host(nil)
	for _, member := range drilled {
		spares = append(spares, c.newHost(member.id))
	}
	drill := newLedger(b.has)
	for _, spare := range spares {
		spare.belongs, spare.list, spare.restore = drill, listOf(spares...), b.file
		c.start(spare)
	}
	c.others = spares
	c.run(noticeLimit)
	if !c.serves(drill, progressLimit) {
		c.fail("endless wait: the drill commits no write")
	}
	for _, spare := range spares {
		c.crash(spare, false)
	}
	c.note("a spare takes the place of %d", s.id)
	c.empty(s)
	s.dir, s.belongs, s.join = spares[slices.Index(drilled, s)].dir, drill, true
	c.servers, c.others = without(c.servers, s), []*host{s}
	if outage {
		c.restartWithSameLists()
	}
	c.start(s)
	c.mustServe("a drill's machine has booted")
	if slices.ContainsFunc(c.servers, func(other *host) bool { return other.dials(s) }) {
		c.mustWarn()
	}
	c.rejoin(s)
}

// siteReturns loses a quorum, restores a backup on the survivors and on new machines, and boots the lost machines.
func (c *cluster) siteReturns() {
	b := c.takeBackup()
	c.pause()
	var site []*host
	for _, s := range c.shuffled() {
		if !c.hasQuorum(site) {
			site, c.servers = append(site, s), without(c.servers, s)
			c.crash(s, true)
		}
	}
	c.note("the site of %d fails", idsOf(site))
	survivors := slices.Clone(c.servers)
	if len(survivors) > 0 && c.chance(2) {
		b = c.backUpBest(survivors)
	}
	for len(c.servers) < 3 {
		c.add(false)
	}
	c.restoreAll(b)
	c.settle()
	if c.chance(3) {
		c.restartTogether()
	}
	c.note("the site returns")
	c.others = append(c.others, site...)
	for _, s := range site {
		c.start(s)
	}
	c.mustServe("the return of a site")
	if !slices.ContainsFunc(site, func(s *host) bool { return slices.ContainsFunc(survivors, s.dials) }) {
		return // the two histories never meet
	}
	c.mustBeSuperseded(site)
	c.note("the site restarts, and cannot reach its successor")
	acked := locked(c.checker, func() uint32 { return site[0].belongs.acked })
	for _, s := range site {
		for _, other := range c.servers {
			c.network.block(s.address, other.address)
		}
		s.halted = nil
		c.start(s)
	}
	c.mustBeSuperseded(site)
	if locked(c.checker, func() bool { return site[0].belongs.acked != acked }) {
		c.fail("two histories: the replaced one serves again after a restart")
	}
	c.heal()
	if c.chance(2) {
		site[0].copies = nil
		c.rejoin(site[0])
	} else {
		c.keepReplaced(site)
	}
}

// keepReplaced follows the advice for keeping a history that was replaced, which must still have all its writes.
func (c *cluster) keepReplaced(site []*host) {
	c.note("the operator tries the replaced history again")
	c.cutPower(c.running())
	for _, s := range site {
		s.halted = nil
		c.start(s)
		s.AcceptLoss()
	}
	if !c.serves(site[0].belongs, progressLimit) {
		c.fail("no way out: the replaced history does not serve after AcceptLoss")
	}
}

func (c *cluster) mustBeSuperseded(site []*host) {
	for _, s := range site {
		if !c.until(noticeLimit, func() bool { return errors.Is(s.halted, node.ErrSuperseded) }) {
			c.fail("two histories: server %d of the replaced one has not stopped", s.id)
		}
		c.backUpDir(s)
		if !s.says(adviceMoveAway) || s.says("has lost data") {
			c.fail("no advice: server %d was superseded", s.id)
		}
	}
}

// restoreBackup starts a new cluster from a backup, with the current servers.
func (c *cluster) restoreBackup() {
	b := c.takeBackup()
	c.pause()
	if c.chance(2) {
		b = c.backUpBest(c.servers)
		if seen := locked(c.checker, func() history { return c.main.longest[:c.main.seen] }); !b.has.extends(seen) {
			c.fail("lost write: the most complete directory lacks acknowledged commands")
		}
	}
	c.prepareRestore(b)
	if len(c.servers) > 1 && c.chance(2) {
		c.forgetRestore(c.shuffled()[:1+c.random.IntN(len(c.servers)-1)], func(s *host) {
			s.join, s.majority = c.chance(3), c.chance(2)
		})
	}
	c.startCluster()
}

// forgetRestore begins a prepared restore on some servers. Then it starts all of them without the backup, and with the
// flags that setFlags chooses. It leaves them stopped, and prepared again.
func (c *cluster) forgetRestore(begun []*host, setFlags func(*host)) {
	c.note("%d begin the restore, and then all start without Restore", idsOf(begun))
	for _, s := range begun {
		c.start(s)
	}
	c.run(time.Second)
	file := begun[0].restore
	for range 2 {
		for _, s := range c.servers {
			c.crash(s, false)
			s.restore = ""
			setFlags(s)
			c.start(s)
			s.AcceptLoss()
		}
		c.run(noticeLimit)
		for _, s := range c.servers {
			if s.Status().Cluster != 0 || slices.Contains(begun, s) && !s.says(adviceUnfinished) {
				c.fail("forgotten restore: server %d has a cluster, or gives no advice", s.id)
			}
		}
	}
	for _, s := range c.servers {
		c.crash(s, false)
		s.join, s.restore = false, file
	}
}

// bootRetired starts a machine that was removed, with its old directory and command line.
func (c *cluster) bootRetired() {
	if len(c.retired) > 0 {
		s := pick(c, c.retired)
		c.note("the retired machine %d boots", s.id)
		c.retired = without(c.retired, s)
		if s.settled {
			c.others = append(c.others, s)
		} else { // it was removed while it joined, so it may join again, and has to be removed again
			c.servers = append(c.servers, s)
		}
		c.start(s)
	}
}

// leaveAndRejoin removes servers, and lets them join again under their ids. They restart in isolation while they catch
// up.
func (c *cluster) leaveAndRejoin() {
	if len(c.servers) < 2 {
		return
	}
	leavers := pick(c, [][]*host{c.servers[:1], c.servers[1:]})
	for _, s := range leavers {
		c.note("%d is removed", s.id)
		s.leaving = true
	}
	c.settle()
	c.run(time.Second) // a call of Remove that is still repeating its request would remove the id again
	c.copyAll()
	if c.chance(2) && !c.assumeRollback {
		c.restartTogether()
		c.settle()
	}
	if c.chance(2) {
		c.bootRetired()
		c.mustServe("a removed machine has booted")
		c.settle()
	}
	for _, s := range leavers {
		c.retired, s.leaving = without(c.retired, s), false
		c.rejoin(s)
		some := 1 + c.random.Uint64N(8)
		for end := c.clock.Now() + 3*time.Second; s.Status().DurableIndex < some && c.clock.Now() < end; {
			c.run(c.latency + c.diskLatency)
			if s.incarnation == nil {
				return
			}
		}
		c.note("%d restarts in isolation", s.id)
		c.network.isolate(s.address, 0)
		c.crash(s, false)
		c.start(s)
		c.run(time.Second)
		c.heal()
	}
	if c.chance(2) {
		c.settle()
		c.oldCopies()
	}
}

// replacedMachineBoots replaces a machine under its id, and then boots the old one at another address.
func (c *cluster) replacedMachineBoots() {
	s := pick(c, c.servers)
	if !c.mayDamage(s) {
		return
	}
	old := c.newHost(s.id)
	old.dir, old.join, old.list = s.dir, true, listOf(append(slices.Clone(c.servers), old)...)
	c.rejoin(s)
	c.settle()
	c.run(3 * time.Second)
	c.note("the machine that was %d boots at another address", s.id)
	c.others = append(c.others, old)
	if c.chance(2) {
		c.note("%d restarts meanwhile", s.id)
		c.crash(s, false)
	}
	c.start(old)
	c.pause()
	c.start(s)
	c.mustKeepID(s, old)
}

func (c *cluster) movedMachineBoots() {
	s := pick(c, c.servers)
	listed := !slices.ContainsFunc(without(c.servers, s), func(other *host) bool { return !other.dials(s) })
	if listed && c.mayDamage(s) {
		c.move(s, c.chance(2), c.between(0, pick(c, []time.Duration{100 * time.Millisecond, 5 * time.Second})))
	}
}

// twinOf stops a server, and returns a machine at an unlisted address that has a copy of its directory.
func (c *cluster) twinOf(s *host) *host {
	c.crash(s, false)
	twin := c.newHost(s.id)
	twin.join, twin.list, s.list = true, listOf(append(slices.Clone(c.servers), twin)...), listOf(c.servers...)
	readImage(s.dir).writeTo(c.t, twin.dir)
	c.others = append(c.others, twin)
	return twin
}

// move copies a server's directory to the machine that all lists name, and starts both machines with a gap.
func (c *cluster) move(s *host, originalFirst bool, gap time.Duration) {
	c.note("%d moves, and both machines start %v apart; the original first: %t", s.id, gap, originalFirst)
	old := c.twinOf(s)
	s.dir, old.dir = old.dir, s.dir
	if originalFirst {
		c.start(old)
	} else {
		c.start(s)
	}
	c.run(gap)
	c.start(s)
	c.start(old)
	c.mustKeepID(s, old)
	c.note("the new machine of %d is down for a while", s.id)
	c.crash(s, false)
	before := c.commandsSoFar()
	c.run(noticeLimit)
	if locked(c.checker, func() bool { return old.acked > before }) {
		c.fail("shared id: the original of %d has returned to the cluster", s.id)
	}
	c.start(s)
	c.mustKeepID(s, old)
}

// mustKeepID checks that s is the member although another machine has its id, and that both say so.
func (c *cluster) mustKeepID(s, old *host) {
	c.run(5 * time.Second)
	ended, before := s.log.count("the connection has ended"), c.commandsSoFar()
	c.mustServe("a second machine has booted with a member's id")
	c.checker.write(s.incarnation, 0)
	c.run(time.Second)
	if s.log.count("the connection has ended") > ended ||
		locked(c.checker, func() bool { return s.acked <= before }) {
		c.fail("shared id: the admitted server %d does not keep its connections", s.id)
	}
	if !s.says(adviceSharedID) || !old.says(adviceSharedID) {
		c.fail("no advice: two machines have the id %d", s.id)
	}
}

// slowLeader makes the leader's state machine hang or crawl.
func (c *cluster) slowLeader() {
	s, call := c.awaitLeader(), pick(c, []string{"Apply", "Snapshot", "View", "no call"})
	if len(c.servers) < 2 {
		return
	}
	c.note("the state machine of %d is slow, and hangs in %s", s.id, call)
	c.checker.write(s.incarnation, 0)
	c.run(time.Second)
	s.machine.hangsIn.Store(call)
	if call == "no call" {
		s.machine.applyTime.Store(int64(time.Second))
	}
	c.checker.read(s.incarnation)
	if !c.until(progressLimit, func() bool {
		go s.Snapshot(context.Background())
		return c.leader() != s && s.metric("tabraft_apply_silent_seconds") != "0"
	}) {
		c.fail("stuck leader: server %d neither hands over nor shows that its state machine is behind", s.id)
	}
}

// emptySoleLog empties the log files of a cluster's only server, which has a snapshot.
func (c *cluster) emptySoleLog(files ...string) {
	s := c.servers[0]
	s.durable = s.machine.history()
	_, err := s.Snapshot(context.Background())
	must.Succeed(c.t, err)
	c.crash(s, false)
	c.note("the files %s of %d are emptied", files, s.id)
	for _, name := range files {
		must.Succeed(c.t, os.Truncate(filepath.Join(s.dir, name), 0))
	}
	s.damaged = true
	for range 2 {
		c.start(s)
		if c.commits(2*time.Second) || !s.says(adviceRestore) {
			c.fail("discarded evidence: server %d does not wait for a restore", s.id)
		}
		c.crash(s, false)
	}
	c.restoreAll(c.backUpBest(c.servers))
}
