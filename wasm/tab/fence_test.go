//go:build !js

package tab

import (
	"fmt"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/wasm/tab/view"
)

// takeToken acquires and releases a lock, and returns its fencing token.
func (d *device) takeToken() uint64 {
	l, failed := d.servers()[0].Lock("printer")
	if failed != nil {
		d.p.t.Fatal(failed)
	}
	defer l.Unlock()
	token, err := l.Wait(d.p.t.Context(), waitTimeout)
	must.Succeed(d.p.t, err)
	return token
}

// One device is present at a time, or all are. So no two histories grant a lock at once.
func TestFencingTokensRiseThroughChangesOfHistory(t *testing.T) {
	for i := range 12 {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			t.Parallel()
			withDeviceRoom(t, quorums[i%3], 2, func(t *testing.T, p *deviceRoom) {
				var highest uint64
				take := func(d *device, when string, mustRise bool) {
					token := d.takeToken()
					if mustRise && token <= highest || token >= 1<<53 {
						t.Fatalf("%s, the token is %d after %d", when, token, highest)
					}
					highest = max(highest, token)
				}
				for range 2 {
					p.reunite()
					for range 20 {
						take(p.devices[0], "together", true)
					}
					p.meetOnce()
					for turn := range 2 {
						d := p.devices[(i+turn)%2]
						d.continueAlone()
						for range 1 + p.intN(20) {
							take(d, "alone", turn == 0) // the second device knows nothing of the first one's tokens
						}
						if p.intN(2) == 0 {
							d.write()
						}
						d.close()
					}
					p.resolve()
					clear(p.acked) // some may have been discarded
					take(p.devices[p.intN(2)], "after the histories have joined", true)
				}
				if kept := p.devices[1].state().Kept; len(kept) > 0 {
					must.Succeed(t, p.devices[1].servers()[0].ForceNewCluster(kept[0].ID))
					time.Sleep(time.Second)
					p.reunite()
					take(p.devices[0], "after a restore", true)
				}
			})
		})
	}
}

func TestLockIsLostWhenAHistoryWithHigherTokensJoins(t *testing.T) {
	t.Parallel()
	withDeviceRoom(t, view.QuorumHost, 2, func(t *testing.T, p *deviceRoom) {
		host, guest := p.devices[0], p.devices[1]
		p.meetOnce()
		guest.continueAlone()
		guest.takeToken()
		guest.close()
		host.continueAlone()
		l, _ := host.servers()[0].Lock("printer")
		p.closed("the lock is held", l.Held(), time.Second)
		cluster := host.state().Cluster
		p.reunite()
		if host.state().Cluster != cluster {
			t.Fatal("the host's history has not stayed")
		}
		p.closed("the lock is lost", l.Lost(), 2*time.Second)
	})
}
