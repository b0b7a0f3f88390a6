package e2e

import (
	"testing"
	"time"

	"tabraft/raft/testkit/tier"
)

const (
	// moveTimeout bounds how long links take to move to WebRTC when the network is back. An attempt
	// that began without a network must fail first.
	moveTimeout = 60 * time.Second
	// fallbackTimeout bounds how long links take to move to BroadcastChannel when the network is down.
	fallbackTimeout = 30 * time.Second
	// withoutSTUN is JavaScript that makes WebRTC connect without STUN and TURN. The STUN server runs on the browser's
	// own computer, so WebRTC would otherwise find a path over the loopback interface, even without a network.
	withoutSTUN = `{
		const Connection = RTCPeerConnection;
		globalThis.RTCPeerConnection = function () { return new Connection(); };
	}`
)

// Without a network, the tabs of one browser form a cluster over BroadcastChannel. The cluster survives closed,
// reloaded and killed tabs, even without the signaling server. As the network comes and goes, links move to WebRTC and
// back without a reload.
func TestFlightMode(t *testing.T) {
	tier.Nightly(t)
	back := flightMode(t)
	r := startRoom(t, browserOptions{realTimeouts: true})
	r.transport, r.inject = byBroadcast, withoutSTUN
	tabs := r.openTabs(3)
	w, l := newMonitor(t), startLoad(t, "", 1, 20*time.Millisecond)
	for _, tb := range tabs {
		w.follow(tb)
		l.use(tb, 1)
	}
	tabs[0].front() // a hidden page does not paint
	tabs[0].find(notice).wantText("BroadcastChannel")

	leader := r.waitCluster(3, tabs...)
	leader.startClose()
	left := except(tabs, leader)
	_, took := r.waitLeader(leadTimeout, 3, left...)
	t.Logf("a new leader %v after the old one was closed", took.Round(time.Millisecond))

	tabs = append(left, r.openTab())
	w.follow(tabs[2])
	r.waitCluster(3, tabs...)
	tabs[0].reload()
	w.follow(tabs[0])
	l.use(tabs[0], 1)
	r.waitCluster(3, tabs...)

	move := func(to string, limit time.Duration) {
		t.Helper()
		took := waitFor(t, "links by "+to, limit, func() error { return linked(tabs, nil, to) })
		r.transport = to
		r.waitCluster(3, tabs...)
		t.Logf("all links by %s after %v", to, took.Round(time.Millisecond))
	}
	back()
	move(byWebRTC, moveTimeout)
	flightMode(t)
	move(byBroadcast, fallbackTimeout)

	r.server.kill()
	leader = r.waitCluster(3, tabs...)
	leader.startKill()
	left = except(tabs, leader)
	_, took = r.waitLeader(leadTimeout, 3, left...)
	t.Logf("without signaling, a new leader %v after the old one's renderer was killed", took.Round(time.Millisecond))
	t.Logf("clients met: %s", summarise(l.seen()))
	l.finish(moveTimeout, left...)
	w.check()
}

// Firefox refuses to create a connection while it is offline. Tabs that were loaded then still move to WebRTC when the
// network returns.
func TestFirefoxFlightMode(t *testing.T) {
	tier.Nightly(t)
	r := startFoxRoomWith(t, withRealTimeouts)
	tabs := r.openTabs(2)
	back := flightMode(t)
	waitTrue(t, tabs[0], "Firefox to be offline", fallbackTimeout, `!navigator.onLine`)
	for _, tb := range tabs {
		tb.reload()
	}
	r.transport = byBroadcast
	waitFor(t, "links without a network", moveTimeout, func() error { return linked(tabs, nil, byBroadcast) })
	r.put(r.waitCluster(2, tabs...), "colour", "green")
	back()
	waitFor(t, "links by WebRTC", moveTimeout, func() error { return linked(tabs, nil, byWebRTC) })
	r.transport = byWebRTC
	r.waitCluster(2, tabs...)
	r.waitAcked(tabs...)
}
