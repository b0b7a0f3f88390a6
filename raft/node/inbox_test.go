package node

import (
	"testing"
	"testing/synctest"

	"tabraft/raft"
	"tabraft/raft/wire"
)

// A dropped frame would stall a distant follower until the leader takes it for lost.
func TestInboxHoldsALeadersWholeWindow(t *testing.T) {
	const window, size = 8 << 20, 128 << 10
	var b inbox
	b.init(window)
	frame := make([]byte, size)
	for range 2 * window / size {
		_ = b.put(input{kind: inputFrame, peer: 1, frame: frame})
	}
	if b.bytes <= window || b.bytes >= maxInboxBytes {
		t.Errorf("it keeps %d bytes of one peer", b.bytes)
	}
}

// A frame's round runs within DeliverNow, and none does after a stop.
func TestDeliverNowRunsTheRoundItself(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.three()
		n := c.leader().Node
		inTerm := func(term uint64) []byte {
			return wire.AppendRaft(nil, n.Status().Cluster, []raft.Message{
				{Type: raft.AppendEntries, From: n.cfg.ID%3 + 1, To: n.cfg.ID, Term: term},
			})
		}
		frame := inTerm(100)
		synctest.Wait()
		n.DeliverNow(n.cfg.ID%3+1, frame)
		if n.core.View().Term != 100 {
			t.Errorf("the term is %d", n.core.View().Term)
		}
		frame = inTerm(200)
		n.Stop()
		n.DeliverNow(n.cfg.ID%3+1, frame)
		if n.core.View().Term == 200 {
			t.Error("a stopped server has processed a frame")
		}
	})
}
