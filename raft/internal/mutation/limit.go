package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"time"
)

// errLimit means that a mutant's tests exceeded their time or memory limit.
var errLimit = errors.New("too much")

// maxOutput is how much of a run's output is kept, in bytes.
const maxOutput = 1 << 20

// runLimited runs a command for at most timeout. Where /proc shows the memory of a process, it also kills a command
// that uses more than maxMemory.
func runLimited(ctx context.Context, cmd *exec.Cmd, timeout time.Duration) (string, error) {
	out := &cappedWriter{limit: maxOutput}
	cmd.Stdout, cmd.Stderr = out, out
	if err := cmd.Start(); err != nil {
		return "", err
	}
	done := make(chan error, 1)
	go func() { done <- cmd.Wait() }()
	look := time.NewTicker(50 * time.Millisecond)
	defer look.Stop()
	deadline := time.Now().Add(timeout)
	for {
		var why error
		select {
		case err := <-done:
			return out.kept.String(), err
		case <-ctx.Done():
			why = ctx.Err()
		case <-look.C:
			if memory := memoryOf(cmd.Process.Pid); memory > maxMemory {
				why = fmt.Errorf("%w memory", errLimit)
			} else if time.Now().After(deadline) {
				why = fmt.Errorf("%w time", errLimit)
			}
		}
		if why != nil {
			cmd.Process.Kill()
			<-done
			return out.kept.String(), why
		}
	}
}

// memoryOf returns the memory of a process in bytes, or 0 if it is not known.
func memoryOf(pid int) int64 {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
	if err != nil {
		return 0
	}
	var size, resident int64
	if _, err := fmt.Sscan(string(text), &size, &resident); err != nil {
		return 0
	}
	return resident * int64(os.Getpagesize())
}

// cappedWriter is an io.Writer that keeps the first limit bytes and discards the rest.
type cappedWriter struct {
	kept  bytes.Buffer // not embedded, because io.Copy would prefer its ReadFrom to Write
	limit int
}

func (h *cappedWriter) Write(p []byte) (int, error) {
	if room := h.limit - h.kept.Len(); room > 0 {
		h.kept.Write(p[:min(len(p), room)])
	}
	return len(p), nil
}
