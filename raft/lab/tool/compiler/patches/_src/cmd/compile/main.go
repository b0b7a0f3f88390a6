// This file replaces Go's own, and combines the compiler and the linker in one program. They share most of their
// packages, so the page downloads little more than one of them.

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
	// Discard the flags that the linker's packages have registered.
	flag.CommandLine = flag.NewFlagSet("compile", flag.ExitOnError)
	log.SetFlags(0)
	log.SetPrefix("compile: ")
	gc.Main(wasm.Init)
	base.Exit(0)
}
