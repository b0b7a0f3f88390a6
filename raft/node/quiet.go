package node

import "time"

// SetQuiet makes heartbeats rare while nobody uses the cluster, until it is called with 0: see raft.Core.SetQuiet.
// Meanwhile a leader reviews the members only when it is awake anyway, so end it also when a member falls silent.
func (n *Node) SetQuiet(interval time.Duration) {
	if n.cfg.Raft.IdleInterval == 0 || n.cfg.Raft.LeaseReads {
		return // the core ignores it, so heartbeats are due as usual
	}
	n.inbox.put(input{kind: inputCall, call: func() {
		n.core.SetQuiet(n.now(), interval)
		n.quiet = interval
		n.heardTerm = 0 // the wait for the next heartbeat is no sign of overload
	}})
}
