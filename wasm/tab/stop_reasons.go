package tab

import (
	"errors"

	"tabraft/raft/node"
	"tabraft/signaling/client"
	"tabraft/wasm/tab/view"
)

// Reasons why a server stops, besides those of packages node and disk.
var (
	ErrCrashed = errors.New("this server was crashed on purpose")
	ErrLeft    = errors.New("this tab is being closed")
	// ErrDuplicate: an older incarnation of this server is running elsewhere. See mesh.Duplicate.
	ErrDuplicate = errors.New("this server is already running in another browser or process")
	// ErrForcedNewCluster: the server has stopped so that a new cluster can start from its log. See force_cluster.go.
	ErrForcedNewCluster = errors.New("this server is forcing a new cluster")
	// ErrReplaced: another cluster of the room has all of this server's writes. See conflict.go.
	ErrReplaced  = errors.New("other servers have forced a new cluster")
	errDiscarded = errors.New("somebody has chosen another history of this room")
	// errBehindExtra: the page continues with one of its extras. See incarnation.switchToNewerExtra.
	errBehindExtra = errors.New("another server of this browser has newer data, and takes this one's place")
)

// A stopReason is an error that stops a server, and its consequences.
type stopReason struct {
	why     error
	problem view.Problem // for display
	event   event        // for the state machine in phases.go
	// archive is set if the storage is archived, so that no tab starts this server again.
	archive bool
	// rejoins is set if a new server replaces the stopped one.
	rejoins bool
}

// stopReasons are matched in this order.
var stopReasons = []stopReason{
	{why: ErrCrashed, problem: view.Crashed, event: crash},
	{why: ErrLeft, problem: view.Left, event: leave},
	{why: ErrDuplicate, problem: view.Copied, event: finish, archive: true, rejoins: true},
	{why: node.ErrRolledBack, problem: view.Restored, event: finish, archive: true, rejoins: true},
	{why: ErrForcedNewCluster, problem: view.Founded, event: finish, archive: true, rejoins: true},
	{why: ErrReplaced, problem: view.Replaced, event: finish, archive: true, rejoins: true},
	{why: errDiscarded, problem: view.Discarded, event: finish, archive: true, rejoins: true},
	{why: errBehindExtra, problem: view.Starting, event: finish, rejoins: true},
	{why: node.ErrRemovedAway, problem: view.Removed, event: finish, archive: true, rejoins: true},
	{why: node.ErrRemoved, problem: view.Removed, event: finish, archive: true},
	{why: client.ErrNoRoom, problem: view.BadLink},
	{why: client.ErrNoKey, problem: view.BadLink},
	{why: client.ErrDamagedKey, problem: view.BadLink},
	{why: client.ErrBadName, problem: view.BadLink},
	{why: client.ErrBadLink, problem: view.BadLink},
}

// classify returns the consequences of an error. Unknown errors are treated as storage failures.
func classify(why error) stopReason {
	if why == nil {
		return stopReason{problem: view.Starting}
	}
	for _, e := range stopReasons {
		if errors.Is(why, e.why) {
			e.why = why
			return e
		}
	}
	e := stopReason{why: why, problem: view.Storage, event: fail}
	switch view.CauseOf(why) {
	case view.CauseBusy, view.CauseFull: // wait until the blocking tab resumes or closes, or until space is freed
		e.event = pause
	case view.CauseTaken: // this tab did not answer, so another tab has taken over its storage
		e.event, e.rejoins = finish, true
	}
	return e
}

// Rejoins reports whether a new server should replace one that stopped for this reason.
func Rejoins(why error) bool { return classify(why).rejoins }

func (e stopReason) describe() view.Stopped {
	return view.Stopped{Problem: e.problem, Err: e.why, Resumes: e.why == nil || e.rejoins || e.event == pause}
}
