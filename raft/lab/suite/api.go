package suite

import (
	"fmt"
	"sync"
	"time"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/labrpc"
)

// api.go: what a Subject of another package uses of its Base. Unless noted, only goroutines of the
// test may call it: if the test has failed, the calling goroutine ends.

// Net returns the test's network. Watch returns the observer of the Rafts.
func (l *Base) Net() *labrpc.Network   { return l.net }
func (l *Base) Watch() *rules.Observer { return l.watch }

// Now returns the time since the test began. Any goroutine may call it.
func (l *Base) Now() time.Duration { return l.now() }

// Sleep lets time pass.
func (l *Base) Sleep(d time.Duration) { l.sleep(d) }

// Failed returns a channel that is closed when the test has failed. Any goroutine may call it.
func (l *Base) Failed() <-chan struct{} { return l.failed }

// Fail fails the test. Any goroutine may call it, also the student's.
func (l *Base) Fail(kind rules.Kind, format string, args ...any) {
	l.fail(kind, fmt.Sprintf(format, args...))
}

// Failf fails the test and ends the calling goroutine.
func (l *Base) Failf(kind rules.Kind, format string, args ...any) { l.failf(kind, format, args...) }

// FailWaiting is like Failf, for an answer that does not come. If goroutines wait for a lock, the report
// says who may hold it.
func (l *Base) FailWaiting(kind rules.Kind, format string, args ...any) {
	l.failWaiting(kind, fmt.Sprintf(format, args...))
	panic(stopped{})
}

// Warnf adds a warning to the result. Any goroutine may call it.
func (l *Base) Warnf(format string, args ...any) { l.warnf(format, args...) }

// Gauge records how near the run came to a limit.
func (l *Base) Gauge(unit string, value, limit float64, what string) {
	l.gauge(unit, value, limit, what)
}

// Go runs f in a goroutine of the test.
func (l *Base) Go(wg *sync.WaitGroup, f func()) { l.goAs(wg, f) }

// Call calls the student's code on behalf of a server. It must return soon.
func (l *Base) Call(server int, what string, f func()) { l.call(server, what, f) }

// CallBlocking is like Call, but may take any time.
func (l *Base) CallBlocking(server int, what string, f func()) {
	l.callAs(l.asServer[server], nameOf(l.asServer[server]), what, f)
}

// CallAsClient calls the student's code on behalf of a client. It may take any time.
func (l *Base) CallAsClient(client int, what string, f func()) {
	who := fmt.Sprintf("client %d", client)
	l.callAs(l.label(who), who, what, f)
	l.check()
}

// CountOperation counts an answer for the result's line.
func (l *Base) CountOperation() { l.countAgreement() }

// Intn returns a random number from 0 to n-1, Perm a random order of n numbers, and Text a random
// text of n letters and digits. Any goroutine may call them.
func (l *Base) Intn(n int) int    { return l.intn(n) }
func (l *Base) Perm(n int) []int  { return l.perm(n) }
func (l *Base) Text(n int) string { return l.randText(n) }
