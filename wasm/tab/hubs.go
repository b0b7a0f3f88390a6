package tab

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/wasm/internal/mesh"
	"tabraft/wasm/tab/view"
)

// hubs.go: a large room. Its voters are hubs, which are connected to all servers. Two standbys have
// no connection, so they get no digests of each other. Each asks a hub what the others have told.

const (
	// smallRoom is the largest room in which all servers connect to one another.
	smallRoom = 12
	// askOthers is the time between two questions to a hub. It is less than half of view.StaleAfter,
	// so one answer may be lost.
	askOthers = 2 * time.Second
)

// roomChanged is called when the members have changed, or a connection has ended. It does not wait.
func (r *run) roomChanged() {
	select {
	case r.changed <- struct{}{}:
	default:
	}
}

// followRoom calls lookAtRoom from time to time and after each change, until the node ends.
func (r *run) followRoom() {
	tick := time.NewTicker(askOthers)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-r.changed:
		case <-r.node.Done():
			return
		}
		r.lookAtRoom()
	}
}

// lookAtRoom notes the members, and tells the mesh the hubs. In a large room it asks the server that has the most
// connections for the others.
func (r *run) lookAtRoom() {
	conf, links := r.node.Status().Configuration, r.mesh.Status().Links
	r.notes.setMembers(conf)
	hubs := slices.Concat(conf.Voters, conf.Outgoing)
	best, most := raft.None, 0
	for _, k := range links {
		id := k.Peer.ID
		switch d, ok := r.freshDigest(k); {
		case !ok:
		case d.Connected == 0: // an older page cannot tell of the others
			hubs = append(hubs, r.s.id)
		case d.Connected > most, d.Connected == most && id^r.s.id < best^r.s.id:
			best, most = id, d.Connected // of equal hubs, different servers choose different ones
		}
	}
	r.mesh.SetHubs(hubs)
	now := r.s.cfg.Clock.Now()
	isTime := now-r.askedAt >= askOthers/2 || view.LinkTo(r.asked, links).Transport == ""
	if isTime && slices.ContainsFunc(links, func(k mesh.LinkStatus) bool { return k.Listed && !k.Needed && k.Transport == "" }) {
		r.asked, r.askedAt = best, now
		r.mesh.Send(best, []byte{frameAskOthers})
	}
}

// freshDigest returns the digest of a connected server, unless the server has become silent or is cut off.
func (r *run) freshDigest(k mesh.LinkStatus) (d digest, ok bool) {
	about := r.telemetry.about(k.Peer.ID)
	isFresh := about.at > 0 && about.via == raft.None && r.s.cfg.Clock.Now()-about.at <= view.StaleAfter
	return about.digest, isFresh && k.Transport != "" && !r.faults.Blocked(k.Peer.ID)
}

// alike are servers with the same summary. In most rooms all standbys are in a few such groups.
type alike struct {
	summary
	Names map[raft.ID]string `json:"names"` // digest.Name
}

// tellOthers answers frameAskOthers with the servers that are connected and send digests.
func (r *run) tellOthers(to raft.ID) {
	if r.faults.Blocked(to) {
		return
	}
	groups := []alike{}
	for _, k := range r.mesh.Status().Links {
		d, ok := r.freshDigest(k)
		if !ok {
			continue
		}
		i := slices.IndexFunc(groups, func(g alike) bool { return g.summary == d.summary })
		if i < 0 {
			i, groups = len(groups), append(groups, alike{d.summary, map[raft.ID]string{}})
		}
		groups[i].Names[k.Peer.ID] = d.Name
	}
	r.mesh.Send(to, jsonFrame(frameOthers, groups))
}

// takeOthers takes a hub's answer. It ignores servers that are connected, or that signaling does not list.
func (r *run) takeOthers(hub raft.ID, frame []byte) {
	var groups []alike
	if err := json.Unmarshal(frame[1:], &groups); err != nil {
		r.refuse(hub, fmt.Errorf("telemetry: %w", err))
		return
	}
	links, digests := r.mesh.Status().Links, map[raft.ID]digest{}
	for _, g := range groups {
		for id, name := range g.Names {
			if k := view.LinkTo(id, links); k.Listed && k.Transport == "" {
				digests[id] = digest{summary: g.summary, Name: name}
			}
		}
	}
	r.telemetry.receiveVia(hub, digests)
}
