package disk

import (
	"runtime"
	"syscall/js"
	"testing"

	"tabraft/raft"
	"tabraft/raft/node/wal"
	"tabraft/wasm/internal/browser"
)

// inIndexedDB returns the storage of two tabs. It skips the test if their records are in files.
func inIndexedDB(t *testing.T) (first, second *Disk) {
	where := name(t)
	if first, second = opened(t, where), opened(t, where); first.claims == nil {
		t.Skip("the browser locks files itself")
	}
	return first, second
}

// mute keeps a tab from hearing the others, as if it were suspended.
func mute(d *Disk) { d.claims.channel.Set("onmessage", js.Null()) }

// onCall calls f before each call of a JavaScript method, until the test ends.
func onCall(t *testing.T, object js.Value, method string, f func()) {
	original, before := object.Get(method), browser.Func(func(js.Value) { f() })
	wrap := js.Global().Call("Function", "original", "before",
		"return function (...args) { before(); return original.apply(this, args); }")
	object.Set(method, wrap.Invoke(original, before))
	t.Cleanup(func() {
		object.Set(method, original)
		before.Release()
	})
}

func TestSlowTabKeepsItsServer(t *testing.T) {
	slow, d := inIndexedDB(t)
	take(t, slow, id)
	mute(slow)
	polls := 0
	onCall(t, webLocks(), "query", func() {
		if polls++; polls == 2*maxPolls {
			slow.claims.post("runs " + id.String())
		}
	})
	if got := choose(t, d); got != raft.None {
		t.Errorf("a new tab has taken %v", got)
	}
}

func TestSuspendedTabDoesNotKeepItsServer(t *testing.T) {
	suspended, d := inIndexedDB(t)
	take(t, suspended, id)
	mute(suspended)
	if got := choose(t, d); got != id {
		t.Errorf("a new tab got %v", got)
	}
}

func TestRoomOfASuspendedTabIsNotDeleted(t *testing.T) {
	suspended, d := inIndexedDB(t)
	take(t, suspended, id)
	mute(suspended)
	want(t, d.DeleteRoom("r"), ErrTaken)
}

// A tab without a lock, as of an older version, counts as closed at once, although it would have answered. The log
// fences it off, and keeps all that it has acknowledged.
func TestTabWithoutALockLosesNoSavedData(t *testing.T) {
	older, d := inIndexedDB(t)
	store := take(t, older, id)
	l := log(t, store)
	ok(t, save(l, entry(1, "acknowledged")))
	store.(*records).unlock()
	for isAnyLocked([]Server{{ID: id}}) { // the browser releases the lock asynchronously
	}
	want(t, d.DeleteRoom("r"), ErrTaken)

	if free := d.claims.unclaimed([]Server{{ID: id}}); len(free) != 1 {
		t.Fatal("the new tab has waited for an answer")
	}
	mute(older)
	stored, err := log(t, take(t, d, id)).Load()
	if err != nil || len(stored.Entries) != 1 {
		t.Errorf("the new tab has %+v, %v", stored, err)
	}
	want(t, save(l, entry(2, "late")), ErrTaken)
}

func TestCheckOwnerTellsOwnRecordsFromAnotherTabs(t *testing.T) {
	record := append(make([]byte, wal.RecordHeader), 'x')
	for name, goOn := range map[string]func(wal.Store) error{
		"takeover": func(wal.Store) error { return nil },
		"append":   func(heir wal.Store) error { return heir.Append(record) },
		"replace":  func(heir wal.Store) error { return heir.Replace(record) },
	} {
		t.Run(name, func(t *testing.T) {
			first, second := inIndexedDB(t)
			load := func(d *Disk) *records {
				store := take(t, d, id)
				ok(t, store.Load(func([]byte) error { return nil }))
				return store.(*records)
			}
			old := load(first)
			checkDuring := func(write func([]byte) error) error {
				wrote := make(chan error, 1)
				go func() { wrote <- write(record) }()
				for old.written == nil && len(wrote) == 0 {
					runtime.Gosched()
				}
				defer func() { <-wrote }()
				return old.CheckOwner()
			}
			ok(t, old.CheckOwner())
			ok(t, checkDuring(old.Append))
			ok(t, checkDuring(old.Replace))

			mute(first)
			heir := load(second)
			ok(t, goOn(heir))
			want(t, old.CheckOwner(), ErrTaken)
			want(t, checkDuring(old.Append), ErrTaken)
			ok(t, heir.CheckOwner())
		})
	}
}
