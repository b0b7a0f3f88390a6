package main

import (
	"cmp"
	"fmt"
	"slices"

	"tabraft/raft/bench/load"
)

// contender is one configuration of one Raft implementation in the benchmark.
type contender struct {
	name    string // shown in tables; if several contenders share a name, only the fastest is shown
	program string
	variant string
	base    string // the commit that it is built from, or "" for this tree
}

// sample has the results of a contender in one case, from all rounds.
type sample struct {
	contender contender
	results   []load.Result // ordered by throughput
	rounds    []load.Result // in the order of the rounds; zero for a round that failed
	err       error
}

func (s *sample) ok() bool { return len(s.results) > 0 }

// median returns the result with the median throughput.
func (s *sample) median() load.Result { return s.results[len(s.results)/2] }

func (s *sample) best() load.Result { return s.results[len(s.results)-1] }

// p99 returns the median of the rounds' 99th percentiles.
func (s *sample) p99() int64 {
	var all []int64
	for _, r := range s.results {
		all = append(all, r.P99)
	}
	slices.Sort(all)
	return all[len(all)/2]
}

func (s *sample) allocs() float64 {
	r := s.median()
	return float64(r.Allocs) / float64(r.Ops)
}

// time returns how long an operation took, in nanoseconds. This is the median of the rounds' processor times or, if
// those are unknown, the wall time of the median round.
func (s *sample) time() float64 {
	var all []float64
	for _, r := range s.results {
		if r.CPUNanos > 0 {
			all = append(all, float64(r.CPUNanos)/float64(r.Ops))
		}
	}
	if len(all) == 0 {
		return s.median().NanosPerOp()
	}
	slices.Sort(all)
	return all[len(all)/2]
}

func (s *sample) bytes() float64 {
	r := s.median()
	return float64(r.AllocBytes) / float64(r.Ops)
}

// testCase is a benchmark workload, together with the contenders that run it.
type testCase struct {
	name       string
	request    load.Request
	contenders []contender
}

// compare runs the cases. In each round, every contender runs every case. For each case, compare returns one sample for
// each contender name.
func (s *session) compare(rounds int, cases []testCase) [][]*sample {
	all := make([][]*sample, len(cases))
	for i, c := range cases {
		for _, k := range s.withBases(c.contenders) {
			all[i] = append(all[i], &sample{contender: k})
		}
	}
	for round := range rounds {
		for i, c := range cases {
			for _, j := range turns(round, len(all[i])) {
				k, req := all[i][j], c.request
				req.Variant = k.contender.variant
				res, err := s.request(k.contender, req)
				k.rounds = append(k.rounds, res)
				if err != nil {
					k.err = err
					continue
				}
				k.results = append(k.results, res)
			}
		}
	}
	for i := range all {
		for _, k := range all[i] {
			slices.SortFunc(k.results, func(a, b load.Result) int { return cmp.Compare(a.OpsPerSecond(), b.OpsPerSecond()) })
			if k.err != nil {
				s.failures = append(s.failures, fmt.Sprintf("%s, %s %s: %v", cases[i].name, k.contender.name,
					k.contender.variant, k.err))
			}
		}
		all[i] = bestOfEach(all[i])
	}
	return all
}

// bestOfEach keeps only the best sample among the contenders that share a name.
func bestOfEach(samples []*sample) []*sample {
	var kept []*sample
	for _, s := range samples {
		at := slices.IndexFunc(kept, func(k *sample) bool { return k.contender.name == s.contender.name })
		switch {
		case at < 0:
			kept = append(kept, s)
		case s.ok() && (!kept[at].ok() || s.median().OpsPerSecond() > kept[at].median().OpsPerSecond()):
			kept[at] = s
		}
	}
	return kept
}

// find returns the sample of the named contender, or nil if that contender has no results.
func find(samples []*sample, name string) *sample {
	for _, s := range samples {
		if s.contender.name == name && s.ok() {
			return s
		}
	}
	return nil
}

// profile runs a case of tabraft once more to write profiles, if the flags ask for them.
func (s *session) profile(name string, req load.Request) error {
	if s.cpuprofile == "" && s.allocprofile == "" {
		return nil
	}
	req.Millis = 2000
	if s.cpuprofile != "" {
		req.Profile = s.cpuprofile + name + ".prof"
	}
	if s.allocprofile != "" {
		req.AllocProfile = s.allocprofile + name + ".prof"
	}
	_, err := s.request(ours, req)
	return err
}
