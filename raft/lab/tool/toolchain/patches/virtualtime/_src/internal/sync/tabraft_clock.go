package sync

import _ "unsafe" // for go:linkname

// runtime_countPoll is implemented in runtime/tabraft_clock.go.
//
//go:linkname runtime_countPoll
func runtime_countPoll()
