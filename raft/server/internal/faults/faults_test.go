//go:build unix

// Package faults tests package server as three real processes, under kill -9, SIGSTOP, restarts and disk faults. It
// checks the history of their clients with porcupine.
package faults

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"tabraft/raft/server/internal/fixture"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

const hang = fixture.Hang

// process is one server.
type process struct {
	settings
	t     *testing.T
	log   string // the file with the output of all runs
	from  int64  // offset of the current run's output
	old   string // the path of an earlier copy of the data directory
	cmd   *exec.Cmd
	ended chan struct{}
}

func (p *process) start() {
	text, err := json.Marshal(p.settings)
	must.Succeed(p.t, err)
	out, err := os.OpenFile(p.log, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	must.Succeed(p.t, err)
	defer out.Close()
	info, err := out.Stat()
	must.Succeed(p.t, err)
	cmd, ended := exec.Command(os.Args[0]), make(chan struct{})
	cmd.Env, cmd.Stderr = append(os.Environ(), settingsVariable+"="+string(text)), out
	_, err = cmd.StdinPipe()
	must.Succeed(p.t, err)
	must.Succeed(p.t, cmd.Start())
	go func() { cmd.Wait(); close(ended) }()
	p.cmd, p.ended, p.from = cmd, ended, info.Size()
}

// end sends a signal to the given processes, and waits until they have exited.
func end(signal syscall.Signal, all ...*process) {
	for _, p := range all {
		p.cmd.Process.Signal(signal) // fails harmlessly if the process has already exited
	}
	for _, p := range all {
		select {
		case <-p.ended:
		case <-time.After(hang):
			p.t.Fatalf("server %d does not end after %v", p.ID, signal)
		}
	}
}

// has reports whether the server's metrics contain a line. If the server has exited and its log advises starting over,
// has first deletes the data directory and restarts the server, as an operator would.
func (p *process) has(line string) bool {
	select {
	case <-p.ended:
		text, err := os.ReadFile(p.log)
		must.Succeed(p.t, err)
		if !strings.Contains(string(text[p.from:]), "away and start again") {
			p.t.Fatalf("server %d has ended by itself", p.ID)
		}
		must.Succeed(p.t, os.RemoveAll(p.Dir))
		p.start()
	default:
	}
	ctx, cancel := context.WithTimeout(p.t.Context(), hang)
	defer cancel()
	_, metrics, _ := get(ctx, p.HTTP, "/metrics")
	return strings.Contains(metrics, "\n"+line+"\n")
}

type cluster struct {
	t       *testing.T
	random  *rand.Rand
	all     []*process
	history history
}

// roles waits until all servers have recovered and know a leader. It returns the leader and the two followers.
func (c *cluster) roles() (leader, a, b *process) {
	fixture.Eventually(c.t, "all servers have recovered and one leads", func() bool {
		leader = nil
		for i, p := range c.all {
			if !p.has("tabraft_recovering 0") || !p.has("tabraft_has_leader 1") {
				return false
			}
			if p.has("tabraft_leader 1") {
				leader, a, b = p, c.all[(i+1)%3], c.all[(i+2)%3]
			}
		}
		return leader != nil
	})
	if c.random.IntN(2) == 0 {
		a, b = b, a
	}
	return leader, a, b
}

// awaitWrites waits until more writes are acknowledged.
func (c *cluster) awaitWrites() {
	enough := c.history.acknowledged.Load() + 30
	fixture.Eventually(c.t, "writes are acknowledged", func() bool { return c.history.acknowledged.Load() >= enough })
}

// A fault is a failure scenario. It starts and ends with all three servers running.
type fault struct {
	name string
	run  func(c *cluster, leader, a, b *process)
}

func restart(signal syscall.Signal, c *cluster, p *process) {
	end(signal, p)
	c.awaitWrites()
	p.start()
}

func suspend(c *cluster, p *process) {
	must.Succeed(c.t, p.cmd.Process.Signal(syscall.SIGSTOP))
	c.awaitWrites()
	must.Succeed(c.t, p.cmd.Process.Signal(syscall.SIGCONT))
}

func allFaults() []fault {
	all := []fault{
		{"kill -9 of the leader", func(c *cluster, leader, _, _ *process) { restart(syscall.SIGKILL, c, leader) }},
		{"Close of the leader", func(c *cluster, leader, _, _ *process) { restart(syscall.SIGTERM, c, leader) }},
		{"SIGSTOP of the leader", func(c *cluster, leader, _, _ *process) { suspend(c, leader) }},
		{"SIGSTOP of a follower", func(c *cluster, _, a, _ *process) { suspend(c, a) }},
		{"snapshots", func(c *cluster, _, _, _ *process) {
			for _, p := range c.all {
				_, _, err := get(c.t.Context(), p.HTTP, "/snapshot")
				must.Succeed(c.t, err)
			}
		}},
		{"kill -9 of all", func(c *cluster, leader, a, b *process) {
			end(syscall.SIGKILL, leader, a, b)
			a.start()
			b.start()
			c.awaitWrites()
			leader.start()
		}},
		{"the leader's disk is lost", func(c *cluster, leader, _, _ *process) {
			end(syscall.SIGKILL, leader)
			must.Succeed(c.t, os.RemoveAll(leader.Dir))
			leader.start()
		}},
		{"a follower's snapshot is truncated", func(c *cluster, _, a, _ *process) {
			_, _, err := get(c.t.Context(), a.HTTP, "/snapshot")
			must.Succeed(c.t, err)
			end(syscall.SIGKILL, a)
			names, _ := filepath.Glob(filepath.Join(a.Dir, "snapshot-*"))
			if len(names) == 0 {
				c.t.Fatal("there is no snapshot file")
			}
			for _, name := range names {
				must.Succeed(c.t, os.Truncate(name, 20))
			}
			a.start()
			end(0, a) // sends no signal: the server exits by itself, and process.has later restarts it
		}},
	}
	for _, disk := range fixture.DiskFaults {
		all = append(all, fault{"a power cut with a disk " + disk.Name, func(c *cluster, leader, a, b *process) {
			if c.random.IntN(2) == 0 {
				leader, a = a, leader
			}
			// Copy a's directory, and then commit writes while b is down. After the disk fault has hit a, only the
			// third server is sure to have those writes.
			end(syscall.SIGKILL, a, b)
			must.Succeed(c.t, os.RemoveAll(a.old))
			must.Succeed(c.t, os.CopyFS(a.old, os.DirFS(a.Dir)))
			a.start()
			c.awaitWrites()
			end(syscall.SIGKILL, leader, a)
			disk.Apply(c.t, a.Dir, a.old)
			a.start()
			b.start()
			fixture.Eventually(c.t, "they run", func() bool { return a.has("tabraft_up 1") && b.has("tabraft_up 1") })
			time.Sleep(1500 * time.Millisecond) // long enough for a and b to elect a leader, if they could
			leader.start()
		}})
	}
	return all
}

// run applies faults to a cluster while clients use it.
func run(t *testing.T, seed uint64, faults []fault) {
	t.Logf("seed %d", seed)
	c := &cluster{t: t, random: rand.New(rand.NewPCG(seed, 0)), history: history{began: time.Now()}}
	dir, addresses := t.TempDir(), fixture.Addresses(t, 6)
	cert, key, shared := filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem"), fixture.Issue(t, nil, fixture.Year)
	fixture.WriteCertificates(t, cert, shared)
	fixture.WriteKey(t, key, shared)
	for i := range 3 {
		name := filepath.Join(dir, fmt.Sprint("server-", i+1))
		p := &process{t: t, log: name + ".log", old: name + ".old"}
		p.settings = settings{uint64(i + 1), addresses[:3], addresses[3+i], name, cert, key}
		p.start()
		t.Cleanup(func() {
			end(syscall.SIGKILL, p)
			if t.Failed() {
				text, _ := os.ReadFile(p.log)
				t.Logf("%s", text[max(0, len(text)-20_000):])
			}
		})
		c.all = append(c.all, p)
	}
	var clients sync.WaitGroup
	ctx, cancel := context.WithCancel(t.Context())
	defer clients.Wait()
	defer cancel()
	for client := range 3 * clientsPerServer {
		random := rand.New(rand.NewPCG(seed, uint64(client)+1))
		clients.Go(func() { c.history.runClient(ctx, client, c.all[client%3].HTTP, random) })
	}
	for _, f := range faults {
		c.awaitWrites()
		leader, a, b := c.roles()
		t.Logf("%s %s", time.Now().Format("15:04:05.000"), f.name)
		f.run(c, leader, a, b)
	}
	c.roles()
	cancel()
	clients.Wait()
	for _, p := range c.all {
		for key := range keys {
			fixture.Eventually(t, "a key is read", func() bool { return c.history.do(t.Context(), 0, p.HTTP, "get", key) })
		}
	}
	c.history.check(t)
}

func TestHistoryIsLinearizableUnderEachFault(t *testing.T) {
	tier.Long(t)
	run(t, 1, allFaults())
}

func TestHistoryIsLinearizableUnderRandomFaults(t *testing.T) {
	tier.Nightly(t)
	seed := tier.Seed(t)
	random, all := rand.New(rand.NewPCG(seed, 1<<32)), allFaults()
	faults := make([]fault, 100)
	for i := range faults {
		faults[i] = all[random.IntN(len(all))]
	}
	run(t, seed, faults)
}
