//go:build !js

package tab

import (
	"fmt"
	"log/slog"
	"os"
	"sync/atomic"

	"tabraft/raft"
	"tabraft/raft/node/wal"
	"tabraft/signaling/client"
	"tabraft/wasm/tab/view"
)

// DirStore is a Store in a directory, for a native server.
type DirStore struct {
	*logStore
	// Room is the server's room, with the newest known key.
	Room         client.Room
	forceRequest atomic.Pointer[ForceRequest]
}

// OpenDir opens the store of a room's server, and creates a new server if the directory is empty. The directory is
// locked until Close.
func OpenDir(path string, room client.Room, logger *slog.Logger) (*DirStore, error) {
	dir, err := wal.OpenDir(path, logger)
	if err != nil {
		return nil, err
	}
	var log *logStore
	if err = migrateDir(path, dir, room); err == nil {
		log, err = openLog(dir)
	}
	if err != nil {
		dir.Close()
		return nil, err
	}
	h := &DirStore{logStore: log, Room: room}
	h.records.newArchive = func(uint64) (wal.Store, func() error, error) {
		to, err := wal.OpenDir(path+".replaced-"+newID().String(), logger)
		return to, func() error { return nil }, err
	}
	if h.meta().ID == raft.None {
		if r := h.log.LoadRecovery(); r.Lost != "" { // the log was emptied, but a new ID has nothing to recover
			r.Lost = ""
			h.log.SaveRecovery(r)
		}
		err = h.create(wal.Meta{Room: room.ID(), Link: room.Fragment(), ID: newID()})
	} else {
		err = h.checkRoom(path)
	}
	if err != nil {
		h.Close()
		return nil, err
	}
	return h, nil
}

// MakeRoom creates a room in an empty directory, with a server that bootstraps its cluster. If the directory already
// has a server, MakeRoom returns that server's room.
func MakeRoom(path string, logger *slog.Logger) (client.Room, error) {
	dir, err := wal.OpenDir(path, logger)
	if err != nil {
		return client.Room{}, err
	}
	h := (*logStore)(nil)
	if err = migrateDir(path, dir, client.Room{}); err == nil {
		h, err = openLog(dir)
	}
	if err != nil {
		dir.Close()
		return client.Room{}, err
	}
	defer h.Close()
	if lost := h.log.LoadRecovery().Lost; h.meta().ID == raft.None && lost != "" {
		return client.Room{}, fmt.Errorf("%s has lost its log (%s). To get the data back from the room's other "+
			"servers, give its link with -room. For a new room, give another directory with -data", path, lost)
	}
	if h.meta().ID == raft.None {
		room := client.UniqueRoom()
		err = h.log.SetMeta(wal.Meta{Room: room.ID(), Link: room.Fragment(), ID: newID()})
	}
	// The secret is written last, so a missing secret means that an earlier attempt was interrupted.
	if err == nil && h.meta().Secret == (wal.Meta{}).Secret {
		if err = h.bootstrap(); err == nil {
			err = h.create(h.meta())
		}
	}
	if err != nil {
		return client.Room{}, err
	}
	return client.ParseFragment(h.meta().Link)
}

// checkRoom verifies that the directory belongs to the given room, and keeps the newer of the two keys.
func (h *DirStore) checkRoom(path string) error {
	stored, err := client.ParseFragment(h.meta().Link)
	switch {
	case err != nil:
		return fmt.Errorf("%s: %w", path, err)
	case h.meta().Room != h.Room.ID():
		return fmt.Errorf("%s belongs to a server of the room %q: give another directory with -data", path, stored.Name)
	case stored.Newer(h.Room):
		h.Room = stored
	}
	return nil
}

// StoredLink returns the value for Config.StoredLink.
func (h *DirStore) StoredLink() string { return h.meta().Link }

// NewestRoom returns the room with the newest key that this directory has stored.
func (h *DirStore) NewestRoom() client.Room {
	if stored, err := client.ParseFragment(h.meta().Link); err == nil && stored.Newer(h.Room) {
		return stored
	}
	return h.Room
}

// Archive implements Store. It does nothing, because the program that opened the directory archives it.
func (h *DirStore) Archive(view.Problem, uint64) error { return nil }

// ForceNewCluster implements Store. It only records the request: the program that opened the directory gets the request
// from ForceRequested, calls ForceRequest.WriteDir, and archives this directory.
func (h *DirStore) ForceNewCluster(f ForceRequest, _ uint64) error {
	h.forceRequest.Store(&f)
	return nil
}

// ForceRequested returns the request to force a new cluster, or nil if the server stopped for another reason. It is
// valid once Config.Ended has been called.
func (h *DirStore) ForceRequested() *ForceRequest { return h.forceRequest.Load() }

// Archived implements Store.
func (h *DirStore) Archived() []view.Kept { return nil }

// WriteDir creates the new cluster's first server at path, from the log in another directory. Anything already at path
// is deleted.
func (f *ForceRequest) WriteDir(path, from string, logger *slog.Logger) error {
	old, err := wal.OpenDir(from, logger)
	if err != nil {
		return err
	}
	defer old.Close()
	if err := os.RemoveAll(path); err != nil {
		return err
	}
	successor, err := wal.OpenDir(path, logger)
	if err != nil {
		return err
	}
	defer successor.Close()
	return writeForcedCluster(successor, old, newID(), *f)
}

// Outdated implements Store. A directory is never shared.
func (h *DirStore) Outdated() bool { return false }

// Kind implements Store.
func (h *DirStore) Kind() string { return "file" }
