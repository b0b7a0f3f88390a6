package disk

import (
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"syscall/js"
	"time"

	"tabraft/raft"
	"tabraft/raft/node/wal"
	"tabraft/wasm/internal/browser"
)

// records is a wal.Store in IndexedDB: see the package comment. An empty record marks a takeover by another tab.
type records struct {
	disk *Disk
	own  *Disk // the server's database; nil until it is first used
	id   raft.ID
	next int // number of the next record; 0 until Load has succeeded
	// readOnly keeps Load from taking the server over. Nothing may be appended then.
	readOnly bool
	unlock   func() // releases the lock of lockServer; nil unless the server was taken
	// written is closed when the write that is under way has ended. It is nil between writes.
	written chan struct{}
}

// readOnlyTimeout replaces busyTimeout for a read-only Load, so that a suspended tab does not hold up the others.
const readOnlyTimeout = time.Second

func key(id raft.ID, n int) []any { return []any{id.String(), n} }

// keysBelow returns the range of a server's keys with numbers below n.
func keysBelow(id raft.ID, n int) js.Value {
	return js.Global().Get("IDBKeyRange").Call("bound", key(id, 0), key(id, n), false, true)
}

// databaseOf returns the name of a server's own database.
func (d *Disk) databaseOf(id raft.ID) string { return d.name + "/" + id.String() }

// run runs a transaction in the server's database, which it opens if necessary.
func (r *records) run(body func(t *tx)) (err error) {
	if r.disk.broken != nil {
		return r.disk.broken
	}
	if r.own == nil {
		if r.own, err = open(r.disk.databaseOf(r.id), schemaVersion); err != nil {
			return err
		}
		r.own.timeout = r.disk.timeout
		if r.readOnly {
			r.own.timeout = readOnlyTimeout
		}
		r.own.OnLost(func(err error) {
			if r.disk.claims.id == r.id {
				r.disk.closeWith(err)
			}
		})
	}
	return r.own.run(storeRecords, body)
}

// migrate moves the records that an older version has left in the shared database. It can be repeated after a crash at
// any step. An empty record stays behind, which fences off an older page that is suspended.
func (r *records) migrate() error {
	all, count := keysBelow(r.id, math.MaxInt), 0
	err := r.run(func(t *tx) { t.then(t.store(storeRecords).Call("count"), func(n js.Value) { count = n.Int() }) })
	if err != nil || count > 0 {
		return err
	}
	var keys, values js.Value
	fence := 0
	err = r.disk.run(storeRecords, func(t *tx) {
		store := t.store(storeRecords)
		t.then(store.Call("getAll", all), func(v js.Value) { values = v })
		t.then(store.Call("getAllKeys", all), func(k js.Value) {
			if keys = k; keys.Length() > 0 {
				fence = keys.Index(keys.Length()-1).Index(1).Int() + 1
				store.Call("add", browser.Array(nil), key(r.id, fence))
			}
		})
	})
	if err != nil || fence == 0 {
		return err
	}
	err = r.run(func(t *tx) {
		store := t.store(storeRecords)
		t.then(store.Call("count"), func(n js.Value) {
			if n.Int() > 0 { // another tab has migrated the server meanwhile
				t.fail(ErrTaken)
				return
			}
			for i := range keys.Length() {
				store.Call("add", values.Index(i), keys.Index(i))
			}
		})
	})
	if err != nil {
		return err
	}
	return r.disk.run(storeRecords, func(t *tx) { t.store(storeRecords).Call("delete", keysBelow(r.id, fence)) })
}

// Load implements wal.Store. Unless readOnly is set, the first call also takes the server over, so a tab that loaded it
// earlier can no longer write. Nor can that tab take the server back: its next Load fails with ErrTaken.
func (r *records) Load(f func(record []byte) error) error {
	isFirstLoad := r.next == 0 && !r.readOnly
	if isFirstLoad {
		if err := r.migrate(); err != nil {
			return err
		}
	}
	var values js.Value
	first, end := 1, 1 // the records' numbers are first to end-1
	err := r.run(func(t *tx) {
		store, all := t.store(storeRecords), keysBelow(r.id, math.MaxInt)
		if r.readOnly {
			t.then(store.Call("count"), func(js.Value) {}) // ends the timeout, which reading a long log would exceed
		}
		t.then(store.Call("getAll", all), func(v js.Value) { values = v })
		t.then(store.Call("getAllKeys", all), func(keys js.Value) {
			number := func(i int) int { return keys.Index(i).Index(1).Int() }
			if n := keys.Length(); n > 0 {
				first, end = number(0), number(n-1)+1
			}
			switch {
			case isFirstLoad:
				store.Call("add", browser.Array(nil), key(r.id, end))
			case !r.readOnly && end != r.next:
				t.fail(ErrTaken)
			}
		})
	})
	if err == nil && isFirstLoad && r.unlock != nil {
		// If this tab was suspended after Take, it may just have fenced off a tab that took the server later.
		err = r.disk.runAsOwner(func(*tx) {})
	}
	if err != nil {
		return err
	}
	if isFirstLoad {
		r.next = end + 1
	}
	if missing := end - first - values.Length(); missing != 0 {
		return fmt.Errorf("%w: %d records are missing", ErrDamaged, missing)
	}
	for i := range values.Length() {
		record := browser.Bytes(values.Index(i), math.MaxInt)
		if record == nil {
			return fmt.Errorf("%w: record %d is not bytes", ErrDamaged, first+i)
		}
		if len(record) > 0 {
			switch err := f(record); {
			case errors.Is(err, wal.ErrVersion):
				return err
			case err != nil:
				return fmt.Errorf("%w: record %d: %w", ErrDamaged, first+i, err)
			}
		}
	}
	return nil
}

// Append implements wal.Store.
func (r *records) Append(record []byte) error { return r.write(record, func(js.Value) {}) }

// Replace implements wal.Store.
func (r *records) Replace(record []byte) error {
	return r.write(record, func(store js.Value) { store.Call("delete", keysBelow(r.id, r.next)) })
}

// write adds a record, without a timeout. It fails with ErrTaken if another tab has taken the server over. Then either
// the record's number exists, or that tab's Replace has deleted the previous record.
func (r *records) write(record []byte, then func(store js.Value)) error {
	r.written = make(chan struct{})
	defer func() {
		close(r.written)
		r.written = nil
	}()
	err := r.run(func(t *tx) {
		t.limit.Stop()
		store := t.store(storeRecords)
		t.then(store.Call("count", key(r.id, r.next-1)), func(previous js.Value) {
			if previous.Int() == 0 {
				t.fail(ErrTaken)
			}
		})
		// Copy into a new array, because the browser would store the whole buffer behind a view.
		store.Call("add", browser.Array(record[wal.RecordHeader:]), key(r.id, r.next))
		then(store)
	})
	if err == nil {
		r.next++
	}
	return err
}

// CheckOwner fails with ErrTaken if another tab has taken the server over before the call. It writes nothing, and may
// be called during a write.
func (r *records) CheckOwner() error {
	if r.disk.broken != nil {
		return r.disk.broken
	}
	if r.own == nil {
		return ErrClosed
	}
	written, last := r.written, 0
	later := js.Global().Get("IDBKeyRange").Call("bound", key(r.id, r.next), key(r.id, math.MaxInt))
	err := r.own.runInMode("readonly", storeRecords, func(t *tx) {
		// Two keys suffice, because only the first can be that of this tab's own write.
		t.then(t.store(storeRecords).Call("getAllKeys", later, 2), func(keys js.Value) {
			if n := keys.Length(); n > 0 {
				last = keys.Index(n - 1).Index(1).Int()
			}
		})
	})
	if err != nil {
		return err
	}
	if written != nil {
		<-written // its transaction came first, so only its event can be outstanding
	}
	if last >= r.next {
		return ErrTaken
	}
	return nil
}

// HasSpace implements wal.Store.
func (r *records) HasSpace() error {
	data := make([]byte, wal.SpaceNeeded)
	rand.Read(data) // random data, because browsers compress zeros
	space := js.ValueOf([]any{"space", r.id.String()})
	err := r.run(func(t *tx) { t.store(storeRecords).Call("put", browser.Array(data), space) })
	if err != nil {
		return err
	}
	return r.run(func(t *tx) { t.store(storeRecords).Call("delete", space) })
}

// Close implements wal.Store.
func (r *records) Close() error {
	r.disk.claims.release(r.id)
	if r.unlock != nil {
		r.unlock()
	}
	if r.own != nil {
		r.own.Close()
		r.own = nil
	}
	return nil
}
