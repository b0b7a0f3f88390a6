package textbook

import (
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft/lab/labrpc"
)

// cluster is a few servers and the messages that each of them sent on applyCh.
type cluster struct {
	*labrpc.Network
	t       *testing.T
	rafts   []*Raft
	saved   []*Persister
	applied []chan ApplyMsg
	life    int
}

func newCluster(t *testing.T, servers int, seed uint64) *cluster {
	c := &cluster{
		Network: labrpc.NewNetwork(labrpc.Config{Seed: seed, Cost: 100 * time.Microsecond, Jitter: 100 * time.Microsecond}),
		t:       t, rafts: make([]*Raft, servers), saved: make([]*Persister, servers), applied: make([]chan ApplyMsg, servers),
	}
	for i := range servers {
		c.saved[i] = MakePersister()
		c.start(i)
	}
	return c
}

// start starts or restarts a server, and connects it.
func (c *cluster) start(i int) {
	c.life++
	ends := make([]*labrpc.ClientEnd, len(c.rafts))
	for to := range ends {
		name := labrpc.Link{From: i, To: to, Life: c.life}
		ends[to] = c.MakeEnd(name)
		c.Connect(name, to)
		c.Enable(name, true)
	}
	c.saved[i] = c.saved[i].Copy()
	c.applied[i] = make(chan ApplyMsg)
	c.rafts[i] = Make(ends, i, c.saved[i], c.applied[i])
	s := labrpc.MakeServer()
	s.AddService(labrpc.MakeService(c.rafts[i]))
	c.AddServer(i, s)
}

func (c *cluster) crash(i int) {
	c.DeleteServer(i)
	c.rafts[i].Kill()
}

// leader waits for a leader, and returns the leader with the highest term.
func (c *cluster) leader() *Raft {
	c.t.Helper()
	for range 50 {
		time.Sleep(100 * time.Millisecond)
		var leader *Raft
		highest := 0
		for _, rf := range c.rafts {
			if term, leads := rf.GetState(); leads && term > highest {
				leader, highest = rf, term
			}
		}
		if leader != nil {
			return leader
		}
	}
	c.t.Fatal("no leader within 5 s")
	return nil
}

// kill kills all servers and waits for their goroutines to exit. The bubble reports any that leak.
func (c *cluster) kill() {
	for i := range c.rafts {
		c.rafts[i].Kill()
	}
	c.Cleanup()
	time.Sleep(heartbeatInterval)
}

// Kill stops all goroutines, including those that are blocked on applyCh or on a lost RPC.
func TestKillEndsGoroutines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, 3)
		leader := c.leader()
		leader.Start("the service does not receive this")
		c.LongDelays(true)
		c.DeleteServer((leader.me + 1) % 3)
		time.Sleep(2 * time.Second)
		c.kill()
	})
}

// On an overloaded machine, a leader may be silent for half a second of real time. This must not
// cause an election.
func TestLeaderMayPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, 5)
		defer c.kill()
		leader := c.leader()
		before, _ := leader.GetState()
		for range 20 {
			c.setPartitioned(leader.me, true)
			time.Sleep(450 * time.Millisecond)
			c.setPartitioned(leader.me, false)
			time.Sleep(time.Second)
		}
		if term, leads := leader.GetState(); term != before || !leads {
			t.Errorf("after 20 pauses it is term %d, not %d", term, before)
		}
	})
}
