package time

// runtime_beforeWait is implemented in runtime/tabraft_delays.go.
func runtime_beforeWait(pc uintptr, ns int64)
