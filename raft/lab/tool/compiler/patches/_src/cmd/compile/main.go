// This file replaces the compiler's main.go, and combines the compiler and the linker in one program. The two share
// most of their packages, so the combined program is hardly larger than either one.

package main

import (
	"cmd/compile/internal/base"
	"cmd/compile/internal/gc"
	"cmd/compile/internal/wasm"
	"cmd/internal/task"
	"cmd/link/linker"
	"flag"
	"log"
	"os"
	"strings"
)

func main() {
	if os.Args[0] == "link" {
		linker.Main()
		return
	}
	os.Args = strings.Split(task.Next(), "\x00")
	if os.Args[0] == "instrument" {
		task.Exit(instrumentFiles(os.Args[1:]))
	}
	if os.Args[0] == "select" {
		task.Exit(selectFiles(os.Args[1:]))
	}
	// Discard the flags that the linker's packages have registered.
	flag.CommandLine = flag.NewFlagSet("compile", flag.ExitOnError)
	log.SetFlags(0)
	log.SetPrefix("compile: ")
	gc.Main(wasm.Init)
	base.Exit(0)
}
