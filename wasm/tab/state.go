package tab

import (
	"net/url"
	"slices"
	"strings"
	"time"

	"tabraft/raft"
	"tabraft/signaling/client"
	"tabraft/wasm/tab/view"
)

// state.go: collects what package view turns into the state and the log that people see.

// State returns the server's state.
func (s *Server) State() view.State {
	f := s.facts()
	return f.State()
}

func (s *Server) facts() view.Facts {
	s.mu.Lock()
	r, why := s.run, s.why
	f := view.Facts{ID: s.id, Kind: s.cfg.Kind, Room: s.room, Page: s.cfg.Page, Guest: s.cfg.Guest, Tab: s.page, LastOpened: s.cfg.LastOpened,
		Settings: s.settings, Teaching: s.lesson.Teaching, Node: s.last}
	s.mu.Unlock()
	f.Now, f.Storage, f.Kept, f.Outdated = s.cfg.Clock.Now(), s.cfg.Home.Kind(), s.cfg.Home.Kept(), s.cfg.Home.Outdated()
	if r == nil {
		f.Stopped = endOf(why).words()
		return f
	}
	f.Node = r.node.Status()
	f.Run = r.facts(f.Node.Configuration.Members())
	return f
}

// facts returns what people see of a run. members are those of the cluster.
func (r *run) facts(members []raft.ID) *view.Run {
	f := &view.Run{Began: r.began, Mesh: r.mesh.Status(), NoWebRTC: r.s.cfg.NoWebRTC, Isolated: r.faults.Isolated(),
		Reports: r.telemetry.reports(), Near: isNear(r.s.cfg.Signal)}
	if r.s.cfg.Offline != nil {
		f.Offline = r.s.cfg.Offline()
	}
	f.RoundTrips = map[raft.ID]time.Duration{}
	for _, k := range f.Mesh.Links {
		if k.Transport == "" {
			continue
		}
		f.RoundTrips[k.Peer.ID] = r.faults.Delay(k.Peer.ID)
		if !k.SameBrowser {
			f.RoundTrips[k.Peer.ID] += r.mesh.RoundTrip(k.Peer.ID)
		}
	}
	f.StartsExtras, f.StoredHere = r.search.status()
	f.Cut = slices.DeleteFunc(slices.Clone(members), func(id raft.ID) bool { return !r.faults.Blocked(id) })
	r.notes.describe(f)
	f.Election = r.elections.latest()
	return f
}

// isNear reports whether an address is one of this device, so that it needs no network.
func isNear(address string) bool {
	u, err := url.Parse(address)
	return err == nil && (u.Hostname() == "localhost" || u.Hostname() == "::1" || strings.HasPrefix(u.Hostname(), "127."))
}

// FailedState is the state of a tab that could not become a server.
func FailedState(room client.Room, why error) view.State {
	return view.FailedState(room, endOf(why).words())
}

// maxLog is how many entries one call of Log returns.
const maxLog = 10_000

// Log returns the entries from..to, both included, at most the first 10,000 of them. Entries before
// State.FirstIndex are in the snapshot only, and missing here. A stopped server has lost its
// memory, and returns no entries.
func (s *Server) Log(from, to uint64) []view.LogEntry {
	r, _ := s.current()
	if r == nil || to < from {
		return []view.LogEntry{}
	}
	// Entries before the beginning of the log must not count for maxLog.
	first := r.node.Status().FirstIndex
	from = max(from, first)
	if to < from {
		return []view.LogEntry{}
	}
	to = min(to-from, maxLog-1) + from
	earlier := func() []raft.Entry { return r.node.Entries(first, from-1) }
	return view.Log(r.node.Entries(from, to), earlier, r.machine.Repeated)
}
