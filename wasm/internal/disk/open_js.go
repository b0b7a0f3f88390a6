package disk

import (
	"errors"
	"fmt"
	"slices"
	"syscall/js"
	"time"

	"tabraft/wasm/internal/browser"
)

// DefaultName is the name of the page's database, and of its folder.
const DefaultName = "tabraft"

// schemaVersion is the version of the database: see the package comment.
const schemaVersion = 7

// Disk is the storage of this browser. Its methods wait for the browser, so a JavaScript callback
// must not call them. They fail with ErrBusy if another tab blocks the storage for longer than
// busyTimeout.
type Disk struct {
	name     string
	value    js.Value      // the IDBDatabase
	folder   js.Value      // of the private file system; undefined if there is none
	patience time.Duration // busyTimeout
	claims   *claims       // nil if there are files

	outdated bool        // a newer page has changed the database; the files can still be used
	broken   error       // why the storage cannot be used any more
	lost     func(error) // called then
}

// Open opens the storage of a name, and makes it if there is none. See ErrDenied, ErrBusy, ErrNewer
// and ErrQuota.
func Open(name string) (*Disk, error) {
	d, err := open(name, schemaVersion)
	if errors.Is(err, ErrClosed) { // InvalidStateError: the browser refuses to open a database
		err = fmt.Errorf("%w: %w", ErrDenied, err)
	}
	if err != nil {
		return nil, fmt.Errorf("open storage %.60q: %w", name, err)
	}
	d.name = name
	if err := d.chooseKind(name); err != nil {
		d.Close()
		return nil, fmt.Errorf("open storage %.60q: %w", name, err)
	}
	return d, nil
}

// chooseKind decides where the records are. While this browser has servers, that does not change:
// their records would seem to be deleted.
func (d *Disk) chooseKind(name string) error {
	var servers []Server
	if err := d.run(storeServers, func(t *tx) { t.read(storeServers, nil, &servers, func() {}) }); err != nil {
		return err
	}
	inFiles := slices.ContainsFunc(servers, func(s Server) bool { return s.Files })
	if inFiles || len(servers) == 0 && !filesCanCrash() {
		d.folder = openFolder(name)
	}
	if d.folder.IsUndefined() {
		if inFiles {
			return ErrBusy // the browser does not give the files now
		}
		d.claims = newClaims(name, d.shut)
	}
	return nil
}

// present stands for the version that a database has.
const present = 0

func open(name string, version int) (*Disk, error) {
	var request js.Value
	err := try(func() {
		// The getter may throw, which js.Value.Get cannot handle.
		databases := js.Global().Get("Reflect").Call("get", js.Global(), "indexedDB")
		if version == present {
			request = databases.Call("open", name)
		} else {
			request = databases.Call("open", name, version)
		}
	})
	if err != nil {
		return nil, err
	}
	answer := make(chan error, 4) // one of each event
	late := false                 // the function has returned
	t := &tx{limit: time.NewTimer(busyTimeout)}
	defer t.limit.Stop()
	off := []func(){
		browser.On(request, "onupgradeneeded", func(event js.Value) {
			t.limit.Stop() // the upgrade takes as long as the stored data needs
			t.value = request.Get("transaction")
			if version == present {
				t.fail(ErrCleared) // it would be a new database
				return
			}
			guard(t.fail, func() { upgrade(t, request.Get("result"), event.Get("oldVersion").Int()) })
		}),
		browser.On(request, "onblocked", func(js.Value) { answer <- ErrBusy }),
		browser.On(request, "onerror", func(event js.Value) {
			event.Call("preventDefault") // otherwise Firefox also reports it to the window
			if t.err != nil {
				answer <- t.err
				return
			}
			answer <- domError(request.Get("error"))
		}),
		browser.On(request, "onsuccess", func(js.Value) {
			if late {
				request.Get("result").Call("close") // otherwise it would block the next tab
			}
			answer <- nil
		}),
	}
	select {
	case err = <-answer:
	case <-t.limit.C: // the browser may wait for another tab for ever
		err = ErrBusy
	}
	if err != nil {
		late = true // the handlers stay, since the browser may still answer
		return nil, err
	}
	for _, off := range append(off, t.off...) {
		off()
	}
	return newDisk(request.Get("result")), nil
}

// firstReleased is the first version of the database that was released, except for version 2.
const firstReleased = 7

// upgrade changes a database of an older version to this one, in the transaction t. It keeps all
// data. If a version needs more than new stores, it gets a case here. A version that was never
// released is left as it is.
func upgrade(t *tx, database js.Value, from int) {
	switch {
	case from == 2:
		upgradeVersion2(t, database)
	case from > 0 && from < firstReleased:
		t.fail(fmt.Errorf("%w: a version of tabraft that was never released has written it (%d)", ErrDamaged, from))
	default:
		makeStores(database)
	}
}

// makeStores makes the stores that the database does not have.
func makeStores(database js.Value) {
	for _, store := range []struct {
		name    string
		options map[string]any
	}{{storeRooms, map[string]any{"keyPath": "id"}}, {storeServers, map[string]any{"keyPath": "id"}}, {storeRecords, nil}} {
		if !database.Get("objectStoreNames").Call("contains", store.name).Bool() {
			database.Call("createObjectStore", store.name, store.options)
		}
	}
}

func newDisk(value js.Value) *Disk {
	d := &Disk{value: value, patience: busyTimeout}
	// Somebody deletes the database or opens a newer version. The browser waits until this
	// connection is closed. A server without files ends by that. A server with files goes on beside
	// the newer page, which cannot open them.
	browser.On(value, "onversionchange", func(event js.Value) {
		switch {
		case event.Get("newVersion").IsNull():
			d.shut(ErrCleared)
		case d.claims != nil || d.folder.IsUndefined():
			d.shut(ErrNewer)
		default:
			d.outdated = true
			value.Call("close")
			go d.follow()
		}
	})
	// The browser has closed the connection. Either the site's data was deleted, or the disk
	// failed.
	browser.On(value, "onclose", func(js.Value) { d.shut(ErrClosed) })
	return d
}

// follow connects to the database of a newer page, only to learn if somebody deletes it.
func (d *Disk) follow() {
	newer, err := open(d.name, present)
	for errors.Is(err, ErrBusy) { // the newer page moves its data
		newer, err = open(d.name, present)
	}
	if err != nil {
		d.shut(err)
		return
	}
	if d.broken != nil {
		newer.Close()
		return
	}
	d.value = newer.value // for Close
	newer.OnLost(func(err error) {
		if errors.Is(err, ErrNewer) {
			d.follow()
		} else {
			d.shut(err)
		}
	})
}

// Outdated reports whether a newer version of the page has changed the database. Then a server that
// has its files goes on, but everything else fails with ErrNewer.
func (d *Disk) Outdated() bool { return d.outdated }

// OnLost sets a function that is called, in a goroutine, when this page loses its storage: the
// site's data was deleted, or another tab took its server over.
func (d *Disk) OnLost(f func(error)) {
	d.lost = f
	if d.broken != nil && f != nil {
		go f(d.broken)
	}
}

// Close closes the connection.
func (d *Disk) Close() {
	d.OnLost(nil)
	d.shut(ErrClosed)
	if d.claims != nil {
		d.claims.channel.Call("close")
	}
}

// shut closes the connection. The first reason counts.
func (d *Disk) shut(reason error) {
	if d.broken != nil {
		return
	}
	d.broken = reason
	if d.lost != nil {
		go d.lost(reason)
	}
	d.value.Call("close")
}
