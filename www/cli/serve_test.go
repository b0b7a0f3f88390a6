package cli

import (
	"bufio"
	"bytes"
	"context"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/signaling"
	"tabraft/signaling/client"
)

// waitTimeout bounds every wait for an event. In a passing test the event comes immediately.
const waitTimeout = 20 * time.Second

// result is the result of one run of the program.
type result struct {
	status         int
	stdout, stderr string
}

func runOnce(args ...string) result {
	ctx, cancel := context.WithCancel(context.Background())
	cancel() // a server that starts unexpectedly must exit at once
	var stdout, stderr bytes.Buffer
	status := Run(ctx, args, &stdout, &stderr)
	return result{status, stdout.String(), stderr.String()}
}

func TestCommandLine(t *testing.T) {
	for line, want := range map[string]struct {
		status         int
		stdout, stderr string // expected substrings; empty if nothing may be printed
	}{
		"":                             {2, "", "Usage: tabraft COMMAND"},
		"help":                         {0, "serve", ""},
		"--help":                       {0, "serve", ""},
		"help help":                    {0, "serve", ""},
		"help serve":                   {0, "-addr", ""},
		"serve -h":                     {0, "turn:host:port", ""},
		"help peer":                    {0, "tabraft peer [FLAGS]\n", ""},
		"lab new -h":                   {0, "tabraft lab new [FLAGS] FOLDER\n", ""},
		"lab run -h":                   {0, "tabraft lab run [FLAGS] FOLDER\n", ""},
		"lab serve -h":                 {0, "tabraft lab serve [FLAGS] FOLDER\n", ""},
		"lab grade -h":                 {0, "tabraft lab grade [FLAGS] FOLDER\n", ""},
		"help sing":                    {2, "", `no command "sing"`},
		"version":                      {0, "tabraft ", ""},
		"sing":                         {2, "", `no command "sing"; tabraft help`},
		"serve now":                    {2, "", `unexpected argument "now"`},
		"serve -port 80":               {2, "", "-port"},
		"serve -log xml":               {2, "", "use text or json"},
		"serve -ice http://x":          {2, "", "stun"},
		"serve -ice turn:u:p@h":        {2, "", "omit the user and password"},
		"serve -ice turn:h":            {1, "", "-turn-secret"},
		"serve -turn -ice turn:h":      {1, "", "-turn-secret"},
		"serve -trusted-proxy nginx":   {2, "", "write for example 127.0.0.1"},
		"serve -ice stun:h:1,turn:":    {2, "", "host is missing"},
		"serve -origin raft.test":      {2, "", "write for example https://you.github.io"},
		"serve -origin http://a/b":     {2, "", "without a path"},
		"serve -tls-cert a.pem":        {1, "", "needs both -tls-cert and -tls-key"},
		"serve -tls-cert a -tls-key b": {1, "", noSuchFile},
		"serve -addr localhost":        {1, "", "for example -addr :8081"},
		"serve -addr :http-alt-not":    {1, "", "cannot listen"},
		"serve -addr :99999":           {1, "", "cannot listen"},
		"serve -addr 127.0.0.1:0":      {0, "tabraft: open http://localhost:", "shutting down"},
		"serve -addr 127.0.0.1:0 -bus nats://127.0.0.1:1":                             {0, "tabraft: open http://localhost:", "no NATS server can be reached"},
		"serve -addr http://localhost:0/":                                             {0, "tabraft: open http://localhost:", "shutting down"},
		"serve -addr 0 -log json":                                                     {0, "tabraft: open http://localhost:", `"msg":"shutting down"`},
		"serve -addr 127.0.0.1:0 -ice turn:h:444 -turn-secret s":                      {0, "tabraft: open http://localhost:", "use 443, 80, 53"},
		"serve -addr 127.0.0.1:0 -ice stun:h:1,stun:i:2 -ice turn:h:3 -turn-secret s": {0, "tabraft: open http://localhost:", "shutting down"},
	} {
		got := runOnce(strings.Fields(line)...)
		if got.status != want.status || !occurs(want.stdout, got.stdout) || !occurs(want.stderr, got.stderr) {
			t.Errorf("tabraft %s: status %d\nstdout: %s\nstderr: %s", line, got.status, got.stdout, got.stderr)
		}
	}
}

// Each flag can be set in the environment. The command line takes precedence.
func TestFlagsFromTheEnvironment(t *testing.T) {
	const link = "http://localhost:8080/#room=a"
	for line, want := range map[string]string{
		"TABRAFT_ADDR=nonsense serve":                      `-addr "nonsense" is not host:port`,
		"PORT=99999 serve":                                 `cannot listen on -addr ":99999"`,
		"PORT=99999 TABRAFT_ADDR=127.0.0.1:0 serve":        "shutting down",
		"TABRAFT_ADDR=nonsense serve -addr 127.0.0.1:0":    "shutting down",
		"TABRAFT_TLS_CERT=a.pem serve":                     "needs both",
		"TABRAFT_TLS_KEY=a.pem serve":                      "needs both",
		"TABRAFT_ORIGIN=here serve":                        `TABRAFT_ORIGIN="here" in the environment: "here" is not an origin`,
		"TABRAFT_ICE=here serve":                           "stun",
		"TABRAFT_LOG=xml serve":                            "use text or json",
		"TABRAFT_V=perhaps serve":                          "TABRAFT_V",
		"TABRAFT_ORIGIN=here lab serve .":                  "is not an origin",
		"TABRAFT_ROOM=" + link + " peer":                   "the link has no key",
		"TABRAFT_REMOVE_AFTER=soon peer":                   "TABRAFT_REMOVE_AFTER",
		"TABRAFT_REMOVE_AFTER=soon peer -remove-after 10s": "-room is missing",
	} {
		t.Run(line, func(t *testing.T) {
			args := strings.Fields(line)
			for strings.Contains(args[0], "=") {
				name, value, _ := strings.Cut(args[0], "=")
				t.Setenv(name, value)
				args = args[1:]
			}
			if got := runOnce(args...); !strings.Contains(got.stderr, want) {
				t.Errorf("status %d, %s%s", got.status, got.stdout, got.stderr)
			}
		})
	}
}

func TestServeHTTPS(t *testing.T) {
	other := httptest.NewTLSServer(nil) // started only to get a certificate
	defer other.Close()
	pair := other.TLS.Certificates[0]
	key, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	must.Succeed(t, err)
	dir := t.TempDir()
	certFile, keyFile := filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")
	for name, block := range map[string]*pem.Block{certFile: {Type: "CERTIFICATE", Bytes: pair.Certificate[0]}, keyFile: {Type: "PRIVATE KEY", Bytes: key}} {
		must.Succeed(t, os.WriteFile(name, pem.EncodeToMemory(block), 0o600))
	}
	server := startServe(t, "-addr", "127.0.0.1:0", "-tls-cert", certFile, "-tls-key", keyFile)
	if !strings.HasPrefix(server.base, "https://localhost:") {
		t.Fatalf("it announces %s", server.base)
	}
	answer, err := other.Client().Get(strings.Replace(server.base, "localhost", "127.0.0.1", 1) + "healthz")
	must.Succeed(t, err)
	answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		t.Error(answer.Status)
	}
}

func occurs(want, in string) bool {
	return want == "" && in == "" || want != "" && strings.Contains(in, want)
}

func TestPortThatWindowsHasReserved(t *testing.T) {
	refused := &net.OpError{Op: "listen", Err: os.NewSyscallError("bind", wsaeAccess)}
	if err := explainListenError(":8080", refused); !strings.Contains(err.Error(), "reserved by Windows") ||
		!strings.Contains(err.Error(), "-addr :28080") {
		t.Error(err)
	}
}

func TestPortInUse(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	must.Succeed(t, err)
	defer taken.Close()
	got := runOnce("serve", "-addr", taken.Addr().String())
	_, port, _ := net.SplitHostPort(taken.Addr().String())
	if got.status != exitFailed || got.stdout != "" || strings.Count(got.stderr, "\n") != 1 ||
		!strings.Contains(got.stderr, "port "+port+" is in use") ||
		!regexp.MustCompile(`-addr 127.0.0.1:\d+`).MatchString(got.stderr) ||
		strings.Contains(got.stderr, ", or make run ADDR=127.0.0.1:") == (runtime.GOOS == "windows") {
		t.Errorf("%+v", got)
	}
}

func TestAnnounce(t *testing.T) {
	lan := []net.IP{net.IPv4(192, 168, 1, 7), net.ParseIP("fd00::7")}
	actual := &net.TCPAddr{Port: 8080}
	for asked, want := range map[string]string{
		":8080":          "http://localhost:8080/ http://192.168.1.7:8080/ http://[fd00::7]:8080/",
		"0.0.0.0:8080":   "http://localhost:8080/ http://192.168.1.7:8080/ http://[fd00::7]:8080/",
		"[::]:0":         "http://localhost:8080/ http://192.168.1.7:8080/ http://[fd00::7]:8080/",
		"127.0.0.1:8080": "http://localhost:8080/",
		"localhost:8080": "http://localhost:8080/",
		"[::1]:8080":     "http://localhost:8080/",
		"10.0.0.1:8080":  "http://10.0.0.1:8080/",
		"raft.test:8080": "http://raft.test:8080/",
	} {
		var out strings.Builder
		announce(&out, serveOptions{addr: asked, hint: "in three tabs"}, actual, lan)
		first, _, _ := strings.Cut(out.String(), "\n")
		if !regexp.MustCompile(`^tabraft: open http://\S+/ in three tabs$`).MatchString(first) {
			t.Errorf("%s: the first line is %q", asked, first)
		}
		lessons := regexp.MustCompile(`tabraft: new to Raft\? start at http://\S+/learn/\ntabraft: teaching a class\? open http://\S+/class/\n`)
		if !lessons.MatchString(out.String()) {
			t.Errorf("%s: the lessons are not mentioned in %s", asked, out.String())
		}
		if got := strings.Join(regexp.MustCompile(`http://\S+`).FindAllString(lessons.ReplaceAllString(out.String(), ""), -1), " "); got != want {
			t.Errorf("%s: %s, want %s", asked, got, want)
		}
	}
}

// Phones cannot reach a container's addresses, unless the container uses the host's network.
func TestInContainer(t *testing.T) {
	own, shared := "sys/class/net/eth0/address", "sys/class/net/wlan0/device"
	for _, test := range []struct {
		files []string
		want  bool
	}{
		{[]string{".dockerenv", own}, true},
		{[]string{"run/.containerenv", own}, true},
		{[]string{".dockerenv", own, shared}, false},
		{[]string{own}, false},
		{[]string{shared}, false},
		{nil, false},
	} {
		root := fstest.MapFS{}
		for _, name := range test.files {
			root[name] = &fstest.MapFile{}
		}
		if got := inContainer(root); got != test.want {
			t.Errorf("%v: %v", test.files, got)
		}
	}
}

// Only a page on localhost can fetch the machine's addresses, which it needs for invite links.
func TestServeAddresses(t *testing.T) {
	handler := serveAddresses(func() []string { return []string{"http://192.168.1.7:8080/"} })
	for host, want := range map[string]string{
		"localhost:8080": `["http://192.168.1.7:8080/"]`, "127.0.0.1": `["http://192.168.1.7:8080/"]`, "[::1]:8080": `["http://192.168.1.7:8080/"]`,
		"raft.test": "404 page not found", "192.168.1.7:8080": "404 page not found", "": "404 page not found",
	} {
		request := httptest.NewRequest("GET", "/addresses", nil)
		request.Host = host
		answer := httptest.NewRecorder()
		handler(answer, request)
		if got := strings.TrimSpace(answer.Body.String()); got != want {
			t.Errorf("%s is told %s, not %s", host, got, want)
		}
	}
	answer := httptest.NewRecorder()
	serveAddresses(func() []string { return nil })(answer, httptest.NewRequest("GET", "http://localhost/addresses", nil))
	if got := strings.TrimSpace(answer.Body.String()); got != "[]" {
		t.Errorf("without a network: %s", got)
	}
}

// running is a `tabraft serve` that runs in this process.
type running struct {
	base string
	stop func() // stops the server as a signal would, and waits for it to exit
}

func startServe(t *testing.T, args ...string) running {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	out, stdout := io.Pipe()
	status := make(chan int, 1)
	go func() {
		status <- Run(ctx, append([]string{"serve"}, args...), stdout, io.Discard)
		stdout.Close()
	}()
	line, err := bufio.NewReader(out).ReadString('\n')
	must.Succeed(t, err)
	go io.Copy(io.Discard, out)
	base := strings.TrimSuffix(strings.TrimPrefix(line, "tabraft: open "), " in three tabs\n")
	stopped := false
	stop := func() {
		if stopped {
			return
		}
		stopped = true
		cancel()
		select {
		case s := <-status:
			if s != exitOK {
				t.Errorf("serve ended with status %d", s)
			}
		case <-time.After(waitTimeout):
			t.Error("serve does not end")
		}
	}
	t.Cleanup(stop)
	return running{base, stop}
}

// eventSink is a signaling handler that forwards events to channels.
type eventSink struct {
	ice    chan []signaling.ICEServer
	lost   chan error
	signal chan string
}

// join connects a client to a room on the server, and waits for the list of ICE servers.
func (r running) join(t *testing.T, room client.Room, id string) (*client.Client, eventSink, []signaling.ICEServer) {
	t.Helper()
	url, err := client.SignalURL(r.base)
	must.Succeed(t, err)
	h := eventSink{make(chan []signaling.ICEServer, 10), make(chan error, 10), make(chan string, 10)}
	c := client.Start(client.Config{URL: url, Room: room, Handler: h,
		ICE:  func(ice []signaling.ICEServer) { h.ice <- ice },
		Peer: signaling.Peer{ID: id, Incarnation: id, Kind: signaling.KindNative}})
	t.Cleanup(c.Close)
	return c, h, wait(t, h.ice)
}

func (h eventSink) Welcome([]signaling.Peer)                {}
func (h eventSink) Joined(signaling.Peer)                   {}
func (h eventSink) Left(signaling.Peer)                     {}
func (h eventSink) Signal(_ signaling.Peer, payload []byte) { h.signal <- string(payload) }
func (h eventSink) Connection(connected bool, err error) {
	if !connected {
		h.lost <- err
	}
}

func wait[T any](t *testing.T, c <-chan T) (v T) {
	t.Helper()
	select {
	case v = <-c:
	case <-time.After(waitTimeout):
		t.Fatal("waited in vain")
	}
	return v
}

// The server serves the page, its health check and signaling. On shutdown it closes its connections with a reason.
func TestServe(t *testing.T) {
	server := startServe(t, "-addr", "127.0.0.1:0", "-ice", "stun:stun.example.org:3478")
	for path, want := range map[string]int{"": 0, "healthz": http.StatusOK, "nothing-here": http.StatusNotFound} {
		answer, err := http.Get(server.base + path)
		must.Succeed(t, err)
		body, _ := io.ReadAll(answer.Body)
		answer.Body.Close()
		if want != 0 && answer.StatusCode != want {
			t.Errorf("/%s: %s", path, answer.Status)
		}
		switch path {
		case "":
			if !strings.Contains(string(body), "tabraft") {
				t.Errorf("the page is %q", body)
			}
		case "healthz":
			var h signaling.Health
			if err := json.Unmarshal(body, &h); err != nil || h.Status != "ok" {
				t.Errorf("%s, %v", body, err)
			}
		}
	}

	room := client.RandomRoom()
	a, heardA, ice := server.join(t, room, "000000000000000a")
	own := "stun:" + strings.TrimSuffix(strings.TrimPrefix(server.base, "http://"), "/")
	if len(ice) < 2 || ice[0].URLs[0] != "stun:stun.example.org:3478" || ice[1].URLs[0] != own {
		t.Errorf("ICE servers %v", ice)
	}
	_, heardB, _ := server.join(t, room, "000000000000000b")
	must.Succeed(t, a.Send("000000000000000b", []byte("hello")))
	if got := wait(t, heardB.signal); got != "hello" {
		t.Errorf("got %q", got)
	}

	server.stop()
	if err := wait(t, heardA.lost); err == nil || !strings.Contains(err.Error(), "shutting down") {
		t.Errorf("the client heard: %v", err)
	}
}
