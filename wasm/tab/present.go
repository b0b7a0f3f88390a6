package tab

import "tabraft/raft/kv"

// This file keeps a room's past from a server that joins it. That server gets a new snapshot in place of the log (see
// node.Config.WithholdsPast), and snapshots lack the values that commands have returned.
//
// tabraft's own page shows the log in order to teach, so as a leader it sends the log, unless it has met a page of an
// application in the room.

// presentOnly is the state machine of a room's node.
type presentOnly struct{ *kv.Map }

// Snapshot implements node.StateMachine.
func (m presentOnly) Snapshot() ([]byte, error) { return m.RedactedSnapshot(), nil }

// withholdsPast implements node.Config.WithholdsPast.
func (inc *incarnation) withholdsPast() bool {
	return !inc.s.cfg.Teaches || inc.metApplication.Load()
}
