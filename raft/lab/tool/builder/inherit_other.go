//go:build !windows

package builder

import (
	"os"
	"os/exec"
)

// inherit passes a file to the process that c will start, and returns its file descriptor there.
func inherit(c *exec.Cmd, f *os.File) uintptr {
	c.ExtraFiles = []*os.File{f}
	return 3
}
