package browser

import "syscall/js"

// MaxLent is the size of the largest array that Lend returns, in bytes.
const MaxLent = 256 << 10

var (
	uint8Array = js.Global().Get("Uint8Array")
	lent       = uint8Array.New(MaxLent)
)

// Array copies bytes into a new Uint8Array.
func Array(b []byte) js.Value {
	array := uint8Array.New(len(b))
	js.CopyBytesToJS(array, b)
	return array
}

// Bytes copies the bytes of a Uint8Array or an ArrayBuffer. It returns nil if v is neither, or
// longer than most.
func Bytes(v js.Value, most int) []byte {
	if v.Type() != js.TypeObject {
		return nil
	}
	if size := v.Get("byteLength"); size.Type() != js.TypeNumber || size.Int() > most {
		return nil
	}
	if !v.InstanceOf(uint8Array) {
		v = uint8Array.New(v)
	}
	b := make([]byte, v.Length())
	js.CopyBytesToGo(b, v)
	return b
}

// Lend returns a Uint8Array of at most MaxLent bytes, for one call of JavaScript. The call must
// read or fill the array before it returns, since all these arrays share their memory. A new array
// for each call would cost more than the call.
func Lend(size int) js.Value { return lent.Call("subarray", 0, size) }
