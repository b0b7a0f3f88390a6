package e2e

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/signaling/client"
)

// These tests run servers in different simulated networks, with high latency between them.

// roundTrip returns the link settings that give two hosts this round-trip time.
func roundTrip(d time.Duration) line { return line{delay: d / 4, jitter: 0.25} }

// startFar starts a site and three servers, each on its own simulated host, and waits until all three are voters.
func startFar(t *testing.T, l line) (world *internet, members []*member) {
	t.Helper()
	world = newInternet(t, 4)
	world.set(l, world.hosts[1:]...)
	site, room := siteAt(t, world.hosts[0]), client.RandomRoom()
	for i, c := range world.hosts[1:] {
		members = append(members, join(t, c, site, room, i == 0))
	}
	start := time.Now()
	waitMembers(t, gatherTimeout, members...)
	t.Logf("three voters after %v", time.Since(start).Round(time.Millisecond))
	return world, members
}

// use makes each member write, read and update a key, and logs the latencies.
func use(t *testing.T, members []*member) {
	t.Helper()
	for _, m := range members {
		start := time.Now()
		m.must("put", "colour", m.name)
		put := time.Since(start)
		if got := m.must("get", "colour"); got != m.name {
			t.Errorf("%s reads %q", m.name, got)
		}
		get := time.Since(start) - put
		m.must("updateAll", map[string]string{"colour": m.name}, map[string]string{"colour": "green"})
		update := time.Since(start) - put - get
		t.Logf("%s (%s): put %d ms, get %d ms, update %d ms", m.name, m.memberStatus().role,
			put.Milliseconds(), get.Milliseconds(), update.Milliseconds())
	}
}

// replace kills the leader, and checks that the others continue.
func replace(t *testing.T, leader *member, members []*member) (others []*member) {
	t.Helper()
	others = slices.DeleteFunc(slices.Clone(members), func(m *member) bool { return m == leader })
	leader.kill()
	waitReplaced(t, others)
	return others
}

func waitReplaced(t *testing.T, others []*member) {
	t.Helper()
	took := waitFor(t, "a commit without the old leader", gatherTimeout, func() error {
		_, err := others[0].call("put", "colour", "blue")
		return err
	})
	t.Logf("the leader is replaced after %v", took.Round(time.Millisecond))
}

// tcpOnly is an ip rule that blocks the host's UDP traffic.
const tcpOnly = "rule add priority 100 ipproto udp blackhole"

// A tab and two native servers are in different networks, and can reach only the site, which relays their traffic. One
// of the native servers can use only TCP. The three form a cluster and replace a lost leader.
func TestFarMembers(t *testing.T) {
	tier.Browser(t)
	world := newInternet(t, 4)
	world.restrictToFirstHost(true)
	world.set(roundTrip(20*time.Millisecond), world.hosts[1:]...)
	site := siteAt(t, world.hosts[0])
	b := startBrowser(t, browserOptions{realTimeouts: true, run: world.hosts[1].run})
	tb := b.open(site + "#new")
	waitVoters(t, 1, tb)
	room, _, err := client.ParseLink(tb.state().Room.Link)
	must.Succeed(t, err)
	world.hosts[3].ip(t, tcpOnly)
	members := []*member{join(t, world.hosts[2], site, room, false), join(t, world.hosts[3], site, room, false)}
	waitVoters(t, 3, tb)
	use(t, members)
	b.kill()
	waitReplaced(t, members)
	use(t, members)
}

// A geographically distributed cluster commits, even large values, and replaces a lost leader.
func TestFarApart(t *testing.T) {
	tier.Nightly(t)
	for _, far := range []time.Duration{20, 200, 500, 800} {
		far *= time.Millisecond
		t.Run(far.String(), func(t *testing.T) {
			_, members := startFar(t, roundTrip(far))
			use(t, members)
			start := time.Now()
			var all sync.WaitGroup
			for i, m := range members {
				all.Go(func() { m.must("put", fmt.Sprint("large ", i), strings.Repeat("x", 64<<10-100)) })
			}
			all.Wait()
			t.Logf("three values of 64 KB: %v", time.Since(start).Round(time.Millisecond))
			leader := waitMembers(t, gatherTimeout, members...)
			use(t, replace(t, leader, members))
		})
	}
}

// A distant new server downloads 10 MB.
func TestFarNewMember(t *testing.T) {
	tier.Nightly(t)
	const far, size = 200 * time.Millisecond, 10 << 20
	world := newInternet(t, 3)
	site, room := siteAt(t, world.hosts[0]), client.RandomRoom()
	first := join(t, world.hosts[1], site, room, true)
	value := strings.Repeat("0123456789abcdef", 60<<10/16)
	for i := range size / len(value) {
		first.must("put", fmt.Sprint(i), value)
	}
	world.set(roundTrip(far), world.hosts[1:]...)
	start := time.Now()
	second := join(t, world.hosts[2], site, room, false)
	waitMembers(t, gatherTimeout, first, second)
	if got := second.must("get", "0"); got != value {
		t.Errorf("it has %d bytes", len(got))
	}
	t.Logf("it took %v", time.Since(start))
}

// Anyone who can open the page can join the room, whatever the firewalls block. In each case, two browsers and a
// process are in separate networks.
func TestFarJoin(t *testing.T) {
	tier.Nightly(t)
	world := newInternet(t, 4)
	site := siteAt(t, world.hosts[0])
	world.set(roundTrip(50*time.Millisecond), world.hosts[1:]...)
	first := startBrowser(t, browserOptions{realTimeouts: true, run: world.hosts[1].run})
	second := startBrowser(t, browserOptions{realTimeouts: true, run: world.hosts[2].run})
	own := startBrowser(t, browserOptions{realTimeouts: true, run: world.hosts[0].run})
	for _, networks := range []struct {
		name  string
		first *browser
		opens string
		apart bool
		steps string // applied to every network except the site's
	}{
		{"everybody can be reached", first, site, false, ""},
		{"only the site can be reached", first, site, true, ""},
		{"the first browser is on the site's computer", own, "http://localhost:8080/", true, ""},
		{"only the site can be reached, over TCP", first, site, true, tcpOnly},
	} {
		t.Run(networks.name, func(t *testing.T) {
			world.restrictToFirstHost(networks.apart)
			for _, c := range world.hosts[1:] {
				c.ip(t, networks.steps)
			}
			creator := networks.first.open(networks.opens + "#new")
			waitVoters(t, 1, creator)
			link := strings.Replace(creator.state().Room.Link, networks.opens, site, 1) // as the Invite button does
			start := time.Now()
			guest := second.open(link)
			waitFor(t, "the page", loadTimeout, func() error { _, err := guest.tryState(); return err })
			t.Logf("the page is there after %v", time.Since(start).Round(time.Millisecond))
			waitVoters(t, 2, creator, guest)
			t.Logf("the second browser votes after %v", time.Since(start).Round(time.Millisecond))
			room, _, err := client.ParseLink(link)
			must.Succeed(t, err)
			third := join(t, world.hosts[3], site, room, false)
			waitVoters(t, 3, creator, guest)
			t.Logf("all vote after %v", time.Since(start).Round(time.Millisecond))
			guest.must("put", "colour", "green")
			if got := third.must("get", "colour"); got != "green" {
				t.Errorf("the process reads %q", got)
			}
			creator.close()
			guest.close()
		})
	}
}
