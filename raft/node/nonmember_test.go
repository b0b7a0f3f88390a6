package node

import (
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
	"tabraft/raft/node/internal/proposal"
	"tabraft/raft/wire"
)

// rejections records the rejected messages that a server reports to its observer.
type rejections struct {
	mu     sync.Mutex
	events []Event
}

func (r *rejections) observe(e Event) {
	if e.Kind == EventRejected {
		r.mu.Lock()
		r.events = append(r.events, e)
		r.mu.Unlock()
	}
}

// of returns how many messages from peer were rejected with an error that contains the given words.
func (r *rejections) of(peer raft.ID, words string) (refused int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, e := range r.events {
		if e.Peer == peer && strings.Contains(e.Err.Error(), words) {
			refused++
		}
	}
	return refused
}

// threeWithRejections starts three servers. It returns the cluster, its leader, and the leader's rejections.
func threeWithRejections(t *testing.T) (*cluster, *server, *rejections) {
	c := newCluster(t)
	seen := map[raft.ID]*rejections{}
	c.configure = func(cfg *Config) {
		seen[cfg.ID] = &rejections{}
		cfg.Observer = seen[cfg.ID].observe
	}
	c.three()
	leader := c.leader()
	return c, leader, seen[leader.id]
}

const nonMember = raft.ID(9)

// startNonMember starts a server that belongs to a different, single-server cluster.
func (c *cluster) startNonMember() *server {
	s := &server{id: nonMember, storage: NewMemoryStorage(saveDelay), cluster: testCluster + 1}
	s.storage.Put(raft.Bootstrap(nonMember))
	c.servers[nonMember] = s
	return c.start(nonMember)
}

func from(peer raft.ID) wire.Header {
	return wire.Header{Cluster: testCluster, From: peer}
}

// Forged, replayed and unreadable frames are refused and reported, and change nothing.
func TestForgedAndReplayedFramesAreRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, leader, seen := threeWithRejections(t)
		before := leader.Status()
		other := leader.id%3 + 1 // a follower
		leader.PeerUp(nonMember)
		vote := []raft.Message{{Type: raft.RequestVoteReply, From: other, To: leader.id, Term: before.Term + 5, Reject: true}}
		forged := wire.AppendRaft(nil, testCluster, vote)
		long := wire.AppendRaft(nil, testCluster,
			[]raft.Message{{Type: raft.AppendEntries, From: nonMember, To: leader.id, Term: 1}})
		long = append(long[:wire.HeaderSize], 0xff, 0xff, 0xff, 0xff, 0x0f) // 4 GiB of messages
		for range 3 {
			leader.Deliver(nonMember, forged)                                     // a frame of another server, replayed
			leader.Deliver(nonMember, wire.AppendRemove(nil, from(other), other)) // impersonates another server
			leader.Deliver(nonMember, long)                                       // has a length field but no data
		}
		synctest.Wait()
		for words, want := range map[string]int{"came over the connection with": 6, "messages": 3} {
			if refused := seen.of(nonMember, words); refused != want {
				t.Errorf("%q: %d refused, want %d", words, refused, want)
			}
		}
		time.Sleep(3 * time.Second)
		if s := leader.Status(); s.Role != raft.Leader || s.Term != before.Term || len(s.Configuration.Voters) != 3 {
			t.Errorf("before %+v, after %+v", before, s)
		}
		c.propose(c.servers[other], "still works")
	})
}

// A flood of frames from one peer neither fills the heap nor displaces the frames of others.
func TestFloodOfOnePeerLeavesRoomForOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, leader, seen := threeWithRejections(t)
		term := leader.Status().Term
		leader.PeerUp(nonMember)
		frame := wire.AppendJoin(nil, from(nonMember), wire.Join{})
		big := make([]byte, wire.MaxFrame)
		var before, after runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&before)
		for range 200 {
			for range maxInboxFrames / 10 {
				leader.Deliver(nonMember, frame)
				leader.Deliver(nonMember, big)
			}
			time.Sleep(10 * time.Millisecond)
		}
		runtime.GC()
		runtime.ReadMemStats(&after)
		if grown := int64(after.HeapAlloc) - int64(before.HeapAlloc); grown > 32<<20 {
			t.Errorf("the heap grew by %d bytes", grown)
		}
		if s := leader.Status(); s.Role != raft.Leader || s.Term != term {
			t.Errorf("%v in term %d, led in term %d", s.Role, s.Term, term)
		}
		if seen.of(nonMember, "") == 0 {
			t.Error("frames that are too large were not refused")
		}
		for _, s := range c.servers {
			if refused := seen.of(s.id, ""); refused > 0 {
				t.Errorf("%d frames of member %d were refused too", refused, s.id)
			}
		}
		c.propose(c.servers[leader.id%3+1], "still works")
	})
}

// A non-member cannot get a command committed, even if it is connected and knows the cluster ID.
func TestCommandsOfANonMemberAreRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, leader, seen := threeWithRejections(t)
		leader.PeerUp(nonMember)
		leader.Deliver(nonMember, wire.AppendPropose(nil, from(nonMember),
			[]wire.Proposal{{Request: 1, Command: []byte("strange")}}))
		synctest.Wait()
		c.propose(leader, "sound")
		if got := leader.machine.applied(); len(got) != 1 || got[0] != "sound" {
			t.Errorf("applied %q", got)
		}
		if refused := seen.of(nonMember, "not in the cluster"); refused != 1 {
			t.Errorf("%d refused", refused)
		}
	})
}

// Each member has its own quota of uncommitted commands, so one member cannot starve the others.
func TestCommandsOfOneMemberLeaveRoomForOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, leader, _ := threeWithRejections(t)
		greedy, other := leader.id%3+1, (leader.id+1)%3+1
		for _, to := range []raft.ID{greedy, other} { // cuts the followers' replies, so that nothing commits
			c.net.Cut(to, leader.id, true)
		}
		for n := uint64(1); n <= 3*proposal.MaxForwarded; n += 512 {
			var many []wire.Proposal
			for i := range uint64(512) {
				many = append(many, wire.Proposal{Request: n + i, Command: []byte("x")})
			}
			leader.Deliver(greedy, wire.AppendPropose(nil, from(greedy), many))
		}
		synctest.Wait()
		at := leader.Status().LastIndex
		if at > proposal.MaxForwarded+10 {
			t.Errorf("%d commands of one member are in the log", at)
		}
		leader.Deliver(other, wire.AppendPropose(nil, from(other), []wire.Proposal{{Request: 1, Command: []byte("y")}}))
		synctest.Wait()
		if now := leader.Status().LastIndex; now != at+1 {
			t.Errorf("another member's command was not taken: the log ends at %d, before at %d", now, at)
		}
		for _, to := range []raft.ID{greedy, other} {
			c.net.Cut(to, leader.id, false)
		}
		c.until("what waited is committed, and the share is free again", 10*time.Second, func() bool {
			s := leader.Status()
			return s.CommitIndex > at
		})
		c.propose(c.servers[greedy], "again")
	})
}

// Two clusters that share a key detect each other when their servers connect, and neither disrupts the other.
func TestTwoClustersLearnOfEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, leader, seen := threeWithRejections(t)
		odd := c.startNonMember()
		c.until("both know", time.Second, func() bool {
			return leader.Status().Foreign[nonMember] == testCluster+1 && odd.Status().Foreign[leader.id] == testCluster
		})
		time.Sleep(time.Second)
		if refused := seen.of(nonMember, ""); refused != 0 {
			t.Errorf("%d frames were refused", refused)
		}
		odd.crash()
		c.until("the closed server is forgotten", time.Second, func() bool { return len(leader.Status().Foreign) == 0 })
	})
}

// A server that joins one of two clusters notifies the servers of the other one.
func TestNewMemberGreetsTheOtherCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _, _ := threeWithRejections(t)
		odd := c.startNonMember()
		late := c.start(4)
		c.until("it is in one and knows of the other", 5*time.Second, func() bool {
			s := late.Status()
			if s.Cluster == testCluster {
				return s.Foreign[nonMember] != 0 && odd.Status().Foreign[4] == testCluster
			}
			return s.Cluster != 0 && s.Foreign[1] == testCluster && c.servers[1].Status().Foreign[4] == testCluster+1
		})
	})
}
