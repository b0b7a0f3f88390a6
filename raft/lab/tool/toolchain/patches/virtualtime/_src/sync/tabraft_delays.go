package sync

// runtime_beforeLock is implemented in runtime/tabraft_delays.go.
func runtime_beforeLock(pc uintptr)
