package suite

import (
	"reflect"
	"time"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/raftapi"
	"tabraft/raft/lab/tester"
)

// A server has the student's Raft, the state that it saved, and the service above it. The lab's
// lock guards its fields.
type server struct {
	id        int
	life      *life // nil after a crash
	persister *tester.Persister
	connected bool
	links     []labrpc.Link // to all servers, of the present or last life

	// The service's state: the commands applied since the last restart, and those in the snapshot
	// before them.
	log         []any // command by index; [0] is unused
	lastApplied int
	// kept is the longest log before a crash. A Raft in the form until 2020 may go on after it.
	kept []any
}

// A life is the time of a server between a start and a crash.
type life struct {
	number int
	rf     raftapi.Raft
	made   chan struct{} // closed when Make has returned
	over   bool
}

func newServer(id int) *server {
	return &server{id: id, persister: tester.MakePersister(), log: []any{nil}}
}

// diskOf tells the watch what the Persister of a life saves.
type diskOf struct {
	l      *lab
	server int
	number int
}

func (d diskOf) Save(raftstate, snapshot []byte) {
	d.l.watch.Saved(d.server, d.number, raftstate, snapshot)
}

// launch begins a life of a server that is not running: new ends, a copy of the saved state, the
// service, and the student's Make. The server stays disconnected.
func (l *lab) launch(i int) {
	time.Sleep(time.Duration(l.randUint64() % uint64(startSpread)))
	l.mu.Lock()
	l.lives++
	s, lf := l.servers[i], &life{number: l.lives, made: make(chan struct{})}
	s.life = lf
	s.links = nil
	ends := make([]*labrpc.ClientEnd, l.n)
	for to := range l.n {
		link := labrpc.Link{From: i, To: to, Life: lf.number}
		s.links = append(s.links, link)
		ends[to] = l.net.MakeEnd(link)
		l.net.Connect(link, to)
	}
	state, snapshot := s.persister.ReadRaftState(), s.persister.ReadSnapshot()
	s.persister = tester.NewPersister(state, snapshot, diskOf{l, i, lf.number})
	persister := s.persister
	l.mu.Unlock()

	l.watch.ServerStarted(i, lf.number, l.restore(s, snapshot))
	applyCh := make(chan raftapi.ApplyMsg)
	go l.receive(s, lf, applyCh)
	l.call(i, "Make", func() { lf.rf = l.form.Make(ends, i, persister, applyCh) })
	if lf.rf == nil {
		l.failf(rules.BadState, "Make of server %d returned nil", i)
	}
	if l.startCode == 0 { // the first server
		if m, ok := reflect.TypeOf(tester.Inner(lf.rf)).MethodByName("Start"); ok {
			l.startCode = m.Func.Pointer()
		}
		_, l.conditional = tester.Inner(lf.rf).(raftapi.CondInstaller)
	}
	close(lf.made)
	srv := labrpc.MakeServer()
	srv.AddService(labrpc.MakeService(lf.rf))
	l.net.AddServer(i, srv)
}

// crash ends a server's life. The saved state stays. Goroutines that still run after this cannot
// save anything that the next life would read.
func (l *lab) crash(i int) {
	l.link(i, false)
	l.net.DeleteServer(i)
	l.mu.Lock()
	s := l.servers[i]
	lf := s.life
	s.life = nil
	s.persister = s.persister.Copy()
	if lf != nil {
		lf.over = true
	}
	l.mu.Unlock()
	if lf != nil {
		l.watch.ServerCrashed(i)
		l.kill(i, lf)
	}
}

func (l *lab) kill(i int, lf *life) {
	if k, ok := lf.rf.(raftapi.Killer); ok {
		l.call(i, "Kill", k.Kill)
	}
}

// restart crashes a server if it is running, starts it again and connects it.
func (l *lab) restart(i int) {
	l.crash(i)
	l.launch(i)
	l.connect(i)
}

// restartAll crashes all servers and starts them again.
func (l *lab) restartAll() {
	for i := range l.n {
		l.crash(i)
	}
	for i := range l.n {
		l.launch(i)
		l.connect(i)
	}
}

func (l *lab) connect(i int)    { l.link(i, true) }
func (l *lab) disconnect(i int) { l.link(i, false) }

// link connects a server with all connected servers, or disconnects it from all.
func (l *lab) link(i int, up bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := l.servers[i]
	if s.connected != up {
		l.watch.SetConnected(i, up)
	}
	s.connected = up
	for _, peer := range l.servers {
		on := up && peer.connected
		if len(s.links) > 0 {
			l.net.Enable(s.links[peer.id], on)
		}
		if len(peer.links) > 0 {
			l.net.Enable(peer.links[i], on)
		}
	}
}

func (l *lab) connected(i int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.servers[i].connected
}

func (l *lab) alive(i int) bool { return l.lifeOf(i) != nil }

func (l *lab) lifeOf(i int) *life {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.servers[i].life
}

func (l *lab) reliable(yes bool)       { l.net.Reliable(yes) }
func (l *lab) longReordering(yes bool) { l.net.LongReordering(yes) }

// largestState returns the size of the largest state that a server has saved.
func (l *lab) largestState() int {
	size := 0
	for i := range l.n {
		l.mu.Lock()
		ps := l.servers[i].persister
		l.mu.Unlock()
		size = max(size, ps.RaftStateSize())
	}
	return size
}

// start gives a command to a server, if it is running.
func (l *lab) start(i int, cmd any) (index, term int, ok bool) {
	lf := l.lifeOf(i)
	if lf == nil {
		return 0, 0, false
	}
	began := l.watch.Now()
	took := l.call(i, "Start", func() { index, term, ok = lf.rf.Start(cmd) })
	l.watch.StartReturned(i, lf.number, l.startCode, cmd, index, term, ok, began, took)
	return index, term, ok
}

// state asks a running server for its term and whether it is the leader.
func (l *lab) state(i int) (term int, leads bool) {
	lf := l.lifeOf(i)
	if lf == nil {
		return 0, false
	}
	l.call(i, "GetState", func() { term, leads = lf.rf.GetState() })
	l.watch.GetStateReturned(i, lf.number, term, leads)
	return term, leads
}
