package e2e

import (
	"syscall"
	"testing"
	"time"

	"tabraft/signaling/client"
)

// Three machines behind a load balancer use three NATS servers and serve 150 clients in rooms of five. One machine and
// one NATS server are killed while clients signal and join. Every client moves to another machine, and is listed
// exactly once everywhere. Then a machine shuts down gracefully, and no client is seen to leave.
func TestMachinesAndNATSKilled(t *testing.T) {
	bus, machines := threeMachines(t, t.TempDir()+"/")
	url := "ws://" + balance(t, "10.0.0.1:8080", "10.0.0.2:8080", "10.0.0.3:8080").Addr().String() + "/signal"

	var clients []*testClient
	come := func(n int) {
		for range n {
			i := len(clients)
			if i%5 == 0 {
				clients = append(clients, newTestClient(url, client.RandomRoom(), i))
			} else {
				clients = append(clients, newTestClient(url, clients[i-i%5].in, i))
			}
		}
	}
	t.Cleanup(func() {
		for _, p := range clients {
			p.client.Close()
		}
	})
	come(150)
	eventually(t, waitTimeout, listed(clients))

	stop := make(chan struct{})
	talking := make(chan int)
	go func() { // generates the load
		n := 0
		for talked := clients; ; n++ {
			select {
			case <-stop:
				talking <- n
				return
			default:
				i := n % len(talked)
				talked[i].client.Send(talked[i-i%5+(i+1)%5].peer.ID, make([]byte, 1000))
				time.Sleep(time.Millisecond)
			}
		}
	}()

	began := time.Now()
	machines[0].signal(syscall.SIGKILL)
	bus[1].signal(syscall.SIGKILL)
	come(50)
	eventually(t, waitTimeout, listed(clients))
	took := time.Since(began)
	t.Logf("a machine and a NATS server killed: all %d people are listed everywhere after %v", len(clients),
		took.Round(time.Millisecond))

	before := departures(clients)
	began = time.Now()
	machines[1].signal(syscall.SIGTERM)
	select {
	case <-machines[1].ended:
	case <-time.After(waitTimeout):
		t.Fatal("a machine that was told to end goes on")
	}
	eventually(t, waitTimeout, listed(clients))
	if n := departures(clients) - before; n > 0 {
		t.Errorf("%d people were told that somebody left while all moved", n)
	}
	t.Logf("a machine drained: %v", time.Since(began).Round(time.Millisecond))
	close(stop)
	t.Logf("%d messages were sent meanwhile", <-talking)

	// All clients in a room can still send signals to one another.
	for i, p := range clients {
		other := clients[i-i%5+(i+1)%5]
		for len(other.heard) > 0 {
			<-other.heard
		}
		if err := p.client.Send(other.peer.ID, []byte("hello")); err != nil {
			t.Fatal(err)
		}
		select {
		case <-other.heard:
		case <-time.After(waitTimeout):
			t.Fatalf("%s gets no signal from %s", other.peer.ID, p.peer.ID)
		}
	}
}
