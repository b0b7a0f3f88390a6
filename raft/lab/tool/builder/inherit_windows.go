package builder

import (
	"os"
	"os/exec"
	"syscall"
)

// inherit passes an end of an os.Pipe to the process that c will start, and returns the end's handle in that process.
func inherit(c *exec.Cmd, f *os.File) uintptr {
	c.SysProcAttr = &syscall.SysProcAttr{AdditionalInheritedHandles: []syscall.Handle{syscall.Handle(f.Fd())}}
	return f.Fd()
}
