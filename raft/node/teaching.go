package node

import "tabraft/raft"

// teaching.go: controls with which lessons manipulate a running server.

// Campaign makes this server's election timeout expire now. On a leader it does nothing.
func (n *Node) Campaign() {
	n.inbox.put(input{kind: inputCall, call: func() {
		n.core.Campaign(n.now())
	}})
}

// SetRefinements turns pre-vote, CheckQuorum and stickiness on or off: see
// raft.Core.SetRefinements.
func (n *Node) SetRefinements(preVote, checkQuorum, stickiness bool) {
	n.inbox.put(input{kind: inputCall, call: func() {
		if err := n.core.SetRefinements(preVote, checkQuorum, stickiness); err != nil {
			n.reject(raft.None, err)
		}
	}})
}
