//go:build !js

package tab

import (
	"errors"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/signaling"
	"tabraft/wasm/tab/view"
)

// isWaitingForStorage reports whether the server is stopped because the storage does not answer.
func (s *testServer) isWaitingForStorage() bool {
	state := s.State()
	return state.Role == "stopped" && state.Problem == "storage" && state.Storage.Cause == view.CauseBusy
}

// During a restart, the storage is blocked by another tab that was suspended while using it. The server reports this,
// retries, and starts once the storage responds.
func TestBusyStorageIsRetried(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		s := w.start(signaling.KindTab, w.creatorHome())
		s.Crash()
		s.home.failBegin(errBusy)
		if err := s.Restart(); !errors.Is(err, errBusy) || !s.isWaitingForStorage() {
			t.Errorf("restarted: %v; it is %+v", err, s.State())
		}
		checkDisplayable(t, s.State().Problem, s.State().Reason)
		s.home.blockBegin()
		for range 3 {
			s.home.beginGate <- struct{}{} // the server retries
			if !s.isWaitingForStorage() {
				t.Errorf("while it tries again it is %+v", s.State())
			}
			s.home.beginGate <- struct{}{}
		}
		s.home.beginGate <- struct{}{}
		s.home.failBegin(nil)
		s.home.beginGate <- struct{}{}
		w.awaitLeader(s)
		if n := s.count(func(e view.Event) bool { d, ok := e.Data.(view.ErrorEvent); return ok && d.Message == errBusy.Error() }); n != 1 {
			t.Errorf("it was reported %d times", n)
		}
	})
}

// If Crash is called while a server waits for its storage, the server stops retrying. A later Restart still works.
func TestCrashWhileStorageIsBusy(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		s := w.start(signaling.KindTab, w.creatorHome())
		s.Crash()
		s.home.failBegin(errBusy)
		s.Restart()
		s.Crash()
		if state := s.State(); state.Problem != "crashed" {
			t.Errorf("%+v", state)
		}
		// This time the crash happens while Begin is blocked.
		s.home.blockBegin()
		restarted := make(chan error, 1)
		go func() { restarted <- s.Restart() }()
		s.home.beginGate <- struct{}{}
		s.Crash()
		if err := s.Restart(); !errors.Is(err, errStarting) {
			t.Errorf("restarted meanwhile: %v", err)
		}
		s.home.beginGate <- struct{}{}
		if err := <-restarted; !errors.Is(err, ErrCrashed) {
			t.Errorf("restarted: %v", err)
		}
		s.home.failBegin(nil)
		select {
		case s.home.beginGate <- struct{}{}:
			t.Error("it comes back by itself")
		case <-time.After(10 * retryPause):
		}
		close(s.home.beginGate)
		must.Succeed(t, s.Restart())
		w.awaitLeader(s)
	})
}

// The storage is blocked when a joining server saves its cluster ID. The server restarts and is admitted.
func TestBusyStorageWhileJoining(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		creator := w.start(signaling.KindTab, w.creatorHome())
		home := w.newHome()
		home.failWrites(errBusy)
		s := w.start(signaling.KindTab, home)
		w.await("it waits for the storage", s.isWaitingForStorage)
		home.failWrites(nil)
		w.awaitVoters(creator, s)
	})
}
