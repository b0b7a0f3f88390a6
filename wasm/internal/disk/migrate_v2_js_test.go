package disk

import (
	"fmt"
	"reflect"
	"syscall/js"
	"testing"

	"tabraft/raft"
	"tabraft/raft/node/wal"
	"tabraft/raft/wire"
	"tabraft/signaling/client"
	"tabraft/wasm/internal/browser"
)

// saved2 describes a server's saves in schema version 2. The field first is the number of the first save.
type saved2 struct {
	id    raft.ID
	room  string
	first int
	saves []*raft.Save
	last  int // the recorded number of the last save
}

// makeVersion2 creates a database with schema version 2 and the given contents. Each room is given as JSON.
func makeVersion2(t *testing.T, where string, rooms []string, servers []saved2) {
	t.Helper()
	request := js.Global().Get("indexedDB").Call("open", where, 2)
	awaitEvent(t, request, "onupgradeneeded")
	database := request.Get("result")
	make := func(name, keyPath string) js.Value {
		if keyPath == "" {
			return database.Call("createObjectStore", name)
		}
		return database.Call("createObjectStore", name, map[string]any{"keyPath": keyPath})
	}
	for store := make(storeRooms, "token"); len(rooms) > 0; rooms = rooms[1:] {
		store.Call("add", jsonJS.Call("parse", rooms[0]))
	}
	all := map[string]js.Value{}
	for id := range raft.ID(32) {
		all[savesOf2(id)] = make(savesOf2(id), "")
	}
	known := make(storeServers, "id")
	for i, s := range servers {
		known.Call("add", map[string]any{"id": s.id.String(), "room": s.room, "cluster": "c0ffee0123456789", "owner": "x", "used": i})
		store, id := all[savesOf2(s.id)], s.id.String()
		for n, save := range s.saves {
			store.Call("add", browser.Array(wire.AppendSave(nil, save)), []any{id, s.first + n})
		}
		store.Call("add", "x", []any{id, "owner"})
		store.Call("add", 1, []any{id, "fence", "y"})
		store.Call("add", s.last, []any{id, "last"})
	}
	awaitEvent(t, request, "onsuccess")
	database.Call("close")
}

func room2JSON(r client.Room, cluster string, made bool) string {
	return fmt.Sprintf(`{"token":%q,"name":%q,"key":%q,"cluster":%q,"made":%v,"used":5}`, r.Token(), r.Name, r.Fragment(), cluster, made)
}

// After migration from version 2, a browser still has its rooms, and its servers have all their saved state.
func TestMigrationFromVersion2(t *testing.T) {
	where, made, joined := name(t), client.RandomRoom(), client.RandomRoom()
	snapshot := &raft.Save{HardState: raft.HardState{Term: 7, Commit: 9}, Snapshot: &raft.Snapshot{Index: 9, Term: 7,
		Configuration: raft.Configuration{Voters: []raft.ID{id}}, ConfigurationIndex: 1, Data: []byte("all")}}
	makeVersion2(t, where, []string{room2JSON(made, "c0ffee0123456789", true), room2JSON(joined, "0000000000000000", false)}, []saved2{
		{id: id, room: made.Token(), first: 1, saves: []*raft.Save{entry(1, "a"), entry(2, "b")}, last: 2},
		{id: id + 32, room: made.Token(), first: 5, saves: []*raft.Save{snapshot, entry(10, "c")}, last: 6},
		{id: id + 1, room: archived2 + made.Token(), first: 1, saves: []*raft.Save{entry(1, "a")}, last: 1},
		{id: id + 2, room: joined.Token(), first: 1, saves: []*raft.Save{entry(1, "a")}, last: 2},
	})
	d := opened(t, where)
	room := Room{ID: made.ID(), Link: made.Fragment(), Made: true, Bootstrapper: 0xc0ffee0123456789, Used: 5,
		Application: firstPageMark}
	if last, err := d.LastRoomOr(Room{}, firstPage); err != nil || last != room {
		t.Errorf("the last room is %+v, want %+v (%v)", last, room, err)
	}
	if known := used(t, d, Room{ID: joined.ID()}); known.Made || known.Link != joined.Fragment() {
		t.Errorf("the room of others is %+v", known)
	}
	if bootstraps, err := d.Bootstraps(made.ID(), id+5); bootstraps || err != nil {
		t.Errorf("a new server bootstraps a second cluster (%v)", err)
	}

	own, aside, err := d.Servers(made.ID())
	ok(t, err)
	if len(own) != 2 || own[0].ID != id+32 || own[1].ID != id || len(aside) != 1 || aside[0].ID != id+1 || aside[0].LastIndex != 1 {
		t.Fatalf("servers %+v, archived %+v", own, aside)
	}
	for _, s := range own {
		store, err := d.Take(made.ID(), s)
		ok(t, err)
		defer store.Close()
		l := log(t, store)
		meta := l.Meta()
		want := wal.Meta{Room: made.ID(), Link: made.Fragment(), ID: s.ID, Cluster: 0xc0ffee0123456789, Secret: meta.Secret}
		if meta != want || meta.Secret == [16]byte{} {
			t.Errorf("server %v has %+v, want %+v with a secret", s.ID, meta, want)
		}
		wanted := raft.Stored{HardState: entry(2, "").HardState, Entries: append(entry(1, "a").Entries, entry(2, "b").Entries...)}
		if s.ID != id {
			wanted = raft.Stored{HardState: entry(10, "").HardState, Snapshot: snapshot.Snapshot, Entries: entry(10, "c").Entries}
		}
		if stored, err := l.Load(); err != nil || !reflect.DeepEqual(stored, wanted) {
			t.Errorf("server %v has stored %+v, want %+v (%v)", s.ID, stored, wanted, err)
		}
	}
	// The server in the joined room lacks its last save, so its log counts as damaged.
	_, err = wal.Open(&records{disk: d, id: id + 2})
	want(t, err, ErrDamaged)
}

// A browser that was only ever a guest opens its last room by default, and does not bootstrap a cluster in it.
func TestMigrationOfAGuestFromVersion2(t *testing.T) {
	where, first, last := name(t), client.RandomRoom(), client.RandomRoom()
	makeVersion2(t, where, []string{room2JSON(last, "c0ffee0123456789", false), room2JSON(first, "0000000000000000", false)}, nil)
	d := opened(t, where)
	if known, err := d.LastRoomOr(Room{}, firstPage); err != nil || known.Link != last.Fragment() {
		t.Errorf("the last room is %+v (%v)", known, err)
	}
	for _, room := range []client.Room{first, last} {
		if bootstraps, err := d.Bootstraps(room.ID(), id); bootstraps || err != nil {
			t.Errorf("it bootstraps a second cluster (%v)", err)
		}
	}
}

// If the migration fails or the tab crashes during it, the old data is unchanged.
func TestFailedVersion2MigrationChangesNothing(t *testing.T) {
	where := name(t)
	makeVersion2(t, where, []string{`{"token":5}`}, []saved2{{id: id, room: "r", first: 1, saves: []*raft.Save{entry(1, "a")}, last: 1}})
	_, err := Open(where)
	want(t, err, ErrDamaged)
	request := js.Global().Get("indexedDB").Call("open", where)
	awaitEvent(t, request, "onsuccess")
	old := request.Get("result")
	defer old.Call("close")
	if version, stores := old.Get("version").Int(), old.Get("objectStoreNames").Length(); version != 2 || stores != 34 {
		t.Errorf("it has version %d with %d stores", version, stores)
	}
	saves := old.Call("transaction", savesOf2(id)).Call("objectStore", savesOf2(id)).Call("count")
	awaitEvent(t, saves, "onsuccess")
	if n := saves.Get("result").Int(); n != 4 {
		t.Errorf("%d of the 4 values of a server are there", n)
	}
}
