package disk

import (
	"sync"
	"syscall/js"
	"testing"

	"tabraft/raft"
)

// storeEntry stores a server of the room "r" with one entry, and closes it.
func storeEntry(t *testing.T, storage string, id raft.ID) {
	t.Helper()
	d := opened(t, storage)
	store := take(t, d, id)
	ok(t, save(log(t, store), entry(1, "private")))
	store.Close()
	d.Close()
}

// hasLog reports whether a server has a file or a database, with or without a Server.
func hasLog(t *testing.T, d *Disk, id raft.ID) bool {
	t.Helper()
	if d.claims == nil {
		_, err := await(d.folder.Call("getFileHandle", id.String()+fileSuffixes[0]))
		return err == nil
	}
	all, err := await(js.Global().Get("indexedDB").Call("databases"))
	ok(t, err)
	for i := range all.Length() {
		if all.Index(i).Get("name").String() == d.databaseOf(id) {
			return true
		}
	}
	return false
}

func TestTabsDeleteARoomAtOnce(t *testing.T) {
	storage, servers := name(t), []raft.ID{id, id + 1, id + 2}
	for _, id := range servers {
		storeEntry(t, storage, id)
	}
	var calls sync.WaitGroup
	for range 5 {
		d := opened(t, storage)
		calls.Go(func() {
			if err := d.DeleteRoom("r"); err != nil {
				t.Error(err)
			}
		})
	}
	calls.Wait()
	for _, id := range servers {
		if hasLog(t, opened(t, storage), id) {
			t.Errorf("the log of %v is left", id)
		}
	}
}
