package tester

import "sync/atomic"

// A Note is an annotation that a student's Raft adds to the trace of a test by calling Annotate.
type Note struct {
	// Tag names the row of the trace in which the note appears, such as "Server 2".
	Tag string
	// Text is short, Details may be long.
	Text, Details string
}

var notes atomic.Pointer[func(Note)]

// SetNotes makes fn the receiver of notes. Without a receiver, or after SetNotes(nil), notes are
// dropped. fn is called from the goroutine that calls Annotate.
func SetNotes(fn func(Note)) {
	if fn == nil {
		notes.Store(nil)
		return
	}
	notes.Store(&fn)
}

// Annotate adds a note to the trace of the running test. (2025 and later.)
func Annotate(tag, desc, details string) {
	if fn := notes.Load(); fn != nil {
		(*fn)(Note{Tag: tag, Text: desc, Details: details})
	}
}
