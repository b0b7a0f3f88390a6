package e2e

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"tabraft/raft/testkit/tier"
)

// churnRemoveAfter is the removeAfterMs setting in TestChurn. It is one second more than a busy machine needs to reopen
// a tab.
const churnRemoveAfter = 3 * time.Second

// Tabs open and close at random under client load. With TABRAFT_LONG, the test uses up to 20 tabs for ten minutes.
// Membership must keep up: members without a tab are removed, and new servers join promptly while there is a leader.
func TestChurn(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	most, d := 8, 40*time.Second
	if longForm() {
		most, d = 20, 10*time.Minute
	}
	n := tier.Seed(t)
	r := rand.New(rand.NewPCG(n, 0xc4a2))
	f := startFleet(t, 1)
	b := f.browsers[0]
	for range 3 {
		f.open(b)
	}
	leader := f.waitCluster(3, f.live()...)
	leader.eval(fmt.Sprintf("tabraft.settings({removeAfterMs: %d})", churnRemoveAfter.Milliseconds()), nil)
	f.startLoad("", n)
	opened, closed, largest := 0, 0, 0
	for end := time.Now().Add(d); time.Now().Before(end); {
		tabs := f.live()
		largest = max(largest, len(tabs))
		// While the number of tabs is between 3 and the maximum, opening and closing a tab are equally likely. A
		// majority always stays open, so there are fewer than twice as many members as tabs.
		if len(tabs) <= 3 || len(tabs) < most && r.IntN(2) == 0 {
			f.open(b)
			opened++
		} else if state, err := tabs[0].tryState(); err == nil && state.Quorum.Alive > state.Quorum.Needed {
			tabs[r.IntN(len(tabs))].close()
			closed++
		}
		time.Sleep(time.Duration(r.Int64N(int64(2 * time.Second))))
	}
	tabs := f.live()
	waitFor(t, "the cluster to have exactly the open tabs as members", recoverTimeout, func() error {
		_, _, err := clusterOf(len(tabs), tabs)
		if err != nil {
			f.removeGone(tabs)
		}
		return err
	})
	f.waitCluster(len(tabs), tabs...)
	l := f.load
	f.finish(recoverTimeout)
	f.monitor.check()
	if err := checkNotStuckJoining(f.monitor.all()); err != nil {
		t.Error(err)
	}
	t.Logf("%d tabs opened, %d closed, at most %d at once, %d at the end", opened+3, closed, largest, len(tabs))
	t.Logf("longest time to join while there was a leader: %v", longestJoin(f.monitor.all()))
	t.Log(summarise(l.seen()))
}
