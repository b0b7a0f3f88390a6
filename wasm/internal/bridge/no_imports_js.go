//go:build !bridge

package bridge

import "unsafe"

func send(o Object, bytes unsafe.Pointer, size int32) int32 {
	return call("send", int32(o), bytes, size)
}

func read(o Object, bytes unsafe.Pointer, size int32, offset float64) int32 {
	return call("read", int32(o), bytes, size, offset)
}

func write(o Object, bytes unsafe.Pointer, size int32, offset float64) int32 {
	return call("write", int32(o), bytes, size, offset)
}

func flush(o Object) int32 { return call("flush", int32(o)) }

func next(source, bytes unsafe.Pointer, size int32) int32 { return call("next", source, bytes, size) }

func clocks(readings unsafe.Pointer) int32 { return call("clocks", readings) }

// arguments makes the arguments of a call escape to the heap, because an address on the stack can change.
var arguments []any

func call(name string, args ...any) int32 {
	arguments = args
	return int32(host().Get("imports").Call(name, arguments...).Int())
}
