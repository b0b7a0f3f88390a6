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

// Disk is this browser's storage. Its methods block, so a JavaScript callback must not call them. They fail with
// ErrBusy if another tab holds the storage for longer than busyTimeout.
type Disk struct {
	name    string
	value   js.Value      // the IDBDatabase
	folder  js.Value      // the OPFS directory; undefined if the records are in IndexedDB
	timeout time.Duration // busyTimeout, except in tests
	claims  *claims       // nil if the records are in OPFS
	taken   Server        // the server that Take has acquired last, as it stored it

	outdated bool        // a newer page has upgraded the database; the files remain usable
	broken   error       // why the storage can no longer be used
	lost     func(error) // set by OnLost
}

// Open opens the storage with the given name, creating it if necessary. See ErrDenied, ErrBusy, ErrNewer and
// ErrQuota.
func Open(name string) (*Disk, error) {
	d, err := open(name, schemaVersion)
	if errors.Is(err, ErrClosed) { // InvalidStateError: the browser refuses to open a database
		err = fmt.Errorf("%w: %w", ErrDenied, err)
	}
	if err != nil {
		return nil, fmt.Errorf("open storage %.60q: %w", name, err)
	}
	d.name = name
	if err := d.chooseBackend(name); err != nil {
		d.Close()
		return nil, fmt.Errorf("open storage %.60q: %w", name, err)
	}
	return d, nil
}

// chooseBackend decides between OPFS and IndexedDB. The choice must not change while this browser has servers,
// because their records would appear to be deleted.
func (d *Disk) chooseBackend(name string) error {
	servers, err := d.allServers()
	if err != nil {
		return err
	}
	inFiles := slices.ContainsFunc(servers, func(s Server) bool { return s.Files })
	if inFiles || len(servers) == 0 && !avoidsFiles() {
		d.folder = openFolder(name)
	}
	if d.folder.IsUndefined() {
		if inFiles {
			return ErrBusy // OPFS is temporarily unavailable
		}
		d.claims = newClaims(name, d.closeWith)
	}
	return nil
}

// anyVersion makes open accept whichever version the database has.
const anyVersion = 0

func open(name string, version int) (*Disk, error) {
	var request js.Value
	err := try(func() {
		// The getter may throw, which js.Value.Get cannot handle.
		databases := js.Global().Get("Reflect").Call("get", js.Global(), "indexedDB")
		if version == anyVersion {
			request = databases.Call("open", name)
		} else {
			request = databases.Call("open", name, version)
		}
	})
	if err != nil {
		return nil, err
	}
	answer := make(chan error, 4) // has room for one result from each kind of event
	late := false                 // set if open has returned an error, so nobody uses a later result
	t := &tx{limit: time.NewTimer(busyTimeout)}
	defer t.limit.Stop()
	off := []func(){
		browser.On(request, "onupgradeneeded", func(event js.Value) {
			t.limit.Stop() // the upgrade takes as long as the stored data needs
			t.value = request.Get("transaction")
			if version == anyVersion {
				t.fail(ErrCleared) // the database no longer exists
				return
			}
			guard(t.fail, func() { upgrade(t, request.Get("result"), event.Get("oldVersion").Int()) })
		}),
		browser.On(request, "onblocked", func(js.Value) { answer <- ErrBusy }),
		browser.On(request, "onerror", func(event js.Value) {
			event.Call("preventDefault") // otherwise Firefox also reports it to the window
			switch {
			case t.err != nil:
				answer <- t.err
			case t.value.Truthy(): // the request says only that the upgrade was aborted, and the transaction says why
				answer <- domError(t.value.Get("error"))
			default:
				answer <- domError(request.Get("error"))
			}
		}),
		browser.On(request, "onsuccess", func(js.Value) {
			if late {
				request.Get("result").Call("close") // an unused connection would block another tab's upgrade
			}
			answer <- nil
		}),
	}
	select {
	case err = <-answer:
	case <-t.limit.C: // the browser may wait for another tab forever
		err = ErrBusy
	}
	if err != nil {
		late = true // keep the handlers, since the browser may still answer
		return nil, err
	}
	for _, off := range append(off, t.off...) {
		off()
	}
	return newDisk(request.Get("result")), nil
}

// deleteDatabase deletes a database. If a suspended tab has it open, the browser deletes it later.
func deleteDatabase(name string) error {
	request, answer := js.Global().Get("indexedDB").Call("deleteDatabase", name), make(chan error, 2)
	defer browser.On(request, "onsuccess", func(js.Value) { answer <- nil })()
	defer browser.On(request, "onblocked", func(js.Value) { answer <- nil })()
	defer browser.On(request, "onerror", func(js.Value) { answer <- domError(request.Get("error")) })()
	select {
	case err := <-answer:
		return err
	case <-time.After(busyTimeout):
		return ErrBusy
	}
}

// firstReleased is the lowest version of the schema above 2 that can be opened. The versions in between have no
// migration.
const firstReleased = 7

// upgrade migrates a database from an older version in the transaction t, preserving all data. A version that needs
// more than new stores gets a case here. The data of unreleased versions is refused and left untouched.
func upgrade(t *tx, database js.Value, from int) {
	switch {
	case from == 2:
		upgradeVersion2(t, database)
	case from > 0 && from < firstReleased:
		t.fail(fmt.Errorf("%w: it was written by a version of tabraft that was never released (%d)", ErrDamaged, from))
	default:
		makeStores(database)
	}
}

// makeStores creates the missing object stores.
func makeStores(database js.Value) {
	for _, store := range []struct {
		name    string
		options map[string]any
	}{{storeRooms, map[string]any{"keyPath": "id"}}, {storeServers, map[string]any{"keyPath": "id"}},
		{storeRecords, nil}} {
		if !database.Get("objectStoreNames").Call("contains", store.name).Bool() {
			database.Call("createObjectStore", store.name, store.options)
		}
	}
}

func newDisk(value js.Value) *Disk {
	d := &Disk{value: value, timeout: busyTimeout}
	// Another page is deleting or upgrading the database, and waits until this connection is closed. That stops a
	// server whose records are in IndexedDB. A server with files keeps running, and the newer page cannot open those
	// files.
	browser.On(value, "onversionchange", func(event js.Value) {
		switch {
		case event.Get("newVersion").IsNull():
			d.closeWith(ErrCleared)
		case d.claims != nil || d.folder.IsUndefined():
			d.closeWith(ErrNewer)
		default:
			d.outdated = true
			value.Call("close")
			go d.watchNewer()
		}
	})
	// The browser has closed the connection. The site's data was deleted, the disk failed, or the process that holds
	// the storage has ended.
	browser.On(value, "onclose", func(js.Value) { d.closeWith(ErrClosed) })
	return d
}

// watchNewer connects to the database that a newer page has upgraded, only to be notified when it is deleted.
func (d *Disk) watchNewer() {
	newer, err := open(d.name, anyVersion)
	for errors.Is(err, ErrBusy) { // the newer page is still migrating
		newer, err = open(d.name, anyVersion)
	}
	if err != nil {
		d.closeWith(err)
		return
	}
	if d.broken != nil {
		newer.Close()
		return
	}
	d.value = newer.value // so that Close closes this connection
	newer.OnLost(func(err error) {
		if errors.Is(err, ErrNewer) {
			d.watchNewer()
		} else {
			d.closeWith(err)
		}
	})
}

// Outdated reports whether a newer version of the page has upgraded the database. A server with open files keeps
// running, but everything else fails with ErrNewer.
func (d *Disk) Outdated() bool { return d.outdated }

// OnLost sets a function that is called, in a goroutine, when this page loses its storage: the site's data was deleted,
// or another tab took this page's server over.
func (d *Disk) OnLost(f func(error)) {
	d.lost = f
	if d.broken != nil && f != nil {
		go f(d.broken)
	}
}

// Close closes the connection.
func (d *Disk) Close() {
	d.OnLost(nil)
	d.closeWith(ErrClosed)
	if d.claims != nil {
		d.claims.channel.Call("close")
	}
}

// closeWith closes the connection, and records the first reason given.
func (d *Disk) closeWith(reason error) {
	if d.broken != nil {
		return
	}
	d.broken = reason
	if d.lost != nil {
		go d.lost(reason)
	}
	d.value.Call("close")
}
