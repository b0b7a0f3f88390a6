package main

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"tabraft/raft/server/internal/fixture"
	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/released"
	"tabraft/raft/testkit/tier"
)

// tickets_test.go: tests the program in the folder tickets, which is a module of its own.

// ticketCluster is a cluster of that program, with the tickets that its clients have bought.
type ticketCluster struct {
	*cluster
	logFile *os.File

	mu        sync.Mutex
	sold      map[string]string // by customer
	uncertain []string          // the customers who got no answer
}

func newTicketCluster(t *testing.T) *ticketCluster {
	c := &ticketCluster{cluster: newCluster(t, 3), sold: map[string]string{}}
	c.program = filepath.Join(c.dir, "tickets.exe")
	build := exec.Command("go", "build", "-o", c.program)
	build.Dir, build.Env = "tickets", append(os.Environ(), "GOWORK=off")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	var err error
	c.logFile, err = os.Create(filepath.Join(c.dir, "log"))
	must.Succeed(t, err)
	c.log = c.logFile
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(c.logged())
		}
		c.logFile.Close()
	})
	return c
}

func (c *ticketCluster) logged() string {
	text, err := os.ReadFile(c.logFile.Name())
	must.Succeed(c.t, err)
	return string(text)
}

// buy asks once for a ticket. Long names make the servers take snapshots.
func (c *ticketCluster) buy(id int, number int64) (sold bool) {
	customer, ticket := fmt.Sprint(number, strings.Repeat("x", 20_000)), ""
	answer, err := http.Post("http://"+c.client(id)+"/"+customer, "", nil)
	if err == nil {
		text, err := io.ReadAll(answer.Body)
		answer.Body.Close()
		if err == nil && answer.StatusCode == http.StatusOK {
			ticket = string(text)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if ticket != "" {
		c.sold[customer] = ticket
	} else {
		c.uncertain = append(c.uncertain, customer)
	}
	return ticket != ""
}

// awaitSales waits until some more tickets are sold.
func (c *ticketCluster) awaitSales(more int) {
	count := func() int {
		c.mu.Lock()
		defer c.mu.Unlock()
		return len(c.sold)
	}
	goal := count() + more
	fixture.Eventually(c.t, "tickets are sold", func() bool { return count() >= goal })
}

// check checks that a server has every ticket that was sold. A command that it has applied twice would leave a gap.
func (c *ticketCluster) check(id int) {
	c.t.Helper()
	numbers := map[string]bool{}
	for customer, ticket := range c.sold {
		if got := c.request(id, "/"+customer, nil); got != ticket || numbers[got] {
			c.t.Fatalf("server %d has the ticket %q for customer %.10s, who got %q", id, got, customer, ticket)
		}
		numbers[ticket] = true
	}
	for _, customer := range c.uncertain {
		if ticket := c.request(id, "/"+customer, nil); ticket != "\n" {
			numbers[ticket] = true
		}
	}
	for number := 1; number <= len(numbers); number++ {
		if !numbers[strconv.Itoa(number)+"\n"] {
			c.t.Fatalf("on server %d, nobody has ticket %d of %d", id, number, len(numbers))
		}
	}
}

func TestTicketsSurviveKills(t *testing.T) {
	tier.Lab(t)
	c := newTicketCluster(t)
	for id := 1; id <= 3; id++ {
		c.start(id, 3)
	}
	var clients sync.WaitGroup
	var customers atomic.Int64
	var done atomic.Bool
	stopClients := func() {
		done.Store(true)
		clients.Wait()
	}
	defer stopClients()
	for i := range 6 {
		clients.Go(func() {
			for !done.Load() {
				if !c.buy(1+i%3, customers.Add(1)) {
					time.Sleep(100 * time.Millisecond)
				}
			}
		})
	}
	for _, killed := range [][]int{{1}, {2}, {3}, {1, 2, 3}, {1, 2}, {1, 2, 3}} {
		c.awaitSales(80)
		for _, id := range killed {
			c.kill(id)
		}
		for _, id := range killed {
			c.start(id, 3)
			c.request(id, "/metrics", nil)
		}
	}
	c.awaitSales(1)
	stopClients()
	c.wantNoOperatorRoutes(1)
	for id := 1; id <= 3; id++ {
		c.check(id)
	}

	fixture.Eventually(t, "server 1 has a snapshot", func() bool {
		return !strings.Contains(c.request(1, "/metrics", nil), "\ntabraft_snapshot_index 0\n")
	})
	c.request(1, "/nobody", nil)
	c.kill(1)
	before := len(c.logged())
	c.start(1, 3)
	c.request(1, "/nobody", nil)
	if log := c.logged()[before:]; !strings.Contains(log, "resuming with the database") {
		t.Errorf("a restart logs:\n%s", log)
	}

	c.kill(1)
	must.Succeed(t, os.Remove(filepath.Join(c.dir, "tickets-1.db")))
	c.start(1, 3)
	c.check(1)
	c.kill(2)
	must.Succeed(t, os.RemoveAll(filepath.Join(c.dir, "server-2")))
	c.start(2, 3, "-join")
	c.check(2)
}

func TestManualShowsTheTickets(t *testing.T) {
	for _, code := range doctest.Blocks(t) {
		if !strings.Contains(doctest.Read(t, "raft/server/example/tickets/machine.go"), code) {
			t.Errorf("machine.go does not contain:\n%s", code)
		}
	}
}

// The directories and databases are those of released versions, after all three servers were killed.
func TestReleasedTicketsResumeWithoutARebuild(t *testing.T) {
	tier.Lab(t)
	for _, r := range released.With(released.Tickets) {
		t.Run(r.Commit, func(t *testing.T) { resumeTickets(t, r.Commit) })
	}
}

func resumeTickets(t *testing.T, release string) {
	c := newTicketCluster(t)
	unpack := exec.Command("tar", "-xzf", "testdata/"+release+"/tickets.tar.gz", "-C", c.dir)
	if out, err := unpack.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for id := 1; id <= 3; id++ {
		c.start(id, 3)
	}
	for id := 1; id <= 3; id++ {
		for number := 1; number <= 50; number++ {
			c.want(id, fmt.Sprint("name", number), strconv.Itoa(number))
		}
		c.want(id, "Zoë", "131")
	}
	if log := c.logged(); strings.Count(log, "resuming with the database") != 3 || strings.Contains(log, "rebuilt") {
		t.Error("not every server has resumed")
	}
}

// The steps are those of the guide. The old database is that of a cluster whose checkpoint this program cannot see.
func TestTicketsFromBeforeTheClusterAreKept(t *testing.T) {
	tier.Lab(t)
	c := newTicketCluster(t)
	c.start(1, 1)
	c.request(1, "/Mia", url.Values{})
	c.kill(1)
	database := filepath.Join(c.dir, "tickets-1.db")
	content, err := os.ReadFile(database)
	must.Succeed(t, err)
	must.Succeed(t, os.WriteFile(database, bytes.ReplaceAll(content, []byte("checkpoint"), []byte("checkpoinx")), 0o600))
	must.Succeed(t, os.RemoveAll(filepath.Join(c.dir, "server-1")))

	c.start(1, 3)
	c.waitForExit(1, func() {})
	backups, err := filepath.Glob(filepath.Join(c.dir, "server-1", "database-*.backup"))
	if err != nil || len(backups) != 1 || !strings.Contains(c.logged(), "tickets from before the cluster") {
		t.Fatalf("the backups are %q: %v", backups, err)
	}
	must.Succeed(t, os.Rename(database, filepath.Join(c.dir, "old.db")))
	for id := 1; id <= 3; id++ {
		c.start(id, 3, "-restore", backups[0])
	}
	c.want(3, "Mia", "1")
	if ticket := c.request(2, "/Tom", url.Values{}); ticket != "2\n" {
		t.Errorf("the next ticket is %q", ticket)
	}
}
