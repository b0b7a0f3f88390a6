//go:build !js

package tab

import (
	"bytes"
	"fmt"
	"sync"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/testkit/must"
	"tabraft/signaling"
	"tabraft/wasm/tab/view"
)

// secret is in every value that writePast leaves in the past.
const secret = "secret"

// writePast gives each server a session whose last result is a value that no longer exists.
func writePast(servers ...*testServer) {
	for i, s := range servers {
		s.must(put("kept", "for everybody"))
		s.must(put("draft", "an overwritten "+secret))
		s.must(put("note", "a deleted "+secret))
		s.must(putEphemeral("cursor", "an ephemeral "+secret))
		mismatch := s.submit(kv.Command{Op: kv.CAS, Key: "draft", Old: "a guessed " + secret, Value: "x"})
		s.submit(put("draft", fmt.Sprint("final ", i)))
		s.submit(kv.Command{Op: kv.Delete, Key: "cursor"})
		s.must(kv.Command{Op: kv.Delete, Key: "note"})
		s.world.awaitReply(mismatch)
	}
}

// recordSaves returns a function that returns all that the servers which start from now on have stored.
func (w *world) recordSaves() func() []byte {
	var mu sync.Mutex
	var stored []byte
	w.onSave = func(_ raft.ID, save *raft.Save) {
		mu.Lock()
		defer mu.Unlock()
		if save.Snapshot != nil {
			stored = append(stored, save.Snapshot.Data...)
		}
		for _, e := range save.Entries {
			stored = append(stored, e.Data...)
		}
	}
	return func() []byte {
		mu.Lock()
		defer mu.Unlock()
		return stored
	}
}

func TestGuestGetsOnlyThePresent(t *testing.T) {
	for name, between := range map[string]func(w *world, members []*testServer){
		"at once": func(*world, []*testServer) {},
		"after a snapshot with the values": func(w *world, members []*testServer) {
			for _, s := range members {
				s.must(put("note", secret))
				inc, _ := s.current()
				_, err := inc.node.Snapshot(w.t.Context())
				must.Succeed(w.t, err)
				s.must(kv.Command{Op: kv.Delete, Key: "note"})
			}
		},
		"after a restart of all members": func(w *world, members []*testServer) {
			for _, s := range members {
				s.Crash()
			}
			for _, s := range members {
				must.Succeed(w.t, s.Restart())
			}
		},
		"some seconds after another guest": func(w *world, members []*testServer) {
			members[0].must(put("note", secret))
			w.join().must(get("note"))
			members[0].must(kv.Command{Op: kv.Delete, Key: "note"})
			time.Sleep(4 * time.Second)
		},
		"while the leader fails": func(w *world, members []*testServer) {
			time.AfterFunc(time.Duration(w.nextRandom()%30)*time.Millisecond, w.awaitLeader(members...).Crash)
		},
	} {
		for _, kind := range []signaling.Kind{signaling.KindTab, signaling.KindNative} {
			t.Run(fmt.Sprint(name, " ", kind), func(t *testing.T) {
				inRoom(t, func(t *testing.T, w *world) {
					members := w.cluster(3)
					time.Sleep(5 * time.Second)
					writePast(members...)
					between(w, members)
					stored := w.recordSaves()
					guest := w.start(kind, w.newHome())
					w.await("the guest has the data", func() bool { return len(guest.Map().Entries()) == 2 })
					if !bytes.Contains(stored(), []byte("for everybody")) || bytes.Contains(stored(), []byte(secret)) {
						t.Errorf("the guest has stored %q", stored())
					}
				})
			})
		}
	}
}

func TestOwnPageSendsItsLogUnlessAnApplicationIsThere(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		w.teaches = true
		first := w.startFirst()
		writePast(first)
		for _, w.teaches = range []bool{true, false, true} {
			stored := w.recordSaves()
			w.join().must(get("kept"))
			if got, want := bytes.Contains(stored(), []byte(secret)), len(w.all()) == 2; got != want {
				t.Errorf("server %d has the past: %t", len(w.all()), got)
			}
		}
	})
}

func TestGuestsWhoJoinTogetherShareASnapshot(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		first := w.startFirst()
		writePast(first)
		var guests []*testServer
		for i := range 10 {
			guests = append(guests, w.join())
			first.must(put("guests", fmt.Sprint(i)))
			time.Sleep(200 * time.Millisecond)
		}
		w.awaitSame(append(guests, first)...)
		if n := first.count(func(e view.Event) bool { return e.Kind == "snapshot" }); n != 1 {
			t.Errorf("the leader has taken %d snapshots", n)
		}
	})
}
