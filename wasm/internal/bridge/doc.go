// Package bridge carries the calls between Go and JavaScript that every commit needs: messages, file writes and clock
// readings. Its other half is www/src/client/bridge.ts, which the program's host must install.
//
// Package syscall/js decodes a name for each property or method, and sets a finalizer for each object that it returns.
// Here an object is registered once, and after that only numbers cross: the object's handle, and the address and size
// of bytes in linear memory.
//
// With the build tag bridge, which the site's programs have, each call is a typed WebAssembly import. Without the tag,
// the same JavaScript functions are called through syscall/js, so that Go's own loader can still start a test binary.
package bridge
