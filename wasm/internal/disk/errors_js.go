package disk

import (
	"context"
	"errors"
	"fmt"
	"syscall/js"

	"tabraft/wasm/internal/browser"
)

// Errors of this package, for errors.Is. Their texts are shown to users.
var (
	// ErrDenied: there is no IndexedDB for this page.
	ErrDenied error = &storageError{"denied", "this browser does not let the page store data (a private window, or " +
		"site data is blocked)"}
	// ErrNewer: a newer version of the page has changed the database, or is about to.
	ErrNewer error = &storageError{"newer", "a newer tabraft uses this browser's storage: reload the page"}
	// ErrBusy: the browser does not answer in time, perhaps because a suspended tab holds a transaction.
	ErrBusy error = &storageError{"busy", "the browser's storage does not answer"}
	// ErrQuota: the disk, or this site's share of it, is full.
	ErrQuota error = &storageError{"full", "the browser's storage is full"}
	// ErrClosed: Close or the browser has closed the connection.
	ErrClosed error = &storageError{"closed", "the storage is closed"}
	// ErrCleared: the database was deleted, or is about to be.
	ErrCleared error = &storageError{"cleared", "the site's data was deleted in this browser"}
	// ErrTaken: another tab has this server, or took it over.
	ErrTaken error = &storageError{"taken", "another tab runs this server"}
	// ErrDamaged: a stored value is not what this package writes.
	ErrDamaged error = &storageError{"damaged", "stored data is damaged"}
)

// storageError is an error with a cause that view.CauseOf recognizes.
type storageError struct{ cause, text string }

func (e *storageError) Error() string { return e.text }

// StorageCause names the cause.
func (e *storageError) StorageCause() string { return e.cause }

// errorsByName maps the names of DOMExceptions to this package's errors.
var errorsByName = map[string]error{
	"QuotaExceededError": ErrQuota,
	"VersionError":       ErrNewer,
	"SecurityError":      ErrDenied,
	"NotAllowedError":    ErrDenied,
	"InvalidStateError":  ErrClosed,
	"NotFoundError":      ErrCleared,
	// Another tab has written the record, or has the file open.
	"ConstraintError":            ErrTaken,
	"NoModificationAllowedError": ErrTaken,
}

// translate converts a JavaScript exception or a timeout to one of the errors above, if possible.
func translate(err error) error {
	var thrown js.Error
	switch {
	case errors.As(err, &thrown):
		return domError(thrown.Value)
	case errors.Is(err, context.DeadlineExceeded):
		return ErrBusy // the browser did not answer
	}
	return err
}

// domError converts a DOMException to an error. v is null if a transaction was aborted without a reason.
func domError(v js.Value) error {
	if v.Type() != js.TypeObject {
		return errors.New("the browser aborted it without a reason")
	}
	name := v.Get("name").String()
	text := fmt.Sprintf("%s: %.200s", name, v.Get("message").String())
	if err, ok := errorsByName[name]; ok {
		return fmt.Errorf("%w (%s)", err, text)
	}
	return errors.New(text)
}

// try runs f, which calls JavaScript, and returns any exception as an error.
func try(f func()) error { return translate(browser.Try(f)) }

// guard runs f inside a callback, and passes any exception to fail.
func guard(fail func(error), f func()) {
	if err := try(f); err != nil {
		fail(err)
	}
}
