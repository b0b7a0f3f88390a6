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

const serverRounds, shortServerRounds = 10, 2

var (
	ourServer   = contender{name: ours.name, program: "ours/durable"}
	theirServer = contender{name: "hashicorp 1.8 with raft-wal", program: "hashicorp/durable"}
)

// serverCase is a load on a cluster of processes.
type serverCase struct {
	name    string
	request replica.Request
}

const smallValue, bulkValue = 100, 64 << 10

// writes and reads return the case in which each client makes one call after another.
func writes(name string, clients int, bytes int64) serverCase {
	return serverCase{fmt.Sprint(name, "/", clients),
		replica.Request{Op: replica.Load, Clients: clients, Bytes: bytes, Millis: 500}}
}

func reads(name string, clients int) serverCase {
	return serverCase{fmt.Sprint(name, "/", clients), replica.Request{Op: replica.Read, Clients: clients, Millis: 500}}
}

// smallWrites returns the cases with commands of 100 bytes.
func smallWrites(name string) []serverCase {
	return []serverCase{writes(name, 1, smallValue), writes(name, 64, smallValue), writes(name, 1024, smallValue)}
}

func benchCommits(s *session) error {
	return s.compareServers("Commits per second of 3 processes with TLS and fsync, 100 B, by commands in flight.",
		setting{}, smallWrites("server/commits"))
}

func benchLoopback(s *session) error {
	return s.compareServers("Reads, and commits of 64 KB, per second. The rival reads by VerifyLeader.", setting{},
		[]serverCase{
			reads("server/reads", 1), reads("server/reads", 64),
			writes("server/64KB", 1, bulkValue), writes("server/64KB", 128, bulkValue),
		})
}

// benchDistant measures latency with clients that pause, because calls that follow each other at once would move in
// step, and share their round trips.
func benchDistant(s *session) error {
	const roundTrip = 40 * time.Millisecond
	cases := []serverCase{
		reads("40ms/read latency", 64), writes("40ms/commit latency", 64, smallValue),
		writes("40ms/commits", 1024, smallValue), writes("40ms/64KB", 128, bulkValue),
	}
	cases[0].request.Pause, cases[1].request.Pause = 2*roundTrip, 2*roundTrip
	for i := range cases {
		cases[i].request.Millis = 1500
	}
	return s.compareServers("With a round trip of 40 ms: median latency, or calls per second. The rival reads by Barrier.",
		setting{roundTrip: roundTrip}, cases)
}

// compareServers measures tabraft, its builds of other commits and the rival, and prints a table.
func (s *session) compareServers(title string, set setting, cases []serverCase) error {
	var programs []string
	rows := [][]string{{"median (range)"}}
	for _, k := range s.withBases([]contender{ourServer, theirServer}) {
		program, err := s.build(k)
		if err != nil {
			return err
		}
		programs, rows[0] = append(programs, program), append(rows[0], k.name)
	}
	rates, err := s.measureServers(programs, set, cases)
	if err != nil {
		return err
	}
	for i, of := range rates {
		rival := len(of) - 1
		s.speeds = append(s.speeds,
			speed{name: cases[i].name, rival: theirServer.name, ours: of[0], bases: of[1:rival], theirs: of[rival]})
		rows = append(rows, cases[i].row(of))
	}
	table(title, rows)
	return nil
}

// isLatency reports whether the case measures the median latency, and not the throughput.
func (c serverCase) isLatency() bool { return c.request.Pause > 0 }

// rate returns the calls per second of a round. For a latency, that is its reciprocal, so that more is always better.
func (c serverCase) rate(res replica.Result) float64 {
	if c.isLatency() {
		return 1 / res.Median.Seconds()
	}
	return float64(res.Calls) / res.Took.Seconds()
}

// row returns the median and the range of each program's rounds, after the name of the case.
func (c serverCase) row(programs [][]float64) []string {
	row := []string{c.name}
	for _, rounds := range programs {
		all := slices.Sorted(slices.Values(rounds))
		least, median, most := all[0], all[len(all)/2], all[len(all)-1]
		if c.isLatency() {
			row = append(row, fmt.Sprintf("%.1f ms (%.1f to %.1f)", 1000/median, 1000/most, 1000/least))
		} else {
			row = append(row, fmt.Sprintf("%.0f/s (%.0f to %.0f)", median, least, most))
		}
	}
	return row
}

// measureServers returns the rates, indexed by case, program and round.
func (s *session) measureServers(programs []string, set setting, cases []serverCase) (rates [][][]float64, err error) {
	rounds := serverRounds
	if s.short {
		rounds = shortServerRounds
	}
	for range cases {
		rates = append(rates, make([][]float64, len(programs)))
	}
	var clusters []*processCluster
	for _, program := range programs {
		clusters = append(clusters, s.startCluster(program, set))
	}
	for round := range 1 + s.rounds(rounds) { // the first round is a warm-up
		for i, load := range cases {
			for _, j := range turns(round, len(clusters)) {
				c := clusters[j]
				res := c.leader.request(load.request)
				c.settle()
				if round > 0 {
					rates[i][j] = append(rates[i][j], load.rate(res))
				}
			}
		}
	}
	for _, c := range clusters {
		err = errors.Join(err, c.close())
	}
	return rates, err
}
