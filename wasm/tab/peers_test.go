//go:build !js

package tab

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/testkit/must"
	"tabraft/signaling"
)

// A peerScenario describes what happens in a fixed room of three peers and four visitors.
type peerScenario struct {
	visitorsFirst bool          // the visitors have the votes when the peers arrive
	down          int           // how many peers stop
	outage        time.Duration // for how long
	leaveAfter    time.Duration // when the visitors leave, all at once, counted from the stop
}

func TestPeersKeepTheirMajority(t *testing.T) {
	for _, outage := range []time.Duration{10 * time.Second, 5 * time.Minute} {
		for _, leaveAfter := range []time.Duration{0, outage - time.Second, outage + 5*time.Second} {
			for i := range 4 {
				s := peerScenario{i&1 == 1, 1 + i>>1, outage, leaveAfter}
				t.Run(fmt.Sprintf("%+v", s), func(t *testing.T) { inRoom(t, s.run) })
			}
		}
	}
}

func TestPeerCanStopAfterTheVisitorsHaveLeft(t *testing.T) {
	for _, gap := range []time.Duration{0, time.Second, 10 * time.Second, 2 * time.Minute} {
		for i := range 6 {
			visitorsFirst, stops := i&1 == 1, i>>1
			t.Run(fmt.Sprint(gap, visitorsFirst, stops), func(t *testing.T) {
				inRoom(t, func(t *testing.T, w *world) {
					peers, visitors := w.startPeersAndVisitors(visitorsFirst)
					for _, v := range visitors {
						v.Crash()
					}
					time.Sleep(gap)
					peers[stops].Crash()
					peers[(stops+1)%3].must(put("with two peers", "yes"))
				})
			})
		}
	}
}

// startPeersAndVisitors fills a fixed room with three peers and four visitors.
func (w *world) startPeersAndVisitors(visitorsFirst bool) (peers, visitors []*testServer) {
	if visitorsFirst {
		visitors = append(visitors, w.startFirst(), w.join(), w.join(), w.join())
		w.awaitVoters(visitors...)
	} else {
		peers = append(peers, w.start(signaling.KindNative, w.creatorHome()))
	}
	for len(peers) < 3 {
		peers = append(peers, w.start(signaling.KindNative, w.newHome()))
	}
	for len(visitors) < 4 {
		visitors = append(visitors, w.join())
	}
	time.Sleep(5 * time.Second)
	return peers, visitors
}

func (s peerScenario) run(t *testing.T, w *world) {
	peers, visitors := w.startPeersAndVisitors(s.visitorsFirst)
	for _, peer := range peers[:s.down] {
		peer.Crash()
	}
	stayer := peers[2]
	// The next leader has not met the stopped peers since it started.
	stayer.Crash()
	must.Succeed(t, stayer.Restart())
	time.AfterFunc(s.leaveAfter, func() {
		for _, v := range visitors {
			v.Crash()
		}
	})
	time.Sleep(s.outage - time.Second/2)
	if s.down == 1 && s.leaveAfter > 0 {
		stayer.must(put("while a peer is down", "yes"))
	}
	time.Sleep(time.Second / 2)
	for _, peer := range peers[:s.down] {
		must.Succeed(t, peer.Restart())
	}
	time.Sleep(10 * time.Second)
	for _, peer := range peers {
		peer.must(put("after the visitors have left", "yes"))
		if !slices.Contains(peer.State().Configuration.Voters, peer.id) {
			t.Errorf("peer %v has no vote", peer.id)
		}
	}
}

func TestNewPeerReplacesALostOne(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		peers := []*testServer{w.start(signaling.KindNative, w.creatorHome())}
		for len(peers) < 3 {
			peers = append(peers, w.start(signaling.KindNative, w.newHome()))
		}
		w.awaitVoters(peers...)
		w.join()
		w.join()
		peers[0].Leave()
		time.Sleep(10 * time.Second)
		peers[0] = w.start(signaling.KindNative, w.newHome())
		time.Sleep(2 * time.Minute)
		want := []raft.ID{peers[0].id, peers[1].id, peers[2].id}
		slices.Sort(want)
		if voters := peers[0].State().Configuration.Voters; !slices.Equal(voters, want) {
			t.Errorf("the voters are %v, want the peers %v", voters, want)
		}
	})
}
