package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
)

// TestMain runs the tests in their own network and PID namespaces, so the manual's addresses and ports are free, and no
// child process outlives the tests. With E2E_NATS set, the test binary instead runs as a NATS server, which a test can
// kill.
func TestMain(m *testing.M) {
	if config := os.Getenv("E2E_NATS"); config != "" {
		serveNATS(config)
	}
	if os.Getenv("E2E_PRIVATE") == "" {
		os.Exit(runPrivately())
	}
	for _, args := range []string{"link set lo up", "addr add 10.0.0.1/32 dev lo", "addr add 10.0.0.2/32 dev lo", "addr add 10.0.0.3/32 dev lo"} {
		if out, err := exec.Command("ip", strings.Fields(args)...).CombinedOutput(); err != nil {
			fmt.Fprintf(os.Stderr, "ip %s: %v: %s\n", args, err, out)
			os.Exit(1)
		}
	}
	os.Exit(m.Run())
}

func runPrivately() int {
	cmd := exec.Command("/proc/self/exe", os.Args[1:]...)
	cmd.Env = append(os.Environ(), "E2E_PRIVATE=yes")
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWPID, Pdeathsig: syscall.SIGKILL}
	if os.Getuid() != 0 {
		cmd.SysProcAttr.Cloneflags |= syscall.CLONE_NEWUSER
		cmd.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}}
		cmd.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}}
	}
	if err := cmd.Run(); err != nil {
		if _, failed := err.(*exec.ExitError); !failed {
			fmt.Fprintf(os.Stderr, "these tests need Linux, iproute2, and root or user namespaces: %v\n", err)
		}
		return 1
	}
	return 0
}
