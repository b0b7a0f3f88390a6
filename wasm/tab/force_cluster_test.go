//go:build !js

package tab

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/node/wal"
	"tabraft/raft/testkit/must"
	"tabraft/raft/wire"
	"tabraft/signaling"
	"tabraft/wasm/internal/mesh/meshtest"
	"tabraft/wasm/tab/view"
)

// A crashStorage is the storage of one browser, with a real log for each server.
type crashStorage struct {
	w *world

	mu     sync.Mutex // guards the fields below, and those of the crashStores
	stores []*crashStore
	// writes counts the writes since the last call of crashAt. If last is not 0, the write with that number and all
	// later writes fail.
	writes, last int
}

// crashAt makes the browser crash at the nth write from now. 0 means never.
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

// crashStore is the wal.Store of one server in a crashStorage.
type crashStore struct {
	crashStorage *crashStorage
	id           raft.ID
	records      [][]byte
	taken        bool
	draft        bool
	archived     view.Problem
	lastIndex    uint64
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

// crashHome is a Store backed by a crashStorage. It mirrors browserStore.
type crashHome struct {
	*logStore
	crashStore *crashStore
}

func (s *crashStorage) draft(id raft.ID) *crashStore {
	s.mu.Lock()
	defer s.mu.Unlock()
	d := &crashStore{crashStorage: s, id: id, draft: true}
	s.stores = append(s.stores, d)
	return d
}

// replace archives a server. If successor is not nil, it is a draft that becomes the replacement.
func (s *crashStorage) replace(d, successor *crashStore, why view.Problem, lastIndex uint64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	d.archived, d.lastIndex = why, lastIndex
	if successor != nil {
		successor.draft = false
	}
	return nil
}

func (h *crashHome) Archive(problem view.Problem, lastIndex uint64) error {
	return h.crashStore.crashStorage.replace(h.crashStore, nil, problem, lastIndex)
}

func (h *crashHome) ForceNewCluster(f ForceRequest, lastIndex uint64) error {
	h.log.Close()
	s := h.crashStore.crashStorage
	to := s.draft(raft.ID(s.w.nextRandom()))
	if err := writeForcedCluster(to, s.find(f.From), to.id, f); err != nil {
		return err
	}
	return s.replace(h.crashStore, to, "founded", lastIndex)
}

func (h *crashHome) Archived() (kept []view.Kept) {
	h.crashStore.crashStorage.mu.Lock()
	defer h.crashStore.crashStorage.mu.Unlock()
	for _, d := range slices.Backward(h.crashStore.crashStorage.stores) {
		if d.archived != "" {
			kept = append(kept, view.Kept{ID: d.id, Why: d.archived, LastIndex: d.lastIndex})
		}
	}
	return kept
}

func (h *crashHome) ReadArchive(id raft.ID) (*kv.Map, error) {
	_, _, state, err := readLog(h.crashStore.crashStorage.find(id))
	return state.values, err
}

func (h *crashHome) Kind() string   { return "memory" }
func (h *crashHome) Outdated() bool { return false }

func (h *crashHome) Close() {
	h.logStore.Close()
	h.crashStore.crashStorage.mu.Lock()
	defer h.crashStore.crashStorage.mu.Unlock()
	h.crashStore.taken = false
}

// ids returns the matching servers, the newest first.
func (s *crashStorage) ids(such func(*crashStore) bool) (ids []raft.ID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, d := range slices.Backward(s.stores) {
		if such(d) {
			ids = append(ids, d.id)
		}
	}
	return ids
}

func (s *crashStorage) all() []raft.ID { return s.ids(func(*crashStore) bool { return true }) }

func (s *crashStorage) free() []raft.ID {
	return s.ids(func(d *crashStore) bool { return !d.taken && !d.draft && d.archived == "" })
}

func (s *crashStorage) find(id raft.ID) *crashStore {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stores[slices.IndexFunc(s.stores, func(d *crashStore) bool { return d.id == id })]
}

// open opens a tab, which claims the most recent free server or creates a new one.
func (s *crashStorage) open() *testServer {
	s.w.t.Helper()
	return s.w.start(signaling.KindTab, s.take(cmp.Or(s.free()...), len(s.w.all()) == 0))
}

// take opens a stored server, or a new one for raft.None.
func (s *crashStorage) take(id raft.ID, bootstraps bool) *crashHome {
	fresh := id == raft.None
	if fresh {
		id = s.draft(raft.ID(s.w.nextRandom())).id
	}
	d := s.find(id)
	s.mu.Lock()
	d.taken, d.draft = true, false
	s.mu.Unlock()
	log, err := openLog(d)
	if err == nil && fresh {
		err = log.create(wal.Meta{Room: s.w.room.Token(), ID: d.id})
		if err == nil && bootstraps {
			err = log.bootstrap()
		}
	}
	if err != nil {
		s.w.t.Fatal(err)
	}
	log.records.newArchive = func(uint64) (wal.Store, func() error, error) {
		copied := s.draft(raft.ID(s.w.nextRandom()))
		return copied, func() error { return s.replace(copied, nil, "snapshot", 1) }, nil
	}
	return &crashHome{log, d}
}

// roomOf opens a room with n tabs, each with its own storage. They are connected without signaling or WebRTC.
func roomOf(t *testing.T, w *world, n int) (storages []*crashStorage, tabs []*testServer) {
	w.addr, w.problem = "", "" // disables signaling, which would reveal who is present
	for range n {
		storages = append(storages, &crashStorage{w: w})
		tabs = append(tabs, storages[len(storages)-1].open())
	}
	w.awaitVoters(tabs...)
	return storages, tabs
}

// settle waits until the tabs form one cluster. Like a page, it reopens a tab whose server has stopped permanently.
func (w *world) settle(storages []*crashStorage, tabs []*testServer) {
	w.t.Helper()
	w.await("one cluster", func() bool {
		state := tabs[0].State()
		one := state.Leader != raft.None
		for i, s := range tabs {
			if s.rejoins.Load() > 0 {
				s.close()
				tabs[i] = storages[i].open()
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

// close closes the tab. Its server stays in storage.
func (s *testServer) close() {
	s.Leave()
	s.cfg.Store.Close()
}

// Three of five servers are lost permanently. The other two force a new cluster from the longer log, which has all
// acknowledged data. If a lost server does return, it joins as a new server and its old log is archived.
func TestForceNewClusterWithoutAMajority(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		storages, tabs := roomOf(t, w, 5)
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
		w.settle(storages, left)
		if !left[0].has("a", 20) || !left[1].has("a", 20) || left[1].id == before {
			t.Errorf("after the forced cluster: entries %v and %v, server %v", left[0].Map().Entries(),
				left[1].Map().Entries(), left[1].id)
		}
		left[0].must(put("after", "1"))

		tabs[2] = storages[2].open()
		w.settle(storages, tabs[:3])
		if kept := tabs[2].State().Kept; len(kept) != 1 || kept[0].Why != "replaced" {
			t.Errorf("kept: %+v", kept)
		}
	})
}

// If the browser crashes at any write while forcing a new cluster, the server is unchanged and a later attempt
// succeeds.
func TestCrashWhileForcingANewCluster(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		storages, tabs := roomOf(t, w, 3)
		fill(tabs[0], "a", 5)
		w.awaitSame(tabs...)
		tabs[1].close()
		tabs[2].close()
		id, crashed, writes := tabs[0].id, true, 0
		for crashed {
			w.await("the offer to go on", func() bool { return tabs[0].gone() == 2 })
			writes++
			storages[0].crashAt(writes)
			if err := tabs[0].ForceNewCluster(raft.None); err != nil {
				t.Fatal(err)
			}
			w.await("the end of this server", func() bool { return tabs[0].State().Problem == "founded" })
			w.await("the end of the forced cluster", func() bool {
				return storages[0].crashed() || tabs[0].rejoins.Load() == 1
			})
			crashed = storages[0].crashed()
			checkDisplayable(t, tabs[0].State().Problem, tabs[0].State().Reason)
			tabs[0].close()
			storages[0].crashAt(0)
			tabs[0] = storages[0].open()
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

// If two users force a new cluster at the same time, a single cluster results, even if their tabs connect only later.
func TestNewClusterForcedTwice(t *testing.T) {
	for name, apart := range map[string]bool{"together": false, "apart": true} {
		t.Run(name, func(t *testing.T) {
			virtualWorld(t, func(t *testing.T, w *world) {
				storages, tabs := roomOf(t, w, 5)
				fill(tabs[0], "a", 5)
				w.awaitSame(tabs...)
				for _, s := range tabs[2:] {
					s.close()
				}
				left, here := tabs[:2], w.browser
				if apart {
					w.move(storages[1], &left[1], meshtest.NewBrowser())
				}
				w.await("the offer to go on", func() bool { return left[0].gone() >= 3 && left[1].gone() >= 3 })
				must.Succeed(t, left[0].ForceNewCluster(raft.None))
				// The first call may stop the server that the second one needs, in which case the second fails.
				if err := left[1].ForceNewCluster(raft.None); err != nil && apart {
					t.Fatal(err)
				}
				if apart {
					w.settle(storages[1:], left[1:])
					w.browser = here
					w.settle(storages, left[:1])
					left[1].must(put("there", "1"))
					w.move(storages[1], &left[1], here)
				}
				w.settle(storages, left)
				if !left[0].has("a", 5) || len(left[0].Map().Entries()) != map[bool]int{false: 5, true: 6}[apart] {
					t.Errorf("%v", left[0].Map().Entries())
				}
			})
		})
	}
}

// Two servers that seemed lost were only partitioned, and continued as a majority. When they return, a person chooses
// the forced cluster. Their logs, with the writes since the partition, are archived, and can be restored.
func TestMajorityWasNotGone(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		storages, tabs := roomOf(t, w, 3)
		fill(tabs[0], "a", 5)
		w.awaitSame(tabs...)
		here, there := w.browser, meshtest.NewBrowser()
		w.move(storages[1], &tabs[1], there)
		w.move(storages[2], &tabs[2], there)
		fill(tabs[1], "there", 5)
		w.awaitSame(tabs[1:]...)

		w.browser = here
		w.await("the offer to go on", func() bool { return tabs[0].gone() == 2 })
		if err := tabs[0].ForceNewCluster(raft.None); err != nil {
			t.Fatal(err)
		}
		w.settle(storages, tabs[:1])
		fill(tabs[0], "here", 5)

		w.move(storages[1], &tabs[1], here)
		w.move(storages[2], &tabs[2], here)
		w.await("the conflict", func() bool { return tabs[2].State().Problem == view.TwoClusters })
		must.Succeed(t, tabs[2].Choose(tabs[2].State().Conflicts[0].ID))
		w.settle(storages, tabs)
		if s := tabs[1]; !s.has("a", 5) || !s.has("here", 5) || !s.has("there", 0) {
			t.Errorf("%v", s.Map().Entries())
		}
		kept := tabs[1].State().Kept
		if len(kept) != 1 || kept[0].Why != "discarded" {
			t.Fatalf("kept: %+v", kept)
		}
		if err := tabs[1].ForceNewCluster(kept[0].ID); err != nil {
			t.Fatal(err)
		}
		w.await("the forced cluster", func() bool { return tabs[1].rejoins.Load() > 0 })
		w.settle(storages, tabs)
		if s := tabs[0]; !s.has("a", 5) || !s.has("here", 0) || !s.has("there", 5) {
			t.Errorf("%v", s.Map().Entries())
		}
	})
}

// move closes a tab and reopens it with the same storage, among the tabs of another browser.
func (w *world) move(from *crashStorage, s **testServer, to *meshtest.Browser) {
	(*s).close()
	w.browser = to
	*s = from.open()
}

// A hostile peer with the room's key sends a forged snapshot to a cluster's only running server. The server archives
// the log that the snapshot replaces, and a new cluster can be forced from that log.
func TestLogReplacedByForgedSnapshotIsKept(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		storages := []*crashStorage{{w: w}, {w: w}}
		tabs := []*testServer{storages[0].open(), storages[1].open()}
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
		w.await("the forced cluster", func() bool { return tabs[1].rejoins.Load() > 0 })
		w.settle(storages[1:], tabs[1:])
		if !tabs[1].has("a", 5) {
			t.Errorf("%v", tabs[1].Map().Entries())
		}
	})
}
