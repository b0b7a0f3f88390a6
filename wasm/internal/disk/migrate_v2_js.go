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

// This file migrates version 2 of the database. The migration is one transaction, so after a crash the old data is
// intact and the next tab starts over. Version 2 had these stores:
//
//	store       key            value
//	rooms       token          room2
//	servers     id             server2
//	saves 00    [id, n]        a save (wire.AppendSave); the numbers are consecutive
//	 to 31      [id, "owner"]  missing if the server's data was deleted
//	            [id, "last"]   the number of the last save
//
// A server keeps its ID, vote, log and cluster, so the old servers of a room still form a quorum. Damaged data is
// migrated as it is, and reported when the server is opened.

type room2 struct {
	Token, Cluster string
	Key            string // the fragment of the room's link
	Made           bool
	Used           float64
}

type server2 struct {
	ID            raft.ID
	Room, Cluster string // Room is the token, prefixed with archived2 if the server is archived
	Used          float64
}

const archived2 = "archived/"

// savesOf2 returns the name of the object store that holds a server's saves in version 2.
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

// keepLastRoom marks the most recently used room as created by this browser, if the browser has created no room. The
// page's URL without a fragment then still opens that room, as in version 2.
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
	// Use the cluster's ID as the bootstrapper. That ID matches no server, so no server bootstraps a second cluster.
	r.Bootstrapper, _ = raft.ParseID(old.Cluster)
	t.put(storeRooms, r)
	return r
}

// moveServers migrates the servers one by one, and then deletes the old stores of saves.
func (t *tx) moveServers(database js.Value, servers []server2, rooms map[string]Room) {
	if len(servers) == 0 {
		for id := range raft.ID(32) {
			database.Call("deleteObjectStore", savesOf2(id))
		}
		return
	}
	old := servers[0]
	token, archived := strings.CutPrefix(old.Room, archived2)
	room, known := rooms[token]
	if !known || room.ID == token {
		room.ID = token
		browser.Log{}.Warn("a server of an older version is kept, but cannot run: its room is not known", "server",
			old.ID)
	}
	cluster, _ := strconv.ParseUint(old.Cluster, 16, 64)
	t.moveSaves(wal.Meta{Room: room.ID, Link: room.Link, ID: old.ID, Cluster: cluster}, func(lastIndex uint64) {
		s := Server{ID: old.ID, Room: room.ID, ChangedAt: old.Used}
		if archived {
			s.ArchiveReason, s.LastIndex, s.ChangedAt = "removed", lastIndex, Now()
		}
		t.put(storeServers, s)
		t.moveServers(database, servers[1:], rooms)
	})
}

// moveSaves converts a server's saves to records, preceded by a record with the server's Meta. It calls done with the
// last index of the log.
func (t *tx) moveSaves(meta wal.Meta, done func(lastIndex uint64)) {
	from, all := t.store(savesOf2(meta.ID)), keysBelow(meta.ID, math.MaxInt)
	var keys, saves, owner js.Value
	t.then(from.Call("getAllKeys", all), func(v js.Value) { keys = v })
	t.then(from.Call("getAll", all), func(v js.Value) { saves = v })
	t.then(from.Call("get", []any{meta.ID.String(), "owner"}), func(v js.Value) { owner = v })
	t.then(from.Call("get", []any{meta.ID.String(), "last"}), func(last js.Value) {
		count, first := saves.Length(), 1
		if count == 0 && owner.IsUndefined() { // the data was deleted, so the server must not come back
			done(0)
			return
		}
		if count > 0 {
			first = keys.Index(0).Index(1).Int()
		}
		rand.Read(meta.Secret[:]) // never fails
		text, err := json.Marshal(meta)
		if err != nil {
			panic(err) // this type always marshals
		}
		t.putItem(meta.ID, 1, 2, text)
		var log raft.Stored
		for i := range count {
			save := browser.Bytes(saves.Index(i), math.MaxInt)
			t.putItem(meta.ID, i+2, 1, save)
			wire.ReplaySave(&log, save) // any error is reported when the server is opened
		}
		// If some saves are missing, leave a gap in the record numbers, which Load will report as damage.
		if owner.IsUndefined() || !last.Equal(js.ValueOf(first+count-1)) {
			t.putItem(meta.ID, count+3, 1, nil)
		}
		lastIndex := uint64(len(log.Entries))
		if log.Snapshot != nil {
			lastIndex += log.Snapshot.Index
		}
		done(lastIndex)
	})
}

// putItem adds a record that holds one item: see package wal.
func (t *tx) putItem(id raft.ID, n int, kind byte, item []byte) {
	record := append(binary.BigEndian.AppendUint32(nil, uint32(len(item))), kind)
	t.store(storeRecords).Call("add", browser.Array(append(record, item...)), key(id, n))
}
