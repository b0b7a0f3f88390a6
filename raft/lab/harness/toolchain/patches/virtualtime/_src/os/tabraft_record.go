package os

import _ "unsafe" // for go:linkname

// recordWrite, if package record sets it, receives the standard output and the standard error.
//
//go:linkname recordWrite
var recordWrite func(text string)

func recordWritten(f *File, b []byte) {
	if recordWrite != nil && (f == Stdout || f == Stderr) {
		recordWrite(string(b))
	}
}
