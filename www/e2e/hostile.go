package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"tabraft/raft/testkit/must"
)

// This file runs hostile peers.

// hostileID is the server ID of the hostile peer in a soak test.
const hostileID = "00000000000000ad"

// hostileProgram compiles the hostile peer, wasm/tab/testdata/hostile, once for all tests, and returns its path.
var hostileProgram = sync.OnceValues(func() (string, error) {
	top, err := filepath.Abs("../..")
	if err != nil {
		return "", err
	}
	binary := filepath.Join(top, "build", "test", "hostile")
	build := exec.Command("go", "build", "-o", binary, "./wasm/tab/testdata/hostile")
	build.Dir = top
	build.Env = append(os.Environ(), "GOWORK=off")
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build the hostile peer: %w\n%s", err, out)
	}
	return binary, nil
})

// startHostilePeer starts the hostile peer.
func startHostilePeer(t testing.TB, arguments ...string) *process {
	t.Helper()
	binary, err := hostileProgram()
	must.Succeed(t, err)
	// A real attacker would use its own processor, so this one gets a low priority.
	p, err := startProcess("nice", append([]string{"-n", "19", binary}, arguments...)...)
	must.Succeed(t, err)
	t.Cleanup(func() {
		p.kill()
		if t.Failed() {
			keep(t, fmt.Sprintf("hostile-%d.txt", p.cmd.Process.Pid), []byte(p.output.String()))
		}
	})
	return p
}

// A hostile is a peer that has the room's key and repeatedly runs several attacks. After each attack, a tab bans the
// peer for longer than before.
type hostile struct {
	ways   []string
	start  func() *process
	before string // the output of earlier processes
	*process
}

// attack starts a hostile peer on a cluster.
func attack(t testing.TB, s State, id string, ways ...string) *hostile {
	t.Helper()
	cluster, err := strconv.ParseUint(s.Cluster, 16, 64)
	must.Succeed(t, err)
	start := func() *process {
		return startHostilePeer(t, "-id", id, "-attacks", strings.Join(ways, ","), "-room", s.Room.Link, "-cluster",
			fmt.Sprint(cluster), "-leader", s.ID)
	}
	return &hostile{ways: ways, start: start, process: start()}
}

// done returns nil once every attack on every tab is over.
func (h *hostile) done(t testing.TB, tabs []*tab) error {
	select {
	case <-h.ended: // the hostile peer's WebRTC library can panic
		t.Logf("the hostile peer has ended, and is started again:\n%s", h.output.String())
		h.before += h.output.String()
		h.process = h.start()
	default:
	}
	output := h.before + h.output.String()
	for _, way := range h.ways {
		for _, tb := range tabs {
			if id := tb.state().ID; !strings.Contains(output, "over "+way+" "+id+"\n") {
				return fmt.Errorf("attack %q on %s is not over yet", way, id)
			}
		}
	}
	return nil
}
