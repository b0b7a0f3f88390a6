// Package conditions is a correct key/value service in an unusual style. Handlers wait for a condition variable, and
// the last result of each client is kept. A single RPC method handles all operations, error codes are integers, and
// commands and snapshots are JSON.
package conditions

import (
	"encoding/json"
	"sync"
	"time"

	"tabraft/raft/lab/labrpc"
	raft "tabraft/raft/lab/textbook"
)

// The values of Result.Code.
const (
	fine = iota + 1
	notHere
)

// A Query is a request of a client.
type Query struct {
	Who  string // the client
	Nth  int
	Verb rune // 'r' reads, 'w' writes, '+' appends
	Name string
	Text string
}

type Result struct {
	Code int
	Text string
}

// A kept is the cached result of a client's last request.
type kept struct {
	Nth  int
	Text string
}

type state struct {
	Texts map[string]string
	Kept  map[string]kept
}

// Store is a server.
type Store struct {
	raft *raft.Raft
	in   chan raft.ApplyMsg
	most int

	lock    sync.Mutex
	changed *sync.Cond
	now     state
	over    bool
}

func StartKVServer(servers []*labrpc.ClientEnd, me int, persister *raft.Persister, maxraftstate int) *Store {
	s := &Store{in: make(chan raft.ApplyMsg, 10), most: maxraftstate, now: state{map[string]string{}, map[string]kept{}}}
	s.changed = sync.NewCond(&s.lock)
	s.load(persister.ReadSnapshot())
	s.raft = raft.Make(servers, me, persister, s.in)
	go s.carryOut()
	go s.wake()
	return s
}

func (s *Store) Kill() {
	s.lock.Lock()
	s.over = true
	s.lock.Unlock()
	s.changed.Broadcast()
	s.raft.Kill()
}

// Do is the RPC handler for all client requests.
func (s *Store) Do(q Query, r *Result) {
	s.lock.Lock()
	defer s.lock.Unlock()
	if s.now.Kept[q.Who].Nth < q.Nth {
		command, _ := json.Marshal(q) // a Query always marshals
		s.lock.Unlock()
		_, began, leads := s.raft.Start(string(command))
		s.lock.Lock()
		for leads && s.now.Kept[q.Who].Nth < q.Nth && !s.over {
			s.changed.Wait()
			s.lock.Unlock()
			term, still := s.raft.GetState()
			s.lock.Lock()
			leads = still && term == began
		}
	}
	if last := s.now.Kept[q.Who]; last.Nth == q.Nth {
		*r = Result{fine, last.Text}
	} else {
		r.Code = notHere
	}
}

// wake periodically wakes the handlers, so that they notice a loss of leadership.
func (s *Store) wake() {
	for over := false; !over; time.Sleep(20 * time.Millisecond) {
		s.lock.Lock()
		over = s.over
		s.lock.Unlock()
		s.changed.Broadcast()
	}
}

func (s *Store) carryOut() {
	for m := range s.in {
		s.lock.Lock()
		if m.SnapshotValid {
			s.now = state{}
			s.load(m.Snapshot)
		} else {
			s.one(m.Command.(string))
		}
		saved, _ := json.Marshal(s.now)
		s.lock.Unlock()
		s.changed.Broadcast()
		if m.CommandValid && s.most > 0 && s.raft.PersistBytes() > s.most {
			s.raft.Snapshot(m.CommandIndex, saved)
		}
	}
}

func (s *Store) one(command string) {
	var q Query
	if err := json.Unmarshal([]byte(command), &q); err != nil || s.now.Kept[q.Who].Nth >= q.Nth {
		return
	}
	switch q.Verb {
	case 'w':
		s.now.Texts[q.Name] = q.Text
	case '+':
		s.now.Texts[q.Name] += q.Text
	}
	k := kept{Nth: q.Nth}
	if q.Verb == 'r' {
		k.Text = s.now.Texts[q.Name]
	}
	s.now.Kept[q.Who] = k
}

func (s *Store) load(snapshot []byte) {
	if len(snapshot) > 0 {
		if err := json.Unmarshal(snapshot, &s.now); err != nil {
			panic(err)
		}
	}
}
