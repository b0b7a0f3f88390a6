package view

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"tabraft/raft/node/wal"
	"tabraft/signaling"
)

func TestMessagesOfAStoppedServer(t *testing.T) {
	for _, c := range []struct {
		problem     Problem
		err         error
		tab, native string // the expected endings of the messages
	}{
		{Starting, nil, "is starting.", "is starting."},
		{Crashed, nil, "another server takes its place.", "another server takes its place."},
		{Left, nil, "This tab is being closed.", "This server is shutting down."},
		{Removed, nil, "is kept for a week. Reload to join as another server.", "start it with a new directory."},
		{Replaced, nil, "is kept for a week. Reload to join as another server.", "start it with a new directory."},
		{Copied, nil, "is kept for a week. Reload to join as another server.", "start it with a new directory."},
		{Restored, nil, "is kept for a week. Reload to join as another server.", "start it with a new directory."},
		{Founded, errors.New("it founds"), "nothing has changed. Reload the tab to try again.", "nothing has changed. Start it again to try again."},
		{Storage, causeError(CauseFull), "This server resumes automatically when there is space. (the storage is full)",
			"Start it again to try again. (the storage is full)"},
		{Storage, fmt.Errorf("wal: log-a: %w", wal.ErrVersion),
			"Use a newer tabraft: reload the tab. If that does not help, ask the site's operator to update it.",
			"The data is untouched. Use a newer tabraft: update this program."},
		{Storage, errors.New("quota exceeded"), "quota exceeded. It acknowledged nothing that it had not stored. Reload the tab to try again.",
			"quota exceeded. It acknowledged nothing that it had not stored. Start it again to try again."},
	} {
		for kind, end := range map[signaling.Kind]string{signaling.KindTab: c.tab, signaling.KindNative: c.native} {
			f := Facts{Kind: kind, Stopped: Stopped{Problem: c.problem, Err: c.err}}
			s := f.State()
			if s.Problem != c.problem || s.Role != RoleStopped || !strings.HasSuffix(s.Reason, end) {
				t.Errorf("%v of a %s: %q: %q", c.err, kind, s.Problem, s.Reason)
			}
			checkDisplayable(t, s.Problem, s.Reason)
		}
	}
}

func TestStorageThatStaysClosedIsNotSaidToBeDeleted(t *testing.T) {
	closed := causeError(CauseClosed)
	for err, want := range map[error]string{
		closed: "brings everything back unless the site's data was deleted.",
		fmt.Errorf("%w, %w", closed, ErrStaysClosed): "brings everything back.",
	} {
		f := Facts{Kind: signaling.KindTab, Stopped: Stopped{Problem: Storage, Err: err}}
		if s := f.State(); !strings.Contains(s.Reason, want) || s.Storage.Cause != CauseClosed {
			t.Errorf("%v: %s: %q", err, s.Storage.Cause, s.Reason)
		}
	}
}

func TestTabReportsThatItRejoinsAutomatically(t *testing.T) {
	for _, problem := range []Problem{Removed, Replaced, Copied, Restored} {
		f := Facts{Kind: signaling.KindTab, Stopped: Stopped{Problem: problem, Resumes: true}}
		s := f.State()
		if !strings.Contains(s.Reason, "This tab joins as another server.") {
			t.Errorf("%s: %q", problem, s.Reason)
		}
		checkDisplayable(t, s.Problem, s.Reason)
	}
}

// causeError is a failure of the storage, with its cause.
type causeError string

func (e causeError) Error() string        { return "the storage is " + string(e) }
func (e causeError) StorageCause() string { return string(e) }

func TestMessagesForSlowStorage(t *testing.T) {
	for kind, part := range map[signaling.Kind]string{signaling.KindTab: "a debugger has stopped another tab", signaling.KindNative: "Check the disk"} {
		words := explainSlowStorage(kind)
		checkDisplayable(t, SlowStorage, words)
		if !strings.Contains(words, part) {
			t.Error(words)
		}
	}
}
