// Package workdir makes paths independent of the working directory, which a program may change while its server runs.
package workdir

import (
	"path/filepath"
	"runtime"
	"syscall"
)

// Resolve makes paths absolute, and leaves empty ones empty.
func Resolve(paths ...*string) error {
	for _, path := range paths {
		if *path == "" || filepath.IsAbs(*path) {
			continue
		}
		resolved, err := absolute(*path)
		if err != nil {
			return err
		}
		*path = resolved
	}
	return nil
}

func absolute(path string) (string, error) {
	if runtime.GOOS == "windows" {
		return filepath.Abs(path)
	}
	// filepath.Abs would start from $PWD. If that is a symbolic link, "../data" would then be another directory than the
	// one that the system opens.
	dir, err := syscall.Getwd()
	if dir != "/" {
		dir += "/"
	}
	return dir + path, err
}
