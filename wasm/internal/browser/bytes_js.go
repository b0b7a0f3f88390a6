package browser

import "syscall/js"

// MaxScratch is the size of the largest array that Scratch returns, in bytes.
const MaxScratch = 256 << 10

var (
	uint8Array = js.Global().Get("Uint8Array")
	scratch    = uint8Array.New(MaxScratch)
	// views caches the short views of scratch by size, because each new view costs a call and a finalizer.
	views [512]js.Value
)

// Array copies bytes into a new Uint8Array.
func Array(b []byte) js.Value {
	array := uint8Array.New(len(b))
	js.CopyBytesToJS(array, b)
	return array
}

// Bytes copies the bytes of a Uint8Array or an ArrayBuffer. It returns nil if v has another type, or is longer than the
// given number of bytes.
func Bytes(v js.Value, most int) []byte {
	if v.Type() != js.TypeObject {
		return nil
	}
	size := v.Get("byteLength")
	if size.Type() != js.TypeNumber || size.Int() < 0 || size.Int() > most {
		return nil
	}
	if !v.InstanceOf(uint8Array) {
		v = uint8Array.New(v)
	}
	b := make([]byte, size.Int())
	return b[:js.CopyBytesToGo(b, v)]
}

// Scratch returns a view of a shared Uint8Array, for use in a single synchronous JavaScript call. Allocating a new
// array would cost more than the call itself. size must not exceed MaxScratch.
func Scratch(size int) js.Value {
	if size >= len(views) {
		return scratch.Call("subarray", 0, size)
	}
	if views[size].IsUndefined() {
		views[size] = scratch.Call("subarray", 0, size)
	}
	return views[size]
}
