// Package browser wraps the JavaScript facilities that Go code needs: calls, promises and events (call_js.go), byte
// arrays (bytes_js.go), and time (clock.go). Only Clock also builds natively.
//
// In a browser Go has a single thread, and a panic in a callback ends the program. So callbacks must not block, and
// Func and Try convert panics to errors.
package browser
