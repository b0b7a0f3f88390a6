package tab

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"syscall/js"
	"testing"

	"tabraft/raft"
	"tabraft/raft/node/wal"
	"tabraft/raft/testkit/must"
	"tabraft/signaling/client"
	"tabraft/wasm/internal/disk"
	"tabraft/wasm/tab/view"
)

// testDisk returns a function that opens the test's storage, as each tab does.
func testDisk(t *testing.T) (open func() *disk.Disk) {
	t.Helper()
	if js.Global().Get("indexedDB").IsUndefined() {
		t.Skip("this test runs in a browser only")
	}
	// A server's Worker provides this object.
	js.Global().Call("eval", "globalThis.tabraftRuns = { isLive: async () => false }")
	name := fmt.Sprintf("test %s %x", t.Name(), rand.Uint64())
	t.Cleanup(func() { js.Global().Get("indexedDB").Call("deleteDatabase", name) })
	return func() *disk.Disk {
		t.Helper()
		d, err := disk.Open(name)
		must.Succeed(t, err)
		return d
	}
}

// tabPage is the page that all tabs of a test share.
var tabPage = &Page{Memory: map[string]string{}, Request: func(string, any) {}}

// home opens the store that a new tab in the room would get.
func home(t *testing.T, d *disk.Disk, room client.Room) *browserStore {
	t.Helper()
	h, err := tabPage.openStore(d, room)
	must.Succeed(t, err)
	t.Cleanup(h.Close)
	return h
}

// Each open tab is a different server. A new tab claims the server of a closed tab, and a reloaded tab keeps its
// server. Only the first server bootstraps a cluster.
func TestEachTabClaimsItsOwnServer(t *testing.T) {
	open, room := testDisk(t), client.RandomRoom()
	first := open()
	if _, err := first.PutRoom(disk.Room{ID: room.ID(), Made: true}, disk.Opener{}); err != nil {
		t.Fatal(err)
	}
	a, b, c := home(t, first, room), home(t, open(), room), home(t, open(), room)
	if a.ID() == b.ID() || b.ID() == c.ID() || a.ID() == c.ID() {
		t.Fatalf("%v, %v, %v", a.ID(), b.ID(), c.ID())
	}
	if a.Cluster() == 0 || b.Cluster() != 0 || c.Cluster() != 0 {
		t.Errorf("clusters %x, %x, %x", a.Cluster(), b.Cluster(), c.Cluster())
	}
	storage, err := a.Begin(func(error) {})
	must.Succeed(t, err)
	if stored, err := storage.Load(); err != nil || stored.Snapshot == nil && len(stored.Entries) == 0 {
		t.Errorf("the first server has %+v, %v", stored, err)
	}
	b.Close()
	tabPage.remember(room.ID(), a.ID()) // as a duplicated tab does
	d := home(t, open(), room)
	if d.ID() != b.ID() {
		t.Errorf("the tab is server %v, not %v, which has no tab", d.ID(), b.ID())
	}
	c.Close()
	d.Close()
	tabPage.remember(room.ID(), d.ID())
	if again := home(t, open(), room); again.ID() != d.ID() {
		t.Errorf("after a reload it is %v, not %v", again.ID(), d.ID())
	}
}

// A tab of tabraft's own page keeps a server that is behind. An application's page takes the one with the data.
func TestOnlyApplicationsPreferTheNewestServer(t *testing.T) {
	open, room := testDisk(t), client.RandomRoom()
	ahead, behind := home(t, open(), room), home(t, open(), room)
	save := raft.Bootstrap(ahead.ID())
	save.HardState.Commit = 1
	must.Succeed(t, saveAndWait(ahead.log, save))
	ahead.Close()
	behind.Close()
	for isOwnPage, want := range map[bool]raft.ID{true: behind.ID(), false: ahead.ID()} {
		page := &Page{ExtrasAtStart: isOwnPage, Memory: map[string]string{}, Request: tabPage.Request}
		page.remember(room.ID(), behind.ID())
		h, err := page.openStore(open(), room)
		must.Succeed(t, err)
		h.Close()
		if h.ID() != want {
			t.Errorf("own page %v: the tab is server %v, want %v", isOwnPage, h.ID(), want)
		}
	}
}

// No tab claims an archived server.
func TestArchivedServerIsNotClaimed(t *testing.T) {
	open, room := testDisk(t), client.RandomRoom()
	a := home(t, open(), room)
	must.Succeed(t, a.Archive("removed", 1))
	a.Close()
	if b := home(t, open(), room); b.ID() == a.ID() || b.ID() == raft.None {
		t.Errorf("a tab took %v", b.ID())
	}
}

// A user who follows a link is a guest in that room, and the address without a link leads back to the user's own room.
// Once a browser has stored a room's new link, it replaces the old link with the new one. A link that is newer than the
// stored one is used as it is.
func TestChooseRoom(t *testing.T) {
	open := testDisk(t)
	d := open()
	defer d.Close()
	choose := func(fragment string) (client.Room, bool) {
		t.Helper()
		room, known, err := (&Page{Fragment: fragment}).chooseRoom(d)
		must.Succeed(t, err)
		return room, known.Made && !known.Class
	}
	own, made := choose("")
	if !made {
		t.Error("a browser is a guest in the room that it made")
	}
	theirs := client.RandomRoom()
	for range 2 {
		if room, made := choose("#" + theirs.Fragment()); room != theirs || made {
			t.Errorf("by a link: %+v, made here: %v", room, made)
		}
		if room, made := choose(""); room != own || !made {
			t.Errorf("by the plain address: %+v, made here: %v", room, made)
		}
	}
	lent, mine := choose("#new=class")
	if again, mineToo := choose("#" + lent.Fragment()); again != lent || mine || mineToo {
		t.Error("the room of a class is the teacher's own")
	}
	if room, _ := choose(""); room != own {
		t.Error("after a class the plain address leads to the room of the class")
	}
	choose("#" + theirs.RotateKey().Fragment()) // an invalid link must not replace a working one
	if room, _ := choose("#" + theirs.Fragment()); room != theirs {
		t.Errorf("by the right link, after a wrong one: %+v", room)
	}
	next := own.RotateKey()
	if room, _ := choose("#" + next.Fragment()); room != next {
		t.Errorf("by a new link: %+v", room)
	}
	if room, _ := choose(""); room != own {
		t.Error("a link that the cluster has not agreed on replaces the one that works")
	}
	h := home(t, d, own)
	must.Succeed(t, h.SetRoom(next))
	for _, fragment := range []string{"", "#" + own.Fragment(), "#" + next.Fragment()} {
		if room, made := choose(fragment); room != next || !made {
			t.Errorf("after a new link %q leads to %+v, made here: %v", fragment, room, made)
		}
	}
	for _, fragment := range []string{"#new", "#new."} {
		if room, made := choose(fragment); room.ID() == own.ID() || !made {
			t.Errorf("by %s a new room is %+v, made here: %v", fragment, room, made)
		}
	}
}

func TestOnlyAVisitChangesTheDefaultRoom(t *testing.T) {
	d := testDisk(t)()
	defer d.Close()
	older, newer := client.RandomRoom(), client.RandomRoom()
	for i, room := range []client.Room{older, newer} {
		_, err := d.PutRoom(disk.Room{ID: room.ID(), Link: room.Fragment(), Made: true, Used: float64(i + 1)}, disk.Opener{})
		must.Succeed(t, err)
	}
	for _, step := range []struct {
		page Page
		want client.Room
	}{
		{Page{Fragment: older.Fragment(), Continues: true}, newer},
		{Page{Fragment: newer.Fragment(), Continues: true}, newer},
		{Page{Fragment: older.Fragment(), Hidden: true}, newer},
		{Page{Fragment: older.Fragment()}, older},
	} {
		_, _, err := step.page.chooseRoom(d)
		must.Succeed(t, err)
		if got, _, err := new(Page).chooseRoom(d); got != step.want || err != nil {
			t.Errorf("after %+v, the default room is %s, want %s: %v", step.page, got.Name, step.want.Name, err)
		}
	}
}

// One server's records are damaged. Later tabs skip that server, or fail with an error if it is the only one.
func TestDamagedServerIsSkipped(t *testing.T) {
	open, room := testDisk(t), client.RandomRoom()
	damage := func(h *browserStore) {
		t.Helper()
		h.Close()
		d := open()
		defer d.Close()
		store, err := d.Records(h.ID())
		if err == nil {
			err = store.Load(func([]byte) error { return nil })
		}
		if err == nil {
			err = store.Append(bytes.Repeat([]byte{0xff}, 100)) // an item that is longer than its record
		}
		must.Succeed(t, err)
		store.Close()
	}
	a, b := home(t, open(), room), home(t, open(), room)
	damage(a)
	b.Close()
	tabPage.remember(room.ID(), raft.None)
	if heir := home(t, open(), room); heir.ID() != b.ID() {
		t.Errorf("the first tab is %v, not %v", heir.ID(), b.ID())
	}
	if next := home(t, open(), room); next.ID() == a.ID() || next.ID() == b.ID() {
		t.Errorf("the next tab is %v", next.ID())
	}

	room = client.RandomRoom()
	damage(home(t, open(), room))
	if _, err := tabPage.openStore(open(), room); view.CauseOf(err) != view.CauseDamaged {
		t.Errorf("the only server is damaged: %v", err)
	}
}

// Saves must complete synchronously. Otherwise a follower applies entries before it acknowledges them, which slows
// every commit. Go's scheduler sometimes resumes a goroutine that has just yielded, so a few saves may be late.
func TestSaveCompletesBeforeItReturns(t *testing.T) {
	log, err := wal.Open(&memoryRecords{})
	must.Succeed(t, err)
	defer log.Close()
	storage, prompt := syncStorage{&incarnationLog{Log: log}}, 0
	for term := range uint64(100) {
		saved := make(chan error, 1)
		storage.Save(&raft.Save{HardState: raft.HardState{Term: term + 1}}, func(err error) { saved <- err })
		prompt += len(saved)
		must.Succeed(t, <-saved)
	}
	if prompt < 90 {
		t.Errorf("%d of 100 saves were complete when Save returned", prompt)
	}
}
