package e2e

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
)

const (
	// serverTimeout bounds the start of `tabraft serve`.
	serverTimeout = 30 * time.Second
	// stopTimeout bounds the graceful shutdown of `tabraft serve`, which waits 5 s for clients.
	stopTimeout = 8 * time.Second
)

// lanAddress is this computer's address in the private network.
const lanAddress = "192.0.2.1" // TEST-NET-1, RFC 5737

// program returns the path of the built tabraft. It fails the test if the file does not exist.
func program(t testing.TB) string {
	t.Helper()
	path := os.Getenv("TABRAFT_BIN")
	if path == "" {
		path = filepath.Join("..", "..", "build", "tabraft")
	}
	path, err := filepath.Abs(path)
	if err == nil {
		_, err = os.Stat(path)
	}
	if err != nil {
		t.Fatalf("no program to test: %v; make build makes it, TABRAFT_BIN names another", err)
	}
	return path
}

// A server is a running `tabraft serve`.
type server struct {
	t    testing.TB
	port string
	host string // the address on which it listens; empty for all addresses
	// program and flags are the path of tabraft and its additional flags, for the next start.
	program string
	flags   []string
	// url is the page's address without a fragment.
	url  string
	life *process
	logs []*transcript // one for each start
}

// startServer starts a server. It is stopped when the test ends.
func startServer(t testing.TB) *server {
	t.Helper()
	return startServerAt(t, "127.0.0.1")
}

// startServerAt starts a server that listens on the address host, or on all addresses if host is empty.
func startServerAt(t testing.TB, host string) *server {
	t.Helper()
	artifactFolder(t)
	s := &server{t: t, host: host, port: freePort(t), program: program(t)}
	s.url = "http://localhost:" + s.port + "/"
	t.Cleanup(func() {
		if s.life != nil {
			s.life.kill()
		}
		if t.Failed() {
			s.keepLogs()
		}
	})
	s.start()
	return s
}

// lastPort is the last port that was tried. It starts below the ephemeral range.
var lastPort atomic.Int32

func init() { lastPort.Store(20_000) }

// freePort returns a port that no other test gets. The port therefore stays free while a server restarts, and the
// browser has no data from another test for that origin.
func freePort(t testing.TB) string {
	t.Helper()
	listener := listenOnFreePort(t)
	defer listener.Close()
	return strconv.Itoa(listener.Addr().(*net.TCPAddr).Port)
}

// listenOnFreePort listens on a port of 127.0.0.1 that no other test gets.
func listenOnFreePort(t testing.TB) net.Listener {
	t.Helper()
	for {
		listener, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", lastPort.Add(1)))
		if err == nil {
			return listener
		}
		if !errors.Is(err, syscall.EADDRINUSE) {
			t.Fatal(err)
		}
	}
}

// serveHandler serves h on a port of its own until the test ends. It returns the origin, such as
// http://127.0.0.1:20001.
func serveHandler(t testing.TB, h http.Handler) string {
	t.Helper()
	return serveHandlerOn(t, listenOnFreePort(t), h)
}

// serveHandlerOn is like serveHandler, for a given listener.
func serveHandlerOn(t testing.TB, listener net.Listener, h http.Handler) string {
	site := &httptest.Server{Listener: listener, Config: &http.Server{Handler: h}}
	site.Start()
	t.Cleanup(site.Close)
	return site.URL
}

// start starts or restarts the server on its port.
func (s *server) start() {
	s.t.Helper()
	life, err := startProcess(s.program, append([]string{"serve", "-v", "-addr", s.host + ":" + s.port}, s.flags...)...)
	must.Succeed(s.t, err)
	s.life, s.logs = life, append(s.logs, life.output)
	line, err := life.line("tabraft: open ", serverTimeout)
	if err != nil {
		s.t.Fatalf("tabraft serve: %v", err)
	}
	if want := "tabraft: open " + s.url + " in three tabs"; line != want {
		s.t.Fatalf("tabraft serve says %q, want %q", line, want)
	}
	waitFor(s.t, "the server to answer", serverTimeout, func() error { return tryGet(s.url + "healthz") })
}

// tryGet returns an error unless an address answers with 200.
func tryGet(url string) error {
	answer, err := http.Get(url)
	if err != nil {
		return err
	}
	answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("%s says %s", url, answer.Status)
	}
	return nil
}

// kill kills the server, simulating a crash.
func (s *server) kill() {
	s.life.kill()
	s.life = nil
}

// stop shuts the server down with SIGINT.
func (s *server) stop() {
	s.t.Helper()
	if err := s.life.interrupt(stopTimeout); err != nil {
		s.t.Fatalf("tabraft serve, interrupted: %v\n%s", err, s.life.output)
	}
	s.life = nil
}

func (s *server) keepLogs() {
	var all strings.Builder
	for i, log := range s.logs {
		fmt.Fprintf(&all, "life %d\n%s\n", i+1, log)
	}
	keep(s.t, "server.txt", []byte(all.String()))
}
