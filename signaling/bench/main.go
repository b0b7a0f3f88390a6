//go:build linux

// Command bench measures signaling servers. It opens 10,000 tabs in rooms of five against tabraft's server,
// peerjs-server and y-webrtc's server, one after another on the same machine. Run it with `make bench-signaling`.
//
// The workload is the same for each server. A tab connects, learns who is in its room, and exchanges an offer and an
// answer of 1,000 bytes with each other tab; it is then called introduced. Afterwards it sends keepalives as often as
// the server's own client library does. There is no TLS. Each server runs with its default settings on one core, and
// the load generator on another.
//
// The first 10,000 tabs join as fast as possible, 100 rooms at a time, which measures throughput. More tabs then join
// at a rate that every server sustains, which measures p50 and p99 latency. The table also shows the CPU time per
// join of the server and of the generator, so that the bottleneck is visible.
//
// The row "floor" is a baseline, not a signaling server. It performs tabraft's handshake and echoes the same number
// of messages, which shows the share of the kernel, Go's HTTP server and the generator in each figure.
package main

import (
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"
)

// settle is how long a server idles with its tabs before its memory is measured.
const settle = 5 * time.Second

// To measure latency, latencyTabs more tabs join at a rate of one room per roomPause, which is 1,000 tabs per second.
const (
	latencyTabs = 5000
	roomPause   = 5 * time.Millisecond
)

// serverCore is the processor core on which the servers run. The generator runs on another one.
const serverCore = "0"

// firstPort is the port of the first server. It is below the range of ephemeral ports, which the tabs use.
const firstPort = 21500

func main() {
	tabs := flag.Int("tabs", 10000, "how many tabs to open")
	only := flag.String("only", "", "only this server")
	floorPort := flag.Int("floor", 0, "be the floor's server on this port")
	flag.Parse()
	if *floorPort != 0 {
		fmt.Fprintln(os.Stderr, "bench:", floor(*floorPort))
		os.Exit(1)
	}
	debug.SetGCPercent(-1) // a GC pause in the generator would look like a slow server
	fmt.Printf("%-14s %12s %9s %9s %9s %11s %14s\n", "", "memory a tab", "joins/s", "p50", "p99", "CPU a join",
		"generator's")
	for _, c := range contenders {
		if *only != "" && *only != c.name {
			continue
		}
		if err := measure(c, *tabs); err != nil {
			fmt.Fprintf(os.Stderr, "bench: %s: %v\n", c.name, err)
			os.Exit(1)
		}
	}
}

func measure(c *contender, tabs int) error {
	port := firstPort + slices.Index(contenders, c)
	line := c.command(strconv.Itoa(port))
	cmd := exec.Command("taskset", append([]string{"-c", serverCore}, line...)...)
	cmd.Stderr = os.Stderr
	if err := cmd.Start(); err != nil {
		return err
	}
	defer cmd.Wait()
	defer cmd.Process.Kill()
	fmt.Printf("%-14s", c.name)
	for deadline := time.Now().Add(joinTimeout); ; time.Sleep(50 * time.Millisecond) {
		if conn, err := net.Dial("tcp4", fmt.Sprintf("127.0.0.1:%d", port)); err == nil {
			conn.Close()
			break
		} else if time.Now().After(deadline) {
			return err
		}
	}
	generator, err := newGenerator(c, port)
	if err != nil {
		return err
	}
	defer generator.close()
	before, err := memory(cmd.Process.Pid)
	if err != nil {
		return err
	}
	cpu, own := cpuTime(cmd.Process.Pid), cpuTime(os.Getpid())
	first, err := generator.openTabs(0, tabs, 0)
	cpu, own = cpuTime(cmd.Process.Pid)-cpu, cpuTime(os.Getpid())-own
	if err == nil {
		err = generator.wait(settle)
	}
	if err != nil {
		return err
	}
	after, err := memory(cmd.Process.Pid)
	if err != nil {
		return err
	}
	later, err := generator.openTabs(tabs, latencyTabs, roomPause)
	if err != nil {
		return err
	}
	fmt.Printf(" %9.1f KB %9.0f %9v %9v %11v %14v\n", float64(after-before)/float64(tabs)/1024,
		float64(tabs)/first.took.Seconds(),
		later.quantile(0.5).Round(10*time.Microsecond), later.quantile(0.99).Round(10*time.Microsecond),
		cpu/time.Duration(tabs), own/time.Duration(tabs))
	return nil
}

// memory returns a process's anonymous resident memory in bytes, which excludes its executable.
func memory(pid int) (int, error) {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	_, rest, _ := strings.Cut(string(b), "RssAnon:")
	kilobytes, err := strconv.Atoi(strings.Fields(rest)[0])
	return kilobytes << 10, err
}

// cpuTime returns the CPU time that a process has used.
func cpuTime(pid int) time.Duration {
	b, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	_, rest, _ := strings.Cut(string(b), ") ")
	fields := strings.Fields(rest)
	user, _ := strconv.Atoi(fields[11])
	system, _ := strconv.Atoi(fields[12])
	return time.Duration(user+system) * 10 * time.Millisecond
}
