package main

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"tabraft/raft/bench/load/replica"
	"tabraft/raft/testkit/ratio"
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

func reads(name string, op replica.Op, clients int) serverCase {
	return serverCase{fmt.Sprint(name, "/", clients), replica.Request{Op: op, Clients: clients, Millis: 500}}
}

// bulkCommands is a round's volume of large commands, 640 MiB. Each of tabraft's servers takes about one snapshot in it.
const bulkCommands = 10 << 10

func bulkWrites(clients int) serverCase {
	c := writes("server/64KB", clients, bulkValue)
	c.request.Calls = bulkCommands
	return c
}

// smallWrites returns the cases with commands of 100 bytes.
func smallWrites(name string) []serverCase {
	return []serverCase{writes(name, 1, smallValue), writes(name, 64, smallValue), writes(name, 1024, smallValue)}
}

func benchCommits(s *session) error {
	return s.compareServers("Commits per second of 3 processes with TLS and fsync, 100 B, by commands in flight.",
		setting{}, smallWrites("server/commits"))
}

func benchReads(s *session) error {
	var cases []serverCase
	for _, clients := range []int{1, 8, 64} {
		cases = append(cases, reads("server/reads", replica.Read, clients),
			reads("server/reads by Barrier", replica.Strict, clients))
	}
	return s.compareServers("Reads per second. The rival reads by VerifyLeader, which is weaker, or by Barrier.",
		setting{}, cases)
}

func benchBulk(s *session) error {
	var err error
	for _, clients := range []int{1, 128} { // one at a time, because the rival's log grows by gigabytes
		err = errors.Join(err, s.compareServers("Commits of 64 KB per second, until all servers have finished 640 MiB.",
			setting{}, []serverCase{bulkWrites(clients)}))
	}
	return err
}

// benchDistant measures latency with clients that pause, because calls that follow each other at once would move in
// step, and share their round trips.
func benchDistant(s *session) error {
	const roundTrip = 40 * time.Millisecond
	cases := []serverCase{
		reads("40ms/read latency", replica.Strict, 64), writes("40ms/commit latency", 64, smallValue),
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
	programs, names, err := s.buildServers()
	if err != nil {
		return err
	}
	rates, err := s.measureServers(programs, set, cases)
	if err != nil {
		return err
	}
	rows := [][]string{append([]string{"median (range)"}, names...)}
	for i, of := range rates {
		s.addServerSpeed(cases[i].name, of)
		rows = append(rows, row(cases[i].name, of, cases[i].isLatency()))
	}
	table(title, rows)
	return nil
}

// buildServers builds tabraft, its other commits and the rival, in that order.
func (s *session) buildServers() (programs, names []string, err error) {
	for _, k := range s.withBases([]contender{ourServer, theirServer}) {
		program, err := s.build(k)
		if err != nil {
			return nil, nil, err
		}
		programs, names = append(programs, program), append(names, k.name)
	}
	return programs, names, nil
}

// addServerSpeed records the rounds' rates of the programs of buildServers.
func (s *session) addServerSpeed(name string, rates [][]float64) {
	rival := len(rates) - 1
	s.speeds = append(s.speeds,
		speed{name: name, rival: theirServer.name, ours: rates[0], bases: rates[1:rival], theirs: rates[rival]})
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
func row(name string, programs [][]float64, isLatency bool) []string {
	row := []string{name}
	for _, rounds := range programs {
		all := slices.Sorted(slices.Values(rounds))
		least, median, most := all[0], all[len(all)/2], all[len(all)-1]
		if isLatency {
			row = append(row, fmt.Sprintf("%.1f ms (%.1f to %.1f)", 1000/median, 1000/most, 1000/least))
		} else {
			row = append(row, fmt.Sprintf("%.0f/s (%.0f to %.0f)", median, least, most))
		}
	}
	return row
}

func (s *session) serverRounds() int {
	if s.short {
		return s.rounds(shortServerRounds)
	}
	return s.rounds(serverRounds)
}

// measureServers returns the rates, indexed by case, program and round.
func (s *session) measureServers(programs []string, set setting, cases []serverCase) (rates [][][]float64, err error) {
	for range cases {
		rates = append(rates, make([][]float64, len(programs)))
	}
	var clusters []*processCluster
	for _, program := range programs {
		clusters = append(clusters, s.startCluster(program, set))
	}
	rounds := s.serverRounds()
	if cases[0].request.Calls > 0 { // a fixed volume takes long, and varies little
		rounds = min(rounds, ratio.MinRounds)
	}
	for round := range 1 + rounds { // the first round is a warm-up
		for i, load := range cases {
			for _, j := range turns(round, len(clusters)) {
				c := clusters[j]
				began := time.Now()
				res := c.leader.request(load.request)
				c.settle()
				if load.request.Calls > 0 { // a fixed volume includes the slower follower, and the snapshots
					res.Took = time.Since(began)
				}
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
