package e2e

import (
	"fmt"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// A page that blocks its main thread for 5 s does not affect its server, which stays leader and commits other tabs'
// commands. The test allows four attempts, because on a very busy machine the leader can change for other reasons.
func TestLeaderWithBusyPageKeepsLeading(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(3)
	for range 4 {
		if r.staysLeaderWhileBusy(tabs) {
			r.waitAcked(tabs...)
			return
		}
	}
	t.Error("each time the leader stopped leading, or fewer than 20 commands were committed")
}

// staysLeaderWhileBusy keeps the leader's page busy. It reports whether the server kept leading and
// committed commands of another tab.
func (r *room) staysLeaderWhileBusy(tabs []*tab) bool {
	t := r.t
	leader := r.waitCluster(3, tabs...)
	before, other := leader.state(), except(tabs, leader)[0]
	r.put(other, "before", "yes")
	over := make(chan error, 1)
	go func() {
		over <- leader.tryEval("(() => { for (const until = performance.now() + 5000; performance.now() < until;); })()", nil)
	}()
	var slowest time.Duration
	commands := 0
	for busy := true; busy; commands++ {
		began := time.Now()
		r.put(other, fmt.Sprintf("meanwhile-%d", commands), "yes")
		slowest = max(slowest, time.Since(began))
		select {
		case err := <-over:
			must.Succeed(t, err)
			busy = false
		default:
		}
	}
	t.Logf("%d commands committed while the leader's page was busy, the slowest took %v", commands, slowest.Round(time.Millisecond))
	after := leader.state()
	t.Logf("it led in term %d, and is %s in term %d", before.Term, after.Role, after.Term)
	return commands >= 20 && after.Term == before.Term && after.Role == "leader"
}
