//go:build !js

package tab

import (
	"fmt"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/signaling/client"
	"tabraft/wasm/tab/view"
)

// rotateAlone lets the device continue without the others, and make some new links. It returns the last one.
func (d *device) rotateAlone(times int, writes bool) client.Room {
	d.continueAlone()
	s := d.servers()[0]
	for range times {
		must.Succeed(d.p.t, s.NewLink())
	}
	if writes && !d.write() {
		d.p.t.Fatal("the write failed")
	}
	d.close()
	return s.currentRoom()
}

func TestRevokedLinkStaysRevokedWhenHistoriesJoin(t *testing.T) {
	for _, rotations := range [][2]int{{1, 0}, {0, 2}, {1, 1}, {2, 1}, {1, 3}} {
		for writers := range 4 {
			t.Run(fmt.Sprintf("rotations %v, writers %02b", rotations, writers), func(t *testing.T) {
				t.Parallel()
				withDeviceRoom(t, quorums[writers%3], 2, func(t *testing.T, p *deviceRoom) {
					joinAfterRotations(t, p, rotations, writers)
				})
			})
		}
	}
}

func joinAfterRotations(t *testing.T, p *deviceRoom, rotations [2]int, writers int) {
	p.meetOnce()
	var newest client.Room
	for i, d := range p.devices {
		if link := d.rotateAlone(rotations[i], writers>>i&1 == 1); i == 0 || link.Newer(newest) {
			newest = link
		}
	}
	for _, d := range p.devices {
		d.link = newest
	}
	p.resolve()
	check := func(when string, wantNotice bool) {
		time.Sleep(departureGap)
		for _, d := range p.devices {
			if link := d.servers()[0].currentRoom(); link != newest || d.state().Room.NeedsNewLink != wantNotice {
				t.Fatalf("%s, device %v has the newest link: %t, and the state %+v", when, d.id, link == newest, d.state().Room)
			}
		}
	}
	bothRotated := rotations[0] > 0 && rotations[1] > 0
	check("after the histories have joined", bothRotated)

	for _, d := range p.devices {
		d.close()
		d.link = p.room // a bookmark
	}
	p.reunite()
	check("after a visit by the first link", bothRotated)

	must.Succeed(t, p.devices[1].servers()[0].NewLink())
	newest = p.devices[1].servers()[0].currentRoom()
	check("after another rotation", false)
}

func TestRotationBeforeTheHistoriesPartedIsNoFork(t *testing.T) {
	t.Parallel()
	withDeviceRoom(t, view.QuorumHost, 2, func(t *testing.T, p *deviceRoom) {
		host, guest := p.devices[0], p.devices[1]
		p.reunite()
		must.Succeed(t, host.servers()[0].NewLink())
		p.meetOnce()
		guest.rotateAlone(0, true)
		guest.link = host.rotateAlone(2, false)
		p.resolve()
		time.Sleep(departureGap)
		if host.state().Room.NeedsNewLink || guest.state().Room.NeedsNewLink {
			t.Error("a page asks for a new link")
		}
	})
}

func TestRestoredArchiveKeepsALaterLink(t *testing.T) {
	t.Parallel()
	withConflict(t, func(t *testing.T, p *deviceRoom, host, guest *device) {
		must.Succeed(t, host.servers()[0].Choose(host.state().Conflicts[0].ID))
		p.eventually("the host has an archive", func() bool { return len(host.state().Kept) > 0 })
		p.reunite()
		must.Succeed(t, host.servers()[0].NewLink())
		newest := host.servers()[0].currentRoom()
		guest.close()
		must.Succeed(t, host.servers()[0].ForceNewCluster(host.state().Kept[0].ID))
		time.Sleep(departureGap)
		if link, _ := host.servers()[0].Map().Get(linkKey); decodeLink(link).room != newest {
			t.Errorf("the restored history has the link %q", link)
		}
	})
}

func TestForgedLinkIsNotKept(t *testing.T) {
	t.Parallel()
	withDeviceRoom(t, view.QuorumHost, 1, func(t *testing.T, p *deviceRoom) {
		host := p.devices[0]
		genuine := host.rotateAlone(1, true)
		for _, host.link = range []client.Room{p.room.RotateKey(), genuine.RotateKey()} {
			host.continueAlone()
			time.Sleep(departureGap)
			host.close()
			host.link = p.room
			host.continueAlone()
			time.Sleep(departureGap)
			if host.servers()[0].currentRoom() != genuine || host.state().Room.NeedsNewLink {
				t.Errorf("after a forged link, the room is %+v", host.state().Room)
			}
			host.close()
		}
	})
}
