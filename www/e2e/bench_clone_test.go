package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

// cloneTimeout bounds the time from `make run` to the first page.
const cloneTimeout = 10 * time.Minute

// benchClone measures how soon somebody who has just cloned the repository sees the first page. Nothing is
// compiled then, but Go's modules are at hand.
func benchClone(t *testing.T) {
	folder := t.TempDir()
	clone := filepath.Join(folder, "tabraft")
	if said, err := exec.Command("git", "clone", "--quiet", filepath.Join("..", ".."), clone).CombinedOutput(); err != nil {
		t.Fatalf("git clone: %v\n%s", err, said)
	}
	firstPage := func() float64 {
		port, begun := freePort(t), time.Now()
		run := exec.Command("make", "run", "ADDR=127.0.0.1:"+port)
		run.Dir, run.Env = clone, append(os.Environ(), "GOCACHE="+filepath.Join(folder, "compiled"), "MAKEFLAGS=")
		run.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // a group with what it makes while it serves
		if err := run.Start(); err != nil {
			t.Fatal(err)
		}
		defer func() {
			syscall.Kill(-run.Process.Pid, syscall.SIGKILL)
			run.Wait()
		}()
		waitFor(t, "the first page", cloneTimeout, func() error { return tryGet("http://127.0.0.1:" + port + "/") })
		return time.Since(begun).Seconds()
	}
	printFigure("`make run` in a fresh clone to the first page", firstPage(), "s")
	printFigure("the same once all is compiled", firstPage(), "s")
}
