package tab

import (
	"errors"

	"tabraft/raft/node"
)

// The codes of a node.Failure, including those of package node. `go generate ./wasm/cmd/tab` copies their comments
// into the manual.
const (
	// An argument is invalid; the message says why. Not executed.
	CodeInvalid = "invalid"
	// cas() found a different value. Nothing changed.
	CodeMismatch = "mismatch"
	// No leader with a majority answered for 5 s. Not executed.
	CodeNoLeader = "no-leader"
	// A leader received the command but did not answer within 5 s (longer on a slow network). Executed at most once.
	CodeUncertain = "uncertain"
	// Too many commands, or too large results, are pending (backpressure). Not executed.
	CodeOverloaded = "overloaded"
	// The key-value store is full, or a machine's state would be too large. Not executed.
	CodeRefused = "refused"
	// Another page holds the lock, and the timeout of lock() has expired. Its function was not called. From
	// deleteRoom(): a page has the room open.
	CodeTaken = "taken"
	// This page has lost the lock. Not executed.
	CodeLost = "lost"
	// An open page, which the message names, is too old for the command, or the room has a newer `version` of this
	// page's state machine. Not executed.
	CodeOutdated = "outdated"
	// This server is not running, as after leave(), or the machine is closed or deleted. Not executed, unless the
	// command was in flight when it stopped.
	CodeStopped = "stopped"
	// The state machine's reducer threw this error. Nothing changed.
	CodeRejected = "rejected"
	// The state machine's reducer is not deterministic: two pages computed different states. Not executed, unless the
	// action was in flight.
	CodeDiverged = "diverged"
	// An operation other than a command failed, such as removing an unknown server or a machine's `migrate`.
	CodeFailed = "failed"
)

func newFailure(code, message string) *node.Failure {
	return &node.Failure{Code: code, Message: message}
}

// FailureOf converts an error to a Failure, using the given code unless the error has its own.
func FailureOf(err error, code string) *node.Failure {
	if known := (*node.Failure)(nil); errors.As(err, &known) {
		code = known.Code
	}
	return newFailure(code, err.Error())
}

// nodeFailure converts an error of the node. An error without a code means that the node has stopped.
func nodeFailure(err error) *node.Failure { return FailureOf(err, CodeStopped) }
