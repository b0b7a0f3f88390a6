package serve

import (
	"bytes"
	"context"
	"flag"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/signaling/relay"
	"tabraft/www/internal/clitest"
)

// openListener runs a listener with a socket limit until the test ends. Its web server responds with "here".
func openListener(t *testing.T, limit int) (l *listener, log *bytes.Buffer) {
	t.Helper()
	return openListenerAt(t, "127.0.0.1:0", limit)
}

func openListenerAt(t *testing.T, address string, limit int) (l *listener, log *bytes.Buffer) {
	t.Helper()
	tcp, err := listen(address)
	must.Succeed(t, err)
	log = &bytes.Buffer{} // written under the listener's lock
	stun, err := relay.New("", nil)
	must.Succeed(t, err)
	l = newListener(tcp, limit, slog.New(slog.NewTextHandler(log, nil)), stun)
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "here") })}
	go server.Serve(l)
	t.Cleanup(func() { server.Close(); l.closeSockets(); stun.Close() })
	return l, log
}

// dialFrom connects to the listener from a loopback address.
func (l *listener) dialFrom(address string) (net.Conn, error) {
	from, to := net.ParseIP(address), *l.Addr().(*net.TCPAddr)
	to.IP = net.IPv6loopback
	if from.To4() != nil {
		to.IP = net.IPv4(127, 0, 0, 1)
	}
	return (&net.Dialer{LocalAddr: &net.TCPAddr{IP: from}, Timeout: clitest.WaitTimeout}).Dial("tcp", to.String())
}

// exchange opens a socket, sends a text, and returns the start of the response.
func (l *listener) exchange(t *testing.T, text string) (response []byte) {
	t.Helper()
	c, err := net.Dial("tcp", l.Addr().String())
	must.Succeed(t, err)
	t.Cleanup(func() { c.Close() })
	io.WriteString(c, text)
	c.SetReadDeadline(time.Now().Add(clitest.WaitTimeout))
	response = make([]byte, 20)
	_, err = io.ReadFull(c, response)
	must.Succeed(t, err)
	return response
}

// clientIPs returns the client addresses to which the open sockets are attributed.
func (l *listener) clientIPs() (all []string) {
	for _, g := range l.slots.All() {
		all = append(all, g.ClientIP().Unmap().String())
	}
	return all
}

// One computer opens far more sockets than the limit allows. Others can still connect, and a warning is logged.
func TestIdleSocketsDoNotBlockOthers(t *testing.T) {
	// macOS has only one loopback address for IPv4, and many containers have none for IPv6.
	for _, c := range []struct{ listen, quiet, flooding, newcomer string }{
		{"127.0.0.1:0", "127.0.0.2", "127.0.0.3", "127.0.0.4"},
		{":0", "::1", "127.0.0.1", "::1"},
	} {
		t.Run(c.quiet, func(t *testing.T) {
			probe, err := net.Listen("tcp", net.JoinHostPort(c.quiet, "0"))
			if err != nil {
				t.Skip("this computer does not have the address")
			}
			probe.Close()
			checkIdleSockets(t, c.listen, c.quiet, c.flooding, c.newcomer)
		})
	}
}

func checkIdleSockets(t *testing.T, listen, quiet, flooding, newcomer string) {
	const limit = 50
	l, log := openListenerAt(t, listen, limit)
	ask := func(address string) {
		t.Helper()
		dial := func(context.Context, string, string) (net.Conn, error) { return l.dialFrom(address) }
		client := http.Client{Timeout: clitest.WaitTimeout,
			Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}
		answer, err := client.Get("http://localhost/")
		if err != nil {
			t.Fatalf("%s gets no page: %v", address, err)
		}
		defer answer.Body.Close()
		if body, _ := io.ReadAll(answer.Body); string(body) != "here" {
			t.Errorf("%s gets %q", address, body)
		}
	}
	single, err := l.dialFrom(quiet)
	must.Succeed(t, err)
	defer single.Close()
	for range 4 * limit {
		idle, err := l.dialFrom(flooding)
		must.Succeed(t, err)
		defer idle.Close()
	}
	for _, address := range []string{quiet, flooding, newcomer} {
		ask(address)
	}
	if clientIPs := l.clientIPs(); len(clientIPs) > limit || !slices.Contains(clientIPs, quiet) {
		t.Errorf("%d sockets are open; an address with few sockets lost one: %v", len(clientIPs), clientIPs)
	}
	if !strings.Contains(log.String(), flooding) {
		t.Errorf("the log says %q", log)
	}
}

// The HTTP port also answers STUN binding requests. The web server never sees those sockets.
func TestSTUNSharesThePort(t *testing.T) {
	l, _ := openListener(t, 10)
	got := l.exchange(t, "\x00\x01\x00\x00\x21\x12\xa4\x42and so on...")
	if string(got[:2]) != "\x01\x01" || string(got[8:]) != "and so on..." {
		t.Errorf("the client read %q", got)
	}
}

// The client's address is the rightmost one in X-Forwarded-For that is not a trusted proxy's. The header is ignored
// unless the request comes from a trusted proxy.
func TestTrustedProxies(t *testing.T) {
	var o Options
	flags := flag.NewFlagSet("", flag.ContinueOnError)
	o.Define(flags)
	must.Succeed(t, flags.Parse([]string{"-trusted-proxy", "127.0.0.1, 10.0.0.0/8", "-trusted-proxy", "fd00::7"}))
	for _, c := range []struct{ remote, forwarded, want string }{
		{"127.0.0.1:5", "203.0.113.7", "203.0.113.7"},
		{"[fd00::7]:5", "2001:db8::1", "2001:db8::1"},
		{"127.0.0.1:5", "1.2.3.4, 203.0.113.7, 10.1.1.1", "203.0.113.7"},
		{"127.0.0.1:5", "10.1.1.1", "10.1.1.1"},
		{"127.0.0.1:5", "1.2.3.4, 203.0.113.7:51234, [fd00::7]:5", "203.0.113.7"},
		{"127.0.0.1:5", "nobody", ""},
		{"127.0.0.1:5", "", ""},
		{"203.0.113.9:5", "1.2.3.4", ""},
	} {
		r := httptest.NewRequest("GET", "/signal", nil)
		r.RemoteAddr = c.remote
		r.Header.Set("X-Forwarded-For", c.forwarded)
		if a, ok := o.proxies.origin(r); ok != (c.want != "") || ok && a.String() != c.want {
			t.Errorf("%s for %q is %v, want %s", c.remote, c.forwarded, a, c.want)
		}
	}
}

// Behind a proxy, a WebSocket is attributed to the client that opened it.
func TestForwardedSocketIsAttributedToItsClient(t *testing.T) {
	l, _ := openListener(t, 10)
	l.exchange(t, "GET / HTTP/1.1\r\nHost: a\r\n\r\n")
	g := l.slots.All()[0]
	trusted := networks{netip.MustParsePrefix("127.0.0.0/8")}
	r := httptest.NewRequest("GET", "/signal", nil).WithContext(withSocket(context.Background(), g))
	r.RemoteAddr = "127.0.0.1:5"
	r.Header.Set("X-Forwarded-For", "2001:db8:1:2:3::4")
	behindProxies(trusted, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.RemoteAddr != "[2001:db8:1:2:3::4]:0" {
			t.Errorf("the log will say %s", r.RemoteAddr)
		}
	})).ServeHTTP(httptest.NewRecorder(), r)
	if clientIPs := l.clientIPs(); !slices.Equal(clientIPs, []string{"2001:db8:1:2:3::4"}) {
		t.Errorf("the socket counts for %v", clientIPs)
	}
}
