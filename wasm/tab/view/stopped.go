package view

import (
	"errors"
	"syscall"

	"tabraft/raft"
	"tabraft/raft/node/wal"
	"tabraft/signaling"
)

// This file explains why a server is stopped, and what the user can do. A storage failure stops a server like a crash,
// so the server has acknowledged nothing that is not durable. Storage that merely does not respond has not failed: a
// running server waits, and a starting server retries, as it does with a full disk.

// Stopped is the reason why a server is not running.
type Stopped struct {
	Problem Problem
	Err     error // nil while the server is starting
	Resumes bool  // the server, or a new one in its place, will start by itself
}

// stop sets the fields that explain why the server is not running.
func (s *State) stop(why Stopped, kind signaling.Kind) {
	s.Problem, s.Reason = why.Problem, explainStop(why, kind)
	s.Waiting = &Waiting{Missing: []raft.ID{}, Helps: why.Resumes}
	if why.Problem == Storage {
		text := why.Err.Error()
		s.Storage.Error, s.Storage.Cause = &text, CauseOf(why.Err)
		s.Waiting.Helps = s.Storage.Cause == CauseTaken // a server retries busy or full storage, but without a bound
	}
}

// explainStop explains why a server is not running, and what the user can do.
func explainStop(why Stopped, kind signaling.Kind) string {
	removed, again, left, share := "Its data is kept for a week. Reload to join as another server.",
		"Reload the tab to try again.", "This tab is being closed.", ", or this site's share of it"
	if kind == signaling.KindNative {
		removed, again, left, share = "To join as a new one, start it with a new directory.",
			"Start it again to try again.", "This server is shutting down.", ""
	} else if why.Resumes {
		removed = "Its data is kept for a week. This tab joins as another server. If it does not, reload it."
	}
	switch why.Problem {
	case Starting:
		return "This server is starting."
	case Crashed:
		return "This server crashed, as you asked: its memory is lost, its storage is kept. Restart it and watch " +
			"it recover. If it has been removed from the cluster by then, another server takes its place."
	case Left:
		return left
	case Copied:
		return "This server already runs in another browser or process. This one is a copy, and it has stopped " +
			"because running a server twice could violate Raft's safety. " + removed
	case Restored:
		return "This server's storage is older than the state that it had reported to the others. Perhaps a " +
			"backup was restored, or this computer resets itself. " +
			"It has stopped, because a server that forgets votes and entries could undo committed writes. " + removed
	case Founded:
		return "This server ended: " + why.Err.Error() + ". If no new server starts, nothing has changed. " + again
	case Replaced:
		return "Another cluster of this room has all of this server's writes. " + removed
	case Discarded:
		return "Somebody has chosen another history of this room. " + removed
	case BadLink:
		return why.Err.Error()
	case Removed:
		return "The cluster removed this server. " + removed
	}
	switch cause := CauseOf(why.Err); {
	case cause == CauseNewer && kind == signaling.KindNative:
		again = "update this program."
	case cause == CauseNewer:
		again = "reload the tab. If that does not help, ask the site's operator to update it."
	case cause == CauseFull && kind == signaling.KindTab:
		again = "This server resumes automatically when there is space."
	}
	return explainStorageError(why.Err, share, again)
}

// The causes of a failure of the storage: StorageState.Cause.
const (
	CauseFull    = "full"    // the disk or the site's quota is full
	CauseCleared = "cleared" // the storage was deleted
	CauseTaken   = "taken"   // another tab took the server over
	CauseClosed  = "closed"  // the browser closed the storage; the data may have been deleted
	CauseDenied  = "denied"  // the browser forbids the page to store data
	CauseNewer   = "newer"   // a newer version of the page wrote the data
	CauseBusy    = "busy"    // the storage is blocked by another tab
	CauseDamaged = "damaged" // the stored data is not what was written
	CauseOther   = "other"
)

// ErrStaysClosed marks a closed storage that the page cannot open again. A deleted one would open, and be empty.
var ErrStaysClosed = errors.New("and does not open again")

// CauseOf classifies a storage error. Errors from package disk classify themselves.
func CauseOf(why error) string {
	var known interface{ StorageCause() string }
	switch {
	case errors.As(why, &known):
		return known.StorageCause()
	case errors.Is(why, syscall.ENOSPC):
		return CauseFull
	case errors.Is(why, wal.ErrVersion):
		return CauseNewer
	case errors.Is(why, wal.ErrCorrupt):
		return CauseDamaged
	}
	return CauseOther
}

// explainSlowStorage explains that the storage has not responded for a while, and what the user can do.
func explainSlowStorage(kind signaling.Kind) string {
	if kind == signaling.KindNative {
		return "The disk is not responding. Meanwhile, this server can neither acknowledge anything nor vote. " +
			"Check the disk that has its directory. The server resumes when the disk responds."
	}
	return "The browser's storage is not responding. Meanwhile, this server can neither acknowledge anything nor " +
		"vote. " +
		"Perhaps a debugger has stopped another tab of this page: close or resume it. Or the disk is busy. " +
		"This server resumes when the storage responds. If that takes long, close all tabs of this page in this " +
		"browser and open one again."
}

// explainStorageError explains a storage failure. The parameter share is a phrase about the site's quota, and the
// parameter again is a sentence that says how to retry.
func explainStorageError(why error, share, again string) string {
	stopped := "This server stopped as if it had crashed: "
	switch CauseOf(why) {
	case CauseFull:
		return stopped + "the disk is full" + share + ". Everything that it acknowledged is safe. " +
			"Delete what you do not need. " + again + " (" + why.Error() + ")"
	case CauseCleared:
		return stopped + "its data was deleted from this browser. \"Clear site data\" does that, and so may a " +
			"browser that is short of disk space. Without its votes and its log this server cannot come back. " +
			"The others continue if they are a majority. Reload the tab to join as a new server. (" + why.Error() + ")"
	case CauseTaken:
		return stopped + "another tab of this browser runs it now. This tab joins as another server. If it does " +
			"not, reload it. (" + why.Error() + ")"
	case CauseClosed:
		unless := " unless the site's data was deleted"
		if errors.Is(why, ErrStaysClosed) {
			unless = ""
		}
		return stopped + "the browser closed its storage, as a phone may do while its screen is locked. " +
			"Reload the tab, which brings everything back" + unless + ". (" + why.Error() + ")"
	case CauseBusy:
		return "This server waits for the browser's storage, which is not responding. Probably another tab of " +
			"this browser was stopped while it used the storage: " +
			"by a debugger, by a page that hangs, or by the browser. Close or resume that tab. This one retries " +
			"automatically. (" + why.Error() + ")"
	case CauseDenied:
		return "This server cannot run: the browser does not allow this page to store data. Open it in a window " +
			"that is not private, and allow the site to store data. (" + why.Error() + ")"
	case CauseNewer:
		return "This server cannot run: a newer tabraft has stored its data here. The data is untouched. Use a " +
			"newer tabraft: " + again
	case CauseDamaged:
		return "This server cannot run: its stored data is corrupt, and a server that forgot its votes could " +
			"harm the cluster. " +
			"Remove it in another tab, delete this site's data here, and reload the tab to join as a new server. " +
			"(" + why.Error() + ")"
	}
	return "This server stopped: " + why.Error() + ". It acknowledged nothing that it had not stored. " + again
}
