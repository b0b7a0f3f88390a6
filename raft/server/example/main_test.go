package main

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// waitTimeout bounds operations that normally take less than a second.
const waitTimeout = time.Minute

// The servers are child processes that run this test binary with EXAMPLE set.
func TestMain(m *testing.M) {
	if os.Getenv("EXAMPLE") != "" {
		main()
	}
	os.Exit(m.Run())
}

// cluster runs servers in a directory, each at an address of its own.
type cluster struct {
	t     *testing.T
	dir   string
	hosts []string
	runs  map[int]*exec.Cmd
	// program is the executable of the servers, and log gets their messages.
	program string
	log     io.Writer
}

func newCluster(t *testing.T, size int) *cluster {
	c := &cluster{t: t, dir: t.TempDir(), runs: map[int]*exec.Cmd{}, program: os.Args[0], log: t.Output()}
	for i := range size {
		host := fmt.Sprintf("127.%d.%d.%d", 1+rand.N(254), rand.N(256), 1+i) // addresses that no other test uses
		if runtime.GOOS != "linux" {
			host = "localhost" // other systems have only one loopback address
		}
		c.hosts = append(c.hosts, host)
	}
	root, err := exec.Command("go", "env", "GOROOT").Output()
	must.Succeed(t, err)
	program := filepath.Join(strings.TrimSpace(string(root)), "src/crypto/tls/generate_cert.go")
	certify := exec.Command("go", "run", program, "-ca", "-host", strings.Join(c.hosts, ","))
	certify.Dir = c.dir
	if out, err := certify.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	t.Cleanup(func() {
		for id := range c.runs {
			c.kill(id)
		}
	})
	return c
}

func (c *cluster) client(id int) string { return fmt.Sprintf("%s:%d", c.hosts[id-1], 8000+id) }

func (c *cluster) admin(id int) string { return fmt.Sprintf("%s:%d", c.hosts[id-1], 9000+id) }

// start starts a server. The parameter known is the number of addresses in its -servers flag.
func (c *cluster) start(id, known int, flags ...string) {
	c.t.Helper()
	var servers []string
	for i, host := range c.hosts[:known] {
		servers = append(servers, fmt.Sprintf("%s:%d", host, 7001+i))
	}
	own := []string{"-id", fmt.Sprint(id), "-servers", strings.Join(servers, ","), "-http", c.client(id),
		"-admin", c.admin(id)}
	run := exec.Command(c.program, append(own, flags...)...)
	run.Dir, run.Env, run.Stderr = c.dir, append(os.Environ(), "EXAMPLE=1"), c.log
	must.Succeed(c.t, run.Start())
	c.runs[id] = run
}

func (c *cluster) kill(id int) {
	_ = c.runs[id].Process.Kill()
	_ = c.runs[id].Wait() // Wait returns an error for a killed process
	delete(c.runs, id)
}

// request retries a request until the server answers, and returns the answer.
func (c *cluster) request(id int, path string, form url.Values) string {
	c.t.Helper()
	return c.requestURL("http://"+c.client(id)+path, form)
}

// backup returns a backup from a server.
func (c *cluster) backup(id int) []byte {
	c.t.Helper()
	return []byte(c.requestURL("http://"+c.admin(id)+"/backup", nil))
}

func (c *cluster) requestURL(address string, form url.Values) string {
	c.t.Helper()
	last := ""
	for end := time.Now().Add(waitTimeout); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		answer, err := http.Get(address)
		if form != nil {
			answer, err = http.PostForm(address, form)
		}
		if err != nil {
			last = err.Error()
			continue
		}
		text, err := io.ReadAll(answer.Body)
		answer.Body.Close()
		if err == nil && answer.StatusCode == http.StatusOK {
			return string(text)
		}
		last = string(text)
	}
	c.t.Fatalf("%s does not answer: %s", address, last)
	return ""
}

// want checks the owner of a name.
func (c *cluster) want(id int, name, owner string) {
	c.t.Helper()
	if got := c.request(id, "/"+name, nil); got != owner+"\n" {
		c.t.Errorf("server %d says that %s belongs to %q, not to %q", id, name, got, owner)
	}
}

// wantNoOperatorRoutes checks that a client can neither remove a server nor download the state.
func (c *cluster) wantNoOperatorRoutes(id int) {
	c.t.Helper()
	for method, path := range map[string]string{http.MethodDelete: "/servers/3", http.MethodGet: "/backup"} {
		request, err := http.NewRequest(method, "http://"+c.client(id)+path, nil)
		must.Succeed(c.t, err)
		answer, err := http.DefaultClient.Do(request)
		must.Succeed(c.t, err)
		answer.Body.Close()
		if answer.StatusCode != http.StatusNotFound {
			c.t.Errorf("a client's %s %s: %s", method, path, answer.Status)
		}
	}
}

func (c *cluster) leader() int {
	for end := time.Now().Add(waitTimeout); time.Now().Before(end); {
		for id := range c.runs {
			if strings.Contains(c.request(id, "/metrics", nil), "\ntabraft_leader 1\n") {
				return id
			}
		}
	}
	c.t.Fatal("nobody leads")
	return 0
}

func TestClusterSurvivesLosingItsLeader(t *testing.T) {
	tier.Lab(t)
	c := newCluster(t, 4)
	for id := 1; id <= 3; id++ {
		c.start(id, 3)
	}
	for id, name := range []string{"Mia", "Tom", "Ann"} {
		if got := c.request(id+1, "/blue", url.Values{"for": {name}}); got != "Mia\n" {
			t.Errorf("server %d gives blue to %s", id+1, got)
		}
	}
	for _, path := range []string{"/caf%E9?for=Mia", "/red?for=Zo%EB", "/light%20blue?for=Mia"} {
		answer, err := http.PostForm("http://"+c.client(1)+path, nil)
		must.Succeed(t, err)
		answer.Body.Close()
		if answer.StatusCode != http.StatusBadRequest {
			t.Errorf("%s: %s", path, answer.Status)
		}
	}
	c.wantNoOperatorRoutes(1)
	lost := c.leader()
	c.kill(lost)
	for id := range c.runs {
		c.want(id, "blue", "Mia")
	}
	c.start(4, 4, "-join") // replaces the lost server
	c.want(4, "blue", "Mia")
	c.start(lost, 3)
	c.want(lost, "blue", "Mia")

	backup := filepath.Join(t.TempDir(), "backup")
	must.Succeed(t, os.WriteFile(backup, c.backup(4), 0o600))
	other := newCluster(t, 3)
	for id := 1; id <= 3; id++ {
		other.start(id, 3, "-restore", backup)
	}
	other.want(2, "blue", "Mia")
	if got := other.request(3, "/green", url.Values{"for": {"Tom"}}); got != "Tom\n" {
		t.Errorf("green belongs to %s", got)
	}
}
