//go:build !js

package tab

import (
	"errors"
	"testing"
	"time"

	"tabraft/raft/util/must"
	"tabraft/signaling"
	"tabraft/wasm/tab/view"
)

// waits reports whether the server is stopped because the storage does not answer.
func (s *testServer) waits() bool {
	state := s.State()
	return state.Role == "stopped" && state.Problem == "storage" && state.Storage.Cause == view.CauseBusy
}

// During a restart, the storage is blocked by another tab that was suspended while using it. The server reports this,
// retries, and starts once the storage responds.
func TestBusyStorageIsRetried(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		s := w.start(signaling.KindTab, w.creatorHome())
		s.Crash()
		s.home.refuse(errBusy)
		if err := s.Restart(); !errors.Is(err, errBusy) || !s.waits() {
			t.Errorf("restarted: %v; it is %+v", err, s.State())
		}
		checkWords(t, s.State().Problem, s.State().Reason)
		s.home.slowDown()
		for range 3 {
			s.home.slow <- struct{}{} // it retries
			if !s.waits() {
				t.Errorf("while it tries again it is %+v", s.State())
			}
			s.home.slow <- struct{}{}
		}
		s.home.slow <- struct{}{}
		s.home.refuse(nil)
		s.home.slow <- struct{}{}
		w.awaitLeader(s)
		if n := s.count(func(e view.Event) bool { d, ok := e.Data.(view.ErrorEvent); return ok && d.Message == errBusy.Error() }); n != 1 {
			t.Errorf("it was reported %d times", n)
		}
	})
}

// A server that is crashed while waiting for its storage does not restart automatically, but can be restarted later.
func TestCrashWhileStorageIsBusy(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		s := w.start(signaling.KindTab, w.creatorHome())
		s.Crash()
		s.home.refuse(errBusy)
		s.Restart()
		s.Crash()
		if state := s.State(); state.Problem != "crashed" {
			t.Errorf("%+v", state)
		}
		// This time the crash happens while Begin is blocked.
		s.home.slowDown()
		restarted := make(chan error, 1)
		go func() { restarted <- s.Restart() }()
		s.home.slow <- struct{}{}
		s.Crash()
		if err := s.Restart(); !errors.Is(err, errStarting) {
			t.Errorf("restarted meanwhile: %v", err)
		}
		s.home.slow <- struct{}{}
		if err := <-restarted; !errors.Is(err, ErrCrashed) {
			t.Errorf("restarted: %v", err)
		}
		s.home.refuse(nil)
		select {
		case s.home.slow <- struct{}{}:
			t.Error("it comes back by itself")
		case <-time.After(10 * retryPause):
		}
		close(s.home.slow)
		must.Succeed(t, s.Restart())
		w.awaitLeader(s)
	})
}

// The storage is blocked when a joining server saves its cluster ID. The server restarts and is admitted.
func TestBusyStorageWhileJoining(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		creator := w.start(signaling.KindTab, w.creatorHome())
		home := w.newHome()
		home.deny(errBusy)
		s := w.start(signaling.KindTab, home)
		w.await("it waits for the storage", s.waits)
		home.deny(nil)
		w.awaitVoters(creator, s)
	})
}
