//go:build !js

package tab

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/wasm/tab/view"
)

// This file tests rooms that people return to: some devices come, continue without the others, and meet them later.

var quorums = []view.QuorumKind{view.QuorumDynamic, view.QuorumHost, view.QuorumFixed}

// state returns the state of the device's first tab.
func (d *device) state() (s view.State) {
	if servers := d.servers(); len(servers) > 0 {
		return servers[0].State()
	}
	return view.State{Waiting: &view.Waiting{Helps: true}}
}

// continueIfOffered calls found() if the manual's condition for its button holds, and checks that it is accepted.
func (d *device) continueIfOffered() bool {
	synctest.Wait()
	if w := d.state().Waiting; w == nil || w.Helps || len(w.Missing) == 0 {
		return false
	}
	must.Succeed(d.p.t, d.servers()[0].ForceNewCluster(raft.None))
	return true
}

// continueAlone opens the room, and continues without the others if it has to.
func (d *device) continueAlone() {
	d.open()
	d.p.eventually("the device can commit", func() bool { return !d.continueIfOffered() && d.state().Waiting == nil })
}

// watchStatus checks, until the test ends, that no server claims for too long that waiting helps.
func (p *deviceRoom) watchStatus() {
	hopeful, committed := map[*Server]time.Duration{}, map[*Server]uint64{}
	for ; !p.isOver(); time.Sleep(time.Second) {
		for _, d := range p.devices {
			for _, s := range d.servers() {
				if st := s.State(); st.Waiting == nil || !st.Waiting.Helps || st.CommitIndex > committed[s] {
					hopeful[s], committed[s] = 0, st.CommitIndex
				} else if hopeful[s] += time.Second; hopeful[s] == view.StuckAfter+5*time.Second {
					p.t.Errorf("server %v still says that waiting helps: %s, %s", s.id, st.Role, st.Reason)
				}
			}
		}
	}
}

// visit lets some devices come, work and leave. In a quiet visit nobody writes.
func (p *deviceRoom) visit() {
	var present []*device
	for _, d := range p.devices {
		if p.intN(2) == 0 {
			present = append(present, d)
			d.rejoin()
		}
	}
	var writes sync.WaitGroup
	isQuiet := p.intN(3) == 0
	for range 4 * len(present) {
		d := present[p.intN(len(present))]
		switch servers := d.servers(); p.intN(8) {
		case 0:
			if len(servers) == 1 {
				servers[0].SetHidden(true)
				d.open()
			}
		case 1:
			if len(servers) > 0 {
				d.freeze(servers[0], time.Duration(p.intN(40))*time.Second)
			}
		case 2:
			d.moveTo(p.intN(2))
		case 3, 4, 5:
			for waited := 0; waited < 40 && d.state().Waiting != nil && !d.continueIfOffered(); waited++ {
				time.Sleep(time.Second)
			}
		}
		time.Sleep(time.Duration(p.intN(1<<p.intN(13))) * time.Millisecond)
		if !isQuiet {
			writes.Go(func() { d.write() })
		}
	}
	for len(present) > 0 {
		i := p.intN(len(present))
		time.Sleep(time.Duration(p.intN(3000)) * time.Millisecond)
		departures[p.intN(2)].do(present[i])
		present = slices.Delete(present, i, i+1)
	}
	writes.Wait()
}

// reunite runs every stored server until all can commit, and each reports exactly the other histories as conflicts. It
// returns the number of histories.
func (p *deviceRoom) reunite() int {
	p.t.Helper()
	for _, d := range p.devices {
		d.rejoin()
		for ids, _ := d.storedIDs(); len(ids) > 0; ids = ids[1:] {
			d.open()
		}
	}
	clusters := map[string]bool{}
	p.within(3*view.StuckAfter, "all servers commit and report the same conflicts", func() bool {
		clear(clusters)
		var states []view.State
		synctest.Wait()
		for _, d := range p.devices {
			for _, s := range d.servers() {
				st := s.State()
				states, clusters[st.Cluster] = append(states, st), true
				if st.OffersFound() {
					must.Succeed(p.t, s.ForceNewCluster(raft.None))
					time.Sleep(3 * time.Second)
					return false
				}
			}
		}
		return !slices.ContainsFunc(states, func(st view.State) bool {
			return st.Waiting != nil || len(st.Conflicts) != len(clusters)-1 ||
				slices.ContainsFunc(st.Conflicts, func(c view.Conflict) bool { return !c.Online })
		})
	})
	return len(clusters)
}

// checkAcknowledged checks that each acknowledged write is in one of the stores.
func (p *deviceRoom) checkAcknowledged(stores []*kv.Map) {
	p.t.Helper()
	for _, key := range p.acked {
		if !slices.ContainsFunc(stores, func(m *kv.Map) bool { _, found := m.Get(key); return found }) {
			p.t.Fatalf("the acknowledged write %q is in none of %d histories", key, len(stores))
		}
	}
}

func (p *deviceRoom) read(s *Server, id raft.ID) *kv.Map {
	p.t.Helper()
	values, err := s.ReadHistory(id)
	must.Succeed(p.t, err)
	return values
}

// resolve reunites the room, and checks that a page can read every acknowledged write. In a conflict, that page
// chooses a history, and the others must remain readable in archives. It returns the number of histories that it found.
func (p *deviceRoom) resolve() int {
	p.t.Helper()
	histories := p.reunite()
	time.Sleep(time.Second)
	s := p.devices[p.intN(len(p.devices))].servers()[0]
	own, _ := raft.ParseID(s.State().Cluster)
	ids, stores := []raft.ID{own}, []*kv.Map{p.read(s, own)}
	for _, c := range s.State().Conflicts {
		ids, stores = append(ids, c.ID), append(stores, p.read(s, c.ID))
	}
	p.checkAcknowledged(stores)
	if histories == 1 {
		return histories
	}
	for _, other := range stores[1:] {
		isNew := func(e kv.Entry) bool { _, found := stores[0].Get(e.Key); return !found }
		if !slices.ContainsFunc(other.Entries(), isNew) {
			p.t.Errorf("a needless conflict: %v has all of %v", stores[0].Entries(), other.Entries())
		}
	}
	i := p.intN(len(ids))
	must.Succeed(p.t, s.Choose(ids[i]))
	time.Sleep(time.Second)
	if p.reunite() != 1 {
		p.t.Fatal("the conflict has outlasted the choice")
	}
	time.Sleep(time.Second)
	kept := []*kv.Map{stores[i]}
	for _, d := range p.devices {
		s := d.servers()[0]
		if got := s.Map().Entries(); !slices.Equal(got, stores[i].Entries()) {
			p.t.Errorf("device %v has %v, but the chosen history had %v", d.id, got, stores[i].Entries())
		}
		for _, k := range s.State().Kept {
			if k.Why == view.Discarded {
				kept = append(kept, p.read(s, k.ID))
			}
		}
	}
	p.checkAcknowledged(kept)
	return histories
}

func randomVisits(t *testing.T, rooms int) {
	var writes, conflicts int
	for i := range rooms {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			withDeviceRoom(t, quorums[i%3], 2+i%4, func(t *testing.T, p *deviceRoom) {
				go p.watchStatus()
				p.meetOnce()
				for range 5 {
					p.visit()
				}
				conflicts += min(1, p.resolve()-1)
				writes += len(p.acked)
			})
		})
	}
	t.Logf("%d rooms, %d acknowledged writes, %d rooms with a conflict", rooms, writes, conflicts)
}

// meetOnce opens the room on all devices, writes, and closes it.
func (p *deviceRoom) meetOnce() {
	p.reunite()
	time.Sleep(departureGap)
	p.checkHistory(p.devices...)
	time.Sleep(time.Second)
	for _, d := range p.devices {
		d.close()
	}
}

func TestRandomVisitsLoseNoWrite(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	randomVisits(t, 6)
}

func TestManyRandomVisitsLoseNoWrite(t *testing.T) {
	tier.Nightly(t)
	randomVisits(t, 48)
}

func TestDeviceVotesThroughItsVisibleTab(t *testing.T) {
	t.Parallel()
	for _, quorum := range quorums[:2] {
		withDeviceRoom(t, quorum, 2, func(t *testing.T, p *deviceRoom) {
			p.openAll(1)
			host := p.devices[0]
			hidden := host.servers()[0]
			hidden.SetHidden(true)
			host.open()
			time.Sleep(departureGap)
			host.freeze(hidden, 20*time.Second)
			if !p.devices[1].write() {
				t.Errorf("%s: a frozen hidden tab pauses the room", quorum)
			}
		})
	}
}

// The host's configuration still has three voters, two of which are back, but the vote has moved to the third.
func TestReturningHostShowsItsStateAndNamesTheLastVoter(t *testing.T) {
	t.Parallel()
	withDeviceRoom(t, view.QuorumDynamic, 3, func(t *testing.T, p *deviceRoom) {
		p.openAll(1)
		host, guest, last := p.devices[0], p.devices[1], p.devices[2]
		host.write()
		host.close()
		time.Sleep(departureGap)
		if guest.state().Role == "leader" {
			guest, last = last, guest
		}
		voter := last.state().ID
		last.close()
		guest.close()
		s := host.open()
		synctest.Wait()
		if !s.HasState() {
			t.Error("the host shows nothing")
		}
		p.checkAcknowledged([]*kv.Map{s.Map()})
		guest.open()
		time.Sleep(view.GoneAfter + time.Second)
		if w := s.State().Waiting; w.Helps || !slices.Equal(w.Missing, []raft.ID{voter}) || !host.continueIfOffered() {
			t.Fatalf("waiting is %+v, but only %v can help", w, voter)
		}
		p.checkHistory(host, guest)
	})
}
