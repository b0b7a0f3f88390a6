package sim

import (
	"testing"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// withHighLatency sets the round-trip time to 800 ms ± 25%.
func (s *Settings) withHighLatency() {
	s.DelayMin, s.DelayMax, s.BroadcastTime = 300*time.Millisecond, 500*time.Millisecond, 600*time.Millisecond
	s.ElectionTimeout = 350 * time.Millisecond
	s.HeartbeatInterval, s.IdleInterval = 50*time.Millisecond, 200*time.Millisecond
}

// Distant servers elect one stable leader, and serve writes and reads.
func TestFarApart(t *testing.T) {
	tier.Once(t)
	for seed := range uint64(20) {
		set := Settings{Seed: seed, Steps: 10000, Servers: 5, InitialVoters: 5, Clients: 5, Keys: 2,
			Think: 100 * time.Millisecond,
			Reads: 500, Ordered: true, WriteMin: time.Millisecond, WriteMax: 20 * time.Millisecond}
		set.withHighLatency()
		w, err := newWorld(set)
		must.Succeed(t, err)
		broken := w.guard(func() {
			w.scheduler = newScheduler(w)
			w.scheduler.run(set.Steps)
		})
		if s := &w.stats; broken != nil || s[Leaders] != 1 || s[Commands] == 0 || s[ReadsByLeader] == 0 ||
			s[ReadsByFollower] == 0 {
			t.Errorf("seed %d, %v: %v\n%s", seed, w.now, broken, w.stats.String())
		}
	}
}

// With distant servers, no fault violates an invariant, and the cluster recovers afterwards.
func TestFaultsFarApart(t *testing.T) {
	tier.Once(t)
	for seed := range uint64(40) {
		set := Draw(seed, 4000)
		set.withHighLatency()
		if r, err := Run(set, nil); err != nil || r.Broken != nil {
			t.Errorf("seed %d: %v, %v", seed, err, r.Broken)
		}
	}
}
