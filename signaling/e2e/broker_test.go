package e2e

import (
	"fmt"
	"io"
	"log/slog"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	mqtt "github.com/mochi-mqtt/server/v2"
	"github.com/mochi-mqtt/server/v2/hooks/auth"
	"github.com/mochi-mqtt/server/v2/listeners"

	"tabraft/raft/testkit/doctest"
	"tabraft/signaling/client"
)

// brokers has a function for each MQTT broker. The function starts the broker with one user, mia, and returns its URL.
var brokers = map[string]func(t *testing.T) string{"mochi": mochi, "mosquitto": mosquitto}

func mochi(t *testing.T) string {
	const address = "127.0.0.1:8083"
	broker := mqtt.New(&mqtt.Options{Logger: slog.New(slog.DiscardHandler)})
	rules := &auth.Ledger{Auth: auth.AuthRules{{Username: "mia", Password: "secret", Allow: true}}}
	err := broker.AddHook(new(auth.Hook), &auth.Options{Ledger: rules})
	if err == nil {
		err = broker.AddListener(listeners.NewWebsocket(listeners.Config{ID: "ws", Address: address}))
	}
	if err == nil {
		err = broker.Serve()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { broker.Close() })
	eventually(t, waitTimeout, listens(address))
	return "mqtt+ws://mia:secret@" + address + "/mqtt"
}

// mosquitto starts Mosquitto as the manual describes, but without TLS.
func mosquitto(t *testing.T) string {
	need(t, "mosquitto")
	dir := folder(t)
	out, err := exec.Command("mosquitto_passwd", "-c", "-b", dir+"users", "mia", "secret").CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	settings := regexp.MustCompile(`(cert|key)file .*\n`).ReplaceAllString(doctest.Find(t, "protocol websockets"), "")
	write(t, dir+"conf", "user root\n"+strings.ReplaceAll(settings, "/etc/mosquitto/", dir))
	write(t, dir+"topics", strings.Replace(doctest.Find(t, "topic readwrite"), "USER", "mia", 1))
	start(t, nil, "mosquitto", "-c", dir+"conf")
	eventually(t, waitTimeout, listens("127.0.0.1:8084"))
	return "mqtt+ws://mia:secret@127.0.0.1:8084/mqtt"
}

func TestRoomsOnBrokers(t *testing.T) {
	for name, start := range brokers {
		t.Run(name, func(t *testing.T) {
			address, room := start(t), client.RandomRoom()
			var clients []*testClient
			for n := range 10 {
				clients = append(clients, newTestClient(address, room, n))
			}
			clients = append(clients, newTestClient(address, client.RandomRoom(), 10)) // alone in its room
			t.Cleanup(func() {
				for _, p := range clients {
					p.client.Close()
				}
			})
			eventually(t, waitTimeout, listed(clients))
			if err := clients[0].client.Send(clients[9].peer.ID, []byte("hello")); err != nil ||
				<-clients[9].heard != "hello" {
				t.Errorf("nothing arrived: %v", err)
			}
			clients[0].client.Close()
			clients = clients[1:]
			eventually(t, waitTimeout, listed(clients))
		})
	}
}

// Two peers share a room without a tabraft signaling server.
func TestPeersOnBroker(t *testing.T) {
	address, dir := mochi(t), t.TempDir()
	peer := func(name, room string, flags ...string) (*process, io.Writer) {
		args := []string{"peer", "-room", room, "-signal", address, "-data", dir + "/" + name, "-calls", "-loopback"}
		cmd := exec.Command(program(t), append(args, flags...)...)
		calls, err := cmd.StdinPipe()
		if err != nil {
			t.Fatal(err)
		}
		return run(t, cmd), calls
	}
	says := func(p *process, pattern string) (found string) {
		t.Helper()
		eventually(t, waitTimeout, func() error {
			if found = regexp.MustCompile(pattern).FindString(p.said.String()); found == "" {
				return fmt.Errorf("it does not say %s", pattern)
			}
			return nil
		})
		return found
	}
	one, atOne := peer("one", "http://localhost/#new", "-quorum", "fixed")
	two, atTwo := peer("two", says(one, `http://\S+key=\S+`))
	says(two, "2 of 2 servers alive")
	fmt.Fprintln(atOne, `["put", "colour", "green"]`)
	says(one, `"index":`)
	fmt.Fprintln(atTwo, `["get", "colour"]`)
	says(two, `"value":"green"`)
}
