package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"syscall"
	"testing"

	"tabraft/signaling/client"
)

// NATS restarts with a wrong configuration, and then with the right one. No instance is restarted.
func TestBusReturnsAfterNATSHasRefusedIt(t *testing.T) {
	const right = "authorization { token: s3cret }"
	dir := t.TempDir() + "/"
	var bus *process
	restartNATS := func(config string) {
		if bus != nil {
			bus.signal(syscall.SIGKILL)
			<-bus.ended
		}
		write(t, dir+"nats.conf", "listen: 10.0.0.1:4222\n"+config)
		bus = start(t, []string{"E2E_NATS=" + dir + "nats.conf"}, "/proc/self/exe")
		eventually(t, waitTimeout, listens("10.0.0.1:4222"))
	}
	restartNATS(right)
	addresses := []string{"10.0.0.1:8080", "10.0.0.2:8080"}
	var machines []*process
	for _, address := range addresses {
		machines = append(machines,
			start(t, nil, program(t), "serve", "-v", "-addr", address, "-bus", "nats://s3cret@10.0.0.1:4222"))
		eventually(t, waitTimeout, listens(address))
		eventually(t, waitTimeout, busGaugeIs(t, address, 1))
	}

	restartNATS("authorization { token: other }")
	for _, m := range machines {
		eventually(t, waitTimeout, func() error {
			if count := strings.Count(m.said.String(), "reports an error"); count < 3 {
				return fmt.Errorf("the log has %d refusals", count)
			}
			return nil
		})
	}
	eventually(t, waitTimeout, busGaugeIs(t, addresses[0], 0))

	restartNATS(right)
	room := client.RandomRoom()
	var clients []*testClient
	for i, address := range addresses {
		eventually(t, waitTimeout, busGaugeIs(t, address, 1))
		clients = append(clients, newTestClient("ws://"+address+"/signal", room, i))
		defer clients[i].client.Close()
	}
	eventually(t, waitTimeout, listed(clients))
	if log := machines[0].said.String(); strings.Contains(log, "s3cret") {
		t.Errorf("the log has the token:\n%s", log)
	}
}

func busGaugeIs(t *testing.T, address string, want int) func() error {
	return func() error {
		text := get(t, http.DefaultClient, "http://"+address+"/metrics")
		if !strings.Contains(text, fmt.Sprintf("\ntabraft_bus_connected %d\n", want)) {
			return fmt.Errorf("the gauge of %s is not %d", address, want)
		}
		return nil
	}
}
