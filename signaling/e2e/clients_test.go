package e2e

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"testing"

	"tabraft/signaling"
	"tabraft/signaling/client"
)

// A balancer is a load balancer that forwards each connection to a random machine that is reachable.
type balancer struct {
	net.Listener
	machines []string // addresses
}

func balance(t *testing.T, machines ...string) *balancer {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	b := &balancer{l, machines}
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go b.pass(c)
		}
	}()
	return b
}

func (b *balancer) pass(in net.Conn) {
	defer in.Close()
	for _, i := range rand.Perm(len(b.machines)) {
		out, err := net.Dial("tcp", b.machines[i])
		if err != nil {
			continue
		}
		go func() {
			io.Copy(out, in)
			out.Close()
		}()
		io.Copy(in, out)
		out.Close()
		return
	}
}

// A testClient is a real client, and records its events.
type testClient struct {
	client *client.Client
	peer   signaling.Peer
	room   string
	in     client.Room

	mu      sync.Mutex
	present map[string]signaling.Peer
	left    int // number of Left events
	wrong   error
	heard   chan string // the payloads of the received signals
}

func newTestClient(url string, room client.Room, n int) *testClient {
	p := &testClient{
		room: room.Token(), in: room, heard: make(chan string, 1000),
		peer: signaling.Peer{ID: fmt.Sprintf("%016x", n+1), Incarnation: fmt.Sprintf("%016x", n+1), Kind: signaling.KindNative},
	}
	p.client = client.Start(client.Config{URL: url, Room: room, Peer: p.peer, Handler: p})
	return p
}

func (p *testClient) Welcome(peers []signaling.Peer) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.present = map[string]signaling.Peer{}
	for _, q := range peers {
		p.present[q.ID] = q
	}
}

func (p *testClient) Joined(q signaling.Peer) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if _, ok := p.present[q.ID]; ok {
		p.wrong = errors.Join(p.wrong, fmt.Errorf("%s was told that %s joined, who was listed", p.peer.ID, q.ID))
	}
	p.present[q.ID] = q
}

func (p *testClient) Left(q signaling.Peer) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.present[q.ID] != q {
		p.wrong = errors.Join(p.wrong, fmt.Errorf("%s was told that %s left, who was not listed", p.peer.ID, q.ID))
	}
	delete(p.present, q.ID)
	p.left++
}

func (p *testClient) Signal(from signaling.Peer, payload []byte) { p.heard <- string(payload) }
func (p *testClient) Connection(bool, error)                     {}

// listed returns a check that fails unless every client is connected, and lists each other client in its room exactly
// once.
func listed(clients []*testClient) func() error {
	return func() error {
		rooms := map[string][]string{}
		for _, p := range clients {
			rooms[p.room] = append(rooms[p.room], p.peer.ID)
		}
		for _, p := range clients {
			p.mu.Lock()
			got, wrong := slices.Sorted(maps.Keys(p.present)), p.wrong
			p.mu.Unlock()
			want := slices.DeleteFunc(slices.Sorted(slices.Values(rooms[p.room])), func(id string) bool { return id == p.peer.ID })
			if wrong != nil || !p.client.Connected() || !slices.Equal(got, want) {
				return errors.Join(wrong, fmt.Errorf("%s of %s, connected %v, is told %v, want %v", p.peer.ID, p.room, p.client.Connected(), got, want))
			}
		}
		return nil
	}
}

// departures returns the total number of Left events.
func departures(clients []*testClient) (n int) {
	for _, p := range clients {
		p.mu.Lock()
		n += p.left
		p.mu.Unlock()
	}
	return n
}
