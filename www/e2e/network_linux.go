package e2e

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// In the private network, the test process and all programs that it starts share one network namespace, the near end. A
// veth pair connects the near end to a second namespace, the far end. A browser sees a LAN with a default route, which
// Chromium needs to gather WebRTC candidates. No packet can leave the machine. The namespaces have no names, so the
// kernel deletes them when their last process ends.
const (
	nearLink    = "tabraft0"
	farLink     = "tabraft1"
	nearAddress = lanAddress + "/24"
	farAddress  = "192.0.2.2/24"
	gateway     = "192.0.2.2"
	nearHost    = "192.0.2.1"
)

// farEnd is the process that holds the far end's namespace. It is nil if the tests run on the host's network.
var farEnd *os.Process

// needFarEnd skips the test if there is no far end.
func needFarEnd(t testing.TB) {
	t.Helper()
	needPrivateNetwork(t)
	if _, err := exec.LookPath("nsenter"); err != nil {
		tier.Missing(t, "nsenter, of util-linux")
	}
}

// atFarEnd returns the program and arguments that run a program at the far end.
func atFarEnd(program string, args ...string) (string, []string) {
	return "nsenter", append([]string{"--net=/proc/" + strconv.Itoa(farEnd.Pid) + "/ns/net", program}, args...)
}

// mustIP changes the network at the near end.
func mustIP(t testing.TB, arguments string) {
	t.Helper()
	must.Succeed(t, ip(arguments))
}

// mustTC shapes the traffic at the near end.
func mustTC(t testing.TB, arguments string) {
	t.Helper()
	if out, err := exec.Command("tc", strings.Fields(arguments)...).CombinedOutput(); err != nil {
		t.Fatalf("tc %s: %v: %s", arguments, err, strings.TrimSpace(string(out)))
	}
}

// mustFarIP changes the network at the far end.
func mustFarIP(t testing.TB, arguments string) {
	t.Helper()
	name, args := atFarEnd("ip", strings.Fields(arguments)...)
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		t.Fatalf("ip %s at the far end: %v: %s", arguments, err, strings.TrimSpace(string(out)))
	}
}

// roleEnv is the environment variable with the role of this copy of the test binary.
const (
	roleEnv   = "TABRAFT_E2E_ROLE"
	roleNear  = "near"  // runs the tests inside the private network
	roleFar   = "far"   // holds the far end of the veth pair
	roleProbe = "probe" // exits immediately, to test whether namespaces can be created
)

// farTimeout bounds the creation of the private network.
const farTimeout = 30 * time.Second

// inNetwork runs the tests and returns the exit status. It uses the private network unless
// whyHostNetwork gives a reason not to. It writes one line to w that names the network.
func inNetwork(w io.Writer, tests func() int) int {
	switch os.Getenv(roleEnv) {
	case roleProbe:
		return 0
	case roleFar:
		if err := holdFarEnd(); err != nil {
			fmt.Fprintln(os.Stderr, "e2e: the far end of the private network:", err)
			return 1
		}
		return 0
	case roleNear:
		far, err := makeNetwork()
		if err != nil {
			fmt.Fprintln(os.Stderr, "e2e: cannot make a private network:", err, "(TABRAFT_E2E_NET=host runs without one)")
			return 1
		}
		defer far.Close()
		fmt.Fprintf(w, "e2e: private network %s, nothing leaves this machine\n", nearAddress)
		return tests()
	}
	if why := whyHostNetwork(); why != "" {
		fmt.Fprintf(w, "e2e: host network (%s)\n", why)
		return tests()
	}
	inside := reexec(roleNear)
	inside.Args = append(inside.Args, os.Args[1:]...)
	inside.Stdin, inside.Stdout, inside.Stderr = os.Stdin, os.Stdout, os.Stderr
	return exitStatus(inside.Run())
}

// inPrivateNetwork reports whether this process is in a private network.
func inPrivateNetwork() bool { return os.Getenv(roleEnv) == roleNear }

// needPrivateNetwork skips the test if it runs on the host's network. Root should be able to create a private network,
// so for root it calls tier.Missing instead, unless TABRAFT_E2E_NET selects the host's network.
func needPrivateNetwork(t testing.TB) {
	t.Helper()
	switch {
	case inPrivateNetwork():
	case os.Geteuid() == 0 && os.Getenv("TABRAFT_E2E_NET") != "host":
		tier.Missing(t, "a private network: "+whyHostNetwork())
	default:
		t.Skip("this test needs a private network: " + whyHostNetwork())
	}
}

func whyHostNetwork() string {
	if os.Getenv("TABRAFT_E2E_NET") == "host" {
		return "TABRAFT_E2E_NET=host"
	}
	if os.Geteuid() != 0 {
		return "a private one needs root"
	}
	if _, err := exec.LookPath("ip"); err != nil {
		return "a private one needs iproute2"
	}
	if err := reexec(roleProbe).Run(); err != nil { // as in a container without CAP_SYS_ADMIN
		return "a private one was refused: " + err.Error()
	}
	return ""
}

// reexec returns a command that runs this binary in a new network namespace and dies with this process. The calling
// goroutine must stay locked to its thread, because the kernel kills the child when that thread exits.
func reexec(role string) *exec.Cmd {
	runtime.LockOSThread()
	cmd := exec.Command("/proc/self/exe")
	cmd.Env = append(os.Environ(), roleEnv+"="+role)
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL}
	return cmd
}

func exitStatus(err error) int {
	if err == nil {
		return 0
	}
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) && exit.ExitCode() >= 0 {
		return exit.ExitCode()
	}
	fmt.Fprintln(os.Stderr, "e2e:", err)
	return 1
}

// makeNetwork sets up the new namespace of this process, and starts the far end. Closing the result
// ends the far end.
func makeNetwork() (io.Closer, error) {
	if err := ip("link set lo up"); err != nil {
		return nil, err
	}
	far := reexec(roleFar)
	stdin, err := far.StdinPipe()
	if err != nil {
		return nil, err
	}
	stdout, err := far.StdoutPipe()
	if err != nil {
		return nil, err
	}
	far.Stderr = os.Stderr
	if err := far.Start(); err != nil {
		return nil, err
	}
	pid := strconv.Itoa(far.Process.Pid)
	farEnd = far.Process
	if err := ip("link add " + nearLink + " type veth peer name " + farLink + " netns " + pid); err != nil {
		return nil, err
	}
	if _, err := io.WriteString(stdin, "go\n"); err != nil {
		return nil, err
	}
	ready := make(chan error, 1)
	go func() { _, err := bufio.NewReader(stdout).ReadString('\n'); ready <- err }()
	select {
	case err := <-ready:
		if err != nil {
			return nil, fmt.Errorf("the far end did not come up: %w", err)
		}
	case <-time.After(farTimeout):
		return nil, errors.New("the far end did not come up in time")
	}
	for _, step := range []string{
		"address add " + nearAddress + " dev " + nearLink,
		"link set " + nearLink + " up",
		"route add default via " + gateway,
	} {
		if err := ip(step); err != nil {
			return nil, err
		}
	}
	return stdin, waitUntilRunning(nearLink)
}

// waitUntilRunning waits for the kernel to mark a link as running, which can take a second. A browser that starts
// sooner gathers no WebRTC candidates.
func waitUntilRunning(name string) error {
	for began := time.Now(); time.Since(began) < farTimeout; time.Sleep(10 * time.Millisecond) {
		link, err := net.InterfaceByName(name)
		if err != nil || link.Flags&net.FlagRunning != 0 {
			return err
		}
	}
	return fmt.Errorf("%s did not come up in time", name)
}

// holdFarEnd waits for a line on stdin and sets up the far end. It returns when stdin is closed.
func holdFarEnd() error {
	in := bufio.NewReader(os.Stdin)
	if _, err := in.ReadString('\n'); err != nil {
		return err
	}
	for _, step := range []string{
		"link set lo up",
		"address add " + farAddress + " dev " + farLink,
		"link set " + farLink + " up",
	} {
		if err := ip(step); err != nil {
			return err
		}
	}
	fmt.Println("ready")
	_, err := io.Copy(io.Discard, in)
	return err
}

func ip(arguments string) error {
	out, err := exec.Command("ip", strings.Fields(arguments)...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("ip %s: %w: %s", arguments, err, strings.TrimSpace(string(out)))
	}
	return nil
}

// dieWithParent makes the kernel kill cmd when the thread that started it exits.
func dieWithParent(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}

// flightMode takes the private network down, like switching off Wi-Fi, which leaves only loopback addresses and no
// default route. The returned function restores the network. The test's cleanup calls that function too.
func flightMode(t testing.TB) (end func()) {
	t.Helper()
	needPrivateNetwork(t)
	must := func(step string) {
		t.Helper()
		must.Succeed(t, ip(step))
	}
	must("address flush dev " + nearLink)
	must("link set " + nearLink + " down")
	end = sync.OnceFunc(func() {
		must("address add " + nearAddress + " dev " + nearLink)
		must("link set " + nearLink + " up")
		must("route add default via " + gateway)
	})
	t.Cleanup(end)
	return end
}
