package main

import (
	"fmt"

	"tabraft/raft/bench/load"
)

// node.go: benchmarks whole servers with their own goroutines, in one process.

// nodeContenders are the configurations in the node benchmark. The two etcd drivers share a name, so only the
// faster one is compared with tabraft.
var nodeContenders = []contender{
	ours,
	{name: "etcd 3.6 RawNode", program: "etcd36", variant: "sync"},
	{name: "etcd 3.6 RawNode", program: "etcd36", variant: "async"},
}

const (
	nodeRounds, nodeMillis           = 7, 300
	shortNodeRounds, shortNodeMillis = 1, 200
)

func benchNode(s *session) error {
	rounds, millis := nodeRounds, nodeMillis
	if s.short {
		rounds, millis = shortNodeRounds, shortNodeMillis
	}
	var cases []testCase
	for _, n := range []int{1, 64, 1024} {
		cases = append(cases, testCase{
			name:       fmt.Sprintf("3x100B/%d", n),
			request:    load.Request{Bench: "node", Servers: 3, Size: 100, Outstanding: n, Millis: millis},
			contenders: nodeContenders,
		})
	}
	all := s.compare(s.rounds(rounds), cases)
	rows := [][]string{{"outstanding", "implementation", "ops/s, median", "best", "p50", "p99", "CPU/op", "allocs/op",
		"B/op", "ours is"}}
	for i, c := range cases {
		first := find(all[i], ours.name)
		for j, k := range all[i] {
			row := []string{"", k.contender.name}
			if j == 0 {
				row[0] = fmt.Sprint(c.request.Outstanding)
			}
			if !k.ok() {
				rows = append(rows, append(row, "failed"))
				continue
			}
			m := k.median()
			row = append(row, count(m.OpsPerSecond()), count(k.best().OpsPerSecond()), duration(m.P50), duration(k.p99()),
				fmt.Sprintf("%.0f ns", k.time()), fmt.Sprintf("%.2f", k.allocs()), fmt.Sprintf("%.0f", k.bytes()))
			if first != nil && k != first {
				row = append(row, fmt.Sprintf("%.2fx", first.median().OpsPerSecond()/m.OpsPerSecond()))
			}
			rows = append(rows, row)
		}
		s.addSpeed("node/"+c.name, "etcd 3.6 RawNode", all[i], load.Result.OpsPerSecond)
		if err := s.profile(fmt.Sprintf("node-%d", c.request.Outstanding), c.request); err != nil {
			return err
		}
	}
	table("Clusters of 3 servers with goroutines in one process, 100 B, memory as storage. tabraft encodes its\n"+
		"messages, as for a network; etcd hands over pointers. CPU/op is the processor time of the whole process,\n"+
		"with the load; it suffers least from what else the machine does.", rows)
	return nil
}
