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

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// internet_linux.go: a simulated internet for long-distance tests. Each host is a network namespace with one uplink,
// which ends in a TUN device in this process. Packets are forwarded with delay, jitter and loss. Multicast is dropped,
// so hosts cannot find each other through mDNS. Nothing leaves the machine.

// internetPrefix is the prefix of all hosts' addresses. It is reserved for tests (TEST-NET-3, RFC 5737).
const internetPrefix = "203.0.113."

// internetQueue limits the packets in flight from one host to another. Further packets are dropped.
const internetQueue = 20_000

// An internet connects hosts.
type internet struct {
	t     testing.TB
	hosts []*computer

	mu     sync.Mutex // guards every host's uplink settings, and the fields below
	random *rand.Rand
	apart  bool // if set, only traffic to and from the first host gets through
}

// A computer is a host of the internet.
type computer struct {
	address string
	pid     int // the process that holds the namespace
	wire    *os.File
	to      []chan packet // indexed by the receiving host
	line    line
}

// line describes a host's uplink, in both directions.
type line struct {
	delay  time.Duration // one-way; a round trip between two hosts crosses both uplinks twice
	jitter float64       // the fraction of the delay that varies
	loss   float64       // the fraction of packets that are dropped
}

// packet is a packet in transit.
type packet struct {
	arrives time.Time
	packet  []byte
}

// newInternet creates an internet with n hosts, which is torn down when the test ends.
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
		to: make([]chan packet, hosts)}
	for i := range h.to {
		h.to[i] = make(chan packet, internetQueue)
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

// ip runs the ip command in the host's namespace. It does nothing if arguments is empty.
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

// openTun creates a TUN device, and returns the file that carries its packets.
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

// run wraps a command line so that it runs in the host's namespace.
func (h *computer) run(program string, args ...string) (string, []string) {
	return "nsenter", append([]string{"--net=" + h.namespace(), program}, args...)
}

// send forwards the host's outgoing packets.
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
			if delay, lost := world.delayAndLoss(from, world.hosts[i]); !lost {
				select {
				case from.to[i] <- packet{time.Now().Add(delay), append([]byte(nil), b[:n]...)}:
				default:
				}
			}
		}
	}
}

// delayAndLoss chooses a packet's delay, and whether it is dropped.
func (world *internet) delayAndLoss(from, to *computer) (delay time.Duration, lost bool) {
	world.mu.Lock()
	defer world.mu.Unlock()
	lost = world.apart && from != world.hosts[0] && to != world.hosts[0]
	for _, l := range []line{from.line, to.line} {
		lost = lost || world.random.Float64() < l.loss
		delay += time.Duration(float64(l.delay) * (1 + l.jitter*(2*world.random.Float64()-1)))
	}
	return delay, lost
}

// receive delivers one host's packets to h, in order.
func (h *computer) receive(flights <-chan packet) {
	for f := range flights {
		time.Sleep(time.Until(f.arrives))
		if _, err := h.wire.Write(f.packet); errors.Is(err, os.ErrClosed) {
			return
		}
	}
}

// set changes the uplinks of the given hosts.
func (world *internet) set(l line, hosts ...*computer) {
	world.mu.Lock()
	defer world.mu.Unlock()
	for _, h := range hosts {
		h.line = l
	}
}

// restrictToFirstHost blocks all traffic except to and from the first host, or unblocks it if apart is false.
func (world *internet) restrictToFirstHost(apart bool) {
	world.mu.Lock()
	defer world.mu.Unlock()
	world.apart = apart
}
