//go:build !js

package tab

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"tabraft/raft/kv"
	"tabraft/raft/testkit/must"
)

// A former leader's reply arrives after the client's server has restarted. It must not be mistaken for the reply to
// another command.
func TestLateReplyAfterARestart(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		old := w.awaitLeader(servers...)
		rest := without(servers, old)
		s, other := rest[0], rest[1]
		s.must(put("k", "v"))
		stall := func(stalled bool) {
			s.home.storage.Stall(stalled)
			other.home.storage.Stall(stalled)
		}
		stall(true)
		last := old.State().LastIndex
		s.submit(kv.Command{Op: kv.Delete, Key: "k"})
		w.await("the others have the command", func() bool {
			return old.State().LastIndex > last && s.State().LastIndex > last && other.State().LastIndex > last
		})
		old.Faults().Isolate(true)
		stall(false)
		w.awaitLeader(rest...)
		w.await("it is committed", func() bool { _, found := s.Map().Get("k"); return !found })
		s.Crash()
		must.Succeed(t, s.Restart())
		w.awaitLeader(rest...)
		s.must(put("a", "1"))
		stall(true)
		reply := s.submit(kv.Command{Op: kv.CAS, Key: "a", Old: "something else", Value: "2"})
		time.Sleep(100 * time.Millisecond)
		old.Faults().Isolate(false)
		time.Sleep(time.Second)
		stall(false)
		if r := w.awaitReply(reply); r.err == nil || r.err.Code != CodeMismatch {
			t.Errorf("a cas that must fail: %+v, %v", r.Result, r.err)
		}
	})
}

// A follower's client submits more writes and deletes at once than the link to the leader can carry. Each is executed
// exactly once, and none times out.
func TestManyLargeCommandsOfAFollower(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		leader := w.awaitLeader(servers...)
		s := without(servers, leader)[0]
		s.must(put("k", "v"))
		before, began := leader.State().LastIndex, time.Now()
		const n = 60
		for _, command := range []func(key string) kv.Command{
			func(key string) kv.Command { return put(key, strings.Repeat("x", 60_000)) },
			func(key string) kv.Command { return kv.Command{Op: kv.Delete, Key: key} }, // the reply has the old value
		} {
			var replies []<-chan reply
			for i := range n {
				replies = append(replies, s.submit(command(fmt.Sprint("key", i))))
			}
			for i, r := range replies {
				if r := w.awaitReply(r); r.err != nil {
					t.Errorf("command %d: %v", i, r.err)
				}
			}
		}
		if entries, took := leader.State().LastIndex-before, time.Since(began); entries != 2*n || took > 2*time.Second {
			t.Errorf("%d commands took %d entries and %v", 2*n, entries, took)
		}
	})
}
