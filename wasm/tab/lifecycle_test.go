//go:build !js

package tab

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/testkit/must"
	"tabraft/signaling"
	"tabraft/wasm/internal/mesh/meshtest"
	"tabraft/wasm/tab/view"
)

// When the leader leaves, commands during the election are answered, and no acknowledged data is
// lost.
func TestLeaderLeaves(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		leader := w.awaitLeader(servers...)
		left := without(servers, leader)
		for i := range 20 {
			servers[i%3].must(put(fmt.Sprintf("key%02d", i), "kept"))
		}
		before := left[0].State().Term
		leader.Leave()
		replies := []<-chan reply{left[0].submit(put("during", "0")), left[1].submit(put("during it", "1"))}
		for _, ch := range replies {
			if r := w.awaitReply(ch); r.err != nil {
				t.Errorf("a command during the election: %v", r.err)
			}
		}
		next := w.awaitLeader(left...)
		if term := next.State().Term; term <= before {
			t.Errorf("the next leader has term %d after %d", term, before)
		}
		w.awaitSame(left...)
		if n := len(next.Map().Entries()); n != 22 {
			t.Errorf("%d keys of 22: %v", n, next.Map().Entries())
		}
		w.await("the old leader is missed", func() bool { return next.State().Quorum.Alive < 3 })
		state := next.State()
		if (state.Quorum != view.Quorum{Alive: 2, Needed: 2, Voters: 3}) || state.Problem != "" && state.Problem != w.problem {
			t.Errorf("quorum %+v, problem %q", state.Quorum, state.Reason)
		}
	})
}

func TestCrashAndRestart(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		servers[0].must(put("before", "1"))
		s := without(servers, w.awaitLeader(servers...))[0]
		w.awaitSame(servers...)
		term := s.State().Term
		s.Crash()

		state := s.State()
		if state.Role != "stopped" || state.Problem != "crashed" || !strings.Contains(state.Reason, "Restart it") ||
			state.Leader != raft.None || state.Term < term || len(state.Members) != 3 || state.Timer.Kind != "none" || state.Signaling != "offline" {
			t.Errorf("state after the crash: %+v", state)
		}
		for _, m := range state.Members {
			if m.Reachable || m.Self && m.Role != "stopped" {
				t.Errorf("after the crash: %+v", m)
			}
		}
		if len(s.Map().Entries()) != 0 || len(s.Log(1, 100)) != 0 {
			t.Error("the crash did not lose the memory")
		}
		r := w.awaitReply(s.submit(put("k", "v")))
		if r.err == nil || r.err.Code != CodeStopped || !strings.Contains(r.err.Message, "crashed on purpose") {
			t.Errorf("a command to a crashed server: %+v", r.err)
		}
		if err := s.Remove(t.Context(), servers[1].id); err == nil || !strings.Contains(err.Error(), "is stopped: ") {
			t.Errorf("remove by a crashed server: %v", err)
		}
		// These calls have no effect, because the server is not running.
		s.Crash()
		s.Faults().Set(servers[1].id, node.Fault{Block: true})
		s.Faults().Isolate(true)
		s.Retry()
		if f := s.Faults().Get(servers[1].id); f != (node.Fault{}) {
			t.Errorf("fault %+v", f)
		}

		without(servers, s)[0].must(put("meanwhile", "2"))
		must.Succeed(t, s.Restart())
		if err := s.Restart(); err == nil || !strings.Contains(err.Error(), "already running") {
			t.Errorf("restart of a running server: %v", err)
		}
		w.awaitVoters(servers...)
		w.awaitSame(servers...)
		if n := len(s.Map().Entries()); n != 2 {
			t.Errorf("entries %v", s.Map().Entries())
		}
		s.must(put("after", "3"))
	})
}

// Acknowledged data survives a crash of all servers.
func TestAllCrashAndRestart(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		for i, s := range servers {
			s.must(put(fmt.Sprint(i), "kept"))
		}
		for _, s := range servers {
			s.Crash()
		}
		for _, s := range servers {
			must.Succeed(t, s.Restart())
		}
		w.awaitVoters(servers...)
		servers[2].must(put("3", "new"))
		w.awaitSame(servers...)
		if n := len(servers[1].Map().Entries()); n != 4 {
			t.Errorf("entries %v", servers[1].Map().Entries())
		}
	})
}

// A server repeatedly crashes and restarts while another goroutine calls it.
func TestManyRestartsDuringCalls(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		servers := w.tabs(2, "broadcast")
		s := servers[1]
		stop := make(chan struct{})
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			for {
				select {
				case <-stop:
					return
				default:
					s.State()
					s.Map().Entries()
					s.Log(1, 10)
					<-s.submit(put("k", "v"))
					time.Sleep(time.Millisecond) // virtual time passes only while all goroutines wait
				}
			}
		}()
		for range 10 {
			time.Sleep(time.Millisecond) // the other goroutine wakes up at the same instant
			s.Crash()
			must.Succeed(t, s.Restart())
		}
		w.awaitVoters(servers...)
		close(stop)
		<-ended
		s.must(put("k", "w"))
		w.awaitSame(servers...)
	})
}

// Leave stops a server immediately and permanently.
func TestLeave(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		s := servers[1]
		r, _ := s.current()
		s.Leave()
		if r.mesh.Send(servers[0].id, []byte("x")) {
			t.Error("the mesh still sends")
		}
		s.Leave()
		s.Crash()
		if state := s.State(); state.Problem != "left" || state.Role != "stopped" {
			t.Errorf("%+v", state)
		}
		if err := s.Restart(); !errors.Is(err, ErrLeft) {
			t.Errorf("restart: %v", err)
		}
		// The others notice the closed connection long before a silent server would time out.
		told := func(e view.Event) bool {
			p, ok := e.Data.(view.PeerEvent)
			return ok && p.Peer == s.id && !p.Up && strings.Contains(p.Reason, "clos")
		}
		w.await("the others see that it has left", func() bool {
			return !slices.ContainsFunc(without(servers, s), func(other *testServer) bool {
				return other.State().Quorum.Alive != 2 || !other.hasEvent(told)
			})
		})
		if n := s.count(func(e view.Event) bool {
			return e == view.Event{Kind: "role", Data: view.RoleEvent{Role: "stopped", Term: s.State().Term}}
		}); n != 1 {
			t.Errorf("it reported %d times that it stopped", n)
		}
	})
}

// A crashed server cannot be restarted after its tab was closed.
func TestLeaveAfterCrash(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		s := w.startFirst()
		s.Crash()
		s.Leave()
		if err := s.Restart(); !errors.Is(err, ErrLeft) {
			t.Errorf("restart: %v", err)
		}
		if state := s.State(); state.Problem != "left" {
			t.Errorf("%+v", state)
		}
	})
}

// A tab that is closed while its server starts leaves no server behind.
func TestLeaveWhileStarting(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		home := w.creatorHome()
		s := w.start(signaling.KindTab, home)
		s.Crash()
		home.beginGate = make(chan struct{})
		restarted := make(chan error)
		go func() { restarted <- s.Restart() }()
		home.beginGate <- struct{}{} // the server is now waiting for its storage
		s.Leave()
		s.Crash()
		home.beginGate <- struct{}{}
		if err := <-restarted; !errors.Is(err, ErrLeft) {
			t.Errorf("restart: %v", err)
		}
		if state := s.State(); state.Problem != "left" || state.Role != "stopped" {
			t.Errorf("%+v", state)
		}
	})
}

func TestStorageFails(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		s := w.awaitLeader(servers...)
		left := without(servers, s)
		s.must(put("before", "1"))
		full := errors.New("the disk is full")
		s.home.storage.Fail(full)
		s.submit(put("k", "v"))
		w.await("the server stops", func() bool { return s.State().Role == "stopped" })
		state := s.State()
		if state.Problem != "storage" || !strings.Contains(state.Reason, full.Error()) || !strings.Contains(state.Reason, "Reload the tab") ||
			state.Storage.Error == nil || !strings.Contains(*state.Storage.Error, full.Error()) {
			t.Errorf("%+v", state)
		}
		w.awaitLeader(left...)
		if a := left[0].must(get("before")); a.Value == nil {
			t.Error("acknowledged data is lost")
		}
		if err := s.Restart(); !errors.Is(err, full) {
			t.Errorf("restart with the disk still full: %v", err)
		}
		if state := s.State(); state.Problem != "storage" {
			t.Errorf("%+v", state)
		}
		s.home.storage.Fail(nil)
		must.Succeed(t, s.Restart())
		w.awaitVoters(servers...)
	})
}

// A server whose disk was full resumes automatically when there is space.
func TestFullDisk(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		s := servers[1]
		full := causeError(view.CauseFull)
		s.home.storage.Fail(full)
		servers[0].must(put("k", "v"))
		w.await("the server stops", func() bool { return s.State().Role == "stopped" })
		s.home.failBegin(full)
		for range 100 {
			time.Sleep(retryPause / 10)
			if state := s.State(); state.Problem != "storage" || !strings.Contains(state.Reason, "resumes automatically") {
				t.Fatalf("%s: %s", state.Problem, state.Reason)
			}
		}
		s.home.storage.Fail(nil)
		s.home.failBegin(nil)
		w.awaitVoters(servers...)
		w.awaitSame(servers...)
	})
}

// A failure of the storage between two saves stops the server, too.
func TestStorageFailsBetweenSaves(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		s := w.startFirst()
		gone := errors.New("the browser closed the database")
		s.home.failStorage(gone)
		w.await("the server stops", func() bool { return s.State().Role == "stopped" })
		if state := s.State(); state.Problem != "storage" || !strings.Contains(state.Reason, gone.Error()) {
			t.Errorf("%+v", state)
		}
		old := s.home.failed
		must.Succeed(t, s.Restart())
		old(gone) // reports a failure to the previous, stopped incarnation
		s.must(put("k", "v"))
		if state := s.State(); state.Problem != "" {
			t.Errorf("%+v", state)
		}
	})
}

func TestExtraEndsWhenItsStorageFails(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		s := w.startFirst()
		s.SetHost(s.id + 1)
		aborted := errors.New("the browser aborted a write")
		s.home.failStorage(aborted)
		w.await("the server stops", func() bool { return s.State().Role == "stopped" })
		if err := s.Restart(); !errors.Is(err, aborted) || s.home.archived {
			t.Errorf("a restart returns %v, and the storage is archived: %t", err, s.home.archived)
		}
	})
}

// If another tab takes over this tab's server, this tab automatically rejoins as a new server, and does not archive the
// old server's storage.
func TestTakenServerRejoins(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		s := w.startFirst()
		s.home.failStorage(causeError(view.CauseTaken))
		w.await("a new server should take its place", func() bool { return s.rejoins.Load() == 1 })
		if state := s.State(); state.Role != "stopped" || state.Storage.Cause != view.CauseTaken || s.home.archived ||
			s.Restart() == nil {
			t.Errorf("%+v", state)
		}
	})
}

// A failure of the storage during the start stops the server.
func TestStorageFailsDuringStart(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		s := w.startFirst()
		s.Crash()
		s.home.failsOnOpen = errors.New("the browser closed the database")
		s.home.beginGate = make(chan struct{})
		go func() {
			s.home.beginGate <- struct{}{}
			time.Sleep(time.Millisecond) // the failure must be reported before an incarnation exists
			s.home.beginGate <- struct{}{}
		}()
		s.Restart()
		w.await("the server stops", func() bool { return s.State().Problem == "storage" })
	})
}

func TestStorageRefusesToOpen(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		s := w.startFirst()
		s.Crash()
		taken := errors.New("another tab took this server over")
		s.home.failBegin(taken)
		if err := s.Restart(); !errors.Is(err, taken) {
			t.Errorf("restart: %v", err)
		}
		if state := s.State(); state.Problem != "storage" || !strings.Contains(state.Reason, taken.Error()) {
			t.Errorf("%+v", state)
		}
		if !s.hasEvent(func(e view.Event) bool {
			return e == view.Event{Kind: "storage", Data: view.ErrorEvent{Message: taken.Error()}}
		}) {
			t.Error("there was no event for the failure")
		}
		s.home.failBegin(nil)
		if err := s.Restart(); err != nil {
			t.Error(err)
		}
	})
}

// Remove returns when its context is cancelled.
func TestRemoveIsCancelled(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		s := w.awaitLeader(servers...)
		s.Faults().Isolate(true)
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if err := s.Remove(ctx, without(servers, s)[0].id); !errors.Is(err, context.Canceled) {
			t.Errorf("%v", err)
		}
	})
}

// A server needs no Observer. Its connections may open before NewServer returns.
func TestServerWithoutObserver(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		creator := w.startFirst()
		s := &testServer{world: w, home: w.newHome()}
		cfg := creator.cfg
		cfg.Store, cfg.Observer = s.home, nil
		var err error
		if s.Server, err = NewServer(cfg); err != nil {
			t.Fatal(err)
		}
		w.mu.Lock()
		w.servers = append(w.servers, s)
		w.mu.Unlock()
		w.await("it is admitted", func() bool { return creator.State().Quorum.Voters == 2 })
	})
}

// Crashes, restarts and storage failures may come in any order. A server always either runs exactly one incarnation or
// reports why it is stopped. It restarts automatically if the cause is temporary, but never after a permanent stop.
func TestLifecycleEventsInAnyOrder(t *testing.T) {
	for seed := range uint64(60) {
		synctest.Test(t, func(t *testing.T) {
			w := newVirtualWorld(t)
			w.network.StopSignaling()
			w.browser = meshtest.NewBrowser()
			s, home, random := w.startFirst(), (*memoryHome)(nil), rand.New(rand.NewPCG(seed, 0))
			home = s.home
			events := []func(){
				s.Crash,
				func() { go s.Restart() },
				func() { home.failBegin(errBusy) },
				func() { home.failBegin(errors.New("broken")) },
				func() { home.failBegin(nil) },
				func() { home.failStorage(errors.New("closed")) },
				func() { home.failStorage(errBusy) },
				func() { home.delay(time.Duration(random.IntN(6)) * time.Second) },
			}
			final := []func(){
				s.Leave,
				func() { s.end(s.number, node.ErrRemovedAway) },
				func() { home.failStorage(causeError(view.CauseTaken)) },
			}
			check := func() {
				t.Helper()
				synctest.Wait()
				state, open := s.State(), int(home.open.Load())
				if running := state.Role != "stopped"; open > 1 || running && open != 1 || !running && state.Problem == "" {
					t.Fatalf("seed %d: %d runs are open, and it is %s: %s", seed, open, state.Role, state.Reason)
				}
			}
			for range 40 {
				next := random.IntN(len(events))
				events[next]()
				time.Sleep(time.Duration(random.IntN(3000)) * time.Millisecond)
				check()
				if next == 0 && s.State().Role != "stopped" {
					t.Fatalf("seed %d: it is %s after a crash", seed, s.State().Role)
				}
			}
			home.failBegin(nil)
			waits := classify(s.Err()).event == pause
			time.Sleep(10 * retryPause)
			check()
			if waits && s.Err() != nil {
				t.Errorf("seed %d: it does not come back: %v", seed, s.Err())
			}
			s.Restart()
			final[random.IntN(len(final))]()
			time.Sleep(10 * retryPause)
			s.Crash()
			check()
			if s.Restart() == nil || s.State().Problem == "crashed" || s.State().Role != "stopped" {
				t.Errorf("seed %d: it comes back after its end: %v", seed, s.Err())
			}
		})
	}
}

// Both tabs close just after a write, and only one is reopened.
func TestReopenedTabHasItsLastWriteWithoutALeader(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		storages, tabs := roomOf(t, w, 2)
		for _, s := range tabs {
			s.SetSettings(view.Settings{}) // a handover would start an election, which saves the commit index
		}
		fill(tabs[0], "key", 1)
		w.awaitSame(tabs...)
		for _, s := range tabs {
			s.Leave()
		}
		time.Sleep(time.Minute)
		tabs[1].close()
		reopened := storages[1].open()
		w.await("the stored data", reopened.HasState)
		if !reopened.has("key", 1) {
			t.Error("the write is missing")
		}
	})
}
