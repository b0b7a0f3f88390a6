package toolchain

import "context"

// ForCourses is like ForRafts, for the test binary of a course's own tests. It adds what package checkout/probe needs
// to run an unchanged `go test` program in virtual time and to learn how it ends:
//
//   - runtime.RunBubble, HoldBubble and JoinBubble let the main goroutine join a bubble of testing/synctest while
//     packages are still being initialized. So package variables, TestMain and subtests all live in virtual time.
//   - The seed decides select, the order of timers, small maps and unseeded random numbers, and the tester cannot
//     change the number of cores.
//   - Sleeps and timers end a little late, as on a computer. Otherwise two servers with equal timeouts would stay in
//     step for ever.
//   - runtime.Observe, os.Observe and testing.Observe report fatal panics, output, os.Exit and the test's result. Only
//     the first call of each counts, so the code under test cannot take them over.
func ForCourses(ctx context.Context, dir, temp string) (*Source, error) {
	s, err := ForRafts(ctx, dir, temp)
	if err != nil {
		return nil, err
	}
	if err := s.AddsPackages(); err != nil {
		return nil, &UnknownError{s.release, ", which cannot build a course's own tests for virtual time"}
	}
	for _, c := range courseChanges {
		if err := s.Change(c.file, c.old, c.new); err != nil {
			return nil, err
		}
	}
	for file, text := range courseFiles {
		if err := s.Write(file, text); err != nil {
			return nil, err
		}
	}
	return s, nil
}

var courseChanges = []struct{ file, old, new string }{
	{"runtime/select.go", "cheaprandn(uint32(norder + 1))", "selectRand() % uint32(norder+1)"},
	{"runtime/time.go", "t.rand = cheaprand()", "t.rand = uint32(splitmix(&orderState))"},
	{"runtime/time.go", "func timeSleep(ns int64) {\n", "func timeSleep(ns int64) {\n\tns += lateness(ns)\n"},
	{"runtime/time.go", "c *hchan) *timeTimer {\n", "c *hchan) *timeTimer {\n\twhen = late(when)\n"},
	{"runtime/time.go", "func resetTimer(t *timeTimer, when, period int64) bool {\n",
		"func resetTimer(t *timeTimer, when, period int64) bool {\n\twhen = late(when)\n"},
	{"runtime/rand.go", "func rand() uint64 {\n",
		"func rand() uint64 {\n\tif getg().bubble != nil {\n\t\treturn splitmix(&randState)\n\t}\n"},
	{"runtime/debug.go", "func GOMAXPROCS(n int) int {\n",
		"func GOMAXPROCS(n int) int {\n\tif getg().bubble != nil {\n\t\tn = 0\n\t}\n"},
	// A time slice ends at a moment that the seed does not decide, so it should be rare.
	{"runtime/proc.go", "const forcePreemptNS = 10 * ", "const forcePreemptNS = 250 * "},
	// A WaitGroup in a package variable belongs to no bubble.
	{"runtime/runtime2.go", "\twaitReasonSynctestWaitGroupWait: true,\n",
		"\twaitReasonSynctestWaitGroupWait: true,\n\twaitReasonSyncWaitGroupWait: true,\n"},
	{"runtime/panic.go", "\tpreprintpanics(&p)\n",
		"\tif onPanic != nil {\n\t\tonPanic(p.arg)\n\t}\n\tpreprintpanics(&p)\n"},
	// Time passes for a loop that takes a lock again and again. A test that draws megabytes of random text is no such
	// loop.
	{"math/rand/rand.go", "Int63() (n int64) {\n\tr.lk.Lock()\n",
		"Int63() (n int64) {\n\tif !r.lk.TryLock() {\n\t\tr.lk.Lock()\n\t}\n"},
	{"os/proc.go", "func Exit(code int) {\n", "func Exit(code int) {\n\tif onExit != nil {\n\t\tonExit(code)\n\t}\n"},
	{"os/file.go", "func (f *File) Write(b []byte) (n int, err error) {\n",
		"func (f *File) Write(b []byte) (n int, err error) {\n" +
			"\tif onWrite != nil && onWrite(f, b) {\n\t\treturn len(b), nil\n\t}\n"},
	{"testing/testing.go", "func (c *common) Fail() {\n",
		"func (c *common) Fail() {\n\tif onFail != nil {\n\t\tonFail()\n\t}\n"},
	{"testing/testing.go", "func (t *T) report() {\n",
		"func (t *T) report() {\n\tif onEnd != nil {\n\t\tonEnd(t.name, t.Failed(), t.Skipped())\n\t}\n"},
}

var courseFiles = map[string]string{
	"runtime/tabraft.go": `package runtime

import "internal/runtime/atomic"

var (
	onPanic               func(any)
	orderState, randState uint64
	held                  *synctestBubble
	wasHeld               bool
)

// Observe has f called when a panic is about to end the program.
func Observe(f func(any)) {
	if onPanic == nil {
		onPanic = f
	}
}

// RunBubble runs f in a new bubble.
func RunBubble(f func()) { synctestRun(f) }

// HoldBubble stops the time of the caller's bubble until a goroutine outside it calls JoinBubble.
func HoldBubble(seed uint64) {
	if !wasHeld {
		held, wasHeld, orderState, randState = getg().bubble, true, seed, ^seed
		held.incActive()
	}
}

// JoinBubble moves the calling goroutine into the bubble that is held.
func JoinBubble() {
	bubble := held
	held = nil
	lock(&bubble.mu)
	bubble.total++
	bubble.running++
	unlock(&bubble.mu)
	getg().bubble = bubble
	bubble.decActive()
}

// lateness returns how much longer a wait of a bubble takes: up to half a millisecond, unless it is very short or long.
func lateness(ns int64) int64 {
	if getg().bubble == nil || ns < 1e6 || ns > 1e15 {
		return 0
	}
	return int64(splitmix(&orderState) % 500e3)
}

func late(when int64) int64 {
	if bubble := getg().bubble; bubble != nil {
		return when + lateness(when-bubble.now)
	}
	return when
}

func selectRand() uint32 {
	if getg().bubble == nil {
		return cheaprand()
	}
	return uint32(splitmix(&orderState))
}

//go:nosplit
func splitmix(state *uint64) uint64 {
	z := atomic.Xadd64(state, -0x61c8864680b583eb)
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}
`,
	"os/tabraft.go": `package os

var (
	onWrite func(*File, []byte) bool
	onExit  func(int)
)

// Observe has write called in place of File.Write, unless it returns false, and exit before Exit.
func Observe(write func(*File, []byte) bool, exit func(int)) {
	if onWrite == nil {
		onWrite, onExit = write, exit
	}
}
`,
	"testing/tabraft.go": `package testing

var (
	onFail func()
	onEnd  func(string, bool, bool)
)

// Observe has fail called when a test fails, and end when it has ended.
func Observe(fail func(), end func(name string, failed, skipped bool)) {
	if onFail == nil {
		onFail, onEnd = fail, end
	}
}
`,
}
