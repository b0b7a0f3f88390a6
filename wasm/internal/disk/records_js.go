package disk

import (
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"syscall/js"

	"tabraft/raft"
	"tabraft/raft/node/wal"
	"tabraft/wasm/internal/browser"
)

// records is a wal.Store in IndexedDB: see the package comment. An empty record marks a takeover by another tab.
type records struct {
	disk *Disk
	id   raft.ID
	next int // number of the next record
}

func key(id raft.ID, n int) []any { return []any{id.String(), n} }

// keysBelow returns the range of a server's keys with numbers below n.
func keysBelow(id raft.ID, n int) js.Value {
	return js.Global().Get("IDBKeyRange").Call("bound", key(id, 0), key(id, n), false, true)
}

// Load implements wal.Store. It also takes the server over, so a tab that loaded it earlier can no longer write.
func (r *records) Load(f func(record []byte) error) error {
	var values js.Value
	first := 1
	err := r.disk.run(storeRecords, func(t *tx) {
		store, all := t.store(storeRecords), keysBelow(r.id, math.MaxInt)
		t.then(store.Call("getAll", all), func(v js.Value) { values = v })
		t.then(store.Call("getAllKeys", all), func(keys js.Value) {
			number := func(i int) int { return keys.Index(i).Index(1).Int() }
			r.next = 1
			if n := keys.Length(); n > 0 {
				first, r.next = number(0), number(n-1)+1
			}
			store.Call("add", browser.Array(nil), key(r.id, r.next))
			r.next++
		})
	})
	if err != nil {
		return err
	}
	if missing := r.next - 1 - first - values.Length(); missing != 0 {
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

// write adds a record. It issues all requests at once and commits explicitly, so the transaction completes even if
// this tab is suspended. There is no timeout.
func (r *records) write(record []byte, then func(store js.Value)) error {
	err := r.disk.run(storeRecords, func(t *tx) {
		t.limit.Stop()
		store := t.store(storeRecords)
		// Copy into a new array, because the browser would store the whole buffer behind a view.
		store.Call("add", browser.Array(record[wal.RecordHeader:]), key(r.id, r.next))
		then(store)
		t.value.Call("commit")
	})
	r.next++
	return err
}

// HasSpace implements wal.Store.
func (r *records) HasSpace() error {
	data := make([]byte, wal.SpaceNeeded)
	rand.Read(data) // random data, because browsers compress zeros
	space := js.ValueOf([]any{"space", r.id.String()})
	err := r.disk.run(storeRecords, func(t *tx) { t.store(storeRecords).Call("put", browser.Array(data), space) })
	if err != nil {
		return err
	}
	return r.disk.run(storeRecords, func(t *tx) { t.store(storeRecords).Call("delete", space) })
}

// Close implements wal.Store.
func (r *records) Close() error {
	r.disk.claims.release(r.id)
	return nil
}
