package e2e

import (
	"bufio"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// displayTimeout bounds the start of the virtual screen.
const displayTimeout = 30 * time.Second

// startDisplay starts Xvfb on a free display and returns the display's name. On macOS a browser uses the real
// screen, whatever the name is.
func startDisplay(t testing.TB) string {
	t.Helper()
	if runtime.GOOS == "darwin" {
		return "unused"
	}
	path, err := exec.LookPath("Xvfb")
	if err != nil {
		tier.Missing(t, "Xvfb: run make install-test-deps")
	}
	// Xvfb chooses the display's number and writes it to this pipe.
	number, write, err := os.Pipe()
	must.Succeed(t, err)
	defer number.Close()
	// Without -noreset, Xvfb resets when its only client disconnects, and refuses clients for a
	// moment.
	screen, err := startProcessWith(processOptions{file: write}, path, "-displayfd", "3", "-screen", "0",
		"1400x1000x24", "-nolisten", "tcp", "-noreset")
	write.Close()
	must.Succeed(t, err)
	t.Cleanup(screen.kill)
	number.SetReadDeadline(time.Now().Add(displayTimeout))
	line, err := bufio.NewReader(number).ReadString('\n')
	if err != nil {
		t.Fatalf("Xvfb gave no display: %v\n%s", err, screen.output)
	}
	return ":" + strings.TrimSpace(line)
}
