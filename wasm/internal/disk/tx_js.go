package disk

import (
	"encoding/json"
	"errors"
	"fmt"
	"syscall/js"
	"time"

	"tabraft/wasm/internal/browser"
)

// The object stores.
const (
	storeRooms   = "rooms"
	storeServers = "servers"
	storeRecords = "records"
)

// busyTimeout limits the wait for a transaction to start. Other tabs' transactions finish quickly unless their tab is
// suspended.
const busyTimeout = 10 * time.Second

// tx is an active transaction. Its methods may be called only from the body passed to run and from its callbacks,
// because the browser may commit the transaction at any other time.
type tx struct {
	value js.Value
	off   []func() // each removes an event handler
	limit *time.Timer
	err   error // why this program aborted the transaction
}

// run opens a transaction over one object store or an array of them, given by name, and lets body issue the first
// requests. It waits until the transaction is durable or aborted. A transaction that does not start in time is aborted
// with ErrBusy, although in rare cases it has still taken effect.
func (d *Disk) run(stores any, body func(t *tx)) error { return d.runInMode("readwrite", stores, body) }

// runInMode is like run, in the mode "readwrite" or "readonly".
func (d *Disk) runInMode(mode string, stores any, body func(t *tx)) error {
	if d.broken != nil {
		return d.broken
	}
	if d.outdated {
		return ErrNewer
	}
	t := &tx{limit: time.NewTimer(d.timeout)}
	defer t.limit.Stop()
	outcome := make(chan error, 1)
	err := try(func() {
		t.value = d.value.Call("transaction", stores, mode, map[string]any{"durability": "strict"})
	})
	if err != nil {
		return err
	}
	t.on(t.value, "oncomplete", func(js.Value) { outcome <- nil })
	t.on(t.value, "onabort", func(js.Value) { outcome <- domError(t.value.Get("error")) })
	guard(t.fail, func() { body(t) })
	select {
	case err = <-outcome:
		for _, off := range t.off {
			off()
		}
	case <-t.limit.C:
		t.fail(ErrBusy) // keep the handlers, since the browser may still answer
		return ErrBusy
	}
	if errors.Is(err, ErrQuota) {
		// After this error, Firefox lets the next transaction only delete. An empty one takes that turn.
		_ = try(func() { d.value.Call("transaction", stores, "readwrite") })
	}
	if err != nil && t.err != nil {
		return t.err
	}
	if err != nil && d.broken != nil {
		return fmt.Errorf("%w: %w", d.broken, err)
	}
	return err
}

// on sets an event handler that is removed when the transaction ends.
func (t *tx) on(target js.Value, event string, then func(event js.Value)) {
	t.off = append(t.off, browser.On(target, event, func(event js.Value) { guard(t.fail, func() { then(event) }) }))
}

// fail aborts the transaction, and records the first error given.
func (t *tx) fail(err error) {
	if t.err == nil {
		t.err = err
	}
	abort(t.value)
}

// abort aborts a transaction, unless it has ended.
func abort(transaction js.Value) {
	err := try(func() { transaction.Call("abort") })
	if err != nil && !errors.Is(err, ErrClosed) { // InvalidStateError means that the transaction has ended
		browser.Log{}.Warn("abort a transaction", "error", err)
	}
}

func (t *tx) store(name string) js.Value { return t.value.Call("objectStore", name) }

// then calls a callback with a request's result. If the request fails, the browser aborts the
// transaction.
func (t *tx) then(request js.Value, then func(result js.Value)) {
	t.on(request, "onsuccess", func(js.Value) {
		t.limit.Stop() // the transaction has begun, so no other tab blocks it
		then(request.Get("result"))
	})
}

// Rooms and servers are stored as JavaScript objects, converted through JSON.
var jsonJS = js.Global().Get("JSON")

// read reads the values of a key, or all values of the store if key is nil, into a slice.
func (t *tx) read(store string, key, to any, then func()) {
	t.then(t.store(store).Call("getAll", key), func(values js.Value) {
		err := json.Unmarshal([]byte(jsonJS.Call("stringify", values).String()), to)
		if err != nil {
			t.fail(fmt.Errorf("%w: %w", ErrDamaged, err))
			return
		}
		then()
	})
}

// put writes a value to an object store, which takes the key from the value's field "id".
func (t *tx) put(store string, v any) {
	text, err := json.Marshal(v)
	if err != nil {
		panic(err) // these types always marshal
	}
	t.store(store).Call("put", jsonJS.Call("parse", string(text)))
}
