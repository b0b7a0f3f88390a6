// The limit of a native program's memory. The hook is in 10-memory.patch.

package runtime

// maxMemory is the limit in bytes, or 0.
var maxMemory int64

func init() {
	if GOARCH != "wasm" { // there the host limits the memory
		maxMemory, _ = parseByteCount(gogetenv("TABRAFT_LAB_MEMORY"))
	}
}

// checkMemory is called before the program first touches a block of size bytes, which is already counted. Package
// builder recognizes its messages.
func checkMemory(size uintptr) {
	if GOARCH == "wasm" || maxMemory == 0 {
		return
	}
	used := gcController.mappedReady.Load()
	if raceenabled { // the detector has two bytes for each byte that the heap has ever used
		used += 2 * (used + gcController.heapReleased.load())
	}
	if used <= uint64(maxMemory) {
		return
	}
	println() // a crash is recognized only at the beginning of a line
	if uint64(size) < used/32 {
		// The report of this message names no line, because a small block need not be part of what fills the memory.
		throw("the test is out of memory")
	}
	throw("the test's memory is used up by a large allocation, as when a loop appends without end")
}
