package e2e

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"tabraft/raft/testkit/tier"
)

// repairTimeout bounds the time for links to recover once the network is back. A server must first notice that its
// links and its signaling connection are dead, and then wait for its backoff to end.
const repairTimeout = 60 * time.Second

// A farRoom has two tabs at the near end of the private network and a native server at the far end.
// All three are voters, so the tabs are a majority.
type farRoom struct {
	*room
	tabs []*tab
	peer *nativePeer
	id   string // the native server's ID
	puts int
}

func startFarRoom(t *testing.T) *farRoom {
	t.Helper()
	needFarEnd(t)
	s := startServerAt(t, "")
	r := &farRoom{room: newRoom(t, s, browserOptions{realTimeouts: true})}
	r.tabs = r.openTabs(2)
	r.tabs[0].eval("tabraft.settings({removeAfterMs: 0})", nil)
	r.peer = &nativePeer{t: t, link: r.tabs[0].state().Room.Link, run: atFarEnd, realTimeouts: true,
		more: []string{"-signal", "ws://" + nearHost + ":" + s.port + "/signal"}}
	r.peer.begin()
	own := r.ids(r.tabs...)
	waitFor(t, "the far server to be a member", repairTimeout, func() error {
		for _, m := range r.tabs[0].state().Members {
			if !slices.Contains(own, m.ID) && m.Voter {
				r.id = m.ID
				return nil
			}
		}
		return errors.New("it is not a member")
	})
	r.waitRepaired()
	return r
}

// far returns the native server as a tab sees it.
func (r *farRoom) far(tb *tab) Member {
	r.t.Helper()
	for _, m := range tb.state().Members {
		if m.ID == r.id {
			return m
		}
	}
	r.t.Fatalf("%v does not list %s", tb, r.id)
	return Member{}
}

// work commits a command. If the native server was the leader and is cut off, this needs an election and a retry.
func (r *farRoom) work() {
	r.t.Helper()
	r.puts++
	tb, key := r.tabs[r.puts%2], fmt.Sprintf("k%d", r.puts)
	waitFor(r.t, "a command to commit", repairTimeout, func() error {
		_, err := tb.command("put", key, "yes")
		return err
	})
	r.acked[key] = "yes"
}

// waitRepaired waits until both tabs have a link to the native server and it has applied every
// committed entry. It returns how long that took.
func (r *farRoom) waitRepaired() time.Duration {
	r.t.Helper()
	return waitFor(r.t, "the far server to be linked and up to date", repairTimeout, func() error {
		for _, tb := range r.tabs {
			is := tb.state()
			if m := r.far(tb); m.Link != "open" || m.Transport != "webrtc" || m.AgeMs == nil || m.LastApplied < is.CommitIndex || m.Stale {
				return fmt.Errorf("%v: %+v, committed %d", tb, m, is.CommitIndex)
			}
		}
		return nil
	})
}

// waitMoved waits until the native server receives new entries at its new address.
func (r *farRoom) waitMoved() {
	r.t.Helper()
	waitFor(r.t, "a link to the new address", repairTimeout, func() error {
		// The server can only have received this command after the move.
		r.work()
		is := r.tabs[0].state()
		m := r.far(r.tabs[0])
		if m.Link != "open" || m.AgeMs == nil {
			return errors.New("not linked")
		}
		if m.LastApplied+1 < is.CommitIndex {
			return fmt.Errorf("%d of %d", m.LastApplied, is.CommitIndex)
		}
		return nil
	})
	r.waitRepaired()
}

// waitLost waits until both tabs have dropped their links to the native server.
func (r *farRoom) waitLost() {
	r.t.Helper()
	waitFor(r.t, "the far server to be missed", repairTimeout, func() error {
		for _, tb := range r.tabs {
			if m := r.far(tb); m.Link == "open" {
				return fmt.Errorf("%v: %+v", tb, m)
			}
		}
		return nil
	})
}

// cut drops all packets from the far end. If both is set, it also drops all packets to the far end.
func (r *farRoom) cut(both bool) (heal func()) {
	r.t.Helper()
	mustFarIP(r.t, "route add blackhole "+nearHost+"/32")
	if both {
		mustIP(r.t, "route add blackhole "+gateway+"/32")
	}
	healed := false
	heal = func() {
		if healed {
			return
		}
		healed = true
		mustFarIP(r.t, "route del blackhole "+nearHost+"/32")
		if both {
			mustIP(r.t, "route del blackhole "+gateway+"/32")
		}
	}
	r.t.Cleanup(heal)
	return heal
}

// A server's network is cut in one or both directions. The tabs detect it and keep committing. When the network
// returns, the server reconnects and catches up without a restart.
func TestFarNetworkCut(t *testing.T) {
	tier.Browser(t)
	r := startFarRoom(t)
	for _, both := range []bool{true, false} {
		heal := r.cut(both)
		for r.work(); r.far(r.tabs[0]).Link == "open"; r.work() {
			time.Sleep(pollEvery)
		}
		r.waitLost()
		r.work()
		heal()
		t.Logf("cut in both directions: %v; repaired after %v", both, r.waitRepaired().Round(time.Millisecond))
		r.work()
		r.waitRepaired()
	}
}

// Commands commit during repeated sub-second network outages.
func TestFarNetworkFlaps(t *testing.T) {
	tier.Nightly(t)
	r := startFarRoom(t)
	for range 15 {
		heal := r.cut(true)
		r.work()
		time.Sleep(300 * time.Millisecond) // the duration of the outage
		heal()
		r.work()
		time.Sleep(200 * time.Millisecond)
	}
	t.Logf("repaired after %v", r.waitRepaired().Round(time.Millisecond))
}

// A server with high latency and low bandwidth stays a member and keeps up.
func TestFarNetworkSlow(t *testing.T) {
	tier.Nightly(t)
	r := startFarRoom(t)
	const shape = "root tbf rate 256kbit burst 3kb latency 300ms"
	mustTC(t, "qdisc add dev "+nearLink+" "+shape)
	t.Cleanup(func() { mustTC(t, "qdisc del dev "+nearLink+" root") })
	for range 30 {
		r.work()
	}
	t.Logf("up to date after %v", r.waitRepaired().Round(time.Millisecond))
}

// A server whose address changes gets new links, without a reload or a restart.
func TestFarAddressChanges(t *testing.T) {
	tier.Nightly(t)
	r := startFarRoom(t)
	addresses := []string{farAddress, "192.0.2.9/24", farAddress}
	for i, next := range addresses[1:] {
		old := addresses[i]
		mustFarIP(t, "address del "+old+" dev "+farLink)
		mustFarIP(t, "address add "+next+" dev "+farLink)
		start := time.Now()
		r.waitMoved()
		t.Logf("%s became %s: repaired after %v", old, next, time.Since(start).Round(time.Millisecond))
	}
}

// The tabs' address changes, as when switching Wi-Fi networks. Tabs of one browser continue over BroadcastChannel, and
// tabs of different browsers reconnect. No tab is reloaded.
func TestTabAddressChanges(t *testing.T) {
	tier.Nightly(t)
	r := startRoom(t, browserOptions{realTimeouts: true})
	needFarEnd(t)
	tabs := r.openTabs(2)
	other := startBrowser(t, browserOptions{realTimeouts: true})
	tabs = append(tabs, other.open(tabs[0].state().Room.Link))
	r.waitCluster(3, tabs...)
	for _, tb := range tabs {
		tb.eval("window.e2eSamePage = true", nil)
	}
	const next = "192.0.2.8/24"
	move := func(from, to string) {
		t.Helper()
		mustIP(t, "address del "+from+" dev "+nearLink)
		mustIP(t, "address add "+to+" dev "+nearLink)
		mustIP(t, "route replace default via "+gateway)
	}
	here := nearAddress
	t.Cleanup(func() {
		if here != nearAddress {
			move(here, nearAddress)
		}
	})
	for i, to := range []string{next, nearAddress} {
		move(here, to)
		here = to
		start := time.Now()
		for n := range 5 {
			key := fmt.Sprintf("moved %d, %d", i, n)
			waitFor(t, "a command to commit", repairTimeout, func() error {
				_, err := tabs[n%3].command("put", key, "yes")
				return err
			})
			r.acked[key] = "yes"
		}
		committed := time.Since(start)
		waitFor(t, "the links over WebRTC", repairTimeout, func() error {
			for _, tb := range tabs {
				for _, m := range tb.state().Members {
					if !m.Self && (m.Link != "open" || m.Transport != "webrtc" || m.Stale) {
						return fmt.Errorf("%v: %+v", tb, m)
					}
				}
			}
			return nil
		})
		t.Logf("moved to %s: five commands after %v, all links after %v", to, committed.Round(time.Millisecond), time.Since(start).Round(time.Millisecond))
		r.waitCluster(3, tabs...)
		r.waitAcked(tabs...)
	}
	for _, tb := range tabs {
		var same bool
		tb.eval("window.e2eSamePage === true", &same)
		if !same {
			t.Errorf("%v was reloaded", tb)
		}
	}
}
