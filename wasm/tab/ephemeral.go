package tab

import (
	"slices"
	"sync"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/node"
	"tabraft/wasm/internal/mesh"
)

// ephemeral.go: keys that live as long as the page that wrote them.
//
// The map knows who owns such a key (kv.Owned). Each run of a server has an owner's name of its own. The
// leader ends the keys of a run that is gone for good, by one command for all of them:
//
//   - at once, if the run has said that it is over, as a page does that is closed, or if another run of
//     the same server is there, as after a reload;
//   - when its connection to the leader has been down for pageGoneAfter, as after a crash.
//
// So the log decides, and a new leader goes on where the old one stopped. A page that was only suspended
// may find that its keys have ended. It writes them again, as far as nobody else has written them.

const (
	// pageGoneAfter is how long the connection to a page is down before its keys end.
	pageGoneAfter = 5 * time.Second
	// pageDoubtAfter is how long a page may know no leader, or be suspended, before it must doubt that
	// it still has its locks. It is less than pageGoneAfter, so a page that runs stops in time.
	pageDoubtAfter = 3 * time.Second
	// maxOver is how many runs that are over are remembered.
	maxOver = 256
)

// pageKey is the prefix of a hidden key which every owner has. It ends only with the owner. So an owner
// without it knows that its keys have ended.
const pageKey = kv.Hidden + "page/"

// pages is a run's part in this.
type pages struct {
	run   *run
	self  string // the owner's name of this run
	timer node.Timer

	arming sync.Mutex
	due    time.Duration // when the timer is to fire; 0 if it is not set

	mu    sync.Mutex
	moves uint64 // the last kv.Map.OwnedChanges
	runs  bool   // the run has begun, and is not over
	// For the leader: runs that have said that they are over, since when others are missing, and those
	// whose keys are being ended.
	over    map[string]bool
	missing map[string]time.Duration
	ending  map[string]bool
	// locks are those that were not unlocked, by their keys.
	locks      map[string]*Lock
	lookedAt   time.Duration // when the locks were last looked at; 0 if this run waits for none and has none
	leaderless time.Duration // since when no leader is known; 0 if one is
}

func (p *pages) init(r *run) {
	p.run, p.self = r, ownerName(r.self)
	p.over, p.missing, p.ending = map[string]bool{}, map[string]time.Duration{}, map[string]bool{}
	p.locks = map[string]*Lock{}
	p.timer = r.s.slowClock.Timer(p.look)
}

// open is called when the run begins.
func (p *pages) open() {
	p.mu.Lock()
	p.runs = true
	p.mu.Unlock()
	p.soon()
}

// ownerName returns the name under which a run owns keys: its id, and its incarnation.
func ownerName(p mesh.Peer) string { return p.ID.String() + p.Incarnation }

// idLength is the length of a raft.ID as text.
const idLength = 16

// soon has p look again, from another goroutine. It does not wait.
func (p *pages) soon() { p.lookAt(p.run.s.slowClock.Now()) }

// lookAt has p look again at a time, or earlier.
func (p *pages) lookAt(at time.Duration) {
	p.arming.Lock()
	defer p.arming.Unlock()
	if p.due == 0 || at < p.due {
		p.due = max(at, 1)
		p.timer.Reset(at)
	}
}

// applied is called when the map may have changed.
func (p *pages) applied() {
	moves := p.run.machine.OwnedChanges()
	p.mu.Lock()
	changed := moves != p.moves
	p.moves = moves
	p.mu.Unlock()
	if changed {
		p.soon()
	}
}

// down is called when the connection to a run has ended.
func (p *pages) down(e mesh.Event) {
	p.mu.Lock()
	if e.Ended {
		if len(p.over) >= maxOver {
			clear(p.over) // the keys of these runs end later
		}
		p.over[ownerName(e.Peer)] = true
	}
	p.mu.Unlock()
	p.soon()
}

// look does everything that is due.
func (p *pages) look() {
	p.arming.Lock()
	p.due = 0
	p.arming.Unlock()
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.runs {
		return
	}
	owned := p.run.machine.Owned("")
	st := p.run.node.Status()
	now := p.run.s.slowClock.Now()
	again := p.lookAtLocks(now, st)
	if st.Role == raft.Leader && len(owned) > 0 {
		again = p.endGone(now, owned) || again
	} else {
		clear(p.missing)
	}
	again = p.run.s.presence.look(p, st) || again
	if again {
		p.lookAt(now + time.Second)
	}
}

// endGone ends the keys of the runs that are gone. It reports whether there are others to look at
// again.
func (p *pages) endGone(now time.Duration, owned []kv.Owned) (again bool) {
	links := p.run.mesh.Status().Links
	for _, o := range owned {
		if o.Owner == p.self || p.ending[o.Owner] {
			continue
		}
		switch isUp, isOver := p.find(o.Owner, links); {
		case isUp:
			delete(p.missing, o.Owner)
		case isOver || p.missing[o.Owner] > 0 && now-p.missing[o.Owner] >= pageGoneAfter:
			p.end(o.Owner)
		default:
			if p.missing[o.Owner] == 0 {
				p.missing[o.Owner] = now
			}
			again = true
		}
	}
	return again
}

// find reports whether an owner is connected, or is known to be over.
func (p *pages) find(owner string, links []mesh.LinkStatus) (isUp, isOver bool) {
	id := owner[:min(idLength, len(owner))]
	isOver = p.over[owner] || id == p.self[:idLength]
	for _, k := range links {
		if k.Transport != "" && k.Peer.ID.String() == id {
			isUp = ownerName(k.Peer) == owner
			isOver = !isUp
		}
	}
	return isUp, isOver
}

// end ends the keys of an owner.
func (p *pages) end(owner string) {
	p.ending[owner] = true
	go p.run.s.Do(kv.Command{Op: kv.End, Owner: owner}, func(Result, *node.Failure) {
		p.mu.Lock()
		delete(p.ending, owner)
		delete(p.missing, owner)
		p.mu.Unlock()
		p.soon()
	})
}

// close is called when the run is over. Its keys end soon.
func (p *pages) close() {
	p.timer.Stop()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.runs = false
	for _, l := range p.locks {
		l.lose()
	}
}

// own completes an Update. If it has owned keys, they get this run's name, and the key that shows
// whether they have ended.
func (p *pages) own(c *kv.Command) {
	c.Batch = c.Batch.Sorted()
	if !slices.ContainsFunc(c.Batch.Writes, func(w kv.Write) bool { return w.Owned }) {
		return
	}
	c.Owner = p.self
	if _, found := p.run.machine.Get(pageKey + p.self); !found {
		c.Batch.Writes = append(c.Batch.Writes, kv.Write{Key: pageKey + p.self, Owned: true})
		c.Batch = c.Batch.Sorted()
	}
}
