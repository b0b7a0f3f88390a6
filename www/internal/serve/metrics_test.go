package serve

import (
	"bufio"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/signaling/client"
)

// /metrics uses Prometheus's text format, its counters increase, and the manual lists all its names.
func TestMetrics(t *testing.T) {
	server := startServe(t, "-addr", "127.0.0.1:0", "-turn")
	room := client.RandomRoom()
	a, _, _ := join(t, server, room, "000000000000000a")
	_, b, _ := join(t, server, room, "000000000000000b")
	for _, to := range []string{"000000000000000c", "000000000000000b"} { // a missing peer, then a present one
		must.Succeed(t, a.Send(to, []byte("hello")))
	}
	wait(t, b.signal)

	answer, err := http.Get(server.Base + "metrics")
	must.Succeed(t, err)
	defer answer.Body.Close()
	manual, err := os.ReadFile("../../docs/operate/deployment.md")
	must.Succeed(t, err)
	values := map[string]string{}
	line := regexp.MustCompile(`^([a-z_]+)((?:\{[a-z]+="[a-z-]+"\})?) ([0-9.e+]+)$`)
	for in := bufio.NewScanner(answer.Body); in.Scan(); {
		if strings.HasPrefix(in.Text(), "# ") {
			continue
		}
		m := line.FindStringSubmatch(in.Text())
		if m == nil {
			t.Errorf("Prometheus cannot read %q", in.Text())
			continue
		}
		values[m[1]+m[2]] = m[3]
		if !strings.Contains(string(manual), "`"+m[1]+"`") {
			t.Errorf("the manual lacks %s", m[1])
		}
	}
	for name, want := range map[string]string{
		"tabraft_rooms": "1", "tabraft_people": "2", "tabraft_handshakes_total": "2", "tabraft_relays": "0",
		`tabraft_refusals_total{code="no-such-peer"}`: "1",
	} {
		if values[name] != want {
			t.Errorf("%s is %q, want %s", name, values[name], want)
		}
	}
	for _, name := range []string{`tabraft_relayed_bytes_total{by="signaling"}`, "tabraft_sockets", "go_goroutines"} {
		if values[name] == "" || values[name] == "0" {
			t.Errorf("%s is %q", name, values[name])
		}
	}
}
