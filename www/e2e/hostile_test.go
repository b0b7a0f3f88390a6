package e2e

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"tabraft/raft/testkit/tier"
)

const (
	// attackTimeout bounds the wait for all attacks of a test to finish.
	attackTimeout = 4 * time.Minute
	// maxCPUShare is the maximum average CPU usage of a hidden tab during an attack, as a fraction of a processor.
	maxCPUShare = 0.8
	// maxGrowth is the maximum growth of a renderer's memory during an attack, in bytes.
	maxGrowth = 200 << 20
)

// resident returns the resident memory of a tab's renderer in bytes, or 0 if it is unknown.
func (tb *tab) resident() int64 {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", tb.pid()))
	fields := strings.Fields(string(b))
	if err != nil || len(fields) < 2 {
		return 0
	}
	pages, _ := strconv.ParseInt(fields[1], 10, 64)
	return pages * int64(os.Getpagesize())
}

// A resourceUse is a sample of the tabs' CPU time and memory.
type resourceUse struct {
	at     time.Time
	times  map[int]processTime
	memory map[*tab]int64
}

func measureResourceUse(t *testing.T, tabs []*tab) resourceUse {
	m := resourceUse{time.Now(), processTimes(t), map[*tab]int64{}}
	for _, tb := range tabs {
		m.memory[tb] = tb.resident()
	}
	return m
}

// wantHarmless fails the test unless every tab has rejected the hostile peers' messages, shows the rejection on its
// page, and has used little memory and CPU time since the given sample.
func wantHarmless(t *testing.T, before resourceUse, tabs []*tab) {
	t.Helper()
	after := measureResourceUse(t, tabs)
	took := after.at.Sub(before.at)
	for _, tb := range tabs {
		s := tb.state()
		if s.Refused == "" {
			t.Errorf("%v refused nothing", tb)
		}
		t.Logf("%v refused, at last, %s", tb, s.Refused)
		if len(s.Members) != 3 {
			t.Errorf("%v has %d members", tb, len(s.Members))
		}
		grown := after.memory[tb] - before.memory[tb]
		busy := (after.times[tb.pid()].used - before.times[tb.pid()].used).Seconds() / took.Seconds()
		t.Logf("%v: memory %d MB, %+d MB; %.0f %% of a processor for %v", tb, after.memory[tb]>>20, grown>>20, 100*busy, took.Round(time.Second))
		if before.memory[tb] > 0 && grown > maxGrowth {
			t.Errorf("%v grew by %d bytes", tb, grown)
		}
		if busy > maxCPUShare {
			t.Errorf("%v used %.0f %% of a processor", tb, 100*busy)
		}
	}
	for _, tb := range tabs {
		tb.front() // a hidden page does not paint
		tb.find("tabraft-facts").wantText("refused")
	}
}

// maxElections is the largest allowed number of elections during the attacks.
const maxElections = 5

// Hostile peers with the room's key run every attack except flooding against every tab. The cluster keeps committing.
func TestHostilePeersAttack(t *testing.T) {
	tier.Nightly(t)
	r := startRoom(t, browserOptions{realTimeouts: true})
	tabs := r.openTabs(3)
	before := r.waitCluster(3, tabs...).state()
	r.open(blank).front() // hides the cluster's pages, so that they use no CPU time to draw
	cost := measureResourceUse(t, tabs)
	all := []*hostile{
		attack(t, before, "00000000000000ad", "forges", "4 GiB", "4 GiB in a frame"),
		attack(t, before, "00000000000000bd", "replays", "raises the term", "says it is removed"),
	}
	n := 0
	waitFor(t, "every attack on every tab to be over", attackTimeout, func() error {
		for range 5 {
			r.put(tabs[n%3], fmt.Sprintf("meanwhile-%d", n), "yes")
			n++
		}
		for _, h := range all {
			if err := h.done(t, tabs); err != nil {
				return err
			}
		}
		return nil
	})
	// The attackers may disturb elections, but no server may adopt a term that they sent.
	if now := r.waitCluster(3, tabs...).state(); now.Term > before.Term+maxElections {
		t.Errorf("term %d, before it was %d", now.Term, before.Term)
	}
	wantHarmless(t, cost, tabs)
	r.waitAcked(tabs...)
}

// A hostile peer floods every tab, which slows down the whole machine and network. Each tab disconnects the peer, and
// clients keep getting replies.
func TestHostilePeerFloods(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	r := startRoom(t, browserOptions{realTimeouts: true})
	tabs := r.openTabs(3)
	before := r.waitCluster(3, tabs...).state()
	r.open(blank).front()
	l := startLoad(t, "", 5, clientPause)
	for _, tb := range tabs {
		l.use(tb, 1)
	}
	cost := measureResourceUse(t, tabs)
	h := attack(t, before, "00000000000000cd", "floods commands")
	waitFor(t, "every attack on every tab to be over", attackTimeout, func() error { return h.done(t, tabs) })
	wantHarmless(t, cost, tabs)
	r.waitLeader(gatherTimeout, 3, tabs...)
	t.Log(summarise(l.seen()))
	if n := l.answered(); n < 20 {
		t.Errorf("%d commands were answered meanwhile", n)
	}
	l.finish(gatherTimeout, tabs...)
}
