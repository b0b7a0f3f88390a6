package disk

import (
	"errors"
	"slices"
	"syscall/js"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/wasm/internal/browser"
)

// A page runs its own server and two extras (servers whose tabs are closed). Then three tabs open at once. Two of them
// take over the extras, and the third finds no stored server.
func TestTabsTakeExtras(t *testing.T) {
	where := name(t)
	first := opened(t, where)
	for n := range raft.ID(3) {
		take(t, first, id+n).Close()
	}
	take(t, first, id)
	for n := range raft.ID(2) {
		d, extra := opened(t, where), id+1+n
		s, err := d.Unused("r", extra)
		ok(t, err)
		s.Extra = true
		store, err := d.Take("r", s)
		ok(t, err)
		time.AfterFunc(3*requestInterval, func() { // delays the listener, as starting the extra's server would
			d.OnRequest(extra, func() {
				store.Close()
				d.Released(extra)
			})
		})
	}
	_, err := first.Unused("r", id+9)
	want(t, err, ErrTaken)

	got := make(chan raft.ID)
	for range 3 {
		d := opened(t, where)
		go func() { got <- choose(t, d) }()
	}
	all := []raft.ID{<-got, <-got, <-got}
	slices.Sort(all)
	if !slices.Equal(all, []raft.ID{raft.None, id + 1, id + 2}) {
		t.Errorf("the tabs got %v", all)
	}
}

// A tab opens just after a page has opened the first of an extra's two files. The tab gets that server instead of
// creating a new one.
func TestTabOpensWhileAnExtraIsTaken(t *testing.T) {
	where := name(t)
	tab, page := opened(t, where), opened(t, where)
	if tab.claims != nil {
		t.Skip("without files a server is taken in one step")
	}
	take(t, tab, id).Close()
	s, err := page.Unused("r", id)
	ok(t, err)
	s.Extra = true
	between := make(chan struct{})
	tell := browser.Func(func(js.Value) { close(between) })
	defer tell.Release()
	page.folder = js.Global().Call("Function", "folder", "tell", `return { async getFileHandle(name, how) {
		if (name.endsWith("-b")) await new Promise((go) => { tell(); setTimeout(go, 300); });
		return folder.getFileHandle(name, how);
	} }`).Invoke(page.folder, tell)
	taken := make(chan error)
	go func() {
		store, err := page.Take("r", s)
		if err == nil {
			page.OnRequest(id, func() {
				store.Close()
				page.Released(id)
			})
		}
		taken <- err
	}()
	<-between
	got := choose(t, tab)
	ok(t, <-taken)
	if got != id {
		t.Errorf("the tab got %v", got)
	}
}

// choose returns the server that a new tab takes, or raft.None.
func choose(t *testing.T, d *Disk) (mine raft.ID) {
	_, err := d.Choose("r", raft.None, func(s Server) (bool, error) {
		store, err := d.Take("r", s)
		if errors.Is(err, ErrTaken) {
			return false, nil
		}
		if err == nil {
			t.Cleanup(func() { store.Close() })
			mine = s.ID
		}
		return err == nil, err
	})
	if err != nil {
		t.Error(err)
	}
	return mine
}
