package main

import (
	"time"

	"tabraft/raft/bench/load/replica"
	"tabraft/raft/testkit/ratio"
)

// recovery.go: how soon the clusters of server.go recover from kill -9, with their default timeouts.

// missedCommands is how many large commands a follower has to catch up on.
const missedCommands = 5 << 10

// recoveries are the names of the durations that measureRecovery returns.
var recoveries = [...]string{"server/catch-up of 320 MiB", "server/restart", "server/failover"}

func benchRecovery(s *session) error {
	programs, names, err := s.buildServers()
	if err != nil {
		return err
	}
	var rates [len(recoveries)][][]float64 // by case, program and round
	for i := range rates {
		rates[i] = make([][]float64, len(programs))
	}
	for round := range min(s.serverRounds(), ratio.MinRounds) {
		for _, j := range turns(round, len(programs)) {
			c := s.startCluster(programs[j], setting{})
			for i, took := range measureRecovery(c, missedCommands) {
				rates[i][j] = append(rates[i][j], 1/took.Seconds())
			}
			if err := c.close(); err != nil {
				return err
			}
		}
	}
	rows := [][]string{append([]string{"median (range)"}, names...)}
	for i, name := range recoveries {
		s.addServerSpeed(name, rates[i])
		rows = append(rows, row(name, rates[i], true))
	}
	table("After kill -9: until a follower has the leader's state, or until the next commit.", rows)
	return nil
}

// measureRecovery times a follower that has missed a number of large commands, a restart of the other follower, and a failover.
func measureRecovery(c *processCluster, missed int64) [len(recoveries)]time.Duration {
	restart := func(meanwhile replica.Request) time.Duration {
		follower := c.follower()
		c.kill(follower)
		c.leader.request(meanwhile)
		c.settle()
		began := time.Now()
		c.launch(follower.config.ID)
		c.settle()
		return time.Since(began)
	}
	one := replica.Request{Op: replica.Load, Clients: 1, Bytes: smallValue, Calls: 1}
	c.leader.request(one)
	c.settle()
	catchUp := restart(replica.Request{Op: replica.Load, Clients: 128, Bytes: bulkValue, Calls: missed})
	again := restart(one)

	began := time.Now()
	c.kill(c.leader)
	c.awaitLeader()
	c.leader.request(one)
	return [...]time.Duration{catchUp, again, time.Since(began)}
}
