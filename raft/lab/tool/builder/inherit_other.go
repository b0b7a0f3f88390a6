//go:build !windows

package builder

import (
	"os"
	"os/exec"
)

// inherit passes a file to the process that c will start, and returns the file's descriptor in that process.
func inherit(c *exec.Cmd, f *os.File) uintptr {
	c.ExtraFiles = []*os.File{f}
	return 3
}
