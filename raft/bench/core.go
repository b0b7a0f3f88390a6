package main

import (
	"cmp"
	"fmt"

	"tabraft/raft/bench/load"
)

// core.go: benchmarks the consensus code alone, without goroutines, clocks and encoding. It has no rival, and is only
// compared with other commits.

var ours = contender{name: "tabraft", program: "ours"}

const (
	coreRounds, coreMillis           = 5, 150
	shortCoreRounds, shortCoreMillis = 3, 60
)

func benchCore(s *session) error {
	rounds, millis := coreRounds, coreMillis
	if s.short {
		rounds, millis = shortCoreRounds, shortCoreMillis
	}
	var cases []testCase
	for _, l := range []string{load.LoadOne, load.LoadAnswered, load.LoadSeparate} {
		cases = append(cases, testCase{
			name:       "3x100B/" + l,
			request:    load.Request{Bench: "core", Load: l, Servers: 3, Size: 100, Millis: millis},
			contenders: []contender{ours},
		})
	}
	all := s.compare(s.rounds(rounds), cases)
	printCore(cases, all)
	for i, c := range cases {
		s.addSpeed("core/"+c.name, "none", all[i], opsPerCPUSecond)
		if err := s.profile("core-"+c.request.Load, c.request); err != nil {
			return err
		}
	}
	return nil
}

// opsPerCPUSecond uses the processor time if it is known, because wall time would hide the garbage collector's work on
// other processors.
func opsPerCPUSecond(r load.Result) float64 {
	return float64(r.Ops) * 1e9 / float64(cmp.Or(r.CPUNanos, r.Nanos, 1))
}

func printCore(cases []testCase, all [][]*sample) {
	rows := [][]string{{"case", "implementation", "ops/s, median", "best", "CPU/op", "allocs/op", "B/op"}}
	for i, c := range cases {
		for _, k := range all[i] {
			row := []string{c.name, k.contender.name}
			if !k.ok() {
				rows = append(rows, append(row, "failed"))
				continue
			}
			rows = append(rows, append(row, count(k.median().OpsPerSecond()), count(k.best().OpsPerSecond()),
				fmt.Sprintf("%.0f ns", k.time()), fmt.Sprintf("%.2f", k.allocs()), fmt.Sprintf("%.0f", k.bytes())))
		}
	}
	table("Core loop: messages by function call, memory as storage. One: a command at a time until all servers\n"+
		"applied it; answered: until the leader did; separate: 64 calls of Propose, then until all applied them.\n"+
		"Ops/s are by the clock; CPU/op, by which it is compared, includes garbage collection.", rows)
}
