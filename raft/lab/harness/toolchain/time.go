package toolchain

import "context"

// ForRafts is like Open, with the runtime for programs that test a Raft. With it, the virtual time of
// testing/synctest behaves more like the time of a computer:
//
//   - The clock moves a little each time it is read. So a Sleep ends a little late, and a loop that
//     waits until a time has passed comes to an end.
//   - Time passes for a loop that looks again and again whether something has happened: at the clock, or
//     by a lock, a select with a default, or runtime.Gosched. After many looks at the same time it sleeps
//     for a millisecond.
//   - Time passes while goroutines wait for a lock. So a Raft may hold a lock during an RPC or a
//     Sleep, if others can wait as long.
//   - Time passes while a goroutine waits for the network. So a Raft may have a server for debugging.
//   - No time passes while a Raft prints, also under GOOS=js, where a program otherwise waits for an answer.
//   - With GODEBUG=anyorder=1, goroutines of a program that uses one core run in any order, if several can run
//     at the same virtual time. Go nearly keeps the order in which they were made.
//   - The program starts two seconds before virtual time begins, in the year 2000. So a Raft may count
//     the time since a package variable was set.
//
// Under GOOS=wasip1, the goroutine that waits for signals would look for them all the time. There are
// none, so it stops.
func ForRafts(ctx context.Context, dir, temp string) (*Source, error) {
	s, err := Open(ctx, dir, temp)
	if err != nil {
		return nil, err
	}
	for _, c := range changes {
		if err := s.Change(c.file, c.old, c.new); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// changes are files, and texts that each has exactly once, with their replacements.
var changes = []struct{ file, old, new string }{
	{"runtime/time.go", `	if bubble := getg().bubble; bubble != nil {
		sec = bubble.now / (1000 * 1000 * 1000)
		nsec = int32(bubble.now % (1000 * 1000 * 1000))
`, `	if bubble := getg().bubble; bubble != nil {
		now := bubble.read()
		sec = now / (1000 * 1000 * 1000)
		nsec = int32(now % (1000 * 1000 * 1000))
`},
	{"runtime/time.go", `	if gp.bubble != nil {
		return gp.bubble.now
	}
`, `	if gp.bubble != nil {
		return gp.bubble.read()
	}
`},
	{"runtime/time.go", `	return time_now()
}
`, `	sec, nsec, mono = time_now()
	if began == 0 {
		began = sec
	}
	return sec - began + 946684800 - 2, nsec, mono
}

// began is the first time that package time has read, in seconds.
var began int64
`},
	{"runtime/lock_wasip1.go", `	deadline := nanotime() + ns
	for {
`, `	if ns < 0 {
		gopark(nil, nil, waitReasonZero, traceBlockGeneric, 1)
	}
	deadline := nanotime() + ns
	for {
`},
	{"runtime/synctest.go", `	now     int64  // current fake time
`, `	now     int64  // current fake time
	reads   int64  // how often the clock was read since all goroutines waited
	looks   int64  // how often anything was looked at since then
	spins   bool   // a loop has looked too often
`},
	{"runtime/synctest.go", `	case _Gwaiting:
		if gp.waitreason.isIdleInSynctest() {
			wasRunning = false
`, `	case _Gwaiting:
		if gp.waitreason.isIdleInSynctest() || gp.waitreason.isMutexWait() || gp.waitreason == waitReasonIOWait {
			wasRunning = false
`},
	{"runtime/synctest.go", `	case _Gwaiting:
		if gp.waitreason.isIdleInSynctest() {
			isRunning = false
`, `	case _Gwaiting:
		if gp.waitreason.isIdleInSynctest() || gp.waitreason.isMutexWait() || gp.waitreason == waitReasonIOWait {
			isRunning = false
`},
	{"runtime/synctest.go", `		if next < bubble.now {
			throw("time went backwards")
		}
`, ``},
	{"runtime/synctest.go", `		bubble.now = next
`, `		bubble.now, bubble.reads, bubble.looks = max(next, bubble.now), 0, 0
`},
	{"runtime/chan.go", `	return chansend(c, elem, false, sys.GetCallerPC())
}

// compiler implements
`, `	selected = chansend(c, elem, false, sys.GetCallerPC())
	if !selected {
		looks()
	}
	return selected
}

// compiler implements
`},
	{"runtime/chan.go", `func selectnbrecv(elem unsafe.Pointer, c *hchan) (selected, received bool) {
	return chanrecv(c, elem, false)
`, `func selectnbrecv(elem unsafe.Pointer, c *hchan) (selected, received bool) {
	selected, received = chanrecv(c, elem, false)
	if !selected {
		looks()
	}
	return selected, received
`},
	{"runtime/select.go", `	if !block {
		selunlock(scases, lockorder)
`, `	if !block {
		selunlock(scases, lockorder)
		looks()
`},
	{"syscall/fs_js.go", `func Write(fd int, b []byte) (int, error) {
`, `func Write(fd int, b []byte) (int, error) {
	if fd == 1 || fd == 2 {
		buf := uint8Array.New(len(b))
		js.CopyBytesToJS(buf, b)
		return jsFS.Call("writeSync", fd, buf).Int(), nil
	}
`},
	// Who waits to print waits for a lock, too: a loop can sleep while it prints.
	{"runtime/sema.go", `func poll_runtime_Semacquire(addr *uint32) {
	semacquire1(addr, false, semaBlockProfile, 0, waitReasonSemacquire)
`, `func poll_runtime_Semacquire(addr *uint32) {
	semacquire1(addr, false, semaBlockProfile, 0, waitReasonSyncMutexLock)
`},
	{"runtime/proc.go", `func Gosched() {
	checkTimeouts()
`, `func Gosched() {
	checkTimeouts()
	looks()
`},
	{"runtime/proc.go", `			// Scheduling of this goroutine is disabled.
			Gosched()
`, `			// Scheduling of this goroutine is disabled.
			mcall(gosched_m)
`},
	{"runtime/runtime1.go", `	{name: "tracebacklabels", `, `	{name: "anyorder", atomic: &anyOrder},
	{name: "tracebacklabels", `},
	{"runtime/proc.go", `	if randomizeScheduler && next && randn(2) == 0 {
`, `	if next && anyOrder.Load() != 0 && gp.bubble != nil {
		next = false
	}
	if randomizeScheduler && next && randn(2) == 0 {
`},
	{"runtime/proc.go", `		pp.runq[t%uint32(len(pp.runq))].set(gp)
		atomic.StoreRel(&pp.runqtail, t+1) // store-release, makes the item available for consumption
		return
	}
	if runqputslow(`, `		pp.runq[t%uint32(len(pp.runq))].set(takeAnyPlace(pp, gp, h, t))
		atomic.StoreRel(&pp.runqtail, t+1) // store-release, makes the item available for consumption
		return
	}
	if runqputslow(`},
	{"runtime/proc.go", `// runqput tries to put g on the local runnable queue.
`, `// anyOrder is set by GODEBUG=anyorder=1, for programs that use one core.
var anyOrder atomic.Int32

// takeAnyPlace puts a goroutine of a bubble anywhere into the queue, and returns the one that goes to its end.
func takeAnyPlace(pp *p, gp *g, h, t uint32) *g {
	if anyOrder.Load() == 0 || gp.bubble == nil {
		return gp
	}
	i := h + cheaprandn(t-h+1)
	if i == t {
		return gp
	}
	place := &pp.runq[i%uint32(len(pp.runq))]
	last := place.ptr()
	place.set(gp)
	return last
}

// runqput tries to put g on the local runnable queue.
`},
	{"internal/sync/runtime.go", `//go:linkname throw
`, `//go:linkname runtime_looks
func runtime_looks()

//go:linkname throw
`},
	{"internal/sync/mutex.go", `func (m *Mutex) Lock() {
`, `func (m *Mutex) Lock() {
	runtime_looks()
`},
	{"runtime/synctest.go", `// changegstatus is called when`,
		`// read returns the time and moves the clock. It moves faster for a loop that waits for a time.
func (bubble *synctestBubble) read() int64 {
	looks()
	step := int64(1)
	if atomic.Xaddint64(&bubble.reads, 1) > 1000 {
		step = 1000
	}
	return atomic.Xaddint64(&bubble.now, step)
}

// looks is called when a goroutine looks whether something has happened. A loop that does nothing else must
// let time pass, or nothing can happen. Nobody counts exactly.
func looks() {
	gp := getg()
	if gp.bubble == nil || gp != gp.m.curg || gp.m.locks != 0 {
		return
	}
	bubble, most := gp.bubble, int64(10_000)
	if bubble.spins {
		most = 100
	}
	if bubble.looks++; bubble.looks > most {
		bubble.looks, bubble.spins = 0, true
		timeSleep(1000 * 1000)
	}
}

//go:linkname internal_sync_runtime_looks internal/sync.runtime_looks
func internal_sync_runtime_looks() { looks() }

// changegstatus is called when`},
}
