package mesh

import (
	"slices"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/testkit/tier"
	"tabraft/signaling"
)

func fewLinks(cfg *Config) { cfg.SmallRoom = 4 }

// startMany starts n servers in separate browsers. Their IDs are not in start order.
func (w *world) startMany(n int) (all []*testPeer) {
	for i := range n {
		all = append(all, w.join(raft.ID(1+i*29%n), alone, fewLinks))
	}
	time.Sleep(time.Second)
	return all
}

func except(all []*testPeer, one *testPeer) []*testPeer {
	return slices.DeleteFunc(slices.Clone(all), func(g *testPeer) bool { return g == one })
}

func TestConnectionCountIsLinearInServers(t *testing.T) {
	tier.Once(t)
	inWorld(t, func(w *world) {
		all := w.startMany(64)
		hubs := all[:5]
		for _, g := range hubs { // only the hubs themselves know that they are hubs
			g.SetHubs([]raft.ID{g.self.ID})
		}
		time.Sleep(time.Second) // the hubs must connect before requestAfter has passed
		for _, g := range hubs {
			g.checkLinked(except(all, g)...)
		}
		time.Sleep(time.Minute)
		for _, g := range all[5:] {
			g.checkLinked(hubs...)
		}
		if pairs, made := 5*59+10, w.network.Made(); made != 2*pairs {
			t.Errorf("%d ends of connections were made for %d pairs", made, pairs)
		}
	})
}

func TestOldestServersReplaceLostHubs(t *testing.T) {
	inWorld(t, func(w *world) {
		all := w.startMany(10)
		all[9].checkLinked(all[0], all[1])
		all[0].kill()
		all[1].kill()
		time.Sleep(time.Second)
		all[9].checkLinked(all[2], all[3])
		all[2].checkLinked(all[3:]...)
	})
}

func TestOlderPageIsConnectedToAll(t *testing.T) {
	inWorld(t, func(w *world) {
		all := w.startMany(10)
		older := w.join(5<<32, alone) // with this ID, all other servers are the offering side
		time.Sleep(requestAfter + time.Second)
		older.checkLinked(all...)
	})
}

func TestRoomThatShrinksConnectsAll(t *testing.T) {
	inWorld(t, func(w *world) {
		all := w.startMany(6)
		all[5].checkLinked(all[0], all[1])
		all[2].kill()
		all[3].kill()
		time.Sleep(time.Second)
		all[5].checkLinked(all[0], all[1], all[4])
	})
}

func TestHubMakesFewConnectionsAtATime(t *testing.T) {
	inWorld(t, func(w *world) {
		all := w.startMany(30)
		hub, calls := all[29], 0
		w.change(func() {
			w.tamper = func(from signaling.Peer, kind string) bool {
				if from.Incarnation == hub.self.Incarnation && (kind == signalOffer || kind == signalRequest) {
					calls++
				}
				return true
			}
		})
		hub.SetHubs([]raft.ID{hub.self.ID})
		time.Sleep(requestAfter - time.Millisecond)
		w.change(func() {
			w.tamper = nil
			if calls != maxConcurrentDials {
				t.Errorf("the hub called %d servers, of which none answered", calls)
			}
		})
		time.Sleep(connectTimeout)
		hub.checkLinked(all[:29]...)
	})
}

// Slow replies must not trigger more pings, or the hubs of a busy room would never recover.
func TestSlowHubGetsNoMorePings(t *testing.T) {
	inWorld(t, func(w *world) {
		all := w.startMany(30)
		time.Sleep(time.Minute)
		pings := func() (n uint32) {
			all[29].do(func(time.Duration) { n -= all[29].pings })
			time.Sleep(time.Minute)
			all[29].do(func(time.Duration) { n += all[29].pings })
			return n
		}
		all[0].nic.Delay(300 * time.Millisecond)
		all[1].nic.Delay(300 * time.Millisecond)
		if n, most := pings(), oldestHubs*uint32(1+time.Minute/(29*keepalivePerPeer)); n > most {
			t.Errorf("%d pings in a minute, want at most %d", n, most)
		}
	})
}
