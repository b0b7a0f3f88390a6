// Package owner is a correct key/value service in an unusual style: one goroutine owns the data, and the others send it
// functions. A handler that waits for an index is notified if a different command is applied there. A rejection
// includes a hint to the leader.
package owner

import (
	"bytes"
	"encoding/gob"
	"time"

	"tabraft/raft/lab/labgob"
	"tabraft/raft/lab/labrpc"
	raft "tabraft/raft/lab/textbook"
)

type Op struct {
	Session string
	Serial  uint32
	Method  int // Get, Put or Append
	Arg     [2]string
	Server  int // the server that received the request
}

const (
	Get = iota
	Put
	Append
)

type Args struct{ Op Op }

type Reply struct {
	Ok     bool
	Leader int // if Ok is false, the server that is probably the leader, or -1
	Value  string
}

type entry struct {
	Serial uint32
	Value  string
}

type image struct {
	Data     map[string]string
	Sessions map[string]entry
	Last     int // the Op.Server of the last applied command, used as the leader hint
}

type waiter struct {
	op    Op
	reply chan Reply
}

type Server struct {
	me     int
	rf     *raft.Raft
	max    int
	do     chan func()
	killed chan struct{}
	msgs   chan raft.ApplyMsg

	// Only the owner goroutine accesses these fields.
	now     image
	waiting map[int]waiter // by log index
}

func StartKVServer(servers []*labrpc.ClientEnd, me int, persister *raft.Persister, maxraftstate int) *Server {
	labgob.Register(Op{})
	s := &Server{
		me: me, max: maxraftstate, do: make(chan func()), killed: make(chan struct{}), msgs: make(chan raft.ApplyMsg),
		now: image{map[string]string{}, map[string]entry{}, -1}, waiting: map[int]waiter{},
	}
	s.read(persister.ReadSnapshot())
	s.rf = raft.Make(servers, me, persister, s.msgs)
	go s.own()
	return s
}

func (s *Server) Kill() {
	select {
	case <-s.killed:
	default:
		close(s.killed)
	}
	s.rf.Kill()
}

func (s *Server) own() {
	check := time.NewTicker(100 * time.Millisecond)
	defer check.Stop()
	for {
		select {
		case f := <-s.do:
			f()
		case m := <-s.msgs:
			s.apply(m)
		case <-check.C:
			if _, leads := s.rf.GetState(); !leads {
				s.refuse()
			}
		case <-s.killed:
			s.refuse()
			return
		}
	}
}

// refuse tells all waiting handlers to redirect their clients.
func (s *Server) refuse() {
	for _, w := range s.waiting {
		w.reply <- Reply{Leader: s.now.Last}
	}
	clear(s.waiting)
}

func (s *Server) Request(args *Args, reply *Reply) {
	told := make(chan Reply, 1)
	op := args.Op
	op.Server = s.me
	begin := func() {
		// The owner goroutine applies nothing meanwhile, so the waiter is registered before its command is applied.
		index, _, leads := s.rf.Start(op)
		if !leads {
			told <- Reply{Leader: s.now.Last}
			return
		}
		if before, taken := s.waiting[index]; taken {
			before.reply <- Reply{Leader: -1}
		}
		s.waiting[index] = waiter{op, told}
	}
	select {
	case s.do <- begin:
		*reply = <-told
	case <-s.killed:
		reply.Leader = -1
	}
}

func (s *Server) apply(m raft.ApplyMsg) {
	if m.SnapshotValid {
		s.read(m.Snapshot)
		for index, w := range s.waiting {
			if index <= m.SnapshotIndex {
				w.reply <- Reply{Leader: -1}
				delete(s.waiting, index)
			}
		}
		return
	}
	op := m.Command.(Op)
	s.now.Last = op.Server
	at := s.now.Sessions[op.Session]
	if op.Serial > at.Serial {
		at = entry{op.Serial, s.execute(op)}
		s.now.Sessions[op.Session] = at
	}
	if w, ok := s.waiting[m.CommandIndex]; ok {
		delete(s.waiting, m.CommandIndex)
		if w.op == op {
			w.reply <- Reply{Ok: true, Value: at.Value}
		} else {
			w.reply <- Reply{Leader: op.Server}
		}
	}
	if s.max > 0 && s.rf.PersistBytes() > s.max*3/4 {
		var b bytes.Buffer
		if err := gob.NewEncoder(&b).Encode(s.now); err != nil {
			panic(err)
		}
		s.rf.Snapshot(m.CommandIndex, b.Bytes())
	}
}

func (s *Server) execute(op Op) string {
	switch key := op.Arg[0]; op.Method {
	case Put:
		s.now.Data[key] = op.Arg[1]
	case Append:
		s.now.Data[key] += op.Arg[1]
	default:
		return s.now.Data[key]
	}
	return ""
}

func (s *Server) read(snapshot []byte) {
	if len(snapshot) == 0 {
		return
	}
	s.now = image{}
	if err := gob.NewDecoder(bytes.NewReader(snapshot)).Decode(&s.now); err != nil {
		panic(err)
	}
}
