//go:build !js

package tab

import (
	"fmt"
	"strings"
	"testing"

	"tabraft/raft/kv"
	"tabraft/wasm/tab/view"
)

// While a version 2 page is connected, ephemeral keys work, but Append fails because it needs a later version.
func TestRoomIsUpgradedOnlyAsFarAsACommandNeeds(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		creator, second := w.startFirst(), w.join()
		w.version = 2
		old := w.join()
		w.awaitVoters(creator, second, old)
		second.must(putEphemeral("here", "yes"))
		if v := second.Map().Version(); v != 2 {
			t.Errorf("an Update has upgraded the room to version %d", v)
		}
		action := kv.Command{Op: kv.Append, Key: "log", Value: "a"}
		r := w.awaitReply(second.submit(action))
		if r.err == nil || r.err.Code != CodeOutdated || !strings.Contains(r.err.Message, view.Name(old.id)) {
			t.Errorf("%+v", r)
		}
		old.must(putEphemeral("old", "yes"))
		old.Leave()
		if n := second.must(action).Value; n == nil || *n != "1" {
			t.Errorf("the first value that is appended has the number %v", n)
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
