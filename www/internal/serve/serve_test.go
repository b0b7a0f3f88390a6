package serve

import (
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
	"tabraft/www/internal/clitest"
	"tabraft/www/internal/command"
)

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
	if !strings.HasPrefix(server.Base, "https://localhost:") {
		t.Fatalf("it announces %s", server.Base)
	}
	answer, err := other.Client().Get(strings.Replace(server.Base, "localhost", "127.0.0.1", 1) + "healthz")
	must.Succeed(t, err)
	answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		t.Error(answer.Status)
	}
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
	got := clitest.RunOnce(With(nil), "-addr", taken.Addr().String())
	_, port, _ := net.SplitHostPort(taken.Addr().String())
	if got.Status != command.ExitFailed || got.Stdout != "" || strings.Count(got.Stderr, "\n") != 1 ||
		!strings.Contains(got.Stderr, "port "+port+" is in use") ||
		!regexp.MustCompile(`-addr 127.0.0.1:\d+`).MatchString(got.Stderr) ||
		strings.Contains(got.Stderr, ", or make run ADDR=127.0.0.1:") == (runtime.GOOS == "windows") {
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
		announce(&out, Options{addr: asked, Hint: "in three tabs"}, actual, lan)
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

func startServe(t *testing.T, args ...string) clitest.Server {
	t.Helper()
	return clitest.StartServer(t, With(nil), args...)
}

// eventSink is a signaling handler that forwards events to channels.
type eventSink struct {
	ice    chan []signaling.ICEServer
	lost   chan error
	signal chan string
}

// join connects a client to a room on the server, and waits for the list of ICE servers.
func join(t *testing.T, r clitest.Server, room client.Room, id string) (*client.Client, eventSink, []signaling.ICEServer) {
	t.Helper()
	url, err := client.SignalURL(r.Base)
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
	case <-time.After(clitest.WaitTimeout):
		t.Fatal("waited in vain")
	}
	return v
}

// The server serves the page, its health check and signaling. On shutdown it closes its connections with a reason.
func TestServe(t *testing.T) {
	server := startServe(t, "-addr", "127.0.0.1:0", "-ice", "stun:stun.example.org:3478")
	for path, want := range map[string]int{"": 0, "healthz": http.StatusOK, "nothing-here": http.StatusNotFound} {
		answer, err := http.Get(server.Base + path)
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
	a, heardA, ice := join(t, server, room, "000000000000000a")
	own := "stun:" + strings.TrimSuffix(strings.TrimPrefix(server.Base, "http://"), "/")
	if len(ice) < 2 || ice[0].URLs[0] != "stun:stun.example.org:3478" || ice[1].URLs[0] != own {
		t.Errorf("ICE servers %v", ice)
	}
	_, heardB, _ := join(t, server, room, "000000000000000b")
	must.Succeed(t, a.Send("000000000000000b", []byte("hello")))
	if got := wait(t, heardB.signal); got != "hello" {
		t.Errorf("got %q", got)
	}

	server.Stop()
	if err := wait(t, heardA.lost); err == nil || !strings.Contains(err.Error(), "shutting down") {
		t.Errorf("the client heard: %v", err)
	}
}

func TestLabRefusesUnknownHosts(t *testing.T) {
	o := Options{addr: "laptop.test:8080", origins: []string{"https://lab.example.org"}}
	handler := o.forHosts(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	for host, want := range map[string]int{
		"localhost:8080": 200, "127.0.0.1:8080": 200, "[::1]:8080": 200, "192.168.1.7:8080": 200, "laptop.test:8080": 200, "lab.example.org": 200,
		"evil.example:8080": 421, "localhost.evil.example": 421, "": 421,
	} {
		r := httptest.NewRequest("GET", "/lab/files", nil)
		r.Host = host
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, r)
		if w.Code != want {
			t.Errorf("asked as %q it answers %d, want %d", host, w.Code, want)
		}
	}
}
