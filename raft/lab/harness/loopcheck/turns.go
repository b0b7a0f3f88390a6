// Package loopcheck notices loops that never wait, in a program with one thread: while such a loop runs,
// nothing else does, and nobody could find it. So the compiler of the lab's page puts a call of Turn
// into each loop of a student's Raft (raft/lab/tool/compiler).
package loopcheck

// often is the number of turns between two calls of Look. It is a prime, so that Look sees each of
// several loops inside one another.
const often = 4099

var count uint32

// Look is called now and then by a goroutine in a loop, unless it is nil. If it does not return,
// the loop does not go on.
var Look func()

// Turn is called at the beginning of each turn of a loop.
func Turn() {
	if count++; count%often == 0 && Look != nil {
		Look()
	}
}
