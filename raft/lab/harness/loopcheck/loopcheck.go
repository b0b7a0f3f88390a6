// Package loopcheck detects endless loops in a single-threaded program, where no watchdog can run during such a loop.
// The compiler of the lab's page (raft/lab/tool/compiler) inserts a call of Tick into each loop of a student's code.
//
// This package is no API for other modules.
package loopcheck

// interval is the number of loop iterations between two calls of Check. It is prime, so that with nested loops, Check
// is not always called from the same loop.
const interval = 4099

var count uint32

// Check, if not nil, is called periodically from inside a loop. It can stop the loop by not returning.
var Check func()

// Tick is called at the beginning of each loop iteration.
func Tick() {
	if count++; count%interval == 0 && Check != nil {
		Check()
	}
}
