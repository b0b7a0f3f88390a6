package linearizability

import "embed"

// Source has the files of this package, which the lab copies into a student's module.
//
//go:embed check.go doc.go history.go recorder.go search.go describe.go
var Source embed.FS
