//go:build !wasm

package rand

import (
	"io"
	_ "unsafe" // for go:linkname
)

// seededRead, if package engine has set it, replaces the operating system's random bytes. With this hook, it need not
// import this package, which would slow down the build of every Raft.
//
//go:linkname seededRead tabraft.seededRead
var seededRead func(b []byte)

type seededReader struct{ system io.Reader }

func (r seededReader) Read(b []byte) (int, error) {
	if seededRead == nil {
		return r.system.Read(b)
	}
	seededRead(b)
	return len(b), nil
}

func init() { Reader = seededReader{Reader} }
