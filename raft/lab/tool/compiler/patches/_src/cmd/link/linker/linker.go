// Package linker exports the WebAssembly linker, whose packages are internal to cmd/link, to cmd/compile.
package linker

import (
	"cmd/link/internal/ld"
	"cmd/link/internal/wasm"
)

// Main runs the linker with the arguments in os.Args.
func Main() {
	arch, theArch := wasm.Init()
	ld.Main(arch, theArch)
}
