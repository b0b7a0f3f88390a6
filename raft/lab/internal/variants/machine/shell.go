package machine

import (
	"bytes"
	"math/rand"
	"sync"

	"tabraft/raft/lab/labgob"
	"tabraft/raft/lab/raftapi"
	"tabraft/raft/lab/tester"
)

// Tick is the time between calls of Node.Tick, in milliseconds.
const Tick = 10

// A Shell saves the state of a Node, and applies its committed entries. Its methods are called by
// one goroutine at a time.
type Shell struct {
	*Node
	persister *tester.Persister
	applied   int

	mu    sync.Mutex
	some  *sync.Cond
	queue []raftapi.ApplyMsg
	over  bool
	stop  chan struct{}
}

func NewShell(servers, me int, persister *tester.Persister, applyCh chan raftapi.ApplyMsg) *Shell {
	s := &Shell{Node: New(me, servers, rand.Intn), persister: persister, stop: make(chan struct{})}
	s.some = sync.NewCond(&s.mu)
	if state := persister.ReadRaftState(); len(state) > 0 {
		var saved Saved
		if err := labgob.NewDecoder(bytes.NewReader(state)).Decode(&saved); err != nil {
			panic(err)
		}
		s.Restore(saved, persister.ReadSnapshot())
		s.applied = s.First
	}
	go s.apply(applyCh)
	return s
}

// Settle must be called after each change to the Node. It persists the state, queues entries to apply, and returns the
// messages to send.
func (s *Shell) Settle() []Message {
	if s.Changed {
		s.Changed = false
		var b bytes.Buffer
		if err := labgob.NewEncoder(&b).Encode(s.Saved); err != nil {
			panic(err)
		}
		s.persister.Save(b.Bytes(), s.Snapshot)
	}
	s.mu.Lock()
	if s.Install && s.First > s.applied {
		s.queue = append(s.queue, raftapi.ApplyMsg{SnapshotValid: true, Snapshot: s.Snapshot, SnapshotIndex: s.First,
			SnapshotTerm: s.Log[0].Term})
		s.applied = s.First
	}
	s.Install = false
	for s.applied < s.Commit {
		s.applied++
		s.queue = append(s.queue, raftapi.ApplyMsg{CommandValid: true, Command: s.Entry(s.applied).Command,
			CommandIndex: s.applied})
	}
	s.mu.Unlock()
	s.some.Signal()
	out := s.Out
	s.Out = nil
	return out
}

func (s *Shell) apply(applyCh chan raftapi.ApplyMsg) {
	for {
		s.mu.Lock()
		for len(s.queue) == 0 && !s.over {
			s.some.Wait()
		}
		queue := s.queue
		s.queue = nil
		over := s.over
		s.mu.Unlock()
		if over {
			return
		}
		for _, m := range queue {
			select {
			case applyCh <- m:
			case <-s.stop:
				return
			}
		}
	}
}

// Done returns a channel that is closed when the server is killed.
func (s *Shell) Done() <-chan struct{} { return s.stop }

func (s *Shell) PersistBytes() int { return s.persister.RaftStateSize() }

func (s *Shell) Kill() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.over {
		s.over = true
		close(s.stop)
		s.some.Broadcast()
	}
}
