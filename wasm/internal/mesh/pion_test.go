package mesh

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/testkit/must"
	"tabraft/signaling"
)

// pion_test.go: tests with real WebRTC connections, which run both natively and in a browser.

func (g *testPeer) isUp(id raft.ID) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	_, ok := g.up[id]
	return ok
}

func connectionCarriesFrames(t *testing.T) {
	w := newWorld(t)
	w.real = true
	a, b := w.join(1, alone), w.joinAs(Peer{2, NewIncarnation(w.nextRandom()), signaling.KindNative}, alone)
	must.Eventually(t, "a connection", func() bool { return a.isUp(2) && b.isUp(1) })
	for way, pair := range [][2]*testPeer{{a, b}, {b, a}} {
		from, to := pair[0], pair[1]
		sizes := []int{1, 100, maxMessage - 1, maxMessage, minWindow, MaxFrame}
		for i, size := range sizes {
			frame := bytes.Repeat([]byte{byte('a' + i)}, size)
			must.Eventually(t, "room for a frame", func() bool { return from.Send(to.self.ID, frame) })
		}
		must.Eventually(t, "all frames", func() bool { return len(to.receivedFrames()) == len(sizes) })
		if way == 0 && a.to(b).RTT == 0 {
			t.Error("no round-trip time is known")
		}
	}
	a.Close()
	must.Eventually(t, "the other server notices the end", func() bool { return !b.isUp(1) })
	b.mu.Lock()
	defer b.mu.Unlock()
	if !slices.Contains(b.events, "down 1: "+errEnded.Error()) { // caused by a's bye message, not by a timeout
		t.Errorf("%q", b.events)
	}
}

// If a connection is closed during setup, the setup calls return, even though the browser never settles the promises
// that they await.
func TestClosingAConnectionAbortsItsSetup(t *testing.T) {
	for range 20 {
		c, err := newConnection(nil, true, Callbacks{Candidate: func(string) {}, Opened: func() {},
			Received: func([]byte) {}, State: func(string) {}, Ended: func() {}})
		if err != nil {
			t.Fatal(err)
		}
		done := make(chan struct{})
		go func() {
			defer close(done)
			if _, err := c.Describe(""); err == nil {
				c.Start()
			}
		}()
		c.Close()
		select {
		case <-done:
		case <-time.After(time.Minute):
			t.Fatal("it goes on")
		}
	}
}
