package kv

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

func update(checks []Check, writes ...Write) Command {
	return Command{Op: Update, Batch: &Batch{checks, writes}}
}

func own(owner string, keys ...string) Command {
	c := Command{Op: Update, Owner: owner, Batch: &Batch{}}
	for _, key := range keys {
		c.Batch.Writes = append(c.Batch.Writes, Write{Key: key, Value: "of " + owner, Owned: true})
	}
	return c
}

// mapWithOwners returns a map of version 2 with keys of two owners.
func mapWithOwners(t testing.TB) *world {
	w := populatedMap(t)
	must.Succeed(t, w.m.Upgrade(2))
	s := w.open()
	w.do(s, own("mia", "a", "here/mia"))
	w.do(s, own("tom", "here/tom"))
	return w
}

func TestUpdateWritesAllOrNothing(t *testing.T) {
	w := newWorld(t)
	w.m.Upgrade(2)
	s := w.open()
	w.do(s, Command{Op: Put, Key: "from", Value: "10"})
	move := update([]Check{{Key: "from", Value: "10"}, {Key: "to", Absent: true}}, Write{Key: "from", Delete: true}, Write{Key: "to", Value: "10"})
	if r := w.do(s, move); r != (Result{}) {
		t.Fatalf("%+v", r)
	}
	want := []Entry{{"to", "10"}}
	if got := w.m.Entries(); !reflect.DeepEqual(got, want) {
		t.Errorf("%v", got)
	}
	if r := w.do(s, move); r != (Result{Code: Mismatch}) {
		t.Errorf("a second time: %+v", r)
	}
	sum := w.m.bytes
	w.m.bytes = MaxMap - entryOverhead - 10
	if r := w.do(s, update(nil, Write{Key: "a", Value: "x"}, Write{Key: "b", Value: "x"})); r.Code != Refused {
		t.Errorf("beyond the limit: %+v", r)
	}
	w.m.bytes = sum
	if got := w.m.Entries(); !reflect.DeepEqual(got, want) {
		t.Errorf("after two updates that failed: %v", got)
	}
}

// An End command deletes all keys of one owner, and no others. A key belongs to whoever wrote it last.
func TestEndDeletesTheKeysOfAnOwner(t *testing.T) {
	w := mapWithOwners(t)
	s := w.open()
	w.do(s, own("mia", "taken", "written"))
	w.do(s, own("tom", "taken"))
	w.do(s, Command{Op: Put, Key: "written", Value: "stays"})
	before := w.m.bytes
	if r := w.do(s, Command{Op: End, Owner: "mia"}); r != (Result{}) {
		t.Errorf("%+v", r)
	}
	want := []Entry{{"colour", "red"}, {"here/tom", "of tom"}, {"taken", "of tom"}, {"written", "stays"}}
	if got := w.m.Entries(); !reflect.DeepEqual(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
	if ended := 2*entryOverhead + len("a"+"of mia"+"here/mia"+"of mia"); before-w.m.bytes != ended {
		t.Errorf("%d bytes became free, want %d", before-w.m.bytes, ended)
	}
	if got := w.m.Owned("here/"); len(got) != 1 || got[0].Owner != "tom" || got[0].Since == 0 {
		t.Errorf("%v", got)
	}
}

func TestOwnersAreInSnapshots(t *testing.T) {
	w := mapWithOwners(t)
	again := NewMap()
	must.Succeed(t, again.Restore(w.m.Snapshot()))
	if again.Version() != 2 || again.Sum() != w.m.Sum() || !reflect.DeepEqual(again.Owned(""), w.m.Owned("")) || len(again.Owned("")) != 3 {
		t.Errorf("%v, want %v", again.Owned(""), w.m.Owned(""))
	}
	if again.Upgrade(Version+1) == nil {
		t.Error("it takes commands of a later version")
	}
}

// Before the upgrade, a map handles new commands exactly as released versions handle unreadable ones, so old and new
// servers do not diverge.
func TestNewCommandsAreRefusedBeforeTheUpgrade(t *testing.T) {
	w := newWorld(t)
	s := w.open()
	w.do(s, Command{Op: Put, Key: "k", Value: "v"})
	before := w.m.Snapshot()
	if before[0] != 1 {
		t.Errorf("old servers cannot read its snapshot of version %d", before[0])
	}
	for _, c := range []Command{own("mia", "k"), {Op: End, Owner: "mia"}} {
		s.Stamp(&c)
		if r := w.apply(c); r != (Result{Code: Refused, Value: "the command cannot be read"}) {
			t.Errorf("%+v", r)
		}
	}
	if !bytes.Equal(w.m.Snapshot(), before) {
		t.Error("the map changed")
	}
}

// Clients lock, unlock and leave in random order. The first key in the queue holds the lock. Fencing tokens increase,
// and a write that checks a client's lock key succeeds only while that key is in the queue.
func TestLockHasOneHolder(t *testing.T) {
	tier.Once(t)
	for seed := range uint64(100) {
		rng := rand.New(rand.NewPCG(seed, 3))
		w := newWorld(t)
		w.m.Upgrade(2)
		s := w.open()
		keys, highest, tickets := map[string]string{}, uint64(0), 0 // keys maps each client to its lock key
		for range 200 {
			name := fmt.Sprint(rng.IntN(5))
			switch key, waits := keys[name]; {
			case !waits:
				tickets++
				keys[name] = LockKey("l", fmt.Sprint(name, tickets))
				w.do(s, own(name, keys[name]))
			case rng.IntN(2) == 0:
				w.do(s, Command{Op: Delete, Key: key})
				delete(keys, name)
			default:
				w.do(s, Command{Op: End, Owner: name}) // the client does not know yet that its keys are gone
			}
			queue := w.m.LockQueue("l")
			if len(queue) == 0 {
				continue
			}
			if queue[0].Since < highest {
				t.Fatalf("seed %d: a holder with the number %d after %d", seed, queue[0].Since, highest)
			}
			highest = queue[0].Since
			for name, key := range keys {
				r := w.do(s, update([]Check{{Key: key, Value: "of " + name}}, Write{Key: "x", Value: name}))
				if waiting := strings.Contains(fmt.Sprint(queue), key); (r.Code == OK) != waiting {
					t.Fatalf("seed %d: %s writes: %v, in the queue: %v", seed, name, r.Code, waiting)
				}
			}
		}
	}
}

func TestLimitOfALockNameIsTheOneThatItsErrorStates(t *testing.T) {
	name := strings.Repeat("x", MaxLockName)
	must.Succeed(t, CheckLock(name))
	if err := CheckLock(name + "x"); err == nil || !strings.Contains(err.Error(), fmt.Sprint("at most ", len(name))) {
		t.Errorf("one more byte: %v", err)
	}
}
