package suite

import (
	"runtime"
	"time"
	_ "unsafe" // for go:linkname

	"tabraft/raft/lab/harness/rules"
)

// In virtual time, starting a goroutine and taking a free lock take no time, so no message can arrive in between. On a
// real computer a message can, which exposes code that acts on state that it checked earlier. This file adds random
// delays to recreate such races. They last a few round trips, and are rare enough that a loop that locks for each entry
// stays fast.
//
// One in goOdds goroutines starts late, and one in lockOdds calls of Lock or RLock is delayed.
const goOdds, lockOdds = 3, 12

// FirstDelayed is the start of the range of seeds in which every run has delays.
const FirstDelayed = 2_000_001

// HasDelays reports whether a run in virtual time with this seed delays some of the student's goroutines when they
// start or take a lock. Links and grades of earlier releases use seeds below FirstDelayed, and their runs must stay
// reproducible. So a lower seed has delays only if it runs on all cores, where no run is reproducible anyway.
func HasDelays(seed uint64) bool {
	return seed >= FirstDelayed || OnAllCores(seed) && runtime.GOARCH != "wasm"
}

// FirstLate is the start of the range of seeds with late requests. The page's earlier links have lower seeds.
const FirstLate = 3_000_001

// One request in lateOdds is late, by less than maxLate, which is a little more than the usual heartbeat interval.
const lateOdds, maxLate = 16, 150 * time.Millisecond

// Lateness returns the function that maps a random number to a request's extra delay on an unreliable network, or nil
// if runs with this seed have no late requests.
//
// The course's network delays a request by less than 27 ms, so the next heartbeat never overtakes it. On a busy
// computer it does, because the operating system suspends threads for much longer. A reliable network has no late
// requests, because its tests count messages and allow no retries.
func Lateness(seed uint64) func(random uint64) time.Duration {
	if seed < FirstLate {
		return nil
	}
	return func(random uint64) time.Duration {
		if random%lateOdds != 0 {
			return 0
		}
		return time.Duration(random / lateOdds % uint64(maxLate))
	}
}

// The runtime of package toolchain calls these hooks, if they are set, with the position and the name of the function
// that starts a goroutine or takes a lock. Go's own runtime ignores them.
var (
	//go:linkname onGo tabraft.onGo
	onGo func(pc uintptr, function string, body func()) func()
	//go:linkname onLock tabraft.onLock
	onLock func(pc uintptr, function string)
)

// The hooks run inside Lock, so their state cannot have a lock. It is not atomic either, because the race detector
// would take that for synchronization between the student's goroutines. On all cores, a lost update only repeats a
// delay or a lookup.
var (
	delayState uint64
	// studentCallCache caches rules.IsStudentCall: each element is a pc shifted left by one, with the answer in the
	// lowest bit.
	studentCallCache [1024]uintptr
)

// setDelays turns the delays on or off for the next run.
//
//go:norace
func setDelays(on bool, seed uint64) {
	if onGo, onLock, delayState = nil, nil, seed; on {
		onGo, onLock = delayStart, delayLock
	}
}

func delayStart(pc uintptr, function string, body func()) func() {
	delay := drawDelay(pc, function, goOdds)
	if delay == 0 {
		return body
	}
	return func() {
		time.Sleep(delay)
		body()
	}
}

func delayLock(pc uintptr, function string) {
	time.Sleep(drawDelay(pc, function, lockOdds))
}

// drawDelay returns a random delay below rules.MaxDelay with probability 1/odds if the caller is the student's code,
// and otherwise 0. Other callers draw no random number, so a change to the lab does not change a seed's delays.
//
//go:norace
func drawDelay(pc uintptr, function string, odds uint64) time.Duration {
	slot := &studentCallCache[(pc^pc>>16)%uintptr(len(studentCallCache))]
	known := *slot
	if known&^1 != pc<<1 {
		if known = pc << 1; rules.IsStudentCall(pc, function) {
			known |= 1
		}
		*slot = known
	}
	if known&1 == 0 {
		return 0
	}
	delayState += 0x9e3779b97f4a7c15 // SplitMix64
	z := (delayState ^ delayState>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	if z ^= z >> 31; z%odds != 0 {
		return 0
	}
	return time.Duration(z / odds % uint64(rules.MaxDelay))
}
