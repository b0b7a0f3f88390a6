package tab

import (
	"context"
	"errors"
	"fmt"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/node"
	"tabraft/wasm/tab/view"
)

// This file has the operations that users can perform on a server, other than key-value commands.

// CaughtUp reports whether this server is a member and has applied the latest configuration in its log. If so, its
// key-value store has everything that was written before the server joined.
func (s *Server) CaughtUp() bool {
	inc, _ := s.current()
	if inc == nil {
		return false
	}
	st := inc.node.Status()
	return st.Configuration.IsMember(s.id) && st.ConfigurationIndex <= st.LastApplied
}

// HasState reports whether this server's key-value store is worth showing: the server has caught up, or has applied all
// that it can without a leader.
func (s *Server) HasState() bool {
	inc, _ := s.current()
	if inc == nil {
		return false
	}
	st := inc.node.Status()
	return s.CaughtUp() || st.Configuration.IsMember(s.id) && st.Leader == raft.None &&
		0 < st.CommitIndex && st.CommitIndex <= st.LastApplied
}

// Map returns this server's copy of the key-value store, which is empty while the server is stopped.
func (s *Server) Map() *kv.Map {
	if inc, _ := s.current(); inc != nil {
		return inc.machine
	}
	return kv.NewMap()
}

// Faults returns the injected faults of this server's links. They last until the incarnation ends.
func (s *Server) Faults() *node.Faults {
	if inc, _ := s.current(); inc != nil {
		inc.noteActivity()
		return inc.faults
	}
	return node.NewFaults(s.slowClock, nil) // a placeholder that affects no link, so it needs no random source
}

// Remove removes a server from the cluster, and waits until the change is committed.
func (s *Server) Remove(ctx context.Context, id raft.ID) error {
	inc, stopped := s.running()
	if stopped != nil {
		return stopped
	}
	err := inc.node.Remove(ctx, id)
	if errors.Is(err, context.DeadlineExceeded) {
		return reworded(err, "no leader with a majority has confirmed the removal, which may still happen")
	}
	return err
}

// reworded returns an error that wraps err, and has only the given message.
func reworded(err error, message string) error { return fmt.Errorf("%s%.0w", message, err) }

// Transfer transfers leadership to a server, and waits until it leads.
func (s *Server) Transfer(ctx context.Context, id raft.ID) error {
	inc, stopped := s.running()
	if stopped != nil {
		return stopped
	}
	err := inc.node.Transfer(ctx, id)
	if errors.Is(err, node.ErrNoLeader) {
		return newFailure(CodeNoLeader, "no leader is known at the moment")
	}
	if errors.Is(err, raft.ErrNotVoter) {
		return reworded(err, view.Name(id)+" is not a voter, so it cannot lead")
	}
	return err
}

// Snapshot takes a snapshot, waits until it is stored, and returns the last index that it contains.
func (s *Server) Snapshot(ctx context.Context) (uint64, error) {
	inc, err := s.running()
	if err != nil {
		return 0, err
	}
	return inc.node.Snapshot(ctx)
}

// SetHidden records whether the page is hidden, and tells the other servers. When the page becomes visible, SetHidden
// also calls Retry, so that the user need not wait for a reconnect.
func (s *Server) SetHidden(hidden bool) {
	s.mu.Lock()
	shown := s.page.Hidden && !hidden
	s.page.Hidden = hidden
	inc := s.inc
	s.mu.Unlock()
	if inc != nil {
		inc.statusChanged()
	}
	if shown {
		s.Retry()
	}
}

// SetHost records the ID of the server whose page runs this server as an extra (see extras.go), and sends it to the
// other servers.
func (s *Server) SetHost(host raft.ID) {
	s.mu.Lock()
	s.page.Host = host
	inc := s.inc
	s.mu.Unlock()
	if inc != nil {
		inc.statusChanged()
	}
}

// SetName changes this server's display name, and sends it to the other servers.
func (s *Server) SetName(name string) {
	view.GiveName(s.id, name)
	if inc, _ := s.current(); inc != nil {
		inc.statusChanged()
	}
}

// Retry reconnects immediately. Call it when the network comes back or the page resumes: see mesh.Mesh.Retry.
func (s *Server) Retry() {
	if inc, _ := s.current(); inc != nil {
		inc.noteActivity()
		inc.mesh.Retry()
	}
}

// AcceptLoss lets a server that is recovering from lost storage continue with any majority: see node.Node.AcceptLoss.
func (s *Server) AcceptLoss() {
	if inc, _ := s.current(); inc != nil {
		inc.node.AcceptLoss()
	}
}
