package node

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/wire"
)

// versionedMachine is a list whose commands have two versions.
type versionedMachine struct{ *list }

func (l versionedMachine) Upgrade(version uint8) error {
	if version > 2 {
		return fmt.Errorf("no version %d", version)
	}
	l.Apply(0, []byte("upgraded"))
	return nil
}

// oldVersionTransport is a Transport that drops the frames to old servers that contain an EntryUpgrade, because an old
// version would reject those frames.
type oldVersionTransport struct {
	Transport
	isOld func(raft.ID) bool
}

func (t oldVersionTransport) Send(to raft.ID, frame []byte) bool {
	f, err := wire.Decode(frame)
	for _, m := range f.Messages {
		if err == nil && t.isOld(to) && slices.ContainsFunc(m.Entries, func(e raft.Entry) bool { return e.Kind == raft.EntryUpgrade }) {
			return true
		}
	}
	return t.Transport.Send(to, frame)
}

// The manual therefore requires that a machine's Upgrade can be repeated.
func TestEachUpgradeReachesTheMachines(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.configure = func(cfg *Config) { cfg.Machine = versionedMachine{cfg.Machine.(*list)} }
		c.three()
		leader := c.awaitLeader()
		for _, s := range c.servers {
			s.Upgrade(2) // does nothing on a follower
		}
		leader.Upgrade(2)
		time.Sleep(time.Second)
		for _, s := range c.servers {
			if got := s.machine.applied(); !slices.Equal(got, []string{"upgraded", "upgraded"}) {
				t.Errorf("server %d has applied %q", s.id, got)
			}
		}
	})
}

// A server on an old version applies no command after an upgrade entry. It catches up once its software is updated.
func TestOldServerStopsAtUpgrade(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		updated := false
		isOld := func(id raft.ID) bool { return id == 3 && !updated }
		c.configure = func(cfg *Config) {
			cfg.Transport = oldVersionTransport{cfg.Transport, isOld}
			if !isOld(cfg.ID) {
				cfg.Machine = versionedMachine{cfg.Machine.(*list)}
			}
		}
		c.three()
		c.propose(c.servers[3], "old")
		if c.leader().id == 3 {
			t.Fatal("the old server leads")
		}
		c.leader().Upgrade(2)
		want := []string{"old", "upgraded", "new"}
		c.until("the upgrade", time.Second, func() bool { return slices.Equal(c.leader().machine.applied(), want[:2]) })
		c.propose(c.leader(), "new")
		time.Sleep(10 * time.Second)
		if old := c.servers[3]; old.Err() != nil || !slices.Equal(old.machine.applied(), want[:1]) || c.leader().id == 3 {
			t.Errorf("the old server has applied %q: %v", old.machine.applied(), old.Err())
		}
		c.servers[3].crash()
		updated = true
		c.start(3)
		c.until("the update", 5*time.Second, func() bool { return slices.Equal(c.servers[3].machine.applied(), want) })

		c.awaitLeader().Upgrade(3)
		c.until("servers stop at a version that they do not know, until no majority is left", 5*time.Second, func() bool {
			stopped := 0
			for _, s := range c.servers {
				if s.Err() != nil {
					stopped++
				}
			}
			return stopped == 2
		})
	})
}
