//go:build !js

package signaling

import (
	"fmt"
	"log/slog"
	"net"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestParseICE(t *testing.T) {
	for _, s := range []string{"stun:stun.example.org:3478", "stun:stun.example.org", "stuns:[::1]:5349", "turn:h:3478", "turn:[2001:db8::1]:3478", "stun:[2001:db8::1]", "turns:h:443?transport=tcp", "turn:turn_1:3478"} {
		if got, err := ParseICE(s); err != nil || got != s {
			t.Errorf("%s: %v, %v", s, got, err)
		}
	}
	for _, s := range []string{
		"", "stun", "stun:", "stun:h:", "stun:h:0", "stun:h:99999", "stun:h:x", "stun::3478", "stun:h h:1", "http://h", "stun://h:1", "stun:h:stun", "stun:h:+1", "stun:h:1;stun:i:1", "stun:h:1/", "stun:h;i", "stun:“h”", "stun:bücher.example:1",
		"stun:[fe80::1%eth0]:1", "stun:u:secret@h:1",
		"turn:user@h:1", "turn::secret@h:1", "turn:u:@h:1", "turn:u:secret@", "turn:u:secret@h:1?transport=carrier-pigeon",
		"turn:u:secret@h:x", "stun:h:3478?transport=udp", "stuns:h?transport=tcp", "turn:2001:db8::1", "stun:2001:db8::1:3478", "stun:" + strings.Repeat("h", MaxICEFieldBytes),
	} {
		got, err := ParseICE(s)
		if err == nil {
			t.Errorf("%s: accepted as %v", s, got)
		} else if strings.Contains(err.Error(), "secret") {
			t.Errorf("the error shows the password: %v", err)
		}
	}
	for name, cfg := range map[string]Config{
		"too many":               {ICE: slices.Repeat([]string{"stun:h:3478"}, MaxICEServers)},
		"TURN without a secret":  {ICE: []string{"turn:h:3478"}},
		"STUN on a blocked port": {ICE: []string{"stun:h:3478", "stun:[::1]:10080"}},
		"TURN on a blocked port": {ICE: []string{"turns:h:5061?transport=tcp"}, Secret: "s"},
	} {
		if _, err := New(cfg); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

func TestBlockedRelays(t *testing.T) {
	asked := []string{"turn:h", "turns:h", "turn:h:53", "turn:h:80", "turns:h:443?transport=tcp", "turn:[::1]:1024", "turn:h:3478", "stun:h:444"}
	silent := []string{"turn:h:444", "turns:[2001:db8::1]:843?transport=tcp", "turn:h:1023"}
	if got := BlockedRelays(append(asked, silent...)...); !slices.Equal(got, silent) {
		t.Errorf("got %v, want %v", got, silent)
	}
}

// The expected password was computed with openssl, the way coturn does with use-auth-secret and
// static-auth-secret=north.
func TestPasswordMatchesCoturn(t *testing.T) {
	if got := Password("north", "1735689600:alice"); got != "HbvWA6hGDtdv3wflBolXLhvzs0w=" {
		t.Errorf("got %s", got)
	}
}

func addresses(servers []ICEServer) (all []string) {
	for _, s := range servers {
		all = append(all, s.URLs...)
	}
	return all
}

// With port 80 or 443 mapped to the server's port, the Host header has no port.
func TestClientsAreToldTheDefaultPortOfTheirScheme(t *testing.T) {
	for _, c := range []struct {
		url, header, value string
		port               int
		want               string
	}{
		{"http://h/", "Origin", "http://h", 8080, "[stun:h:8080 stun:h:80]"},
		{"https://h/", "", "", 8080, "[stun:h:8080 stun:h:443]"},
		{"http://h/", "Origin", "https://h", 8080, "[stun:h:8080 stun:h:443]"},
		{"http://h/", "X-Forwarded-Proto", "https", 8080, "[stun:h:8080 stun:h:443]"},
		{"http://[2001:db8::1]/", "", "", 8080, "[stun:[2001:db8::1]:8080 stun:[2001:db8::1]:80]"},
		{"https://h:8443/", "", "", 8080, "[stun:h:8080 stun:h:8443]"},
		{"https://h/", "", "", 443, "[stun:h:443]"},
		{"https://h/", "", "", 10080, "[stun:h:443]"}, // Firefox would refuse the whole list
		{"http://[2001:db8::1]:6000/", "", "", 8080, "[stun:[2001:db8::1]:8080]"},
	} {
		r := httptest.NewRequest("GET", c.url, nil)
		r.Header.Set(c.header, c.value)
		if stun, _ := (&Server{stunPort: c.port}).builtinURLs(publicHost(r)); fmt.Sprint(stun) != c.want {
			t.Errorf("%+v: got %v", c, stun)
		}
	}
}

// A client that is alone in its room gets no TURN password. It gets one just before it learns of its first peer, and a
// new password before the old one expires.
func TestTURNPasswordsForClientsInARoom(t *testing.T) {
	limits := Limits{
		CredentialTTL: 2 * time.Second,
		PingInterval:  PingInterval, // also sets how often the server looks for credentials to renew
	}
	_, web := start(t, Config{ICE: []string{"stun:h:2"}, Secret: "north", STUNPort: 3478, Relay: true, Limits: limits})
	port := web.Listener.Addr().(*net.TCPAddr).Port
	first := connect(t, web, Hello(tokenA, peer(1, 1)))
	plain := fmt.Sprintf("[stun:h:2 stun:127.0.0.1:3478 stun:127.0.0.1:%d]", port)
	if m := first.expect(TypeWelcome); fmt.Sprint(addresses(m.ICE)) != plain {
		t.Errorf("alone it was given %v", m.ICE)
	}
	second := connect(t, web, Hello(tokenA, peer(2, 1)))
	want := fmt.Sprintf("[stun:h:2 stun:127.0.0.1:3478 stun:127.0.0.1:%[1]d "+
		"turn:127.0.0.1:3478 turn:127.0.0.1:3478?transport=tcp "+
		"turn:127.0.0.1:%[1]d turn:127.0.0.1:%[1]d?transport=tcp]", port)
	given := []ICEServer(nil)
	for _, m := range []Message{second.expect(TypeWelcome), first.expect(TypeICE)} {
		if given = m.ICE; fmt.Sprint(addresses(given)) != want {
			t.Fatalf("%s gives %v, want %s", m.Type, given, want)
		}
		if last := given[2]; last.Credential != Password("north", last.Username) {
			t.Errorf("%+v is not by the convention", last)
		}
	}
	first.expectPeer(TypeJoined, peer(2, 1))
	for { // the server renews the credentials every second
		if renewed := first.expect(TypeICE).ICE; renewed[2].Username != given[2].Username {
			break
		}
	}
}

func TestRelayWithoutATransportIsOfferedOverTCPToo(t *testing.T) {
	servers := []string{"turn:a:3478", "turn:b?transport=udp", "turns:c", "stun:d"}
	_, web := start(t, Config{ICE: servers, Secret: "north"})
	connect(t, web, Hello(tokenA, peer(1, 1))).expect(TypeWelcome)
	given := addresses(connect(t, web, Hello(tokenA, peer(2, 1))).expect(TypeWelcome).ICE)
	if fmt.Sprint(given) != "[turn:a:3478 turn:a:3478?transport=tcp turn:b?transport=udp turns:c stun:d]" {
		t.Error(given)
	}
}

// A computer that runs both the server and a tab sleeps for hours, and their connection survives. The tab's password
// has expired meanwhile, so it gets a new one immediately.
func TestTURNPasswordsAfterSleep(t *testing.T) {
	s, web := start(t, Config{Secret: "north", STUNPort: 3478, Relay: true,
		Limits: Limits{PingInterval: 100 * time.Millisecond}})
	first := join(t, web, tokenA, peer(1, 1))
	join(t, web, tokenA, peer(2, 1), peer(1, 1))
	first.expect(TypeICE)
	first.expectPeer(TypeJoined, peer(2, 1))
	s.mu.Lock()
	s.renewAt = s.renewAt.Add(-3 * time.Hour) // as if only the wall clock had advanced
	s.mu.Unlock()
	first.expect(TypeICE)
}

// If tabs meet in a room but no client has contacted the STUN server, a firewall probably blocks the STUN port. The
// server logs that warning once.
func TestClosedPortIsLogged(t *testing.T) {
	for kind, reached := range map[Kind]bool{KindTab: false, KindNative: true, KindStudent: false} {
		t.Run(string(kind), func(t *testing.T) {
			log := make(lines, 100)
			_, web := start(t, Config{STUNPort: 3478, STUNContacted: func() bool { return reached },
				Limits: Limits{PingInterval: 10 * time.Millisecond}, Logger: slog.New(slog.NewTextHandler(log, nil))})
			first := join(t, web, tokenA, classPeer(1, 1, kind))
			if kind == KindStudent { // a class needs no STUN or TURN server
				join(t, web, tokenA, classPeer(2, 1, KindTeacher), first.peer)
			} else {
				join(t, web, tokenA, classPeer(2, 1, kind), first.peer)
			}
			first.expect(TypeJoined)
			for range 20 { // wait for 20 pings; before each one, the server decides whether to warn
				first.expectAny()
			}
			warned := len(log) == 1 && strings.Contains(<-log, "let its port through the firewall")
			if warned != (kind == KindTab) || len(log) > 0 {
				t.Errorf("reached: %v, warned: %v, %d more lines", reached, warned, len(log))
			}
		})
	}
}

// lines is a log writer that records one line per message.
type lines chan string

func (l lines) Write(b []byte) (int, error) {
	l <- string(b)
	return len(b), nil
}
