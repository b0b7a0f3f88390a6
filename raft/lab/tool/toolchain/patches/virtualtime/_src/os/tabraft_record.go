package os

import _ "unsafe" // for go:linkname

// recordWrite, if package record has set it, receives everything written to the standard output and standard error.
//
//go:linkname recordWrite
var recordWrite func(text string)

func recordWritten(f *File, b []byte) {
	if recordWrite != nil && (f == Stdout || f == Stderr) {
		recordWrite(string(b))
	}
}
