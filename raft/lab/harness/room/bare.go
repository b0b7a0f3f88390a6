package room

import (
	"context"
	"errors"

	"tabraft/raft/lab/raftapi"
	"tabraft/raft/lab/tester"
)

// bareRaft is a Raft without a student's service. Its state machine only records the commands.
type bareRaft struct {
	raftapi.Raft
	form    tester.Form
	service stateMachine
}

func (s *Server) startBareRaft(ctx context.Context, form tester.Form) (program, error) {
	a := &bareRaft{form: form}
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

func (a *bareRaft) services() []any { return []any{a.Raft} }
func (a *bareRaft) raft() any       { return tester.Inner(a.Raft) }

func (a *bareRaft) describe(d *Digest) {
	state, problem := a.service.view()
	d.Index, d.Hash, d.Recent, d.Problem, d.Snapshots = state.Index, state.Hash, state.Recent, problem, a.form.Snapshots
}

// applyAll applies the messages from applyCh until ctx is done.
func (a *bareRaft) applyAll(ctx context.Context, applyCh chan raftapi.ApplyMsg, made chan struct{}) {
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

// takeSnapshot passes a snapshot of the state machine to the Raft, and returns its index. last is the previous
// snapshot. The error is ErrNothing if last already covers every applied command.
func (a *bareRaft) takeSnapshot(last []byte) (int, error) {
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
