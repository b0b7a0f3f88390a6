//go:build bridge

package bridge

import "unsafe"

// bridge.ts documents these functions.

//go:wasmimport bridge send
func send(o Object, bytes unsafe.Pointer, size int32) int32

//go:wasmimport bridge read
func read(o Object, bytes unsafe.Pointer, size int32, offset float64) int32

//go:wasmimport bridge write
func write(o Object, bytes unsafe.Pointer, size int32, offset float64) int32

//go:wasmimport bridge flush
func flush(o Object) int32

//go:wasmimport bridge next
func next(source, bytes unsafe.Pointer, size int32) int32

//go:wasmimport bridge clocks
//go:noescape
func clocks(readings unsafe.Pointer) int32
