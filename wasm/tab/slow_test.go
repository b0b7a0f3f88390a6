//go:build !js

package tab

import (
	"strings"
	"testing"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/wasm/tab/view"
)

// A server reports unresponsive storage, and resumes when the storage responds again.
func TestSlowStorageIsReported(t *testing.T) {
	for name, n := range map[string]int{"alone": 1, "of three": 3} {
		t.Run(name, func(t *testing.T) {
			virtualWorld(t, func(t *testing.T, w *world) { slowStorage(t, w, n) })
		})
	}
}

func slowStorage(t *testing.T, w *world, n int) {
	servers := w.tabs(n, "broadcast")
	first := w.awaitLeader(servers...)
	slow := func() bool { return first.State().Problem == "slow-storage" }
	first.home.storage.Stall(true)
	answer := first.submit(put("k", "v"))
	w.await("it is reported", slow)
	if s := first.State(); s.Role == "stopped" || !strings.Contains(s.Reason, "storage is not responding") {
		t.Errorf("%s: %s", s.Role, s.Reason)
	}
	told := func(e view.Event) bool {
		said, ok := e.Data.(view.ErrorEvent)
		return ok && e.Kind == "error" && said.Message == node.ErrSlowSave.Error()
	}
	w.await("there is an event for it", func() bool { return first.hasEvent(told) })
	r := w.awaitReply(answer)
	if n == 1 && r.err == nil || n > 1 && r.err != nil {
		t.Errorf("a command meanwhile: %v", r.err)
	}
	if n > 1 {
		w.await("another server leads", func() bool { return servers[1].State().Leader != raft.None && servers[1].State().Leader != first.id })
	}
	first.home.storage.Stall(false)
	w.await("it is well again", func() bool { return !slow() })
	first.must(put("k", "after"))
}

// A newer page upgrades the storage that it shares with an older page. The older page's server keeps running, and tells
// the user to reload.
func TestOutdatedServerKeepsRunning(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		s := w.awaitLeader(w.tabs(1, "broadcast")...)
		s.home.outdated.Store(true)
		if is := s.State(); is.Problem != "outdated" || is.Role != "leader" || !strings.Contains(is.Reason, "Reload the tab") {
			t.Errorf("it is %s, problem %q: %s", is.Role, is.Problem, is.Reason)
		}
		s.must(put("k", "v"))
	})
}
