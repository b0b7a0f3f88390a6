// Package nodejs has the flags with which tests run Go's WebAssembly programs in Node.
//
// This package is no API for other modules.
package nodejs

import "slices"

// LazyWasm puts flags before Node's arguments, so that it compiles only the functions that run, as browsers do, and
// optimizes only those that run for long. Node 20 would spend most of a short test in its compilers. It still validates
// the whole program.
func LazyWasm(args ...string) []string {
	return slices.Concat([]string{"--wasm-lazy-compilation", "--wasm-tiering-budget=300000000"}, args)
}
