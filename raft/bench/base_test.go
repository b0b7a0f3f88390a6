package main

import (
	"os"
	"slices"
	"testing"

	"tabraft/raft/bench/load"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

func TestRegressionMustExceedTheSpread(t *testing.T) {
	s := &session{options: options{bases: []string{"v1"}}}
	for _, c := range []struct {
		name string
		ops  []int // this tree's throughput in each round; 0 means that the round failed
	}{
		{"slower", []int{80, 82, 78, 85, 90, 79, 81}},
		{"noisy", []int{80, 60, 78, 85, 110, 79, 81}},
		{"faster", []int{180, 160, 178, 185, 110, 179, 181}},
		{"failing", []int{100, 0, 0, 100, 100, 100, 100}},
	} {
		now, then := &sample{contender: ours}, &sample{contender: oursAt(ours, "v1")}
		for _, ops := range c.ops {
			now.rounds, then.rounds = append(now.rounds, result(ops)), append(then.rounds, result(100))
		}
		now.results, then.results = now.rounds, then.rounds
		s.addSpeed(c.name, "nobody", []*sample{now, then}, load.Result.OpsPerSecond)
	}
	want := []string{"slower: 0.81 (0.78 to 0.90) times as fast as v1",
		"failing: only 5 rounds can be compared with v1"}
	if got := s.regressions(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// The nightly tier sets BASE to the last release.
func TestNoSlowerThanBase(t *testing.T) {
	tier.Nightly(t)
	s, err := newSession(options{short: true, bases: []string{os.Getenv("BASE")}})
	must.Succeed(t, err)
	defer s.close()
	for _, measure := range []func(*session) error{benchCore, benchNode, benchCommits} {
		must.Succeed(t, measure(s))
	}
	s.report()
	for _, text := range s.regressions() {
		t.Errorf("%s; `make bench-core BASE=%s` measures it again", text, s.bases[0])
	}
}
