// Package task lets the page run many tasks in one instance of the program. The page intercepts the files that this
// package opens: see www/src/lab/compile/tool.ts.
package task

import (
	"fmt"
	"os"
	"unsafe"
)

// bloc is the end of the memory that the program uses.
//
//go:linkname bloc runtime.bloc
var bloc uintptr

// Next waits for a task, and returns its arguments separated by NUL bytes.
func Next() string {
	text, _ := os.ReadFile(fmt.Sprint("/task/", uintptr(unsafe.Pointer(&bloc))))
	return string(text)
}

// Exit ends a task. The page then restores its memory snapshot, so the next task starts by returning from Next.
func Exit(status int) {
	os.Open(fmt.Sprint("/exit/", status))
	os.Exit(status)
}
