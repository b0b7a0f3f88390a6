package tab

import (
	"errors"

	"tabraft/raft/node"
)

// Codes of a node.Failure, those of package node among them. `go generate ./wasm/cmd/tab` writes their comments
// into the manual.
const (
	// The key, the value or another argument is not possible. The message says why. Not executed.
	CodeInvalid = "invalid"
	// cas() found another value. Nothing changed.
	CodeMismatch = "mismatch"
	// There was no leader for 5 s. Not executed.
	CodeNoLeader = "no-leader"
	// A leader got the command and did not answer within 5 s, or more on a slow network. Perhaps
	// executed, but never twice.
	CodeUncertain = "uncertain"
	// Too many commands wait. Not executed.
	CodeOverloaded = "overloaded"
	// The map is full. Not executed.
	CodeRefused = "refused"
	// Another page has the lock, and lock() was not to wait longer. Its function was not called.
	CodeTaken = "taken"
	// This page has lost the lock. Not executed.
	CodeLost = "lost"
	// An open page is too old for the command. The message names it. Or the room has a newer
	// `version` of this page's state machine. Not executed.
	CodeOutdated = "outdated"
	// This server does not run. Perhaps executed, if the command waited when the server stopped.
	// Otherwise not.
	CodeStopped = "stopped"
	// The reducer of a state machine has thrown this error. Nothing changed.
	CodeRejected = "rejected"
	// The reducer of a state machine is not deterministic: this page has computed another state than
	// another page. Not executed, unless the action was under way.
	CodeDiverged = "diverged"
	// Something else than a command did not work, such as the removal of an unknown server.
	CodeFailed = "failed"
)

func newFailure(code, message string) *node.Failure {
	return &node.Failure{Code: code, Message: message}
}

// FailureOf returns an error as a Failure. An error without a code gets the given one.
func FailureOf(err error, code string) *node.Failure {
	if known := (*node.Failure)(nil); errors.As(err, &known) {
		code = known.Code
	}
	return newFailure(code, err.Error())
}

// refusal returns the Failure of a command that a node refused. An error without a code is the reason why
// the node has stopped.
func refusal(err error) *node.Failure { return FailureOf(err, CodeStopped) }
