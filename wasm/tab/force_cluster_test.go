//go:build !js

package tab

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/node/wal"
	"tabraft/raft/util/must"
	"tabraft/raft/wire"
	"tabraft/signaling"
	"tabraft/wasm/internal/mesh/meshtest"
	"tabraft/wasm/tab/view"
)

// A crashStorage is the storage of one browser, with a real log for each server.
type crashStorage struct {
	w *world

	mu      sync.Mutex // guards the fields below, and those of the drawers
	drawers []*crashStore
	// writes is the number of writes since the last call of crashAt. Write number last fails, and
	// all after it. If last is 0, no write fails.
	writes, last int
}

// crashAt makes the browser crash at write number n from now on. 0 stands for no crash.
func (s *crashStorage) crashAt(n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.writes, s.last = 0, n
}

func (s *crashStorage) crashed() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.last > 0 && s.writes >= s.last
}

// crashStore is a wal.Store: the storage of one server on a shelf.
type crashStore struct {
	crashStorage *crashStorage
	id           raft.ID
	records      [][]byte
	taken        bool
	draft        bool
	aside        view.Problem
}

var errCrash = errors.New("the browser crashed")

func (d *crashStore) Load(f func([]byte) error) error {
	d.crashStorage.mu.Lock()
	records := slices.Clone(d.records)
	d.crashStorage.mu.Unlock()
	for _, r := range records {
		if err := f(slices.Clone(r)); err != nil {
			return err
		}
	}
	return nil
}

func (d *crashStore) Append(record []byte) error {
	d.crashStorage.mu.Lock()
	defer d.crashStorage.mu.Unlock()
	d.crashStorage.writes++
	if d.crashStorage.last > 0 && d.crashStorage.writes >= d.crashStorage.last {
		return errCrash
	}
	d.records = append(d.records, slices.Clone(record[wal.RecordHeader:]))
	return nil
}

func (d *crashStore) Replace(record []byte) error {
	err := d.Append(record)
	d.crashStorage.mu.Lock()
	defer d.crashStorage.mu.Unlock()
	if err == nil {
		d.records = d.records[len(d.records)-1:]
	}
	return err
}

func (d *crashStore) HasSpace() error { return nil }

func (d *crashStore) Close() error { return nil }

// crashHome is a Home on a shelf, as browserHome is one in a browser.
type crashHome struct {
	*logStore
	crashStore *crashStore
}

func (s *crashStorage) draft(id raft.ID) *crashStore {
	s.mu.Lock()
	defer s.mu.Unlock()
	d := &crashStore{crashStorage: s, id: id, draft: true}
	s.drawers = append(s.drawers, d)
	return d
}

// replace puts a server aside. If heir is not nil, this draft takes its place.
func (s *crashStorage) replace(d, heir *crashStore, why view.Problem) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	d.aside = why
	if heir != nil {
		heir.draft = false
	}
	return nil
}

func (h *crashHome) Archive(problem view.Problem, _ uint64) error {
	return h.crashStore.crashStorage.replace(h.crashStore, nil, problem)
}

func (h *crashHome) ForceNewCluster(f ForceRequest, _ uint64) error {
	h.log.Close()
	s := h.crashStore.crashStorage
	to := s.draft(raft.ID(s.w.draw()))
	i := slices.IndexFunc(s.drawers, func(d *crashStore) bool { return d.id == f.From })
	if err := writeForcedCluster(to, s.drawers[i], to.id, f.After); err != nil {
		return err
	}
	return s.replace(h.crashStore, to, "founded")
}

func (h *crashHome) Archived() (kept []view.Kept) {
	h.crashStore.crashStorage.mu.Lock()
	defer h.crashStore.crashStorage.mu.Unlock()
	for _, d := range h.crashStore.crashStorage.drawers {
		if d.aside != "" {
			kept = append(kept, view.Kept{ID: d.id, Why: d.aside})
		}
	}
	return kept
}

func (h *crashHome) Kind() string   { return "memory" }
func (h *crashHome) Outdated() bool { return false }

func (h *crashHome) Close() {
	h.logStore.Close()
	h.crashStore.taken = false
}

// open opens a tab. It becomes the last server that has no tab, or a new server.
func (s *crashStorage) open() *testServer {
	s.w.t.Helper()
	d := (*crashStore)(nil)
	for _, free := range s.drawers {
		if !free.taken && !free.draft && free.aside == "" {
			d = free
		}
	}
	fresh := d == nil
	if fresh {
		d = s.draft(raft.ID(s.w.draw()))
		d.draft = false
	}
	d.taken = true
	log, err := openLog(d)
	if err == nil && fresh {
		err = log.create(wal.Meta{Room: s.w.room.Token(), ID: d.id})
		if err == nil && len(s.w.all()) == 0 {
			err = log.bootstrap()
		}
	}
	if err != nil {
		s.w.t.Fatal(err)
	}
	log.records.newArchive = func(uint64) (wal.Store, func() error, error) {
		copied := s.draft(raft.ID(s.w.draw()))
		return copied, func() error { return s.replace(copied, nil, "snapshot") }, nil
	}
	return s.w.start(signaling.KindTab, &crashHome{log, d})
}

// roomOf opens a room with n tabs, each with its own shelf. They are connected without signaling
// and WebRTC.
func roomOf(t *testing.T, w *world, n int) (shelves []*crashStorage, tabs []*testServer) {
	w.addr, w.problem = "", "" // without signaling, which would know who is there
	for range n {
		shelves = append(shelves, &crashStorage{w: w})
		tabs = append(tabs, shelves[len(shelves)-1].open())
	}
	w.awaitVoters(tabs...)
	return shelves, tabs
}

// settle waits until these tabs are one cluster. Like a page, it reopens a tab whose server has
// ended for good.
func (w *world) settle(shelves []*crashStorage, tabs []*testServer) {
	w.t.Helper()
	w.await("one cluster", func() bool {
		state := tabs[0].State()
		one := state.Leader != raft.None
		for i, s := range tabs {
			if s.rejoins.Load() > 0 {
				s.close()
				tabs[i] = shelves[i].open()
				return false
			}
			other := s.State()
			one = one && other.Cluster == state.Cluster && other.Leader == state.Leader && len(other.Members) == len(tabs)
		}
		return one
	})
	w.awaitVoters(tabs...)
	w.awaitSame(tabs...)
}

func fill(s *testServer, prefix string, n int) {
	for i := range n {
		s.must(put(fmt.Sprint(prefix, i), "kept"))
	}
}

// has reports whether the server's map has the first n keys that fill writes, and not the next one.
func (s *testServer) has(prefix string, n int) bool {
	for i := range n {
		if _, found := s.Map().Get(fmt.Sprint(prefix, i)); !found {
			return false
		}
	}
	_, more := s.Map().Get(fmt.Sprint(prefix, n))
	return !more
}

func (s *testServer) gone() int { return len(s.State().Gone) }

// close closes the tab. Its server stays on the shelf.
func (s *testServer) close() {
	s.Leave()
	s.cfg.Store.Close()
}

// Three of five servers are gone for good. The other two go on, from the longer log, with all
// acknowledged data. If one of the three comes back after all, it joins as a new server, and its
// old log is kept.
func TestGoOnWithoutAMajority(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		shelves, tabs := roomOf(t, w, 5)
		for w.awaitLeader(tabs...) != tabs[4] {
			if err := tabs[0].Transfer(t.Context(), tabs[4].id); err != nil {
				t.Fatal(err)
			}
		}
		tabs[0].Crash()
		fill(tabs[4], "a", 20)
		w.awaitSame(tabs[1:]...)
		for _, s := range tabs[2:] {
			s.close()
		}
		if err := tabs[0].Restart(); err != nil {
			t.Fatal(err)
		}
		if err := tabs[0].ForceNewCluster(raft.None); err == nil {
			t.Error("it goes on without servers that have just left")
		}
		began := w.clock.Now()
		w.await("the offer to go on", func() bool { return tabs[0].gone() == 3 && tabs[1].gone() == 3 })
		if waited := w.clock.Now() - began; waited < view.GoneAfter-time.Second {
			t.Errorf("offered after %v", waited)
		}
		before := tabs[1].id
		if err := tabs[0].ForceNewCluster(raft.None); err != nil {
			t.Fatal(err)
		}
		left := tabs[:2]
		w.settle(shelves, left)
		if !left[0].has("a", 20) || !left[1].has("a", 20) || left[1].id == before {
			t.Errorf("after the foundation: entries %v and %v, server %v", left[0].Map().Entries(), left[1].Map().Entries(), left[1].id)
		}
		left[0].must(put("after", "1"))

		tabs[2] = shelves[2].open()
		w.settle(shelves, tabs[:3])
		if kept := tabs[2].State().Kept; len(kept) != 1 || kept[0].Why != "replaced" {
			t.Errorf("kept: %+v", kept)
		}
	})
}

// If the browser crashes at any write of a foundation, the server stays as it was, and a later
// attempt succeeds.
func TestCrashWhileFounding(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		shelves, tabs := roomOf(t, w, 3)
		fill(tabs[0], "a", 5)
		w.awaitSame(tabs...)
		tabs[1].close()
		tabs[2].close()
		id, crashed, writes := tabs[0].id, true, 0
		for crashed {
			w.await("the offer to go on", func() bool { return tabs[0].gone() == 2 })
			writes++
			shelves[0].crashAt(writes)
			if err := tabs[0].ForceNewCluster(raft.None); err != nil {
				t.Fatal(err)
			}
			w.await("the end of this server", func() bool { return tabs[0].State().Problem == "founded" })
			w.await("the end of the foundation", func() bool { return shelves[0].crashed() || tabs[0].rejoins.Load() == 1 })
			crashed = shelves[0].crashed()
			checkWords(t, tabs[0].State().Problem, tabs[0].State().Reason)
			tabs[0].close()
			shelves[0].crashAt(0)
			tabs[0] = shelves[0].open()
			if crashed != (tabs[0].id == id) {
				t.Errorf("after write %d: crashed: %v; the server was %v and is %v", writes, crashed, id, tabs[0].id)
			}
		}
		if writes < 3 {
			t.Errorf("only %d writes", writes)
		}
		w.awaitVoters(tabs[0])
		w.await("all that was stored", func() bool { return tabs[0].has("a", 5) })
	})
}

// If two people found the cluster anew at the same time, there is one cluster in the end. This is
// also so if their tabs are connected only later.
func TestFoundedTwice(t *testing.T) {
	for name, apart := range map[string]bool{"together": false, "apart": true} {
		t.Run(name, func(t *testing.T) {
			virtualWorld(t, func(t *testing.T, w *world) {
				shelves, tabs := roomOf(t, w, 5)
				fill(tabs[0], "a", 5)
				w.awaitSame(tabs...)
				for _, s := range tabs[2:] {
					s.close()
				}
				left, here := tabs[:2], w.air
				if apart {
					w.move(shelves[1], &left[1], meshtest.NewBrowser())
				}
				w.await("the offer to go on", func() bool { return left[0].gone() >= 3 && left[1].gone() >= 3 })
				must.Succeed(t, left[0].ForceNewCluster(raft.None))
				// The first call may end the server that the second call needs. Then the second call fails.
				if err := left[1].ForceNewCluster(raft.None); err != nil && apart {
					t.Fatal(err)
				}
				if apart {
					w.settle(shelves[1:], left[1:])
					w.air = here
					w.settle(shelves, left[:1])
					left[0].must(put("here", "1"))
					left[1].must(put("there", "1"))
					w.move(shelves[1], &left[1], here)
				}
				w.settle(shelves, left)
				if !left[0].has("a", 5) || len(left[0].Map().Entries()) != map[bool]int{false: 5, true: 6}[apart] {
					t.Errorf("%v", left[0].Map().Entries())
				}
			})
		})
	}
}

// Two servers seemed to be gone, but were only cut off, and went on as a majority. When they come
// back, they join the newly founded cluster. Their writes of the meantime are kept, and the cluster
// can be founded anew from them.
func TestMajorityWasNotGone(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		shelves, tabs := roomOf(t, w, 3)
		fill(tabs[0], "a", 5)
		w.awaitSame(tabs...)
		here, there := w.air, meshtest.NewBrowser()
		w.move(shelves[1], &tabs[1], there)
		w.move(shelves[2], &tabs[2], there)
		fill(tabs[1], "there", 5)
		w.awaitSame(tabs[1:]...)

		w.air = here
		w.await("the offer to go on", func() bool { return tabs[0].gone() == 2 })
		if err := tabs[0].ForceNewCluster(raft.None); err != nil {
			t.Fatal(err)
		}
		w.settle(shelves, tabs[:1])
		fill(tabs[0], "here", 5)

		w.move(shelves[1], &tabs[1], here)
		w.move(shelves[2], &tabs[2], here)
		w.settle(shelves, tabs)
		if s := tabs[1]; !s.has("a", 5) || !s.has("here", 5) || !s.has("there", 0) {
			t.Errorf("%v", s.Map().Entries())
		}
		kept := tabs[1].State().Kept
		if len(kept) != 1 || kept[0].Why != "replaced" {
			t.Fatalf("kept: %+v", kept)
		}
		if err := tabs[1].ForceNewCluster(kept[0].ID); err != nil {
			t.Fatal(err)
		}
		w.await("the foundation", func() bool { return tabs[1].rejoins.Load() > 0 })
		w.settle(shelves, tabs)
		if s := tabs[0]; !s.has("a", 5) || !s.has("here", 0) || !s.has("there", 5) {
			t.Errorf("%v", s.Map().Entries())
		}
	})
}

// move closes a tab and opens it again, with the same shelf, among the tabs of another browser.
func (w *world) move(from *crashStorage, s **testServer, to *meshtest.Browser) {
	(*s).close()
	w.air = to
	*s = from.open()
}

// A hostilePeer with the room's key sends a forged snapshot to the last server of a cluster. The
// server keeps the log that the snapshot replaces, and the cluster can be founded anew from this
// log.
func TestLogReplacedByForgedSnapshotIsKept(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		shelves := []*crashStorage{{w: w}, {w: w}}
		tabs := []*testServer{shelves[0].open(), shelves[1].open()}
		w.awaitVoters(tabs...)
		fill(tabs[0], "a", 5)
		w.awaitSame(tabs...)
		tabs[0].close()
		h := w.hostilePeer(w.room, hostileID)
		h.awaitUp(tabs[1])
		state, victim := tabs[1].State(), tabs[1].cfg.Store
		conf := raft.Configuration{Voters: []raft.ID{hostileID, victim.ID()}}
		forged := kv.NewMap()
		data := forged.Snapshot()
		w.await("the snapshot is taken", func() bool {
			h.Send(victim.ID(), wire.AppendRaft(nil, victim.Cluster(),
				[]raft.Message{{Type: raft.InstallSnapshot, From: hostileID, To: victim.ID(),
					Term: state.Term + 10, LogIndex: 1000, LogTerm: state.Term + 10,
					Chunk: &raft.Chunk{Size: uint64(len(data)), Data: data, Configuration: conf.Encode(), ConfigurationIndex: 999}}}))
			return tabs[1].State().SnapshotIndex == 1000 && len(tabs[1].Map().Entries()) == 0
		})
		var kept []view.Kept
		w.await("the replaced log is kept", func() bool { kept = victim.Archived(); return len(kept) == 1 })
		if err := tabs[1].ForceNewCluster(kept[0].ID); err != nil || kept[0].Why != "snapshot" {
			t.Fatalf("%+v, %v", kept, err)
		}
		w.await("the foundation", func() bool { return tabs[1].rejoins.Load() > 0 })
		w.settle(shelves[1:], tabs[1:])
		if !tabs[1].has("a", 5) {
			t.Errorf("%v", tabs[1].Map().Entries())
		}
	})
}
