package node

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
)

// faultyLinks applies Faults to frames, and records those that get through.
type faultyLinks struct {
	*Faults
	mu             sync.Mutex
	sent, received []string
}

func newFaultyLinks() *faultyLinks {
	return &faultyLinks{Faults: NewFaults(NewSystemClock(), rand.New(rand.NewPCG(1, 2)))}
}

func (w *faultyLinks) Send(to raft.ID, f string) {
	w.Pass(WayOut, to, 0, func() { w.note(&w.sent, to, f) })
}
func (w *faultyLinks) Receive(from raft.ID, f string) {
	w.Pass(WayIn, from, 0, func() { w.note(&w.received, from, f) })
}

func (w *faultyLinks) note(list *[]string, id raft.ID, f string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	*list = append(*list, fmt.Sprintf("%d%s", id, f))
}

func (w *faultyLinks) noted(list *[]string) []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(*list)
}

func TestLinkFaultsByDirection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for name, c := range map[string]struct {
			fault    Fault
			out, in  bool
			isolated bool
		}{
			"none":           {out: true, in: true},
			"block":          {fault: Fault{Block: true}},
			"block out":      {fault: Fault{Block: true, Way: WayOut}, in: true},
			"block in":       {fault: Fault{Block: true, Way: WayIn}, out: true},
			"drop all in":    {fault: Fault{Drop: 1, Way: WayIn}, out: true},
			"drop more":      {fault: Fault{Drop: 7}},
			"a way alone":    {fault: Fault{Way: WayOut}, out: true, in: true},
			"isolated":       {isolated: true},
			"isolated again": {fault: Fault{Block: true, Way: WayIn}, isolated: true},
		} {
			w := newFaultyLinks()
			w.Set(1, c.fault)
			w.Isolate(c.isolated)
			w.Send(1, "x")
			w.Receive(1, "y")
			if (len(w.noted(&w.sent)) == 1) != c.out || (len(w.noted(&w.received)) == 1) != c.in {
				t.Errorf("%s: sent %q, received %q", name, w.noted(&w.sent), w.noted(&w.received))
			}
			if blocked := c.isolated || c.fault.Block; w.Blocked(1) != blocked || w.Blocked(2) != c.isolated {
				t.Errorf("%s: blocked is %v", name, w.Blocked(1))
			}
			w.Isolate(false)
			w.Set(1, Fault{})
			w.Send(1, "z")
			w.Receive(1, "z")
			if !slices.Contains(w.noted(&w.sent), "1z") || !slices.Contains(w.noted(&w.received), "1z") {
				t.Errorf("%s: the fault is still there", name)
			}
		}
	})
}

func TestDelayKeepsOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFaultyLinks()
		w.Set(1, Fault{Delay: time.Second, Way: WayOut})
		w.Send(1, "a")
		w.Receive(1, "in")
		w.Set(1, Fault{Delay: time.Millisecond})
		w.Send(1, "b")
		w.Set(1, Fault{})
		w.Send(1, "c")
		w.Send(2, "other")
		if !slices.Equal(w.noted(&w.sent), []string{"2other"}) || !slices.Equal(w.noted(&w.received), []string{"1in"}) {
			t.Errorf("at once: %q %q", w.noted(&w.sent), w.noted(&w.received))
		}
		time.Sleep(time.Second)
		synctest.Wait()
		if !slices.Equal(w.noted(&w.sent), []string{"2other", "1a", "1b", "1c"}) {
			t.Errorf("later: %q", w.noted(&w.sent))
		}
	})
}

// A disconnect is reported only after the connection's delayed frames have been delivered.
func TestPeerDownComesAfterDelayedFrames(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFaultyLinks()
		news := func(text string) func() { return func() { w.note(&w.received, 1, text) } }
		w.After(1, news("up"))
		w.Set(1, Fault{Delay: time.Second})
		w.Receive(1, "last words")
		w.After(1, news("down"))
		if got := w.noted(&w.received); !slices.Equal(got, []string{"1up"}) {
			t.Errorf("at once: %q", got)
		}
		time.Sleep(time.Second)
		synctest.Wait()
		if got := w.noted(&w.received); !slices.Equal(got, []string{"1up", "1last words", "1down"}) {
			t.Errorf("later: %q", got)
		}
	})
}

// Faults.After calls its function even if the queue of delayed frames is full.
func TestAfterRunsWhenTheDelayQueueIsFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := NewFaults(NewSystemClock(), rand.New(rand.NewPCG(1, 1)))
		l.Set(2, Fault{Delay: 10 * time.Second})
		for range maxDelayed {
			l.Pass(WayIn, 2, 0, func() {})
		}
		called := make(chan struct{})
		l.After(2, func() { close(called) })
		select {
		case <-called:
		case <-time.After(time.Minute):
			t.Error("the node never learns that the peer is gone")
		}
	})
}
