//go:build !js

package tab

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/testkit/must"
	"tabraft/signaling"
	"tabraft/wasm/internal/mesh"
	"tabraft/wasm/internal/mesh/meshtest"
	"tabraft/wasm/tab/view"
)

// ofThree runs a test in virtual time with three tabs of one browser.
func ofThree(t *testing.T, test func(t *testing.T, w *world, servers []*testServer)) {
	t.Helper()
	virtualWorld(t, func(t *testing.T, w *world) {
		w.teaches = true
		test(t, w, w.tabs(3, "broadcast"))
	})
}

// tabs starts n servers in tabs of one browser and waits until they form a cluster over one transport.
func (w *world) tabs(n int, via string) []*testServer {
	w.t.Helper()
	servers := []*testServer{w.startFirst()}
	for len(servers) < n {
		servers = append(servers, w.join())
	}
	w.awaitVia(via, servers...)
	return servers
}

// awaitVia waits until the servers form a cluster whose links all use the given transport.
func (w *world) awaitVia(via string, servers ...*testServer) (leader *testServer) {
	w.t.Helper()
	leader = w.awaitVoters(servers...)
	w.await("links by "+via, func() bool {
		for _, s := range servers {
			for _, m := range s.State().Members {
				if !m.Self && m.Transport != via {
					return false
				}
			}
		}
		return true
	})
	return leader
}

// Without signaling and a network, the tabs of one browser form a cluster, commit, and replace a
// leader that leaves.
func TestClusterOverBroadcast(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		for i := range 30 {
			servers[i%3].must(put(fmt.Sprintf("key%02d", i), "kept"))
		}
		leader := w.awaitLeader(servers...)
		leader.Leave()
		left := without(servers, leader)
		left[0].must(put("after", "1"))
		next := w.awaitLeader(left...)
		w.awaitSame(left...)
		if n := len(next.Map().Entries()); n != 31 {
			t.Errorf("%d keys of 31", n)
		}
		// A new tab joins, and a crashed one comes back.
		third := w.join()
		w.await("the new tab is admitted", func() bool { return third.State().Role == "follower" })
		next.Crash()
		must.Succeed(t, next.Restart())
		w.awaitLeader(left[0], left[1], third)
		third.must(put("restarted", "1"))
		w.awaitSame(left[0], left[1], third)
	})
}

// A static site has no signaling server. The tabs of one browser still form a cluster immediately, and report no
// problem.
func TestClusterOfAPageWithoutSignaling(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		w.addr, w.problem = "", ""
		hostilePeer := w.join()
		w.await("a single tab reports that it is alone", func() bool { return hostilePeer.State().Problem == "alone" })
		if reason := hostilePeer.State().Reason; !strings.Contains(reason, "one browser only") {
			t.Errorf("the reason is %q", reason)
		}
		hostilePeer.Leave()
		begin := time.Now()
		servers := w.tabs(3, "broadcast")
		if took := time.Since(begin); took >= time.Second {
			t.Errorf("they met after %v, as if a signaling server were awaited", took)
		}
		for _, s := range servers {
			if state := s.State(); state.Signaling != mesh.SignalingNone || state.Reason != "" {
				t.Errorf("signaling %s, reason %q", state.Signaling, state.Reason)
			}
		}
	})
}

// A killed tab cannot close its links. The others notice its silence.
func TestKilledTabOverBroadcast(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		leader := w.awaitLeader(servers...)
		leader.tab.Kill()
		left := without(servers, leader)
		left[0].must(put("after", "1"))
		next := w.awaitLeader(left...)
		w.await("the killed tab is not reachable", func() bool { return next.State().Quorum.Alive == 2 })
	})
}

// Isolate blocks frames over broadcast, too.
func TestIsolateOverBroadcast(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		leader := w.awaitLeader(servers...)
		leader.Faults().Isolate(true)
		left := without(servers, leader)
		next := w.awaitLeader(left...)
		next.must(put("without the old leader", "1"))
		leader.Faults().Isolate(false)
		w.awaitLeader(servers...)
		w.awaitSame(servers...)
	})
}

// When the network comes back, the links move to WebRTC. No peer goes down.
func TestMoveToWebRTC(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		servers := w.tabs(3, "broadcast")
		w.awaitLeader(servers...)
		w.network.StartSignaling()
		for _, s := range servers {
			s.Retry()
		}
		w.awaitVia("webrtc", servers...)
		servers[0].must(put("over WebRTC", "1"))
		w.awaitSame(servers...)
		for _, s := range servers {
			if n := s.count(func(e view.Event) bool {
				p, ok := e.Data.(view.PeerEvent)
				return ok && p.Peer != raft.None && !p.Up
			}); n != 0 {
				t.Errorf("%d peers went down", n)
			}
		}
		leader := w.awaitLeader(servers...)
		leader.Leave()
		w.awaitLeader(without(servers, leader)...)
	})
}

// In a cluster of two tabs of one browser and a native server, all links use WebRTC.
func TestTabsAndANativeServer(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		w.browser = meshtest.NewBrowser()
		servers := []*testServer{w.startFirst(), w.join()}
		native := w.start(signaling.KindNative, w.newHome())
		w.awaitVia("webrtc", append(servers, native)...)
		if native.tab != nil {
			t.Error("a native server has a Broadcaster")
		}
		servers[1].must(put("k", "v"))
	})
}

// The tabs of a browser without WebRTC form a cluster. A guest on another computer is told why it cannot join.
func TestBrowserWithoutWebRTC(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		w.browser, w.noWebRTC, w.problem = meshtest.NewBrowser(), true, "broadcast"
		servers := w.tabs(3, "broadcast")
		guest := w.start(signaling.KindNative, w.newHome())
		servers[2].must(put("k", "v"))
		w.awaitSame(servers...)
		w.await("all know the reason", func() bool {
			for _, s := range servers {
				if state := s.State(); state.Problem != "broadcast" ||
					!strings.Contains(state.Reason, "This browser has no WebRTC") {
					return false
				}
			}
			state := guest.State()
			return state.Problem == "alone" && strings.Contains(state.Reason, "in a browser without WebRTC")
		})
	})
}
