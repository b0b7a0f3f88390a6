//go:build !js

package tab

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"tabraft/raft/kv"
	"tabraft/wasm/tab/view"
)

// While a page that lacks a command is connected, that command fails, and all others work. Once the page has left, all
// commands work, and such pages are no longer admitted.
func TestNewCommandWaitsForPagesThatLackIt(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		creator, second := w.startFirst(), w.join()
		w.changeDigest = func(d *digest) { d.Version-- }
		old := w.join()
		w.awaitVoters(creator, second, old)
		action := kv.Command{Op: kv.Append, Key: "log", Value: "a"}
		r := w.awaitReply(second.submit(action))
		if r.err == nil || r.err.Code != CodeOutdated || !strings.Contains(r.err.Message, view.Name(old.id)) {
			t.Errorf("%+v", r)
		}
		old.must(put("a", "1"))
		second.must(kv.Command{Op: kv.CAS, Key: "a", Old: "1", Value: "2"})
		old.Leave()
		if n := second.must(action).Value; n == nil || *n != "1" {
			t.Errorf("the first value that is appended has the number %v", n)
		}

		late := w.join()
		time.Sleep(10 * time.Second)
		if s := late.State(); s.Role != view.RoleJoining || len(creator.State().Members) > 3 {
			t.Errorf("the old page is %s", s.Role)
		}
		if refused := creator.State().Refused + second.State().Refused; refused == "" {
			t.Error("nobody says why it is not admitted")
		}
	})
}

// The write of "a" fits only because the same transaction deletes "z".
func TestTransactionOnAFullStoreLosesNoWrite(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		s, large := w.startFirst(), strings.Repeat("v", kv.MaxValue)
		s.must(kv.Command{Op: kv.Put, Key: "z", Value: large})
		for n := 0; w.awaitReply(s.submit(kv.Command{Op: kv.Put, Key: fmt.Sprint(n), Value: large})).err == nil; {
			n++
		}
		if n := s.Map().Len(); n < kv.MaxMap/kv.MaxValue-2 {
			t.Fatalf("the store is not full: it has %d keys", n)
		}
		s.must(kv.Command{Op: kv.Update, Batch: kv.NewBatch(nil, map[string]*string{"a": &large, "z": nil}, false)})
		if value, _ := s.Map().Get("a"); value != large {
			t.Error("the write was acknowledged, but is lost")
		}
	})
}
