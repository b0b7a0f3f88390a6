package e2e

// The part of TestRollingUpgrade that upgrades a Go cluster. Its servers are raft/server/example/tickets, which gives
// each command the next number. So a command that is lost or applied twice changes the numbers.

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"tabraft/raft/testkit/must"
)

// upgradeServers takes a cluster from the previous program to the current one, and back.
func upgradeServers(t *testing.T, previous, current string) {
	c := startTicketCluster(t, previous)
	c.load.waitWrites()
	names := map[string]string{previous: "of the previous release", current: "of this checkout"}
	for _, program := range []string{current, previous} {
		for _, s := range c.servers {
			t.Logf("%v gets the program %s", s, names[program])
			s.life.kill()
			// The first server to change its program gets a snapshot of the other release.
			c.compactWithout(s)
			c.start(s, program)
			c.load.waitWrites()
			for _, leader := range c.programs() {
				c.waitWritesUnder(leader, names[leader])
			}
			c.check()
		}
	}
}

// A ticketCluster is the cluster under test, with its clients.
type ticketCluster struct {
	t       *testing.T
	dir     string
	servers []*ticketServer
	load    *writeLoad
	starts  int
	sold    sync.Map // the ticket that each customer got, by the number of the write
}

type ticketServer struct {
	id            int
	address, http string // for servers and for clients
	program       string
	life          *process
}

func (s *ticketServer) String() string { return fmt.Sprint("server ", s.id) }

// startTicketCluster starts three servers, each with a client.
func startTicketCluster(t *testing.T, program string) *ticketCluster {
	artifactFolder(t)
	c := &ticketCluster{t: t, dir: t.TempDir(), load: newWriteLoad(t)}
	certify := filepath.Join(output(t, ".", "go", "env", "GOROOT"), "src/crypto/tls/generate_cert.go")
	output(t, c.dir, "go", "run", certify, "-ca", "-host", "127.0.0.1")
	for id := 1; id <= 3; id++ {
		s := &ticketServer{id: id, address: "127.0.0.1:" + freePort(t), http: "127.0.0.1:" + freePort(t)}
		c.servers = append(c.servers, s)
	}
	for _, s := range c.servers {
		c.start(s, program)
		c.load.addClient(writer{s.String(), "a sale", func(number int) error { return c.buy(s, number) }})
	}
	return c
}

// start starts a server on its directory.
func (c *ticketCluster) start(s *ticketServer, program string) {
	var addresses []string
	for _, member := range c.servers {
		addresses = append(addresses, member.address)
	}
	life, err := startProcessWith(processOptions{dir: c.dir}, program,
		"-id", strconv.Itoa(s.id), "-servers", strings.Join(addresses, ","), "-http", s.http)
	must.Succeed(c.t, err)
	s.program, s.life = program, life
	c.starts++
	keepOutput(c.t, fmt.Sprintf("start %d, %v", c.starts, s), life)
	c.t.Cleanup(life.kill)
}

// programs returns the different programs that the servers run.
func (c *ticketCluster) programs() []string {
	var programs []string
	for _, s := range c.servers {
		if !slices.Contains(programs, s.program) {
			programs = append(programs, s.program)
		}
	}
	return programs
}

// request sends a request once, and returns the answer.
func (s *ticketServer) request(method, path string) (string, error) {
	request, err := http.NewRequest(method, "http://"+s.http+"/"+path, nil)
	if err != nil {
		return "", err
	}
	answer, err := (&http.Client{Timeout: commandTimeout}).Do(request)
	if err != nil {
		return "", fmt.Errorf("%v: %w", s, errors.Unwrap(err)) // without the URL, which may be long
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%v: %s: %s (%v)", s, answer.Status, text, err)
	}
	return strings.TrimSpace(string(text)), nil
}

// metrics returns a server's metrics that are whole numbers, by their names without the prefix.
func (s *ticketServer) metrics() (map[string]uint64, error) {
	text, err := s.request(http.MethodGet, "metrics")
	values := map[string]uint64{}
	for _, match := range wholeMetric.FindAllStringSubmatch(text, -1) {
		values[match[1]], _ = strconv.ParseUint(match[2], 10, 64)
	}
	return values, err
}

var wholeMetric = regexp.MustCompile(`(?m)^tabraft_(\w+) (\d+)$`)

func customer(number int) string { return fmt.Sprint("customer-", number) }

func (c *ticketCluster) buy(s *ticketServer, number int) error {
	ticket, err := s.request(http.MethodPost, customer(number))
	if err == nil {
		c.sold.Store(number, ticket)
	}
	return err
}

// compactWithout writes until the other servers have deleted entries that a stopped server lacks.
func (c *ticketCluster) compactWithout(stopped *ticketServer) {
	c.t.Helper()
	others := except(c.servers, stopped)
	// A name of this length gets no ticket, so it makes only the log larger.
	name := strings.Repeat("x", 128<<10)
	fill := func() {
		waitFor(c.t, "a large command", upgradeTimeout, func() error {
			_, err := others[0].request(http.MethodPost, name)
			return err
		})
	}
	for range fillerBytes / len(name) {
		fill()
	}
	filled, err := others[0].metrics()
	must.Succeed(c.t, err)
	for _, s := range others {
		waitFor(c.t, fmt.Sprint("a snapshot of ", s), upgradeTimeout, func() error {
			now, err := s.metrics()
			if err == nil && now["snapshot_index"] < filled["applied_index"] {
				fill()
				err = fmt.Errorf("its snapshot ends at index %d", now["snapshot_index"])
			}
			return err
		})
	}
}

// leader returns a server that leads, and its term.
func (c *ticketCluster) leader() (*ticketServer, uint64, error) {
	for _, s := range c.servers {
		if now, err := s.metrics(); err == nil && now["leader"] == 1 {
			return s, now["term"], nil
		}
	}
	return nil, 0, errors.New("no server leads")
}

// waitWritesUnder waits for writes under a leader that runs the given program. The example cannot transfer leadership,
// so other leaders are restarted until such a server wins an election.
func (c *ticketCluster) waitWritesUnder(program, name string) {
	c.t.Helper()
	elect := func() (uint64, error) {
		leader, term, err := c.leader()
		if err != nil || leader.program == program {
			return term, err
		}
		leader.life.kill()
		waitFor(c.t, "another leader", upgradeTimeout, func() error {
			_, _, err := c.leader()
			return err
		})
		c.start(leader, leader.program)
		c.load.waitWrites()
		return 0, fmt.Errorf("%v was the leader", leader)
	}
	c.load.waitWritesUnder("a server "+name, elect, func() (uint64, error) {
		_, term, err := c.leader()
		return term, err
	})
}

// check checks that on every server each customer has the ticket that was sold to them, and that each number up to the
// highest one sold has exactly one owner. The clients keep writing, but their later commands get higher numbers.
func (c *ticketCluster) check() {
	c.t.Helper()
	sold, highest := map[int]string{}, 0
	for number, ticket := range c.sold.Range {
		sold[number.(int)] = ticket.(string)
		n, err := strconv.Atoi(ticket.(string))
		must.Succeed(c.t, err)
		highest = max(highest, n)
	}
	customers := c.load.nextNumber()
	for _, s := range c.servers {
		owners := map[string]int{}
		for number := range customers {
			var ticket string
			waitFor(c.t, "a read", upgradeTimeout, func() (err error) {
				ticket, err = s.request(http.MethodGet, customer(number))
				return err
			})
			if want, isSold := sold[number]; isSold && ticket != want {
				c.t.Fatalf("%v has the ticket %q for %s, who got %q", s, ticket, customer(number), want)
			}
			owners[ticket]++
		}
		for n := 1; n <= highest; n++ {
			if count := owners[strconv.Itoa(n)]; count != 1 {
				c.t.Fatalf("on %v, ticket %d of %d has %d owners", s, n, highest, count)
			}
		}
	}
}
