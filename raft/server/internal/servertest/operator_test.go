//go:build !js

package servertest

import (
	"bytes"
	"errors"
	"os"
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/server"
	"tabraft/raft/testkit/must"
)

// The operator acts on these phrases of the log.
const (
	adviceMoveAway     = "move this directory away and start again with Join"
	adviceRejoin       = "start it with Join and an empty directory"
	adviceAcceptLoss   = "call AcceptLoss"
	adviceRestore      = "restore a backup"
	adviceAccident     = "lost their data by accident"
	adviceUnlist       = "take removed ones off the list"
	adviceChoose       = "ignoring a server"
	adviceLeader       = "until a leader"
	adviceUnfinished   = "a restore is unfinished"
	adviceNotRestoring = "not restoring"
	adviceSharedID     = "one's id"
)

// backup is a file for Config.Restore, which is known to begin with the given commands.
type backup struct {
	file string
	has  history
}

// takeBackup calls Backup on a server of a working cluster.
func (c *cluster) takeBackup() backup {
	var content bytes.Buffer
	b := backup{c.newDir(), locked(c.checker, func() history { return c.main.longest[:c.main.seen] })}
	must.Succeed(c.t, pick(c, c.running()).server.Backup(&content))
	must.Succeed(c.t, os.WriteFile(b.file, content.Bytes(), 0o600))
	return b
}

// backUpDir calls BackupDir for a stopped server, and checks that the server has kept its data.
func (c *cluster) backUpDir(s *host) (b backup, last node.ReadResult) {
	var content bytes.Buffer
	m := &machine{observe: func(history) {}}
	last, err := server.BackupDir(&content, s.dir, c.stateMachine(m))
	if !m.history().extends(s.durable) || err != nil && len(s.durable) > 0 {
		c.fail("discarded data: the directory of %d has lost commands (%v)", s.id, err)
	}
	b = backup{c.newDir(), m.history()}
	must.Succeed(c.t, os.WriteFile(b.file, content.Bytes(), 0o600))
	return b, last
}

// backUpBest stops the given servers, and returns a backup of the most complete directory.
func (c *cluster) backUpBest(hosts []*host) (best backup) {
	var end node.ReadResult
	for _, s := range hosts {
		c.crash(s, false)
		if b, last := c.backUpDir(s); last.Term > end.Term || last.Term == end.Term && last.Index > end.Index {
			best, end = b, last
		}
	}
	return best
}

// restoreAll starts a new cluster from a backup, with the current servers.
func (c *cluster) restoreAll(b backup) {
	c.prepareRestore(b)
	c.startCluster()
}

// prepareRestore stops all servers, and gives them empty directories and a backup.
func (c *cluster) prepareRestore(b backup) {
	c.note("the operator restores a backup with %d commands", len(b.has))
	c.main, c.weakened, c.gone = newLedger(b.has), linearizable, nil
	for _, s := range c.servers {
		c.empty(s)
		s.join, s.restore, s.copies, s.damaged, s.list = false, b.file, nil, false, listOf(c.servers...)
	}
	c.configs.reset(0, raft.Configuration{Voters: idsOf(c.servers)})
}

// empty stops a server, and moves its directory away.
func (c *cluster) empty(s *host) {
	c.crash(s, false)
	s.dir, s.belongs, s.durable, s.halted, s.restore = c.newDir(), c.main, nil, nil, ""
}

// rejoin lets a machine join the cluster with an empty directory.
func (c *cluster) rejoin(s *host) {
	c.note("the operator moves the directory of %d away, and lets it join", s.id)
	if c.room {
		c.replace(s)
		return
	}
	c.empty(s)
	c.others, c.servers = without(c.others, s), append(without(c.servers, s), s)
	slices.SortFunc(c.servers, func(a, b *host) int { return int(a.id) - int(b.id) })
	s.join, s.list = true, listOf(c.servers...)
	c.start(s)
}

// unlistRemoved follows the advice of a server that waits for removed ones. That may be necessary only if they are at
// least half of its list, because then it cannot exclude that they have joined again and form the cluster now.
func (c *cluster) unlistRemoved(s *host) {
	list, listed, removed := slices.Clone(s.list), 0, 0
	for i, at := range list {
		if id := raft.ID(i + 1); at != "" {
			listed++
			if c.find(id) == nil && !slices.Contains(idsOf(c.others), id) {
				list[i], removed = "", removed+1
			}
		}
	}
	if 2*removed >= listed && s.says(adviceUnlist) && len(s.Status().Recovery.Waiting) > 0 {
		c.note("the operator takes the removed servers off the list of %d", s.id)
		c.crash(s, false)
		s.list = list
		c.start(s)
	}
}

// repair follows the advice in the logs until the cluster works again.
func (c *cluster) repair() {
	for range 2*len(c.servers) + 1 {
		if c.commits(noticeLimit) && c.converges(noticeLimit) {
			return
		}
		c.run(noticeLimit)
		c.checkWaiting()
		if !c.rejoinHalted() && !c.chooseHistory() && !c.acceptLoss() && !c.restoreAsLastResort() {
			return
		}
		c.endFaults()
	}
}

// rejoinHalted follows the advice of a server that has stopped, and reports whether there was one.
func (c *cluster) rejoinHalted() bool {
	for _, s := range c.servers {
		if s.halted == nil || !s.damaged && !c.commits(noticeLimit) {
			continue
		}
		if _, impossible := errors.AsType[*raft.InvariantError](s.halted); !impossible && !c.room &&
			!s.says(adviceMoveAway) && !s.says(adviceRejoin) {
			c.fail("no advice: server %d has stopped: %v", s.id, s.halted)
		}
		b, _ := c.backUpDir(s)
		if leader := c.leader(); s.says(adviceAccident) && leader != nil && len(c.main.kept) > 0 &&
			b.has.extends(c.main.kept) && !leader.machine.history().extends(c.main.kept[:1]) {
			c.restoreAll(b) // the others have started over
		} else {
			c.rejoin(s)
		}
		return true
	}
	return false
}

// chooseHistory acts if servers warn of another history. It keeps the serving one with the most intact servers, and
// reports whether it has given up a server.
func (c *cluster) chooseHistory() bool {
	var chosen *host
	most := -1
	for _, leader := range c.running() {
		st, intact := leader.Status(), 0
		for _, s := range c.running() {
			if !s.damaged && s.Status().Leader == leader.id {
				intact++
			}
		}
		if st.Role == raft.Leader && intact > most && leader.machine.history().extends(c.main.kept) {
			chosen, most = leader, intact
		}
	}
	if chosen == nil { // the intact servers need the others for a quorum
		if i := slices.IndexFunc(c.running(), func(s *host) bool { return !s.damaged }); i >= 0 {
			chosen = c.running()[i]
		} else {
			return false
		}
	}
	foreign := chosen.Status().Foreign
	given := slices.DeleteFunc(c.running(), func(s *host) bool { return foreign[s.id] == 0 })
	for _, s := range given {
		if !s.says(adviceChoose) && !chosen.says(adviceChoose) {
			c.fail("no advice: server %d has another history than server %d", s.id, chosen.id)
		}
		c.crash(s, false)
	}
	for _, s := range given {
		c.rejoin(s)
	}
	return len(given) > 0
}

// acceptLoss calls AcceptLoss on a server that advises it, and reports whether there was one.
func (c *cluster) acceptLoss() bool {
	all := slices.DeleteFunc(c.running(), func(s *host) bool {
		return s.Status().Recovery.Phase == node.PhaseNormal || !s.says(adviceAcceptLoss) || s.says("AcceptLoss:")
	})
	if len(all) == 0 {
		return false
	}
	s := pick(c, all)
	c.weaken(acceptedLoss, "the operator accepts a loss")
	if c.chance(2) {
		c.note("%d restarts", s.id)
		c.crash(s, false)
		c.start(s)
	}
	c.note("AcceptLoss on %d", s.id)
	s.AcceptLoss()
	c.run(time.Second)
	return true
}

// restoreAsLastResort restores the most complete directory if nothing else has helped, and reports whether it did. An
// intact majority must not need that.
func (c *cluster) restoreAsLastResort() bool {
	if c.weakened < acceptedLoss || c.commits(progressLimit) {
		return false
	}
	b := c.backUpBest(c.servers)
	c.checkKept(b.has)
	c.restoreAll(b)
	return true
}
