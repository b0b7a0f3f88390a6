package disk

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"sync"
	"syscall/js"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/node/wal"
	"tabraft/raft/testkit/must"
	"tabraft/wasm/internal/browser"
)

var (
	clearFlag = flag.Bool("clear", false, "have the browser delete the site's data")
	quotaFlag = flag.Int("quota", 0, "what the browser lets the page store, in bytes")
)

// limit is how long a call may take in these tests.
const limit = 20 * time.Second

const (
	id    = raft.ID(0xfeedfacecafebeef)
	other = id + 1
)

// name returns the name of a new storage for this test.
func name(t *testing.T) string {
	if js.Global().Get("indexedDB").IsUndefined() {
		t.Skip("this test runs in a browser only")
	}
	name := fmt.Sprintf("test %s %x", t.Name(), rand.Uint64())
	t.Cleanup(func() {
		js.Global().Get("indexedDB").Call("deleteDatabase", name)
		if !openFolder(name).IsUndefined() {
			root, err := await(js.Global().Get("navigator").Get("storage").Call("getDirectory"))
			ok(t, err)
			_, err = await(root.Call("removeEntry", name, map[string]any{"recursive": true}))
			ok(t, err)
		}
	})
	return name
}

func opened(t *testing.T, name string) *Disk {
	t.Helper()
	d, err := Open(name)
	ok(t, err)
	t.Cleanup(d.Close)
	return d
}

func want(t *testing.T, err, sentinel error) {
	t.Helper()
	if !errors.Is(err, sentinel) {
		t.Fatalf("got %v, want %v", err, sentinel)
	}
}

func ok(t *testing.T, err error) {
	t.Helper()
	must.Succeed(t, err)
}

func take(t *testing.T, d *Disk, id raft.ID) wal.Store {
	t.Helper()
	s := Server{ID: id}
	known, _, err := d.Servers("r")
	ok(t, err)
	if i := slices.IndexFunc(known, func(s Server) bool { return s.ID == id }); i >= 0 {
		s = known[i]
	}
	store, err := d.Take("r", s)
	ok(t, err)
	t.Cleanup(func() { store.Close() })
	return store
}

func log(t *testing.T, store wal.Store) *wal.Log {
	t.Helper()
	l, err := wal.Open(store)
	ok(t, err)
	return l
}

// entry returns a save with one entry.
func entry(index uint64, data string) *raft.Save {
	return &raft.Save{HardState: raft.HardState{Term: 7, Vote: id}, Entries: []raft.Entry{{Index: index, Term: 7, Data: []byte(data)}}}
}

func save(l *wal.Log, s *raft.Save) error {
	done := make(chan error, 1)
	l.Save(s, func(err error) { done <- err })
	return <-done
}

// The browser fails once to open OPFS, with or without existing servers. No server may be lost or moved.
func TestFilesCannotBeOpenedOnce(t *testing.T) {
	storage := js.Global().Get("navigator").Get("storage")
	working := storage.Get("getDirectory")
	fail := js.Global().Call("eval", "() => Promise.reject(new DOMException('not now', 'UnknownError'))")
	defer storage.Set("getDirectory", working)
	for failing := range 2 {
		where, kind := name(t), ""
		for visit := range 3 {
			storage.Set("getDirectory", working)
			if visit == failing {
				storage.Set("getDirectory", fail)
			}
			d, err := Open(where)
			if visit == failing && errors.Is(err, ErrBusy) {
				continue // the tab retries
			}
			ok(t, err)
			take(t, d, id).Close()
			if visit > 0 && d.Kind() != kind {
				t.Errorf("visit %d: the server was in a %s, and is looked for in a %s", visit, kind, d.Kind())
			}
			kind = d.Kind()
			d.Close()
		}
		storage.Set("getDirectory", working)
	}
}

// A tab that takes over a server finds everything that was saved, including snapshots.
func TestServerSurvivesItsTab(t *testing.T) {
	where := name(t)
	const saves = 50
	want := raft.Stored{HardState: raft.HardState{Term: 7, Vote: id}}
	for run := range uint64(4) {
		d := opened(t, where)
		t.Logf("in %s", d.Kind())
		store := take(t, d, id)
		l := log(t, store)
		if run == 0 {
			ok(t, l.SetMeta(wal.Meta{ID: id, Cluster: 9}))
		}
		stored, err := l.Load()
		ok(t, err)
		if run > 0 && !reflect.DeepEqual(stored, want) || l.Meta() != (wal.Meta{ID: id, Cluster: 9}) {
			t.Fatalf("run %d begins with %+v of %+v", run, stored, l.Meta())
		}
		for n := range uint64(saves) {
			s := entry(run*saves+n+1, fmt.Sprint(run, n))
			s.HardState.Commit = want.HardState.Commit
			ok(t, save(l, s))
			want.Entries = append(want.Entries, s.Entries...)
		}
		if run%2 == 1 {
			last := want.Entries[len(want.Entries)-1].Index
			big := raft.Save{HardState: want.HardState, Snapshot: &raft.Snapshot{Index: last, Term: 7, ConfigurationIndex: 1,
				Configuration: raft.Configuration{Voters: []raft.ID{id}}, Data: make([]byte, 1<<20)}}
			big.HardState.Commit = last
			ok(t, save(l, &big))
			want = raft.Stored{HardState: big.HardState, Snapshot: big.Snapshot}
		}
		l.Close()
		store.Close()
		d.Close()
	}
}

// Two tabs never write as the same server. With files, the second tab cannot open them. With IndexedDB, the first tab
// is notified, and its next save fails.
func TestOnlyOneTabWritesAsAServer(t *testing.T) {
	where := name(t)
	first, second := opened(t, where), opened(t, where)
	l := log(t, take(t, first, id))
	ok(t, save(l, entry(1, "x")))
	if first.Kind() == "file" {
		_, err := second.Take("r", Server{ID: id})
		want(t, err, ErrTaken)
		return
	}
	if silent := second.claims.unclaimed([]Server{{ID: id}, {ID: other}}); len(silent) != 1 || silent[0].ID != other {
		t.Errorf("servers that no tab runs: %v", silent)
	}
	_, err := second.Take("r", Server{ID: id, ChangedAt: 1})
	want(t, err, ErrTaken) // the server has changed since it was listed
	lost := make(chan error, 1)
	first.OnLost(func(err error) { lost <- err })
	store := &records{disk: second, id: id}
	l2 := log(t, store)
	want(t, save(l, entry(2, "y")), ErrTaken)
	take(t, second, id)
	want(t, <-lost, ErrTaken)
	ok(t, save(l2, entry(2, "z")))
	stored, err := log(t, store).Load()
	if err != nil || len(stored.Entries) != 2 || string(stored.Entries[1].Data) != "z" {
		t.Errorf("stored %+v, %v", stored, err)
	}
}

func TestMissingRecordIsDamage(t *testing.T) {
	d := opened(t, name(t))
	if d.Kind() == "file" {
		t.Skip("raft/node/wal tests damaged files")
	}
	l := log(t, take(t, d, id))
	for n := range uint64(3) {
		ok(t, save(l, entry(n+1, "x")))
	}
	ok(t, (&records{disk: d, id: id}).run(func(x *tx) {
		x.store(storeRecords).Call("delete", []any{id.String(), 3})
	}))
	_, err := wal.Open(&records{disk: d, id: id})
	want(t, err, ErrDamaged)
}

func TestRecordsMoveOutOfTheSharedDatabase(t *testing.T) {
	d := opened(t, name(t))
	if d.Kind() == "file" {
		t.Skip("files have never been shared")
	}
	addShared := func(n int) error {
		return d.run(storeRecords, func(x *tx) {
			x.store(storeRecords).Call("add", browser.Array([]byte{byte(n)}), key(id, n))
		})
	}
	ok(t, errors.Join(addShared(4), addShared(5)))
	for range 2 {
		var got []byte
		ok(t, take(t, d, id).Load(func(record []byte) error { got = append(got, record...); return nil }))
		if !slices.Equal(got, []byte{4, 5}) {
			t.Errorf("the records are %v", got)
		}
	}
	want(t, addShared(6), ErrTaken) // an older page that resumes cannot save
	ok(t, addShared(4))             // the old records are gone
}

func TestServersOfARoom(t *testing.T) {
	d := opened(t, name(t))
	for n := range raft.ID(4) {
		take(t, d, id+n).Close()
		time.Sleep(2 * time.Millisecond) // servers are sorted by time
	}
	servers := func() (ids []raft.ID) {
		t.Helper()
		all, _, err := d.Servers("r")
		ok(t, err)
		for _, s := range all {
			ids = append(ids, s.ID)
		}
		return ids
	}
	if got, want := servers(), []raft.ID{id + 3, id + 2, id + 1, id}; !reflect.DeepEqual(got, want) {
		t.Errorf("servers %v, want %v", got, want)
	}
	ok(t, d.Delete(id+3))
	listed, _, err := d.Servers("r")
	ok(t, err)
	ok(t, d.Put(Server{ID: id + 2, Room: "r", ArchiveReason: "removed", LastIndex: 5}))
	_, err = d.Take("r", listed[0])
	want(t, err, ErrTaken) // it was archived after it was listed
	ok(t, d.run(storeServers, func(x *tx) {
		x.put(storeServers, Server{ID: id + 1, Room: "r", ArchiveReason: "removed", LastIndex: 1,
			ChangedAt: Now() - float64(ArchiveRetention.Milliseconds()) - 1000})
	}))
	if got, want := servers(), []raft.ID{id}; !reflect.DeepEqual(got, want) {
		t.Errorf("servers %v, want %v", got, want)
	}
	// An archived server is kept for a week.
	kept := 0
	ok(t, d.run(storeServers, func(x *tx) {
		x.then(x.store(storeServers).Call("count"), func(v js.Value) { kept = v.Int() })
	}))
	if kept != 2 {
		t.Errorf("%d servers are kept", kept)
	}
	_, aside, err := d.Servers("r")
	ok(t, err)
	if len(aside) != 1 || aside[0].ID != id+2 || aside[0].ArchiveReason != "removed" || aside[0].LastIndex != 5 {
		t.Errorf("%+v was archived", aside)
	}
	// A draft counts as archived, so it is not listed as a usable server until Put clears its ArchiveReason.
	draft, err := d.Draft("r", id+5)
	ok(t, err)
	ok(t, draft.Close())
	if got, want := servers(), []raft.ID{id}; !reflect.DeepEqual(got, want) {
		t.Errorf("servers %v with a draft, want %v", got, want)
	}
	ok(t, d.Put(Server{ID: id, Room: "r", ArchiveReason: "founded"}, Server{ID: id + 5, Room: "r"}))
	if got, want := servers(), []raft.ID{id + 5}; !reflect.DeepEqual(got, want) {
		t.Errorf("servers %v, want %v", got, want)
	}
}

// If the browser that created the room opens many tabs at once, exactly one of their servers bootstraps the cluster.
// That server may retry if its tab dies before it has finished.
func TestOnlyOneTabBootstraps(t *testing.T) {
	where := name(t)
	disks := []*Disk{opened(t, where), opened(t, where)}
	used(t, disks[0], Room{ID: "made", Made: true})
	used(t, disks[0], Room{ID: "joined"})
	var bootstrappers []raft.ID
	var all sync.WaitGroup
	for n := range raft.ID(10) {
		all.Go(func() {
			if bootstraps, err := disks[n%2].Bootstraps("made", id+n); err != nil {
				t.Error(err)
			} else if bootstraps {
				bootstrappers = append(bootstrappers, id+n)
			}
		})
	}
	all.Wait()
	if len(bootstrappers) != 1 {
		t.Fatalf("bootstrappers: %v", bootstrappers)
	}
	used(t, disks[0], Room{ID: "made"}) // the room is opened again, this time through its link
	if bootstraps, err := disks[1].Bootstraps("made", bootstrappers[0]); !bootstraps || err != nil {
		t.Errorf("it does not go on: %v", err)
	}
	for _, room := range []string{"joined", "unknown"} {
		if bootstraps, err := disks[0].Bootstraps(room, id); bootstraps || err != nil {
			t.Errorf("room %s: %v, %v", room, bootstraps, err)
		}
	}
}

// Without a room link, the page opens the most recently used room that this browser created. Rooms that the browser
// only joined do not count.
func TestLastRoom(t *testing.T) {
	d := opened(t, name(t))
	a, b := Room{ID: "a", Link: "link a", Made: true, Used: 10}, Room{ID: "b", Link: "link b", Made: true, Used: 20.5}
	a.Application, b.Application = applicationMark, applicationMark
	for _, r := range []Room{a, b} {
		if last, err := d.LastRoomOr(r, diaryPage); err != nil || last != a {
			t.Errorf("last room %+v, %v", last, err)
		}
	}
	used(t, d, b)
	used(t, d, Room{ID: "c", Link: "a room of others", Used: 30})
	if last, err := d.LastRoomOr(a, diaryPage); err != nil || last != b {
		t.Errorf("last room %+v, %v", last, err)
	}
}

func TestDeviceIDIsStoredOnceAndNotListedAsARoom(t *testing.T) {
	storage := name(t)
	for _, fresh := range []raft.ID{id, other} {
		if got, err := opened(t, storage).DeviceOr(fresh); got != id || err != nil {
			t.Errorf("the device is %v, %v", got, err)
		}
	}
	if last, err := opened(t, storage).LastRoomOr(Room{ID: "r", Made: true}, diaryPage); last.ID != "r" || err != nil {
		t.Errorf("the last room is %+v, %v", last, err)
	}
}

func TestDeleteRoom(t *testing.T) {
	storage := name(t)
	tab, d := opened(t, storage), opened(t, storage)
	used(t, d, Room{ID: "r", Made: true})
	store := take(t, tab, id)
	ok(t, d.Put(Server{ID: other, Room: "r", ArchiveReason: "removed", LastIndex: 1}, Server{ID: other + 1, Room: "s"}))
	count := func(room string) int {
		own, archived, err := d.Servers(room)
		ok(t, err)
		return len(own) + len(archived)
	}
	want(t, d.DeleteRoom("r"), ErrTaken)
	if count("r") != 2 {
		t.Error("a room that is open has lost a server")
	}
	store.Close()
	tab.Close()
	ok(t, d.DeleteRoom("r"))
	last, err := d.LastRoomOr(Room{ID: "fresh", Made: true}, diaryPage)
	if count("r") != 0 || count("s") != 1 || last.ID != "fresh" || err != nil {
		t.Errorf("%d servers are left, and %d of another room; the last room is %+v, %v",
			count("r"), count("s"), last, err)
	}
}

// Opening a room with a different link does not replace the stored link. Only SetLink replaces it.
func TestNewLink(t *testing.T) {
	d := opened(t, name(t))
	room := Room{ID: "a", Link: "first", Made: true, Used: 10}
	used(t, d, room)
	want := Room{ID: "a", Link: "first", Made: true, Application: applicationMark, Used: 20}
	if known := used(t, d, Room{ID: "a", Link: "of a stranger", Used: 20}); known != want {
		t.Errorf("%+v", known)
	}
	ok(t, d.SetLink("a", "second"))
	want.Link = "second"
	if last, err := d.LastRoomOr(room, diaryPage); err != nil || last != want {
		t.Errorf("last room %+v, %v", last, err)
	}
}

// used marks a room as used, and returns the stored Room.
func used(t *testing.T, d *Disk, room Room) Room {
	t.Helper()
	known, err := d.PutRoom(room, diaryPage)
	ok(t, err)
	return known
}

// awaitEvent waits for one of these events of an IDBRequest, and returns its name.
func awaitEvent(t *testing.T, request js.Value, events ...string) string {
	t.Helper()
	got := make(chan string, 10)
	for _, event := range events {
		f := js.FuncOf(func(js.Value, []js.Value) any { got <- event; return nil })
		t.Cleanup(func() { request.Set(event, js.Null()); f.Release() })
		request.Set(event, f)
	}
	select {
	case event := <-got:
		return event
	case <-time.After(limit):
		t.Fatalf("no event of %v came", events)
		return ""
	}
}

// A schema upgrade keeps all data. Data from a version that was never released is left untouched.
func TestOlderVersion(t *testing.T) {
	where := name(t)
	d := opened(t, where)
	room := used(t, d, Room{ID: "r", Link: "its link", Made: true})
	ok(t, take(t, d, id).Close())
	d.Close()
	next, err := open(where, schemaVersion+1)
	ok(t, err)
	defer next.Close()
	if last, err := next.LastRoomOr(Room{}, diaryPage); err != nil || last != room {
		t.Errorf("the next version has the room %+v, want %+v (%v)", last, room, err)
	}
	if own, _, err := next.Servers("r"); err != nil || len(own) != 1 {
		t.Errorf("the next version has the servers %+v (%v)", own, err)
	}

	where = name(t)
	for range 2 {
		request := js.Global().Get("indexedDB").Call("open", where, firstReleased-1)
		if awaitEvent(t, request, "onupgradeneeded", "onsuccess") == "onupgradeneeded" {
			request.Get("result").Call("createObjectStore", "something")
			awaitEvent(t, request, "onsuccess")
		}
		if n := request.Get("result").Get("objectStoreNames").Length(); n != 1 {
			t.Errorf("%d stores are there", n)
		}
		request.Get("result").Call("close")
		_, err = Open(where)
		want(t, err, ErrDamaged)
	}
}

// A newer page upgrades the database. A server that is stored in files keeps running until the site's data is deleted.
// A server that is stored in IndexedDB stops.
func TestNewerVersion(t *testing.T) {
	where := name(t)
	d := opened(t, where)
	lost := make(chan error, 1)
	d.OnLost(func(err error) { lost <- err })
	store := take(t, d, id)
	l := log(t, store)
	newer := js.Global().Get("indexedDB").Call("open", where, schemaVersion+1)
	if event := awaitEvent(t, newer, "onsuccess", "onblocked", "onerror"); event != "onsuccess" {
		t.Errorf("this tab blocks a newer version: %s", event)
	}
	if d.Kind() == "file" {
		ok(t, save(l, entry(1, "x")))
		if !d.Outdated() {
			t.Error("the tab does not know of the newer version")
		}
		want(t, d.SetLink("r", "new"), ErrNewer)
	} else {
		want(t, <-lost, ErrNewer)
		want(t, save(l, entry(1, "x")), ErrNewer)
	}
	newer.Get("result").Call("close")
	_, err := Open(where)
	want(t, err, ErrNewer)
	if d.Kind() == "file" {
		ok(t, store.Close()) // otherwise the test could not delete the files
		awaitEvent(t, js.Global().Get("indexedDB").Call("deleteDatabase", where), "onsuccess")
		want(t, <-lost, ErrCleared)
	}
}

// If another tab ignores the request to close the database for an upgrade, open returns ErrBusy.
func TestBlockedUpgradeReturnsErrBusy(t *testing.T) {
	where := name(t)
	request := js.Global().Get("indexedDB").Call("open", where, schemaVersion)
	awaitEvent(t, request, "onsuccess")
	_, err := open(where, schemaVersion+1)
	want(t, err, ErrBusy)
	// Once the other tab has closed, the abandoned open request does not block the next one.
	request.Get("result").Call("close")
	again := js.Global().Get("indexedDB").Call("open", where, schemaVersion+2)
	if event := awaitEvent(t, again, "onsuccess", "onblocked", "onerror"); event != "onsuccess" {
		t.Errorf("the next open ended with %s", event)
	}
	again.Get("result").Call("close")
}

// A tab is suspended in the middle of a transaction. Other tabs get ErrBusy, and succeed once it resumes.
func TestSuspendedTransactionCausesErrBusy(t *testing.T) {
	where := name(t)
	d, stopped := opened(t, where), opened(t, where)
	woken, begun, over := false, make(chan struct{}, 1), make(chan error, 1)
	go func() {
		over <- stopped.run(storeServers, func(x *tx) {
			var again func(js.Value)
			again = func(js.Value) {
				select {
				case begun <- struct{}{}:
				default:
				}
				if !woken {
					x.then(x.store(storeServers).Call("get", "nothing"), again) // keeps the transaction open
				}
			}
			again(js.Undefined())
		})
	}()
	<-begun
	d.timeout = 20 * time.Millisecond
	_, _, err := d.Servers("r")
	want(t, err, ErrBusy)
	woken = true
	ok(t, <-over)
	d.timeout = busyTimeout
	_, _, err = d.Servers("r")
	ok(t, err)
}

// Records in an unexpected format cause ErrDamaged instead of a panic.
func TestDamagedRecords(t *testing.T) {
	d := opened(t, name(t))
	ok(t, d.run([]any{storeRooms, storeServers}, func(t *tx) {
		t.put(storeRooms, map[string]any{"id": "a", "used": 1, "link": 5})
		t.put(storeServers, map[string]any{"id": "xyz", "room": "r", "used": 1})
	}))
	_, err := d.LastRoomOr(Room{}, diaryPage)
	want(t, err, ErrDamaged)
	_, _, err = d.Servers("r")
	want(t, err, ErrDamaged)
}

// The server is notified when the site's data is deleted. Otherwise it would keep writing to deleted files without an
// error.
func TestServerIsNotifiedWhenSiteDataIsCleared(t *testing.T) {
	if !*clearFlag {
		t.Skip("it needs -clear")
	}
	d := opened(t, name(t))
	lost := make(chan error, 1)
	d.OnLost(func(err error) { lost <- err })
	take(t, d, id)
	js.Global().Call("e2eClearData", "")
	select {
	case err := <-lost:
		want(t, err, ErrClosed)
	case <-time.After(limit):
		t.Fatal("the server is not told")
	}
}

// randomBytes returns data that a browser cannot compress.
func randomBytes(size int) []byte {
	data := make([]byte, size)
	for i := range data {
		data[i] = byte(rand.Uint32())
	}
	return data
}

// On a full disk, a save either fails and leaves everything that was saved before, or is stored whole.
func TestFullDiskLosesNoSavedData(t *testing.T) {
	if *quotaFlag == 0 {
		t.Skip("it needs -quota")
	}
	const megabyte = 1 << 20
	store := take(t, opened(t, name(t)), id)
	acknowledged := raft.Stored{HardState: raft.HardState{Term: 7, Vote: id}}
	var lastIndex uint64

	// A log refuses everything after a failed save, so each step opens its own.
	fill := func() {
		l := log(t, store)
		defer l.Close()
		for len(acknowledged.Entries)*megabyte <= 2*(*quotaFlag) {
			s := entry(lastIndex+1, string(randomBytes(megabyte)))
			s.HardState = acknowledged.HardState
			if err := save(l, s); err != nil {
				want(t, err, ErrQuota)
				return
			}
			acknowledged.Entries = append(acknowledged.Entries, s.Entries...)
			lastIndex++
		}
		t.Fatalf("%d MB are stored", len(acknowledged.Entries))
	}
	saveSnapshot := func(size int) error {
		l := log(t, store)
		defer l.Close()
		state := raft.HardState{Term: 7, Vote: id, Commit: lastIndex}
		snapshot := &raft.Snapshot{Index: lastIndex, Term: 7, ConfigurationIndex: 1,
			Configuration: raft.Configuration{Voters: []raft.ID{id}}, Data: randomBytes(size)}
		err := save(l, &raft.Save{HardState: state, Snapshot: snapshot})
		if err == nil {
			acknowledged = raft.Stored{HardState: state, Snapshot: snapshot}
		}
		return err
	}
	checkStored := func() {
		t.Helper()
		l := log(t, store)
		defer l.Close()
		stored, err := l.Load()
		ok(t, err)
		if !reflect.DeepEqual(stored, acknowledged) {
			t.Fatalf("what is stored (%d entries) differs from what was acknowledged (%d entries)",
				len(stored.Entries), len(acknowledged.Entries))
		}
	}

	// This snapshot fits only in place of the log, so a browser may accept or refuse it.
	fill()
	if err := saveSnapshot(3 * megabyte); err != nil {
		want(t, err, ErrQuota)
	}
	checkStored()

	fill()
	want(t, saveSnapshot(*quotaFlag+megabyte), ErrQuota)
	checkStored()
	want(t, store.HasSpace(), ErrQuota)
}
