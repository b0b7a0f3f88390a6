// Package busy is a student's code, for the tests of the watchdog.
package busy

import "sync/atomic"

// Until spins until done is set.
func Until(done *atomic.Bool) {
	for !done.Load() {
	}
}
