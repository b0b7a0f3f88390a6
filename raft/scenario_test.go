package raft

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// scenario_test.go: scenarios from the tests of etcd-io/raft and hashicorp/raft. Each needs several cores, with either
// different settings per core or control over the delay of each message.

// dropped is the delay of a message that never arrives.
const dropped time.Duration = -1

// scenario is a cluster with instant storage. It checks Election Safety and State Machine Safety after every input.
type scenario struct {
	t      *testing.T
	random *rand.Rand
	now    time.Duration
	cores  map[ID]*Core
	delay  func(Message) time.Duration
	// inFlight is sorted by arrival.
	inFlight  []delayedMessage
	leaders   map[uint64]ID // by term
	committed map[uint64]Entry
	reads     map[ID][]Read
}

type delayedMessage struct {
	arrival time.Duration
	Message
}

// eachScenario runs a test with several seeds, in a cluster that server 1 leads. The parameter empty is the number of
// additional servers, which are not members and have no stored state.
func eachScenario(t *testing.T, voters, empty int, test func(t *testing.T, s *scenario)) {
	seeds := uint64(20)
	if tier.Enabled("nightly") {
		seeds = 200
	}
	first := (tier.Seed(t) - 1) * seeds
	for seed := first; seed < first+seeds; seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			s := &scenario{t: t, random: rand.New(rand.NewPCG(seed, 0)), cores: map[ID]*Core{},
				leaders:   map[uint64]ID{},
				committed: map[uint64]Entry{}, reads: map[ID][]Read{}}
			for id := ID(1); int(id) <= voters+empty; id++ {
				var st Stored
				if int(id) <= voters {
					st = storedTerms(voters, 1)
				}
				s.cores[id] = newCore(t, Config{ID: id, Rand: rand.New(rand.NewPCG(seed, uint64(id))),
					RetainedBytes: -1}, st)
			}
			s.heal()
			s.cores[1].Campaign(0)
			s.run(100 * time.Millisecond)
			test(t, s)
		})
	}
}

func (s *scenario) heal() { s.isolate(None) }

// isolate drops all messages to and from one server. All other messages take a millisecond.
func (s *scenario) isolate(id ID) {
	s.delay = func(m Message) time.Duration {
		if m.From == id || m.To == id {
			return dropped
		}
		return time.Millisecond
	}
}

// run advances the time.
func (s *scenario) run(d time.Duration) {
	for end := s.now + d; ; {
		next := end + 1
		for id := ID(1); s.cores[id] != nil; id++ {
			c := s.cores[id]
			if s.now >= c.NextDeadline() {
				c.Tick(s.now)
			}
			s.process(id, c)
			next = min(next, c.NextDeadline())
		}
		if len(s.inFlight) > 0 && s.inFlight[0].arrival <= min(next, end) {
			m := s.inFlight[0]
			s.now, s.inFlight = m.arrival, s.inFlight[1:]
			must.Succeed(s.t, s.cores[m.To].Step(s.now, m.Message))
			continue
		}
		s.now = min(next, end)
		if next > end {
			return
		}
	}
}

// process handles a core's output.
func (s *scenario) process(id ID, c *Core) {
	for rd, more := c.Ready(); more; rd, more = c.Ready() {
		for _, m := range rd.Messages {
			if delay := s.delay(m); delay != dropped {
				s.inFlight = append(s.inFlight, delayedMessage{s.now + delay, m})
			}
		}
		slices.SortStableFunc(s.inFlight, func(a, b delayedMessage) int { return cmp.Compare(a.arrival, b.arrival) })
		for _, e := range rd.Committed {
			if first, known := s.committed[e.Index]; known &&
				(first.Term != e.Term || !slices.Equal(first.Data, e.Data)) {
				s.t.Fatalf("server %d commits %v, and another server %v", id, e, first)
			}
			s.committed[e.Index] = e
		}
		s.reads[id] = append(s.reads[id], rd.Reads...)
		if rd.Save != nil {
			must.Succeed(s.t, c.Saved(s.now, rd.Save.Seq))
		}
	}
	c.CheckInvariants()
	if c.role == Leader {
		if other := s.leaders[c.currentTerm]; other != None && other != id {
			s.t.Fatalf("servers %d and %d lead in term %d", other, id, c.currentTerm)
		}
		s.leaders[c.currentTerm] = id
	}
}

func (s *scenario) propose(leader ID) (index uint64) {
	s.t.Helper()
	index, _, err := s.cores[leader].Propose(s.now, []byte(s.now.String()))
	must.Succeed(s.t, err)
	return index
}

func (s *scenario) isCommitted(index uint64) bool { return s.committed[index].Index == index }

// commitAmong checks that one of the given servers is the leader, and that they all commit its next command. It returns
// the leader.
func (s *scenario) commitAmong(ids ...ID) ID {
	s.t.Helper()
	at := slices.IndexFunc(ids, func(id ID) bool { return s.cores[id].role == Leader })
	if at < 0 {
		s.t.Fatalf("none of %d leads at %v", ids, s.now)
	}
	index := s.propose(ids[at])
	s.run(300 * time.Millisecond)
	for _, id := range ids {
		if c := s.cores[id]; c.commitIndex < index {
			s.t.Fatalf("server %d has not committed entry %d: %+v", id, index, c.Status())
		}
	}
	return ids[at]
}

// A server without pre-vote returns with a high term and an old log, and is then switched to pre-vote. The next
// election succeeds only if the other server, which has the newer log, adopts that high term.
func TestServersWithAndWithoutPreVoteElectALeader(t *testing.T) {
	eachScenario(t, 3, 0, func(t *testing.T, s *scenario) {
		must.Succeed(t, s.cores[3].SetRefinements(false, true, true))
		s.isolate(3)
		s.propose(1)
		s.run(5 * time.Second)
		if s.cores[3].currentTerm <= s.cores[2].currentTerm {
			t.Fatal("server 3 has not raised its term")
		}
		must.Succeed(t, s.cores[3].SetRefinements(true, true, true))
		s.isolate(1)
		s.run(3 * time.Second)
		s.commitAmong(2, 3)
		s.heal()
		s.run(2 * time.Second)
		s.commitAmong(1, 2, 3)
	})
}

func TestTransferInAJointConfigurationToAServerThatNeedsASnapshot(t *testing.T) {
	eachScenario(t, 3, 1, func(t *testing.T, s *scenario) {
		old, target := s.cores[1], s.cores[4]
		s.commitAmong(1, 2, 3)
		must.Succeed(t, old.Compact(old.commitIndex, make([]byte, 100<<10)))
		reconfigure(t, old, []ID{2, 3, 4}, nil)
		must.Succeed(t, old.Transfer(s.now, 4))
		s.run(300 * time.Millisecond)
		if leader := s.commitAmong(2, 3, 4); leader != 4 || target.Configuration().Joint() ||
			target.SnapshotIndex() == 0 {
			t.Fatalf("server %d leads, and the target is %+v", leader, target.Status())
		}
		term := target.currentTerm
		old.Campaign(s.now)
		s.run(3 * time.Second)
		if s.commitAmong(2, 3, 4) != 4 || target.currentTerm != term {
			t.Error("the removed leader has caused an election")
		}
	})
}

// The voter campaigns under its old configuration until the snapshot arrives.
func TestVoterLearnsOfItsDemotionFromASnapshot(t *testing.T) {
	eachScenario(t, 3, 0, func(t *testing.T, s *scenario) {
		leader, demoted := s.cores[1], s.cores[3]
		term := leader.currentTerm
		s.isolate(3)
		reconfigure(t, leader, []ID{1, 2}, []ID{3})
		s.run(3 * time.Second)
		must.Succeed(t, leader.Compact(leader.commitIndex, []byte("state")))
		s.heal()
		s.run(time.Second)
		s.commitAmong(1, 2, 3)
		if demoted.Configuration().IsVoter(3) || demoted.SnapshotIndex() == 0 || leader.currentTerm != term {
			t.Fatalf("the leader is in term %d, and server 3 is %+v", leader.currentTerm, demoted.Status())
		}
		s.isolate(2)
		index := s.propose(1)
		_, err := demoted.ReadIndex(s.now)
		must.Succeed(t, err)
		s.run(3 * time.Second)
		if s.isCommitted(index) || len(s.reads[3]) > 0 || leader.role == Leader {
			t.Errorf("the learner counts toward a quorum: committed %t, reads %v, server 1 is a %v",
				s.isCommitted(index), s.reads[3], leader.role)
		}
	})
}

// The leader of two servers removes itself, so the remaining voter is a quorum by itself. That voter takes over before
// the old leader learns that the new configuration has arrived.
func TestLeaderThatLeavesASoleVoterServesNoStaleRead(t *testing.T) {
	eachScenario(t, 2, 0, func(t *testing.T, s *scenario) {
		old := s.cores[1]
		reconfigure(t, old, []ID{2}, nil)
		for old.Configuration().Joint() {
			s.run(time.Millisecond)
		}
		s.isolate(1) // the new configuration is in flight
		s.run(2 * time.Millisecond)
		s.cores[2].Campaign(s.now)
		s.run(0)
		index := s.propose(2)
		s.run(0)
		if !s.isCommitted(index) || old.role != Leader {
			t.Fatalf("committed %t, and server 1 is a %v", s.isCommitted(index), old.role)
		}
		_, err := old.ReadIndex(s.now)
		must.Succeed(t, err)
		s.run(2 * time.Second)
		if len(s.reads[1]) > 0 {
			t.Errorf("server 1 serves the read %v, although entry %d is committed", s.reads[1], index)
		}
	})
}

// Chunks and replies of several snapshots are lost, delayed and reordered. The follower must catch up without any
// further writes.
func TestFollowerCatchesUpAlthoughItsSnapshotIsReplacedInTransit(t *testing.T) {
	eachScenario(t, 3, 0, func(t *testing.T, s *scenario) {
		leader := s.cores[1]
		replaceSnapshot := func(times int) {
			for range times {
				index := s.propose(1)
				s.run(40 * time.Millisecond)
				must.Succeed(t, leader.Compact(index, make([]byte, 60<<10)))
			}
		}
		s.isolate(3)
		replaceSnapshot(2)
		s.delay = func(m Message) time.Duration {
			switch {
			case m.From != 3 && m.To != 3:
				return time.Millisecond
			case s.random.IntN(15) == 0:
				return dropped
			}
			return time.Duration(s.random.IntN(140)) * time.Millisecond
		}
		replaceSnapshot(4)
		s.run(300 * time.Millisecond)
		s.isolate(2)
		s.run(300 * time.Millisecond)
		if s.cores[3].commitIndex != leader.commitIndex {
			t.Fatalf("the follower is behind: %+v", leader.Status().Progress)
		}
		s.commitAmong(1, 3)
	})
}

// Leaders are isolated one after another. Each time, vote messages to and from one other server take longer than any
// election timeout.
func TestElectionsSucceedDespiteVotesSlowerThanTheTimeout(t *testing.T) {
	eachScenario(t, 5, 0, func(t *testing.T, s *scenario) {
		leader, votes := ID(1), []MessageType{RequestPreVote, RequestPreVoteReply, RequestVote, RequestVoteReply}
		for range 3 {
			isolated, slow := leader, leader%5+1
			s.isolate(isolated)
			usual := s.delay
			s.delay = func(m Message) time.Duration {
				isVote := slices.Contains(votes, m.Type)
				if isVote && usual(m) != dropped && (m.From == slow || m.To == slow) {
					return 1500 * time.Millisecond
				}
				return usual(m)
			}
			s.run(4 * time.Second)
			leader = s.commitAmong(
				slices.DeleteFunc([]ID{1, 2, 3, 4, 5}, func(id ID) bool { return id == isolated })...)
		}
	})
}
