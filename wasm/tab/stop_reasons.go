package tab

import (
	"errors"

	"tabraft/raft/node"
	"tabraft/signaling/client"
	"tabraft/wasm/tab/view"
)

// stop_reasons.go: why a server stops, and what follows.

// Reasons why a server stops, besides those of packages node and disk.
var (
	ErrCrashed = errors.New("this server was crashed on purpose")
	ErrLeft    = errors.New("this tab is being closed")
	// ErrCopied: an older run of this server lives elsewhere. See mesh.Copied.
	ErrCopied = errors.New("this server runs already, in another browser or process")
	// ErrFounded: see force_cluster.go.
	ErrFounded = errors.New("this server founds the room's cluster anew")
	// ErrReplaced: the room's cluster was founded anew, without this server.
	ErrReplaced = errors.New("the room was founded anew by others")
)

// An end is a reason to stop.
type end struct {
	why     error
	problem view.Problem // for people
	event   event        // for the server's state: see phases.go
	// aside: the storage is put aside, so that no tab becomes this server again.
	aside bool
	// rejoins: a new server takes the place of this one.
	rejoins bool
}

// knownEnds are checked in this order.
var knownEnds = []end{
	{why: ErrCrashed, problem: view.Crashed, event: crash},
	{why: ErrLeft, problem: view.Left, event: leave},
	{why: ErrCopied, problem: view.Copied, event: finish, aside: true, rejoins: true},
	{why: node.ErrWentBack, problem: view.Restored, event: finish, aside: true, rejoins: true},
	{why: ErrFounded, problem: view.Founded, event: finish, aside: true, rejoins: true},
	{why: ErrReplaced, problem: view.Replaced, event: finish, aside: true, rejoins: true},
	{why: node.ErrRemovedAway, problem: view.Removed, event: finish, aside: true, rejoins: true},
	{why: node.ErrRemoved, problem: view.Removed, event: finish, aside: true},
	{why: client.ErrNoRoom, problem: view.BadLink},
	{why: client.ErrNoKey, problem: view.BadLink},
	{why: client.ErrDamagedKey, problem: view.BadLink},
	{why: client.ErrBadName, problem: view.BadLink},
	{why: client.ErrBadLink, problem: view.BadLink},
}

// endOf returns what follows from an error. Errors that are not known come from the storage.
func endOf(why error) end {
	if why == nil {
		return end{problem: view.Starting}
	}
	for _, e := range knownEnds {
		if errors.Is(why, e.why) {
			e.why = why
			return e
		}
	}
	e := end{why: why, problem: view.Storage, event: fail}
	switch view.CauseOf(why) {
	case view.CauseBusy, view.CauseFull: // until another tab goes on or is closed, or the disk has space
		e.event = pause
	case view.CauseTaken: // by a tab that got no answer from this one. The storage is that tab's now.
		e.event, e.rejoins = finish, true
	}
	return e
}

// Rejoins reports whether a new server takes the place of one that stopped for this reason.
func Rejoins(why error) bool { return endOf(why).rejoins }

func (e end) words() view.Stopped { return view.Stopped{Problem: e.problem, Err: e.why} }
