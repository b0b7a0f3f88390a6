package mesh

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/signaling"
)

// pion_test.go: real connections, in a process and in a browser.

// soon waits until ok returns true.
func soon(t *testing.T, what string, ok func() bool) {
	t.Helper()
	for end := time.Now().Add(time.Minute); !ok(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("waited in vain: %s", what)
		}
	}
}

func (g *guest) isUp(id raft.ID) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	_, ok := g.up[id]
	return ok
}

func TestConnectionCarriesFrames(t *testing.T) {
	w := newWorld(t)
	w.real = true
	a, b := w.join(1, alone), w.joinAs(Peer{2, NewIncarnation(w.draw()), signaling.KindNative}, alone)
	soon(t, "a connection", func() bool { return a.isUp(2) && b.isUp(1) })
	for way, pair := range [][2]*guest{{a, b}, {b, a}} {
		from, to := pair[0], pair[1]
		sizes := []int{1, 100, maxMessage - 1, maxMessage, minWindow, MaxFrame}
		for i, size := range sizes {
			frame := bytes.Repeat([]byte{byte('a' + i)}, size)
			soon(t, "room for a frame", func() bool { return from.Send(to.self.ID, frame) })
		}
		soon(t, "all frames", func() bool { to.mu.Lock(); defer to.mu.Unlock(); return len(to.frames) == len(sizes) })
		if way == 0 && a.to(b).RTT == 0 {
			t.Error("no round-trip time is known")
		}
	}
	a.Close()
	soon(t, "the other server notices the end", func() bool { return !b.isUp(1) })
	b.mu.Lock()
	defer b.mu.Unlock()
	if !slices.Contains(b.events, "down 1: "+errEnded.Error()) { // and not by the silence
		t.Errorf("%q", b.events)
	}
}

// If a connection is closed while it is being made, the calls that make it return. In a browser the
// promises that they wait for never settle.
func TestConnectionClosedAtWorkStops(t *testing.T) {
	for range 20 {
		c, err := newConnection(nil, true, callbacks{candidate: func(string) {}, opened: func() {},
			received: func([]byte) {}, state: func(string) {}, ended: func() {}})
		if err != nil {
			t.Fatal(err)
		}
		done := make(chan struct{})
		go func() {
			defer close(done)
			if _, err := c.describe(""); err == nil {
				c.start()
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
