package main

import (
	"errors"
	"fmt"
	"slices"

	"tabraft/raft/bench/load/replica"
)

// server.go: compares tabraft's package server with hashicorp/raft, which uses raft-wal as its storage. Each server is
// a process, with TLS and fsync. The contenders take turns, and every server must end with the leader's state.

const serverRounds, shortServerRounds = 10, 2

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
	}
	table(title, rows)
	return fs, nil
}

func benchCommits(s *session) error {
	const title = "Commits per second of 3 processes with TLS and fsync, 100 B, by commands in flight."
	rounds := serverRounds
	if s.short {
		rounds = shortServerRounds
	}
	fs, err := s.sideBySide(title, func(programs []string, fs *figures) error {
		var clusters []*processCluster
		for _, program := range programs {
			clusters = append(clusters, s.startCluster(program))
		}
		for round := range 1 + s.rounds(rounds) { // the first round is a warm-up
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
	}
	return err
}
