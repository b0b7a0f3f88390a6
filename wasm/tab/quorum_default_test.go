//go:build !js

package tab

import (
	"fmt"
	"testing"
	"time"

	"tabraft/wasm/tab/view"
)

// withUndecidedRoom runs a test in a room that was created without a kind of quorum, and that only the owner has open.
func withUndecidedRoom(t *testing.T, tabs int, test func(p *deviceRoom, owner, guest *device)) {
	withDeviceRoom(t, "", 2, func(_ *testing.T, p *deviceRoom) {
		p.isUndecided = true
		owner := p.devices[0]
		for range tabs {
			owner.open()
		}
		p.eventually("each tab votes", func() bool { return len(owner.voters()) == tabs })
		test(p, owner, p.devices[1])
	})
}

func TestFirstGuestNeverLocksTheOwnerOut(t *testing.T) {
	t.Parallel()
	for _, departure := range departures {
		for stay := 50 * time.Millisecond; stay < 3*time.Second; stay += stay / 3 {
			t.Run(fmt.Sprint(departure.name, " after ", stay), func(t *testing.T) {
				withUndecidedRoom(t, 1, func(p *deviceRoom, owner, guest *device) {
					guest.open()
					time.Sleep(stay)
					departure.do(guest)
					time.Sleep(departureGap)
					p.checkHistory(owner)
				})
			})
		}
	}
}

func TestUndecidedRoomIsFixedUntilAnotherDeviceConnects(t *testing.T) {
	t.Parallel()
	withUndecidedRoom(t, 3, func(p *deviceRoom, owner, guest *device) {
		time.Sleep(departureGap)
		if got := owner.servers()[0].State().Voting.Quorum; got != view.QuorumFixed || len(owner.voters()) != 3 {
			p.t.Errorf("with one browser, the quorum is %s, and its voters are %v", got, owner.voters())
		}
		guest.open()
		p.eventually("only the owner votes", func() bool { return guest.host() == owner.id && len(guest.voters()) == 1 })
		p.checkHistory(owner, guest)
	})
}

// The choice holds in the tabs that were open before, and after the tab that made it has closed.
func TestUndecidedRoomKeepsALaterChoice(t *testing.T) {
	t.Parallel()
	for _, quorum := range []view.QuorumKind{view.QuorumFixed, view.QuorumDynamic} {
		withUndecidedRoom(t, 2, func(p *deviceRoom, owner, guest *device) {
			p.mu.Lock()
			p.quorum = quorum
			p.mu.Unlock()
			chooser := owner.open()
			time.Sleep(departureGap)
			owner.closeTabs(chooser)
			guest.open()
			time.Sleep(departureGap)
			p.checkHistory(owner, guest)
			if got := guest.servers()[0].State().Voting.Quorum; got != quorum {
				p.t.Errorf("the quorum is %s, want %s", got, quorum)
			}
		})
	}
}
