package tab

import (
	"net/url"
	"slices"
	"strings"
	"time"

	"tabraft/raft"
	"tabraft/raft/lineage"
	"tabraft/raft/node"
	"tabraft/signaling/client"
	"tabraft/wasm/tab/view"
)

// This file collects the facts from which package view computes the displayed state and log.

// State returns the server's state.
func (s *Server) State() view.State {
	f := s.facts()
	return f.State()
}

func (s *Server) facts() view.Facts {
	s.mu.Lock()
	inc, why := s.inc, s.why
	f := view.Facts{ID: s.id, Kind: s.cfg.Kind, Room: s.room, Page: s.cfg.Page, Guest: s.cfg.Guest, Tab: s.page,
		LastOpened: s.cfg.LastOpened, Device: s.device(), InApplication: s.cfg.Extras != nil && !s.cfg.Extras.AtStart,
		Settings: s.settings, Teaching: s.lesson.Teaching, Node: s.last}
	s.mu.Unlock()
	f.Now, f.Storage, f.Kept, f.Outdated = s.cfg.Clock.Now(), s.cfg.Store.Kind(), s.cfg.Store.Archived(),
		s.cfg.Store.Outdated()
	if inc == nil {
		f.Stopped = classify(why).describe()
		return f
	}
	f.Node = inc.node.Status()
	f.Run = inc.facts(f.Node.Configuration.Members())
	link, _ := inc.machine.Get(linkKey)
	f.LinksForked = strings.HasSuffix(link, forkMark)
	f.Run.WithoutHost = inc.isWithoutHost(f.Node.Cluster)
	if f.Node.Leader == raft.None {
		f.Run.Newer = inc.newerConfiguration(f.Node)
	}
	return f
}

// newerConfiguration returns the configuration of the most up-to-date connected server, or nil if that is this one.
func (inc *incarnation) newerConfiguration(st node.Status) *raft.Configuration {
	for _, n := range inc.neighbors(st) {
		if !n.foreign && lineage.Compare(n.last(), inc.lastPosition(st)) > 0 {
			if conf, err := n.configuration(); err == nil {
				return &conf
			}
			break
		}
	}
	return nil
}

// facts collects the running incarnation's state, from which package view derives the displayed state. members are the
// IDs of the cluster's members.
func (inc *incarnation) facts(members []raft.ID) *view.Run {
	f := &view.Run{Began: inc.startedAt, Mesh: inc.mesh.Status(), NoWebRTC: inc.s.cfg.NoWebRTC,
		Isolated: inc.faults.Isolated(),
		Reports:  inc.telemetry.reports(), LocalSignaling: isLoopback(inc.s.cfg.Signal)}
	if inc.s.cfg.Offline != nil {
		f.Offline = inc.s.cfg.Offline()
	}
	if inc.s.cfg.LocalNetworkDenied != nil {
		f.LocalNetworkDenied = inc.s.cfg.LocalNetworkDenied()
	}
	for _, r := range inc.conflicts() {
		f.Conflicts = append(f.Conflicts, r.describe())
	}
	f.RoundTrips = map[raft.ID]time.Duration{}
	for _, k := range f.Mesh.Links {
		if k.Transport == "" {
			continue
		}
		f.RoundTrips[k.Peer.ID] = inc.faults.Delay(k.Peer.ID)
		if !k.SameBrowser {
			f.RoundTrips[k.Peer.ID] += inc.mesh.RoundTrip(k.Peer.ID)
		}
	}
	f.Voting, _ = inc.quorumRule()
	f.StartsExtras, f.StoredHere = inc.search.status()
	f.Cut = slices.DeleteFunc(slices.Clone(members), func(id raft.ID) bool { return !inc.faults.Blocked(id) })
	inc.diagnostics.describe(f)
	f.Election = inc.elections.latest()
	return f
}

// isLoopback reports whether a URL points to this device, so that it needs no network.
func isLoopback(address string) bool {
	u, err := url.Parse(address)
	return err == nil && (u.Hostname() == "localhost" || u.Hostname() == "::1" ||
		strings.HasPrefix(u.Hostname(), "127."))
}

// FailedState returns the state of a tab that could not start a server.
func FailedState(room client.Room, why error) view.State {
	return view.FailedState(room, classify(why).describe())
}

// maxLog is the maximum number of entries that one call of Log returns.
const maxLog = 10_000

// Log returns the entries from..to inclusive, at most the first 10,000. Entries before State.FirstIndex have been
// compacted and are omitted. A stopped server returns none.
func (s *Server) Log(from, to uint64) []view.LogEntry {
	inc, _ := s.current()
	if inc == nil || to < from {
		return []view.LogEntry{}
	}
	// Compacted entries must not count toward maxLog.
	first := inc.node.Status().FirstIndex
	from = max(from, first)
	if to < from {
		return []view.LogEntry{}
	}
	to = min(to-from, maxLog-1) + from
	earlier := func() []raft.Entry { return inc.lastConfigurationEntries(first, from) }
	return view.Log(inc.node.Entries(from, to), earlier, inc.machine.Repeated)
}

// lastConfigurationEntries returns a part of the log that has the last configuration from index first to before index
// end, if there is one. It searches backward in parts, so that it never holds a copy of the whole log.
func (inc *incarnation) lastConfigurationEntries(first, end uint64) []raft.Entry {
	const part = 64
	for end > first {
		begin := end - min(part, end-first)
		entries := inc.node.Entries(begin, end-1)
		if slices.ContainsFunc(entries, func(e raft.Entry) bool { return e.Kind == raft.EntryConfiguration }) {
			return entries
		}
		end = begin
	}
	return nil
}
