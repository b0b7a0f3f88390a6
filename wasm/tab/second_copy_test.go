//go:build !js

package tab

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft/kv"
	"tabraft/raft/node"
	"tabraft/wasm/tab/view"
)

// calmAfter is how long after a disturbance every connected member has caught up.
const calmAfter = 2 * time.Second

// disturb records a disturbance that lasts for the given time. The caller holds mu.
func (p *deviceRoom) disturb(duration time.Duration) {
	if end := time.Now().Add(duration); end.After(p.disturbedAt) {
		p.disturbedAt = end
	}
}

// checkSecondCopy is the invariant of every write of a deviceRoom. If a member on another device has been connected for
// a while, one such member has stored the entry that s has just acknowledged.
func (d *device) checkSecondCopy(s *Server, index uint64) {
	p := d.p
	p.mu.Lock()
	var others []*Server
	for _, other := range p.devices {
		if other != d && other.side == d.side && time.Since(p.disturbedAt) >= calmAfter {
			others = append(others, other.running...)
		}
	}
	p.mu.Unlock()
	own, stored := statusOf(s), []uint64{}
	for _, other := range others {
		if st := statusOf(other); st.Cluster == own.Cluster && st.Leader == own.Leader && own.Configuration.IsMember(st.ID) {
			stored = append(stored, st.DurableIndex)
		}
	}
	if len(stored) > 0 && slices.Max(stored) < index {
		p.t.Errorf("device %v has acknowledged entry %d, but the other devices have stored only %v", d.id, index, stored)
	}
}

func statusOf(s *Server) node.Status {
	if inc, _ := s.current(); inc != nil {
		return inc.node.Status()
	}
	return node.Status{}
}

// timedWrite writes from a device, and returns how long that took.
func (d *device) timedWrite() time.Duration {
	d.p.t.Helper()
	began := time.Now()
	if !d.write() {
		d.p.t.Fatal("a write has failed")
	}
	return time.Since(began)
}

// withHostAndGuest runs a test in a calm room of two devices, which are roundTrip apart.
func withHostAndGuest(t *testing.T, quorum view.QuorumKind, test func(t *testing.T, host, guest *device)) {
	withDeviceRoom(t, quorum, 2, func(t *testing.T, p *deviceRoom) {
		host, guest := p.devices[0], p.devices[1]
		host.latency, guest.latency = roundTrip/2, roundTrip/2
		p.openAll(1)
		host.write()
		guest.write()
		time.Sleep(calmAfter)
		test(t, host, guest)
	})
}

const roundTrip = 80 * time.Millisecond

func TestWriteOfASoleVoterTakesOneRoundTrip(t *testing.T) {
	t.Parallel()
	for _, quorum := range []view.QuorumKind{view.QuorumHost, view.QuorumDynamic} {
		withHostAndGuest(t, quorum, func(t *testing.T, host, guest *device) {
			for _, d := range []*device{host, guest, host} {
				if took := d.timedWrite(); took < roundTrip || took > roundTrip*5/4 {
					t.Errorf("%s: a write of device %v takes %v", quorum, d.id, took)
				}
			}
		})
	}
}

// The host's tabs share its fate, so they neither count as a copy nor get an early answer.
func TestSecondTabOfTheHostIsNoSecondCopy(t *testing.T) {
	t.Parallel()
	withHostAndGuest(t, view.QuorumHost, func(t *testing.T, host, _ *device) {
		second := host.open()
		time.Sleep(2 * calmAfter)
		for _, s := range []*Server{host.servers()[0], second, second} {
			r, err := s.doSync(put("k", "v"))
			if err != nil {
				t.Fatal(err)
			}
			host.checkSecondCopy(s, r.Index)
		}
	})
}

func TestGuestThatIsGoneCostsAtMostOnePause(t *testing.T) {
	t.Parallel()
	for _, departure := range departures {
		withHostAndGuest(t, view.QuorumHost, func(t *testing.T, host, guest *device) {
			departure.do(guest)
			var waited time.Duration
			for range 20 {
				waited += host.timedWrite()
			}
			if waited > time.Second {
				t.Errorf("after the guest's %s, the host waits for %v", departure.name, waited)
			}
			guest.rejoin()
			time.Sleep(10 * time.Second)
			if took := host.timedWrite(); took < roundTrip {
				t.Errorf("after the guest's %s and return, a write takes only %v", departure.name, took)
			}
		})
	}
}

func TestHostAloneWaitsForNothing(t *testing.T) {
	t.Parallel()
	withDeviceRoom(t, view.QuorumHost, 1, func(t *testing.T, p *deviceRoom) {
		p.openAll(2)
		host := p.devices[0]
		host.write()
		if took := host.timedWrite(); took > 10*time.Millisecond {
			t.Errorf("a write takes %v", took)
		}
	})
}

// fill writes values of the largest size from a device's first tab.
func (d *device) fill(values int) {
	d.p.t.Helper()
	for i := range values {
		if _, err := d.servers()[0].doSync(put(fmt.Sprint(i), strings.Repeat("x", kv.MaxValue))); err != nil {
			d.p.t.Fatal(err)
		}
	}
}

func TestLeavingHostWaitsForAGuestThatCatchesUp(t *testing.T) {
	t.Parallel()
	withHostAndGuest(t, view.QuorumHost, func(t *testing.T, host, guest *device) {
		guest.disconnect()
		host.fill(40)
		last := statusOf(host.servers()[0]).LastIndex
		guest.rejoin()
		for statusOf(guest.servers()[0]).LastIndex < last-39 {
			time.Sleep(time.Millisecond)
		}
		if stored := statusOf(guest.servers()[0]).DurableIndex; stored >= last {
			t.Fatal("the guest has caught up in one step")
		}
		host.leave()
		if stored := statusOf(guest.servers()[0]).DurableIndex; stored < last {
			t.Errorf("the host has left with %d entries, of which the guest has %d", last, stored)
		}
	})
}

func TestHostThatHasJustRestartedWaitsForItsGuest(t *testing.T) {
	t.Parallel()
	withHostAndGuest(t, view.QuorumHost, func(t *testing.T, host, guest *device) {
		for range 5 {
			host.close()
			time.Sleep(time.Duration(host.p.intN(3000)) * time.Millisecond)
			s := host.open()
			hasCaughtUp := func() bool {
				st := statusOf(s)
				inc, _ := s.current()
				return len(st.Progress) > 0 && st.Progress[0].Match == st.LastIndex && len(inc.onOtherDevices()) > 0
			}
			for end := time.Now().Add(time.Minute); !hasCaughtUp() && time.Now().Before(end); {
				time.Sleep(time.Millisecond)
			}
			r, err := s.doSync(put("k", "v"))
			if stored := statusOf(guest.servers()[0]).DurableIndex; err != nil || stored < r.Index {
				t.Errorf("the write has index %d (%v), and the guest has stored %d", r.Index, err, stored)
			}
		}
	})
}
