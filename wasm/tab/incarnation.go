package tab

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/node"
	"tabraft/raft/wire"
	"tabraft/wasm/internal/mesh"
	"tabraft/wasm/tab/view"
)

// run is one run of a server. It has everything that a crash ends.
type run struct {
	s         *Server
	number    int // from 1 on
	self      mesh.Peer
	began     time.Duration
	storage   node.Storage
	mesh      *mesh.Mesh
	faults    *node.Faults // of the links to the others
	machine   *kv.Map
	node      *node.Node
	telemetry *telemetry
	commands  commands
	pages     pages
	tickets   atomic.Uint64 // for locks
	link      string        // the room's link in the map, when followLink last looked
	written   []string      // keys, since the last event "apply"; only the node's loop uses this
	search    search        // for extras
	notes     notes
	elections electionRecorder
	changed   chan struct{} // holds a value until followRoom has seen a change
	asked     raft.ID       // the hub that lookAtRoom asked last
	askedAt   time.Duration
}

// begin makes a run: its storage, the mesh, and the node that uses both. The node receives nothing
// before open.
func (s *Server) begin(number int) (*run, error) {
	storage, err := s.cfg.Home.Begin(func(err error) {
		go s.end(number, fmt.Errorf("storage failed: %w", err))
	})
	if err != nil {
		return nil, err
	}
	random := rand.New(rand.NewPCG(s.cfg.Seed, uint64(s.id)+uint64(number)))
	newRand := func() *rand.Rand { return rand.New(rand.NewPCG(random.Uint64(), random.Uint64())) } // one for each user
	self := mesh.Peer{ID: s.id, Incarnation: mesh.NewIncarnation(random.Uint64()), Kind: s.cfg.Kind}
	r := &run{s: s, number: number, self: self, began: s.cfg.Clock.Now(), storage: storage, faults: node.NewFaults(s.slowClock, newRand()),
		machine: kv.NewMap(), changed: make(chan struct{}, 1),
		notes: notes{leaderless: s.cfg.Clock.Now()}}
	r.mesh = mesh.Open(mesh.Config{
		Self: self, Room: s.currentRoom(), Signal: s.cfg.Signal, Broadcaster: s.cfg.Broadcaster, NoWebRTC: s.cfg.NoWebRTC,
		Clock: s.cfg.Clock, Logger: s.cfg.Logger, Loopback: s.cfg.Loopback, Prove: s.cfg.Home.Prove, Greet: r.greeting,
		MayOvertake: wire.MayOvertake, SmallRoom: cmp.Or(s.cfg.smallRoom, smallRoom), Rand: newRand(),
	})
	r.machine.OnWrite(func(key string) { r.written = append(r.written, key) })
	r.search.run = r
	r.pages.init(r)
	r.telemetry = newTelemetry(s.cfg.Clock, r.digest, r.sendDigest)
	r.node, err = node.Start(node.Config{
		ID: s.id, Cluster: s.cfg.Home.Cluster(), Storage: storage, Transport: r, Machine: r.machine,
		Clock: s.slowClock, Rand: newRand(), MayJoin: r.mayJoin, MayTakeOver: r.faults.None, Admitted: s.cfg.Home.SetCluster,
		Observer: r.observe, Raft: tuning,
	})
	if err != nil {
		r.mesh.Close()
		storage.Close()
		return nil, err
	}
	r.commands = newCommands(r.node)
	return r, nil
}

// open lets the node receive messages, and waits for its end in a goroutine.
func (r *run) open() {
	r.node.SetRemoveAfter(r.s.Settings().RemoveAfter())
	r.enter(r.s.currentRoom())
	r.s.applyTeaching()
	r.telemetry.open()
	r.pages.open()
	r.search.begin()
	if r.node.Status().Leader != raft.None { // the only voter of a cluster leads by now
		r.search.end()
	}
	r.lookAtRoom()
	go r.followRoom()
	go r.mesh.Run(r.handle)
	go func() {
		<-r.node.Done()
		r.mesh.Close() // before somebody can start the server again
		r.s.end(r.number, r.whyEnded())
	}()
}

// whyEnded returns the reason why the node has ended. A tab that was frozen is behind, too, if another
// tab has taken its server over meanwhile. Then the storage is newer, and must not be put aside.
func (r *run) whyEnded() error {
	why := r.node.Err()
	if errors.Is(why, node.ErrWentBack) {
		if _, err := r.s.cfg.Home.Prove(""); err != nil {
			return fmt.Errorf("storage failed: %w", err)
		}
	}
	return why
}

// end closes everything. It closes the connections first, so that peers notice at once.
func (r *run) end() {
	r.mesh.Close()
	r.telemetry.close()
	r.search.end()
	r.pages.close()
	go func() {
		r.node.Stop()
		r.storage.Close()
	}()
}

// pause sleeps for d, or until the run is over.
func (r *run) pause(d time.Duration) {
	select {
	case <-time.After(r.s.slowClock.realTime(d)):
	case <-r.node.Done():
	}
}

// observe takes the node's events.
func (r *run) observe(e node.Event) {
	if e.Message == nil || len(e.Message.Entries) > 0 { // a heartbeat changes nothing
		r.telemetry.changed()
	}
	if e.Message != nil {
		r.elections.observeMessage(e.Message, e.Kind == node.EventReceived, r.s.cfg.Clock.Now)
	}
	switch e.Kind {
	case node.EventRole:
		r.noteLeader(e.Peer)
		r.pages.soon()
		r.s.emit("role", view.RoleEvent{Role: e.Role.String(), Term: e.Term, Leader: e.Peer})
	case node.EventCommitted:
		r.s.emit("commit", view.IndexEvent{Index: e.Index})
	case node.EventApplied:
		first, last := e.Entries[0], e.Entries[len(e.Entries)-1]
		r.followLink()
		r.pages.applied()
		r.s.emit("apply", view.AppliedEvent{From: first.Index, Index: last.Index, Term: last.Term, Keys: r.written,
			Map: r.machine})
		r.written = r.written[:0]
	case node.EventSent:
		r.noteMessage("sent", e.Peer, e.Message)
	case node.EventReceived:
		if e.Message.Type == raft.InstallSnapshot {
			r.notes.setSnapshot(e.Message.Chunk)
		}
		if e.Stranger { // the sender may be a new member, or a stranger with the room's key
			r.s.cfg.Home.KeepCopy(e.Index)
		}
		r.noteMessage("received", e.Peer, e.Message)
	case node.EventMembers:
		r.roomChanged()
		r.s.emit("peer", view.PeerEvent{Reason: "members"})
	case node.EventSnapshot, node.EventRestored:
		r.notes.setSnapshot(nil)
		r.followLink()
		r.pages.applied()
		r.s.emit("snapshot", view.SnapshotEvent{Index: e.Index, Bytes: e.Size, Restored: e.Kind == node.EventRestored})
	case node.EventExpired:
		r.s.cfg.Logger.Info("removing a server that was away for too long", "peer", e.Peer)
		r.s.emit("peer", view.PeerEvent{Peer: e.Peer, Reason: "it was away for too long and is being removed"})
	case node.EventNotYet:
		r.notes.setTrouble(e.Err)
	case node.EventRejected:
		r.notes.setTrouble(e.Err)
		if r.notes.wasMember(e.Peer) {
			go r.refuseMember(e.Peer, e.Err)
		} else {
			r.refuse(e.Peer, e.Err)
		}
	case node.EventForeign:
		go r.noteForeign()
		r.s.emit("peer", view.PeerEvent{Reason: "clusters"})
	case node.EventStorage:
		r.storageNews(e.Err)
	case node.EventStopped:
	}
}

// storageNews reports that the storage has become slow, or has recovered.
func (r *run) storageNews(slow error) {
	if slow == nil {
		r.s.cfg.Logger.Info("the storage answers again")
		return
	}
	r.s.cfg.Logger.Warn("slow storage", "error", slow)
	r.s.emit("error", view.ErrorEvent{Message: slow.Error()})
}

// refuseMember does the same as refuse, unless the server was removed: it is sound, but does not know of
// its removal yet.
func (r *run) refuseMember(from raft.ID, why error) {
	if conf := r.node.Status().Configuration; conf.IsMember(from) {
		r.refuse(from, why)
	}
}

// refuse notes a message that was refused. People must notice strangers and faulty servers.
func (r *run) refuse(from raft.ID, why error) {
	if r.notes.refuse(from, why, r.s.cfg.Clock.Now()) {
		r.s.cfg.Logger.Warn("refused", "peer", from, "error", why)
		r.s.emit("error", view.ErrorEvent{Message: why.Error(), Peer: from})
	}
}

// noteLeader is called when the known leader may have changed.
func (r *run) noteLeader(leader raft.ID) {
	if leader != raft.None {
		r.s.seen.Store(true)
	}
	if !r.notes.setLeader(leader != raft.None, r.s.cfg.Clock.Now()) {
		return
	}
	if leader != raft.None {
		r.search.end()
		r.search.stop()
	} else {
		r.search.begin()
	}
}

// digest returns what the other servers are told about this one.
func (r *run) digest() digest {
	st := r.node.Status()
	r.s.mu.Lock()
	page, lesson := r.s.page, r.s.lesson
	r.s.mu.Unlock()
	lastTerm := st.SnapshotTerm
	if last := r.node.Entries(st.LastIndex, st.LastIndex); len(last) > 0 {
		lastTerm = last[0].Term
	}
	d := digest{summary: summary{view.StandingOf(st, page), lastTerm, kv.Version}, Lesson: lesson,
		Traces: r.node.Traces(raft.None), Name: view.GivenName(r.s.id), Connected: max(1, r.mesh.Connected())}
	if e := r.elections.latest(); e != nil && e.Leader == r.s.id {
		d.Election = e
	}
	if r.s.cfg.isOld {
		d.Version, d.Connected, d.Election = 0, 0, nil
	}
	d.Version = cmp.Or(r.s.cfg.version, d.Version)
	return d
}
