package main

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"tabraft/raft/bench/load/replica"
)

// server.go: compares tabraft's package server with hashicorp/raft, which uses raft-wal as its storage. Each server is
// a process, with TLS and fsync. The contenders take turns, and every server must end with the leader's state.

const (
	megabyte = 1_000_000
	// snapshotClients is the number of clients that propose commands during a snapshot.
	snapshotClients = 8
)

var (
	ourServer   = contender{name: ours.name, program: "ours/durable"}
	theirServer = contender{name: "hashicorp 1.8 with raft-wal", program: "hashicorp/durable"}
)

// figure is one row of the table: the results of all rounds for each contender, or "side". Side 0 is tabraft, side 1 is
// the rival, and the rest are tabraft at other commits.
type figure struct {
	name, unit string
	rounds     map[int][]float64
}

type figures []*figure

func (fs *figures) add(name, unit string, side int, value float64) {
	at := slices.IndexFunc(*fs, func(f *figure) bool { return f.name == name })
	if at < 0 {
		at, *fs = len(*fs), append(*fs, &figure{name: name, unit: unit, rounds: map[int][]float64{}})
	}
	(*fs)[at].rounds[side] = append((*fs)[at].rounds[side], value)
}

func (f *figure) median(side int) float64 {
	return slices.Sorted(slices.Values(f.rounds[side]))[len(f.rounds[side])/2]
}

func (f *figure) text(side int) string {
	all := f.rounds[side]
	return fmt.Sprintf("%.0f%s (%.0f to %.0f)", f.median(side), f.unit, slices.Min(all), slices.Max(all))
}

func millis(d time.Duration) float64 { return d.Seconds() * 1000 }

// sideBySide runs a measurement with the programs of all sides, and prints its figures.
func (s *session) sideBySide(title string, measure func(programs []string, fs *figures) error) (figures, error) {
	var programs []string
	rows := [][]string{{"median (range)"}}
	for _, k := range slices.Insert(s.withBases([]contender{ourServer}), 1, theirServer) {
		program, err := s.build(k)
		if err != nil {
			return nil, err
		}
		programs, rows[0] = append(programs, program), append(rows[0], k.name)
	}
	var fs figures
	if err := measure(programs, &fs); err != nil {
		return nil, err
	}
	for _, f := range fs {
		row := []string{f.name}
		for side := range programs {
			row = append(row, f.text(side))
		}
		rows = append(rows, row)
		if f.median(1) > 0 {
			s.addRatio("server/"+f.name, f.median(0), f.median(1))
		}
	}
	table(title, rows)
	return fs, nil
}

func (s *session) serverRounds() int {
	if s.short {
		return 1
	}
	return 5
}

func benchCommits(s *session) error {
	const title = "Commits per second of 3 processes with TLS and fsync, 100 B, by commands in flight."
	fs, err := s.sideBySide(title, func(programs []string, fs *figures) error {
		var clusters []*processCluster
		for _, program := range programs {
			clusters = append(clusters, s.startCluster(program))
		}
		for round := range 1 + s.rounds(2*s.serverRounds()) { // the first round is a warm-up
			for _, clients := range []int{1, 64, 1024} {
				for _, side := range turns(round, len(clusters)) {
					c := clusters[side]
					res := c.leader.request(replica.Request{Op: replica.Load, Clients: clients, Millis: 500})
					if c.settle(); round > 0 {
						fs.add(fmt.Sprint("commits/", clients), "/s", side, float64(res.Commits)/res.Took.Seconds())
					}
				}
			}
		}
		var err error
		for _, c := range clusters {
			err = errors.Join(err, c.close())
		}
		return err
	})
	for _, f := range fs {
		v := speed{name: "server/" + f.name, rival: theirServer.name, ours: f.rounds[0], theirs: f.rounds[1]}
		for i := range s.bases {
			v.bases = append(v.bases, f.rounds[2+i])
		}
		s.speeds = append(s.speeds, v)
		s.addGoal(f.median(0) >= 2*f.median(1), "server/%s: %.2fx hashicorp, to be 2x", f.name, f.median(0)/f.median(1))
	}
	return err
}

func benchSnapshots(s *session) error {
	const title = "A snapshot of 200 MB at the leader while 8 clients write, and a new member that gets 100 MB.\n" +
		"The state comes through the log, in values of 4 KiB. Memory is the most that Go holds from the system:\n" +
		"during the snapshot, which begins after a garbage collection, and (fill) since the start of the process."
	fs, err := s.sideBySide(title, func(programs []string, fs *figures) error {
		for range s.serverRounds() {
			for side, program := range programs {
				c := s.startCluster(program)
				c.fill(100 * megabyte)
				c.leader.request(replica.Request{Op: replica.Snapshot})
				took, memory := c.join()
				fs.add("join/time", " ms", side, millis(took))
				fs.add("join/memory", " MB", side, float64(memory)/megabyte)
				if err := c.close(); err != nil {
					return err
				}

				c = s.startCluster(program)
				before := c.fill(200 * megabyte)
				res := c.leader.request(replica.Request{Op: replica.Snapshot, Clients: snapshotClients})
				c.settle()
				fs.add("snapshot/longest-commit", " ms", side, millis(res.Longest))
				fs.add("snapshot/memory", " MB", side, float64(res.Memory)/megabyte)
				fs.add("snapshot/elections", "", side, float64(res.Term-before.Term))
				fs.add("snapshot/time", " ms", side, millis(res.Took))
				fs.add("fill/time", " ms", side, millis(before.Took))
				fs.add("fill/memory", " MB", side, float64(res.PeakMemory)/megabyte)
				if err := c.close(); err != nil {
					return err
				}
			}
		}
		return nil
	})
	for _, f := range fs {
		switch f.name {
		case "snapshot/time", "fill/time", "fill/memory": // informational only
		case "snapshot/elections":
			s.addGoal(slices.Max(f.rounds[0]) == 0, "server/%s: %s, to be none", f.name, f.text(0))
		default:
			s.addGoal(f.median(0) <= f.median(1), "server/%s: %.2fx hashicorp, to be at most 1x",
				f.name, f.median(0)/f.median(1))
		}
	}
	return err
}

// fill grows the state on all servers.
func (c *processCluster) fill(bytes int64) replica.Result {
	res := c.leader.request(replica.Request{Op: replica.Fill, Bytes: bytes})
	c.settle()
	time.Sleep(res.Took / 2) // lets the snapshots that the load has triggered finish
	return res
}

// benchLarge measures tabraft with states of up to 2 GB, without a rival. The four processes need about 16 GB of
// memory, and as much disk.
func benchLarge(s *session) error {
	program, err := s.build(ourServer)
	if err != nil {
		return err
	}
	rows := [][]string{{"state", "fill", "snapshot", "longest commit", "leader's peak", "new member", "its peak"}}
	var perByte [][]float64
	for _, size := range []int64{500, 2000} {
		if s.short {
			size /= 10
		}
		c := s.startCluster(program)
		filled := c.fill(size * megabyte)
		res := c.leader.request(replica.Request{Op: replica.Snapshot, Clients: snapshotClients})
		took, memory := c.join()
		if err := c.close(); err != nil {
			return err
		}
		rows = append(rows, []string{
			fmt.Sprint(size, " MB"), duration(int64(filled.Took)), duration(int64(res.Took)), duration(int64(res.Longest)),
			fmt.Sprint(res.PeakMemory/megabyte, " MB"), duration(int64(took)), fmt.Sprint(memory/megabyte, " MB"),
		})
		all := []float64{float64(res.Took), float64(res.PeakMemory), float64(took), float64(memory)}
		for i := range all {
			all[i] /= float64(size)
		}
		perByte = append(perByte, all)
	}
	table("Large states in tabraft.", rows)
	for i, name := range []string{"snapshot time", "leader's memory", "join time", "new member's memory"} {
		growth := perByte[1][i] / perByte[0][i]
		s.addGoal(growth <= 1.5, "server/large: %s per byte is %.2fx at 4 times the state, to be at most 1.5x",
			name, growth)
	}
	return nil
}
