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

// inFlight has the number of commands in flight in each case.
var inFlight = []int{1, 64, 1024}

func benchCommits(s *session) error {
	// tabraft comes first, then its builds of other commits, and the rival last.
	contenders := s.withBases([]contender{ourServer, theirServer})
	var programs []string
	rows := [][]string{{"median (range)"}}
	for _, k := range contenders {
		program, err := s.build(k)
		if err != nil {
			return err
		}
		programs, rows[0] = append(programs, program), append(rows[0], k.name)
	}
	rates, err := s.measureCommits(programs, false)
	if err != nil {
		return err
	}
	for i, of := range rates {
		name, rival := fmt.Sprint("server/commits/", inFlight[i]), len(of)-1
		s.speeds = append(s.speeds,
			speed{name: name, rival: theirServer.name, ours: of[0], bases: of[1:rival], theirs: of[rival]})
		rows = append(rows, rateRow(name, of))
	}
	table("Commits per second of 3 processes with TLS and fsync, 100 B, by commands in flight.", rows)
	return nil
}

// rateRow returns the median and the range of each program's rounds, after the name of their case.
func rateRow(name string, programs [][]float64) []string {
	row := []string{name}
	for _, rounds := range programs {
		all := slices.Sorted(slices.Values(rounds))
		row = append(row, fmt.Sprintf("%.0f/s (%.0f to %.0f)", all[len(all)/2], all[0], all[len(all)-1]))
	}
	return row
}

// measureCommits returns the commits per second, indexed by case, program and round.
func (s *session) measureCommits(programs []string, database bool) (rates [][][]float64, err error) {
	rounds := serverRounds
	if s.short {
		rounds = shortServerRounds
	}
	for range inFlight {
		rates = append(rates, make([][]float64, len(programs)))
	}
	var clusters []*processCluster
	for _, program := range programs {
		clusters = append(clusters, s.startCluster(program, database))
	}
	for round := range 1 + s.rounds(rounds) { // the first round is a warm-up
		for i, clients := range inFlight {
			for _, j := range turns(round, len(clusters)) {
				c := clusters[j]
				res := c.leader.request(replica.Request{Op: replica.Load, Clients: clients, Millis: 500})
				c.settle()
				if round > 0 {
					rates[i][j] = append(rates[i][j], float64(res.Commits)/res.Took.Seconds())
				}
			}
		}
	}
	for _, c := range clusters {
		err = errors.Join(err, c.close())
	}
	return rates, err
}
