//go:build !linux

package e2e

import (
	"fmt"
	"io"
	"os/exec"
	"testing"
)

// inNetwork runs the tests on the host's network. Private networks need Linux.
func inNetwork(w io.Writer, tests func() int) int {
	fmt.Fprintln(w, "e2e: host network")
	return tests()
}

func inPrivateNetwork() bool { return false }

func needPrivateNetwork(t testing.TB) { t.Skip("this test needs a private network, which needs Linux") }

func dieWithParent(*exec.Cmd) {}

func flightMode(t testing.TB) (end func()) {
	needPrivateNetwork(t)
	return nil
}
