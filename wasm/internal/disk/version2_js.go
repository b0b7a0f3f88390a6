package disk

import (
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"strings"
	"syscall/js"

	"tabraft/raft"
	"tabraft/raft/node/wal"
	"tabraft/raft/wire"
	"tabraft/signaling/client"
	"tabraft/wasm/internal/browser"
)

// version2_js.go: moves the data of version 2 of the database into today's stores. The browser does
// this in one transaction. So after a crash all old data is still there, and the next tab begins
// again.
//
//	store       key            value
//	rooms       token          room2
//	servers     id             server2
//	saves 00    [id, n]        a save (wire.AppendSave); the numbers are consecutive
//	 to 31      [id, "owner"]  missing if somebody deleted the server's data
//	            [id, "last"]   the number of the last save
//
// A server keeps its id, its vote, its log and its cluster. So the old servers of a room have a
// majority again when they run. Damaged data is moved as it is, and reported when the server is
// opened.

type room2 struct {
	Token, Cluster string
	Key            string // the fragment of the room's link
	Made           bool
	Used           float64
}

type server2 struct {
	ID            raft.ID
	Room, Cluster string // the room's token, after aside2 if the server was put aside
	Used          float64
}

const aside2 = "aside/"

// savesOf2 returns the store with the saves of a server.
func savesOf2(id raft.ID) string { return fmt.Sprintf("saves %02d", id%32) }

func upgradeVersion2(t *tx, database js.Value) {
	var rooms []room2
	var servers []server2
	t.read(storeRooms, nil, &rooms, func() {
		t.read(storeServers, nil, &servers, func() {
			database.Call("deleteObjectStore", storeRooms)
			database.Call("deleteObjectStore", storeServers)
			makeStores(database)
			keepLastRoom(rooms)
			moved := map[string]Room{} // by token
			for _, r := range rooms {
				moved[r.Token] = t.moveRoom(r)
			}
			t.moveServers(database, servers, moved)
		})
	})
}

// keepLastRoom lets the page's plain address lead to the room that was used last, as it did, if this
// browser has made no room.
func keepLastRoom(rooms []room2) {
	last := -1
	for i, r := range rooms {
		if r.Made {
			return
		}
		if _, err := raft.ParseID(r.Cluster); err == nil && (last < 0 || r.Used > rooms[last].Used) {
			last = i
		}
	}
	if last >= 0 {
		rooms[last].Made = true
	}
}

func (t *tx) moveRoom(old room2) Room {
	r := Room{ID: old.Token, Link: old.Key, Used: old.Used}
	if link, err := client.ParseFragment(old.Key); err == nil {
		r.ID, r.Made = link.ID(), old.Made
	}
	// No server has the cluster's id. So if there is a cluster, no server founds another one.
	r.Founder, _ = raft.ParseID(old.Cluster)
	t.put(storeRooms, r)
	return r
}

// moveServers moves one server after another, and deletes the stores of the saves in the end.
func (t *tx) moveServers(database js.Value, servers []server2, rooms map[string]Room) {
	if len(servers) == 0 {
		for id := range raft.ID(32) {
			database.Call("deleteObjectStore", savesOf2(id))
		}
		return
	}
	old := servers[0]
	token, aside := strings.CutPrefix(old.Room, aside2)
	room, known := rooms[token]
	if !known || room.ID == token {
		room.ID = token
		browser.Log{}.Warn("a server of an older version is kept, but cannot run: its room is not known", "server", old.ID)
	}
	cluster, _ := strconv.ParseUint(old.Cluster, 16, 64)
	t.moveSaves(wal.Meta{Room: room.ID, Link: room.Link, ID: old.ID, Cluster: cluster}, func(lastIndex uint64) {
		s := Server{ID: old.ID, Room: room.ID, ChangedAt: old.Used}
		if aside {
			s.Why, s.LastIndex, s.ChangedAt = "removed", lastIndex, Now()
		}
		t.put(storeServers, s)
		t.moveServers(database, servers[1:], rooms)
	})
}

// moveSaves makes records of a server's saves, behind a first one with its Meta. done gets the last
// index of its log.
func (t *tx) moveSaves(meta wal.Meta, done func(lastIndex uint64)) {
	from, all := t.store(savesOf2(meta.ID)), before(meta.ID, math.MaxInt)
	var keys, saves, owner js.Value
	t.then(from.Call("getAllKeys", all), func(v js.Value) { keys = v })
	t.then(from.Call("getAll", all), func(v js.Value) { saves = v })
	t.then(from.Call("get", []any{meta.ID.String(), "owner"}), func(v js.Value) { owner = v })
	t.then(from.Call("get", []any{meta.ID.String(), "last"}), func(last js.Value) {
		count, first := saves.Length(), 1
		if count == 0 && owner.IsUndefined() { // the server must not come back
			done(0)
			return
		}
		if count > 0 {
			first = keys.Index(0).Index(1).Int()
		}
		rand.Read(meta.Secret[:]) // never fails
		text, err := json.Marshal(meta)
		if err != nil {
			panic(err) // our own type
		}
		t.putItem(meta.ID, 1, 2, text)
		var log raft.Stored
		for i := range count {
			save := browser.Bytes(saves.Index(i), math.MaxInt)
			t.putItem(meta.ID, i+2, 1, save)
			wire.ReplaySave(&log, save) // opening the server reports an error
		}
		if owner.IsUndefined() || !last.Equal(js.ValueOf(first+count-1)) { // saves are missing, so a record must be missing
			t.putItem(meta.ID, count+3, 1, nil)
		}
		lastIndex := uint64(len(log.Entries))
		if log.Snapshot != nil {
			lastIndex += log.Snapshot.Index
		}
		done(lastIndex)
	})
}

// putItem adds a record that has one item: see package wal.
func (t *tx) putItem(id raft.ID, n int, kind byte, item []byte) {
	record := append(binary.BigEndian.AppendUint32(nil, uint32(len(item))), kind)
	t.store(storeRecords).Call("add", browser.Array(append(record, item...)), key(id, n))
}
