package e2e

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"tabraft/raft/util/must"
	"tabraft/raft/util/tier"
)

// internet_linux.go: a small internet for far tests. Each host is a network namespace with one line. The other
// end of each line is a file in this process, which passes the packets on with delay, jitter and loss. It passes
// on nothing that goes to several hosts, so that no host finds another one by mDNS. Nothing leaves the machine.

// internetPrefix begins the addresses of all hosts. It is for tests (TEST-NET-3, RFC 5737).
const internetPrefix = "203.0.113."

// internetQueue is how many packets may be on their way from one host to another. Further ones are lost.
const internetQueue = 20_000

// An internet connects hosts.
type internet struct {
	t     testing.TB
	hosts []*computer

	mu     sync.Mutex // guards the lines of all hosts, and all below
	random *rand.Rand
	apart  bool // hosts reach only the first one
}

// A computer is a host of the internet.
type computer struct {
	address string
	pid     int // of the process that keeps the namespace
	wire    *os.File
	to      []chan flight // by the number of the receiving host
	line    line
}

// line has the properties of a host's line. They count for both directions.
type line struct {
	delay  time.Duration // a round trip between two hosts crosses two lines twice
	jitter float64       // the part of the delay that varies
	loss   float64       // the part of the packets that is lost
}

// flight is a packet on its way.
type flight struct {
	arrives time.Time
	packet  []byte
}

// newInternet makes an internet with n hosts. It ends with the test.
func newInternet(t testing.TB, n int) *internet {
	t.Helper()
	needPrivateNetwork(t)
	if _, err := os.Stat("/dev/net/tun"); err != nil {
		tier.Missing(t, "the kernel's tun devices: "+err.Error())
	}
	world := &internet{t: t, random: rand.New(rand.NewPCG(1, 2))}
	for i := range n {
		world.hosts = append(world.hosts, newComputer(t, byte(i+1), n))
	}
	for _, from := range world.hosts {
		for i, to := range world.hosts {
			go to.receive(from.to[i])
		}
		go world.send(from)
	}
	return world
}

func newComputer(t testing.TB, number byte, hosts int) *computer {
	t.Helper()
	holder, err := startProcess("unshare", "--net", "sleep", "infinity")
	must.Succeed(t, err)
	t.Cleanup(holder.kill)
	h := &computer{address: fmt.Sprint(internetPrefix, number), pid: holder.cmd.Process.Pid,
		to: make([]chan flight, hosts)}
	for i := range h.to {
		h.to[i] = make(chan flight, internetQueue)
	}
	waitFor(t, "a host's network", farTimeout, func() error {
		here, _ := os.Readlink("/proc/self/ns/net")
		if there, err := os.Readlink(h.namespace()); err != nil || there == here {
			return errors.New("not yet")
		}
		return nil
	})
	name := fmt.Sprint("tabraft-tun", number)
	if h.wire, err = openTun(name); err != nil {
		tier.Missing(t, "the kernel's tun devices: "+err.Error())
	}
	t.Cleanup(func() { h.wire.Close() })
	mustIP(t, fmt.Sprintf("link set %s netns %d name eth0", name, h.pid))
	for _, step := range []string{
		"link set lo up",
		"address add " + h.address + "/24 dev eth0",
		"link set eth0 txqueuelen 10000 addrgenmode none up",
		"route add default dev eth0",
	} {
		h.ip(t, step)
	}
	return h
}

// ip changes the host's network, unless the arguments are empty.
func (h *computer) ip(t testing.TB, arguments string) {
	t.Helper()
	if arguments == "" {
		return
	}
	name, args := h.run("ip", strings.Fields(arguments)...)
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		t.Fatalf("ip %s: %v: %s", arguments, err, out)
	}
}

// openTun makes a network device whose packets are read from and written to the file.
func openTun(name string) (*os.File, error) {
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	request, err := unix.NewIfreq(name)
	if err != nil {
		return nil, err
	}
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	if err := unix.IoctlIfreq(fd, unix.TUNSETIFF, request); err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(fd), name), nil
}

func (h *computer) namespace() string { return fmt.Sprintf("/proc/%d/ns/net", h.pid) }

// run returns the program and arguments that run a program on the host.
func (h *computer) run(program string, args ...string) (string, []string) {
	return "nsenter", append([]string{"--net=" + h.namespace(), program}, args...)
}

// send passes on what a host sends.
func (world *internet) send(from *computer) {
	b := make([]byte, 1<<16)
	for {
		n, err := from.wire.Read(b)
		if err != nil {
			return
		}
		if n < 20 || b[0]>>4 != 4 || !strings.HasPrefix(internetPrefix, fmt.Sprintf("%d.%d.%d.", b[16], b[17], b[18])) {
			continue
		}
		if i := int(b[19]) - 1; i >= 0 && i < len(world.hosts) {
			if delay, lost := world.fate(from, world.hosts[i]); !lost {
				select {
				case from.to[i] <- flight{time.Now().Add(delay), append([]byte(nil), b[:n]...)}:
				default:
				}
			}
		}
	}
}

// fate decides how long a packet takes, and whether it is lost.
func (world *internet) fate(from, to *computer) (delay time.Duration, lost bool) {
	world.mu.Lock()
	defer world.mu.Unlock()
	lost = world.apart && from != world.hosts[0] && to != world.hosts[0]
	for _, l := range []line{from.line, to.line} {
		lost = lost || world.random.Float64() < l.loss
		delay += time.Duration(float64(l.delay) * (1 + l.jitter*(2*world.random.Float64()-1)))
	}
	return delay, lost
}

// receive delivers the packets of one host to h, in their order.
func (h *computer) receive(flights <-chan flight) {
	for f := range flights {
		time.Sleep(time.Until(f.arrives))
		if _, err := h.wire.Write(f.packet); errors.Is(err, os.ErrClosed) {
			return
		}
	}
}

// set changes the lines of some hosts.
func (world *internet) set(l line, hosts ...*computer) {
	world.mu.Lock()
	defer world.mu.Unlock()
	for _, h := range hosts {
		h.line = l
	}
}

// keepApart lets hosts reach only the first one.
func (world *internet) keepApart(apart bool) {
	world.mu.Lock()
	defer world.mu.Unlock()
	world.apart = apart
}
