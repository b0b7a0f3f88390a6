package room

import (
	"context"
	"errors"

	"tabraft/raft/lab/raftapi"
	"tabraft/raft/lab/tester"
)

// alone is a Raft without a database. The service above it only keeps commands.
type alone struct {
	raftapi.Raft
	form    tester.Form
	service service
}

func (s *Server) startAlone(ctx context.Context, form tester.Form) (program, error) {
	a := &alone{form: form}
	if err := a.service.restore(s.persister.ReadSnapshot()); err != nil {
		return nil, err
	}
	applyCh := make(chan raftapi.ApplyMsg)
	made := make(chan struct{})
	go a.applyAll(ctx, applyCh, made)
	a.Raft = form.Make(s.peers.ends(nil), s.cfg.Me, s.persister, applyCh)
	if a.Raft == nil {
		return nil, errors.New("the Raft's Make returned nil")
	}
	close(made)
	return a, nil
}

func (a *alone) services() []any { return []any{a.Raft} }
func (a *alone) raft() any       { return tester.Inner(a.Raft) }

func (a *alone) describe(d *Digest) {
	state, problem := a.service.shown()
	d.Index, d.Hash, d.Recent, d.Problem, d.Snapshots = state.Index, state.Hash, state.Recent, problem, a.form.Snapshots
}

// applyAll is the service's goroutine. It receives from applyCh.
func (a *alone) applyAll(ctx context.Context, applyCh chan raftapi.ApplyMsg, made chan struct{}) {
	for {
		var m raftapi.ApplyMsg
		select {
		case m = <-applyCh:
		case <-ctx.Done():
			return
		}
		if m.SnapshotValid {
			<-made
			cond, asks := a.raft().(raftapi.CondInstaller)
			if asks && !cond.CondInstallSnapshot(m.SnapshotTerm, m.SnapshotIndex, m.Snapshot) {
				continue
			}
		}
		a.service.apply(m)
	}
}

// takeSnapshot gives the Raft a snapshot of the service, unless the last one is as new.
func (a *alone) takeSnapshot(last []byte) (int, error) {
	if !a.form.Snapshots {
		return 0, ErrNoSnapshots
	}
	index, data := a.service.snapshot()
	if old, err := decodeSnapshot(last); index == 0 || err == nil && old.Index >= index {
		return 0, ErrNothing
	}
	a.Raft.Snapshot(index, data)
	return index, nil
}
