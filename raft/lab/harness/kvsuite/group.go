package kvsuite

import (
	"sync/atomic"
	"time"

	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/harness/kvsuite/causes"
	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/tester"
)

// electionTimeout is the time that the tests allow for an election.
const electionTimeout = time.Second

// startSpread is the longest random time between the starts of two servers.
const startSpread = time.Millisecond

// A group is a set of servers that run one Raft.
type group struct {
	l        *testRun
	id       int
	observer *rules.Observer
	calls    *causes.Recorder
	servers  []*server
}

// A server is a simulated machine. Its persisted state survives crashes.
type server struct {
	id     int // the server's index in its group
	number int // the server's index among all servers of the test
	name   string

	current        atomic.Pointer[incarnation] // nil while the server is down
	currentNumber  atomic.Int64                // current.number, but also set during startup; 0 while down
	pendingSubmits atomic.Int64                // calls of Submit that have not returned
	persister      *tester.Persister
	links          []labrpc.Link // the links to the group's servers, from the current or last incarnation
	// side is the server's side of a network partition, and inMinority is set if that side has no majority.
	side       int
	inMinority bool
}

// An incarnation is one lifetime of a server, from a start to the next crash.
type incarnation struct {
	number  int
	program program
	exited  chan struct{} // since 2026: closed on a crash, which ends pending calls into the server
	outside *connection   // the connection to other groups, in a ShardKV
}

// add adds a server. number is unique among all servers of the test.
func (g *group) add(number int) {
	id := len(g.servers)
	g.servers = append(g.servers, &server{id: id, number: number, name: tester.ServerName(tester.Tgid(g.id), id),
		persister: tester.MakePersister()})
}

func (g *group) names() (names []string) {
	for _, s := range g.servers {
		names = append(names, s.name)
	}
	return names
}

// A disk is the store behind an incarnation's Persister. It reports each save to the observers.
type disk struct {
	g           *group
	of          *server
	incarnation int
}

func (d disk) Save(raftstate, snapshot []byte) {
	if !d.g.l.CountSave(raftstate, snapshot) {
		return
	}
	d.g.observer.Saved(d.of.id, d.incarnation, raftstate, snapshot)
	if int64(d.incarnation) == d.of.currentNumber.Load() {
		d.g.calls.SnapshotSaved(d.g.l.Now(), d.of.id, snapshot)
	}
}

// start starts a server that is down, with a copy of its saved state.
func (g *group) start(i int) {
	l, s := g.l, g.servers[i]
	l.Sleep(time.Duration(l.Intn(int(startSpread))))
	r := &incarnation{number: int(l.startCount.Add(1)), exited: make(chan struct{})}
	s.links = nil
	ends := make([]*labrpc.ClientEnd, len(g.servers))
	for to, other := range g.servers {
		link := labrpc.Link{Group: g.id, From: s.id, To: other.id, Life: r.number}
		s.links = append(s.links, link)
		ends[to] = l.Net().MakeEnd(link)
		l.Net().Connect(link, other.name)
	}
	s.persister = tester.NewPersister(s.persister.ReadRaftState(), s.persister.ReadSnapshot(), disk{g, s, r.number})
	s.currentNumber.Store(int64(r.number))
	g.observer.ServerStarted(s.id, r.number, 0)
	now, snapshot := l.Now(), s.persister.ReadSnapshot()
	g.calls.ServerStarted(now, s.id, snapshot)
	if len(snapshot) > 0 {
		l.hasRestored.Store(true)
	}
	var ctrlers []*labrpc.ClientEnd
	var end makeEnd
	if l.functions.Kind == course.ShardKV && g.id > 0 {
		r.outside = l.connect()
		ctrlers, end = r.outside.to(l.group().names()), r.outside.end
	}
	l.Call(s.number, "the function that starts a server", func() {
		r.program = l.functions.run(g.id, ends, i, s.persister, l.maxState, &counter{l: l}, ctrlers, end)
	})
	srv := labrpc.MakeServer()
	for _, service := range r.program.services {
		srv.AddService(labrpc.MakeService(service))
	}
	l.Net().AddServer(s.name, srv)
	s.current.Store(r)
	g.updateLinks()
}

func (g *group) startAll() {
	for i := range g.servers {
		g.start(i)
	}
}

// crash stops a server and keeps its persisted state. Goroutines that keep running afterwards cannot change that state.
func (g *group) crash(i int) {
	l, s := g.l, g.servers[i]
	r := s.current.Swap(nil)
	s.currentNumber.Store(0)
	g.updateLinks()
	l.Net().DeleteServer(s.name)
	s.persister = s.persister.Copy()
	if r != nil {
		g.observer.ServerCrashed(s.id)
		if r.outside != nil {
			r.outside.reach(nowhere)
		}
		l.Call(s.number, "Kill", r.program.kill)
		if l.functions.Year.Labs().Processes {
			close(r.exited)
		}
	}
}

func (g *group) crashAll() {
	for i := range g.servers {
		g.crash(i)
	}
}

// split partitions the network: servers can only communicate with servers on the same side.
func (g *group) split(sides []int) {
	size := map[int]int{}
	for _, side := range sides {
		size[side]++
	}
	for i, s := range g.servers {
		s.side = sides[i]
		if alone := 2*size[s.side] <= len(g.servers); alone != s.inMinority {
			s.inMinority = alone
			g.observer.SetConnected(s.id, !alone)
		}
	}
	g.updateLinks()
}

// separate partitions the given servers from all others.
func (g *group) separate(some ...int) {
	sides := make([]int, len(g.servers))
	for _, i := range some {
		sides[i] = 1
	}
	g.split(sides)
}

// heal removes all partitions.
func (g *group) heal() { g.separate() }

// updateLinks enables exactly the links between servers that are up and on the same side.
func (g *group) updateLinks() {
	for _, s := range g.servers {
		for j, link := range s.links {
			to := g.servers[j]
			g.l.Net().Enable(link, s.side == to.side && s.current.Load() != nil && to.current.Load() != nil)
		}
	}
}

// leader waits until the group has a leader, and returns the leader and the remaining servers. If several servers claim
// to be leader, it picks the server with the highest term.
func (g *group) leader() (leader int, others []int) {
	const polls = 100
	l := g.l
	leader = -1
	for range polls {
		highest := 0
		for i, s := range g.servers {
			r := s.current.Load()
			if r == nil || r.program.raft == nil {
				continue
			}
			var term int
			var leads bool
			l.Call(s.number, "GetState", func() { term, leads = r.program.raft.GetState() })
			g.observer.GetStateReturned(s.id, r.number, term, leads)
			if leads && (leader < 0 || term > highest) {
				leader, highest = i, term
			}
		}
		if leader >= 0 {
			for i := range g.servers {
				if i != leader {
					others = append(others, i)
				}
			}
			return leader, others
		}
		l.Sleep(electionTimeout / 10)
	}
	l.Failf(rules.NoLeader, "no leader was elected within %v", polls*electionTimeout/10)
	return -1, nil
}

// largest returns the sizes of the largest Raft state and the largest snapshot, in bytes.
func (g *group) largest() (state, snapshot int) {
	for _, s := range g.servers {
		state, snapshot = max(state, s.persister.RaftStateSize()), max(snapshot, s.persister.SnapshotSize())
	}
	return state, snapshot
}
