package tab

import (
	"context"
	"errors"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/node"
	"tabraft/wasm/tab/view"
)

// controls.go: everything that people can do to a server, besides commands.

// HasMap reports whether this server is a member, and has applied the latest configuration in its
// log. Then it has everything that was written before it joined.
func (s *Server) HasMap() bool {
	r, _ := s.current()
	if r == nil {
		return false
	}
	st := r.node.Status()
	return st.Configuration.IsMember(s.id) && st.ConfigurationIndex <= st.LastApplied
}

// Map returns this server's copy of the replicated map. A server that does not run has lost its memory, so
// its map is empty.
func (s *Server) Map() *kv.Map {
	if r, _ := s.current(); r != nil {
		return r.machine
	}
	return kv.NewMap()
}

// Faults returns the faults of the links to the other servers. They end with the run.
func (s *Server) Faults() *node.Faults {
	if r, _ := s.current(); r != nil {
		return r.faults
	}
	return node.NewFaults(s.slowClock, nil) // of no link, so it draws nothing
}

// Remove takes a server out of the cluster and waits until that is committed.
func (s *Server) Remove(ctx context.Context, id raft.ID) error {
	r, err := s.running()
	if err != nil {
		return err
	}
	return r.node.Remove(ctx, id)
}

// Transfer has a server lead and waits until it does.
func (s *Server) Transfer(ctx context.Context, id raft.ID) error {
	r, stopped := s.running()
	if stopped != nil {
		return stopped
	}
	err := r.node.Transfer(ctx, id)
	if errors.Is(err, node.ErrNoLeader) {
		return newFailure(CodeNoLeader, "no leader is known at the moment")
	}
	return err
}

// Snapshot takes a snapshot, waits until it is stored, and returns the last index that it contains.
func (s *Server) Snapshot(ctx context.Context) (uint64, error) {
	r, err := s.running()
	if err != nil {
		return 0, err
	}
	return r.node.Snapshot(ctx)
}

// SetHidden notes whether the page is hidden, and tells the others. When the page is shown again,
// it also calls Retry, so that people do not have to wait for a connection.
func (s *Server) SetHidden(hidden bool) {
	s.mu.Lock()
	shown := s.page.Hidden && !hidden
	s.page.Hidden = hidden
	r := s.run
	s.mu.Unlock()
	if r != nil {
		r.telemetry.changed()
	}
	if shown {
		s.Retry()
	}
}

// SetHost notes the server whose page runs this one as an extra, and tells the others.
func (s *Server) SetHost(host raft.ID) {
	s.mu.Lock()
	s.page.Host = host
	r := s.run
	s.mu.Unlock()
	if r != nil {
		r.telemetry.changed()
	}
}

// SetName gives this server another name, and tells the others.
func (s *Server) SetName(name string) {
	view.GiveName(s.id, name)
	if r, _ := s.current(); r != nil {
		r.telemetry.changed()
	}
}

// Retry is to be called when the network is back, or when the page was frozen and goes on: see
// mesh.Mesh.Retry.
func (s *Server) Retry() {
	if r, _ := s.current(); r != nil {
		r.mesh.Retry()
	}
}
