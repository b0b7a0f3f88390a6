package browser

import "syscall/js"

var uint8Array = js.Global().Get("Uint8Array")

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
