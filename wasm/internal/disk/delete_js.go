package disk

import (
	"errors"
	"slices"
	"time"
)

// This file deletes a room. One transaction retires it, and then its servers are deleted one by one. If the tab ends in
// between, the next call of Disk.Servers finishes the work.

// deletedReason is the Server.ArchiveReason of a server whose room is being deleted.
const deletedReason = "deleted"

// DeleteRoom deletes a room and all its servers, including the archived ones. It fails with ErrTaken, and deletes
// nothing, if a tab runs one of them. Any number of tabs may call it at once.
func (d *Disk) DeleteRoom(room string) error {
	defer acquireLock(d.name+"/delete", "exclusive")() // or each tab would take the others' open files for a server
	err := d.tryDeleteRoom(room)
	// A page that has just left may not have closed its files yet. Without the lock, another tab may be deleting them.
	mayPass := func() bool { return errors.Is(err, ErrTaken) || errors.Is(err, ErrCleared) }
	for end := time.Now().Add(reloadWait); mayPass() && time.Now().Before(end); {
		time.Sleep(reloadPoll)
		err = d.tryDeleteRoom(room)
	}
	return err
}

func (d *Disk) tryDeleteRoom(room string) error {
	servers, err := d.retireRoom(room)
	for _, s := range servers {
		err = errors.Join(err, d.Delete(s.ID))
	}
	return err
}

// retireRoom atomically deletes a room's record, marks the room's servers as archived with an empty log, and returns
// those servers. No tab starts them afterwards. If the caller fails to delete them, Disk.Servers does so later.
func (d *Disk) retireRoom(room string) ([]Server, error) {
	servers, err := d.allServers()
	if err != nil {
		return nil, err
	}
	servers = slices.DeleteFunc(servers, func(s Server) bool { return s.Room != room })
	if d.claims != nil && d.claims.isAnyClaimed(servers) {
		return nil, ErrTaken
	}
	for _, s := range servers {
		store, err := d.Records(s.ID) // locks the server's files
		if err != nil {
			return nil, err
		}
		defer store.Close()
	}
	err = d.run([]any{storeRooms, storeServers}, func(t *tx) {
		t.store(storeRooms).Call("delete", room)
		for _, s := range servers {
			t.requireUnchanged(s)
			s.ChangedAt, s.ArchiveReason, s.LastIndex = max(Now(), s.ChangedAt+1), deletedReason, 0
			t.put(storeServers, s)
		}
	})
	if err != nil {
		return nil, err
	}
	return servers, nil
}
