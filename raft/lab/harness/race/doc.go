// Package race finds data races where Go's own detector is not available: under WebAssembly, and without a C compiler.
// Package races inserts the calls to it into a copy of a student's source.
//
// Two accesses to a variable are a data race if one is a write, and neither happens before the other. One event happens
// before another if a chain of synchronizing operations leads from the first to the second. In this Raft, the handler's
// write happens before the ticker's first read, through Unlock and Lock:
//
//	RequestVote               ticker
//	rf.mu.Lock()
//	rf.currentTerm = 5
//	rf.mu.Unlock()      --->  rf.mu.Lock()
//	                          term := rf.currentTerm
//	                          rf.mu.Unlock()
//	                          DPrintf("%d", rf.currentTerm)
//	rf.mu.Lock()
//	rf.currentTerm = 6
//
// No chain leads from the print to the second write, because the ticker has released nothing since. So those two are a
// race, even though they ran one after the other. That is why one thread is enough to find it.
//
// The chains are tracked with vector clocks. Each goroutine has a counter, and a clock with the latest value that it
// knows of every goroutine's counter. Unlock merges that clock into the lock's, and Lock merges the lock's into the
// goroutine's. Each variable remembers the goroutine and the counter of its last accesses. An access happened before
// the present if the current clock has reached that counter.
//
// A false alarm costs more than a miss, so in doubt the detector assumes an ordering:
//
//   - All code that was not rewritten shares one clock: the tester, the network, context, WaitGroup and Once.
//   - All atomic variables share one clock, and so do all timers and all Persisters.
//   - Each operation on a channel orders in both directions.
//   - A new goroutine may continue the counter of one that has ended.
//
// So it misses the races that these happened to order. It also misses:
//
//   - an atomic operation that races with a plain access;
//   - the copy of a struct that a method with a value receiver makes, such as func (rf Raft) lastIndex();
//   - accesses inside Go's libraries, such as those to a shared rand.Rand or printing a slice's elements, except the
//     encoding of RPCs and of saved state;
//   - accesses to the middle of a slice of more than 16 elements, by copy, append or an RPC.
//
// Package races refuses code that uses unsafe, finalizers, pipes, channels through reflect, a generic function that
// synchronizes, such as sync.OnceValue, or a lock from another module. The result is then "not checked".
//
// The tables hold real pointers. So watched memory is on the heap, and is neither moved nor reused.
//
//	goroutine.go  vector clocks, and how a goroutine begins and ends
//	memory.go     reads and writes
//	locks.go      Mutex, RWMutex and Cond
//	channels.go   channels and select
//	foreign.go    calls of code that was not rewritten
//	report.go     what happens to a race
//
// This package is no API for other modules.
package race
