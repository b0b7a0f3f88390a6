// Package browser lets Go use the browser that it runs in: calls, promises, events, bytes and time.
// Without GOOS=js only the Clock exists.
//
// Go has one thread there, and a panic in a callback ends the program. So no callback waits, and
// Func and Try turn a panic into an error.
package browser
