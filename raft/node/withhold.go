package node

import (
	"math"
	"time"
)

// withhold.go: gives a new member the present state, and not the commands that led to it, which may contain data that
// has since been deleted. The leader takes a snapshot for that member: see Config.WithholdsPast.

// snapshotSharedFor is how long a snapshot counts as the present, so that members who join together share it.
const snapshotSharedFor = 3 * time.Second

// withholdPast tells the core which snapshot a new member may get, and takes one if such a member waits.
func (n *Node) withholdPast(now time.Duration) {
	if n.cfg.WithholdsPast == nil || !n.cfg.WithholdsPast() {
		return
	}
	s := &n.snapshots
	if now < s.sharedUntil {
		return
	}
	n.core.Withhold(math.MaxUint64)
	if !n.core.NeedsSnapshot() {
		return
	}
	// A new leader may not know yet that its newest entries are committed.
	if v := n.core.View(); !v.TermCommitted || n.applied < v.CommitIndex {
		return
	}
	if !s.isCurrent && n.applied > s.index {
		if err := n.executor.requestSnapshot(); err != nil {
			n.snapshotFailed(err)
			return
		}
	}
	s.sharedUntil = n.now() + snapshotSharedFor
	n.core.Withhold(s.index)
}
