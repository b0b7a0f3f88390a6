package server

import (
	"tabraft/raft"
	"tabraft/raft/node"
)

// errors.go: the errors that a service may want to tell apart. Compare them with errors.Is.

// After these errors of Propose, the command was not applied, and never will be. View fails with the first two.
var (
	// ErrNoLeader: this server has not reached a leader in time. Try again after a pause.
	ErrNoLeader = node.ErrNoLeader
	// ErrOverloaded: too many commands are waiting, or too many for this one's deadline. Try again after a pause.
	ErrOverloaded = node.ErrOverloaded
	// ErrTooLarge: the command exceeds the size limit.
	ErrTooLarge = node.ErrTooLarge
)

// After these errors of Propose, as after any other, the command is applied once or not at all.
var (
	// ErrUncertain: a leader has got the command, but no answer came in time.
	ErrUncertain = node.ErrUncertain
	// ErrResultLost: the command was applied, but this server has received a snapshot instead of the result. It also
	// matches ErrUncertain.
	ErrResultLost = node.ErrResultLost
)

// Errors of Remove and Transfer.
var (
	// ErrNotMember: the cluster has no server with that id.
	ErrNotMember = node.ErrNotMember
	// ErrWouldLoseQuorum: too few of the voters that would remain are reachable and have caught up.
	ErrWouldLoseQuorum = node.ErrWouldLoseQuorum
	// ErrLastVoter: the only voter cannot be removed.
	ErrLastVoter = node.ErrLastVoter
	// ErrNotVoter: a learner cannot lead.
	ErrNotVoter = raft.ErrNotVoter
	// ErrTransferring: another transfer is in progress.
	ErrTransferring = raft.ErrTransferring
	// ErrNotTransferred: the server has not taken over in time. It may still do so.
	ErrNotTransferred = node.ErrNotTransferred
)

// Errors of Server.Err, which all calls return once the server has stopped.
var (
	// ErrStopped: Close or Stop was called.
	ErrStopped = node.ErrStopped
	// ErrRemoved: the cluster has removed this server.
	ErrRemoved = node.ErrRemoved
	// ErrSuperseded: another history, such as a restored backup, has replaced this server's.
	ErrSuperseded = node.ErrSuperseded
)
