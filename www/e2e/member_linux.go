package e2e

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/node/wal"
	"tabraft/raft/testkit/must"
	"tabraft/signaling/client"
)

// A member is a `tabraft peer` on a host of the simulated internet, driven by the test. It has the real election
// timeout, because these tests are about slow networks.
type member struct {
	t       testing.TB
	name    string
	life    *process
	in      io.WriteCloser
	answers *bufio.Reader
}

// siteAt starts `tabraft serve` on a computer, and returns the address of its pages.
func siteAt(t testing.TB, c *computer, flags ...string) string {
	t.Helper()
	name, args := c.run(program(t), append([]string{"serve", "-v", "-addr", ":8080"}, flags...)...)
	life, err := startProcess(name, args...)
	must.Succeed(t, err)
	t.Cleanup(func() {
		life.kill()
		if t.Failed() {
			keep(t, "server.txt", []byte(life.output.String()))
		}
	})
	if _, err := life.line("tabraft: open ", serverTimeout); err != nil {
		t.Fatalf("tabraft serve: %v", err)
	}
	return "http://" + c.address + ":8080/"
}

// join starts a server on a computer. The server either joins the room's cluster or bootstraps it.
func join(t testing.TB, c *computer, site string, room client.Room, bootstraps bool) *member {
	t.Helper()
	dir := t.TempDir()
	if bootstraps {
		bootstrapCluster(t, dir, room)
	}
	name, args := c.run(program(t), "peer", "-calls", "-v", "-room", site+"#"+room.Fragment(), "-data", dir)
	in, calls := io.Pipe()
	answers, out := io.Pipe()
	life, err := startProcessWith(processOptions{in: in, out: out}, name, args...)
	must.Succeed(t, err)
	m := &member{t: t, name: c.address, life: life, in: calls, answers: bufio.NewReader(answers)}
	t.Cleanup(func() {
		m.kill()
		if t.Failed() {
			keep(t, "peer "+m.name+".txt", []byte(life.output.String()))
		}
	})
	return m
}

// kill kills the server, simulating a crash.
func (m *member) kill() {
	m.in.Close()
	m.life.kill()
}

// bootstrapCluster writes the state of a cluster's first server into a directory, as a browser does for its tab.
func bootstrapCluster(t testing.TB, dir string, room client.Room) {
	t.Helper()
	store, err := wal.OpenDir(dir, slog.New(slog.DiscardHandler))
	must.Succeed(t, err)
	defer store.Close()
	log, err := wal.Open(store)
	must.Succeed(t, err)
	defer log.Close()
	const id = raft.ID(0xf00d)
	must.Succeed(t, log.SetMeta(wal.Meta{Room: room.ID(), Link: room.Fragment(), ID: id, Cluster: 77}))
	saved := make(chan error, 1)
	log.Save(raft.Bootstrap(id), func(err error) { saved <- err })
	must.Succeed(t, <-saved)
}

// call sends a request to `tabraft peer -calls`, and returns the value in the answer.
func (m *member) call(name string, arguments ...any) (value string, err error) {
	call, err := json.Marshal(append([]any{name}, arguments...))
	if err != nil {
		return "", err
	}
	if _, err := m.in.Write(append(call, '\n')); err != nil {
		return "", err
	}
	line, err := m.answers.ReadBytes('\n')
	if err != nil {
		return "", err
	}
	var answer struct{ Value, Code, Message string }
	if err := json.Unmarshal(line, &answer); err != nil {
		return "", err
	}
	if answer.Code != "" {
		return "", fmt.Errorf("%s at %s: %s: %s", name, m.name, answer.Code, answer.Message)
	}
	return answer.Value, nil
}

// must is like call, but fails the test on an error.
func (m *member) must(name string, arguments ...any) (value string) {
	m.t.Helper()
	value, err := m.call(name, arguments...)
	if err != nil {
		m.t.Error(err)
	}
	return value
}

// memberStatus is a server's own view of its status.
type memberStatus struct {
	role                string
	term, alive, voters int
}

var memberStatusLine = regexp.MustCompile(`(?m)^tabraft peer: ([a-z-]+), term (\d+), (\d+) of (\d+) servers alive`)

func (m *member) memberStatus() (s memberStatus) {
	all := memberStatusLine.FindAllStringSubmatch(m.life.output.String(), -1)
	if len(all) == 0 {
		return s
	}
	last := all[len(all)-1]
	s.role = last[1]
	s.term, _ = strconv.Atoi(last[2])
	s.alive, _ = strconv.Atoi(last[3])
	s.voters, _ = strconv.Atoi(last[4])
	return s
}

// waitMembers waits until all members are voters and one of them leads. It returns the leader.
func waitMembers(t testing.TB, limit time.Duration, members ...*member) (leader *member) {
	t.Helper()
	waitFor(t, fmt.Sprintf("%d voters and a leader", len(members)), limit, func() error {
		leader = nil
		var all []string
		for _, m := range members {
			s := m.memberStatus()
			all = append(all, fmt.Sprint(m.name, " ", s))
			if s.voters != len(members) || s.alive != len(members) {
				leader = nil
				break
			}
			if s.role == "leader" {
				leader = m
			}
		}
		if leader == nil {
			return fmt.Errorf("not yet: %s", strings.Join(all, "; "))
		}
		return nil
	})
	return leader
}
