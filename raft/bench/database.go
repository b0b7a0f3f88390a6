package main

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"

	"tabraft/raft/bench/load/replica"
)

// database.go: the comparison of server.go with the state in bbolt (package boltstate), and how much a restart reads.

// The state for the restart has largeValues values of largeValue bytes. It is written twice, and a server restarts
// after each of restarts parts of the second pass, because the length of the log depends on the last snapshot.
const (
	largeValue  = 30_000
	largeValues = 10_000
	restarts    = 4
)

var ourDatabase = contender{name: ours.name, program: "ours/database"}

func benchDatabase(s *session) error {
	program, err := s.build(ourDatabase)
	if err != nil {
		return err
	}
	rival, err := s.build(theirServer)
	if err != nil {
		return err
	}
	cases := smallWrites("server/database")
	rates, err := s.measureServers([]string{program, rival}, setting{database: true}, cases)
	if err != nil {
		return err
	}
	rows := [][]string{{"median (range)", ours.name, theirServer.name}}
	for i, of := range rates {
		s.speeds = append(s.speeds, speed{name: cases[i].name, rival: theirServer.name, ours: of[0], theirs: of[1]})
		rows = append(rows, row(cases[i].name, of, false))
	}
	table("The same with the state in bbolt, and one transaction per batch.", rows)
	if runtime.GOOS != "linux" {
		return nil // only Linux says how much a process has read
	}
	return s.measureRestarts(program)
}

// measureRestarts kills a follower, and prints how much it reads from its start until it has applied a new command.
// That does not include the few pages that bbolt reaches through its memory map.
func (s *session) measureRestarts(program string) error {
	c := s.startCluster(program, setting{database: true})
	c.leader.request(replica.Request{Op: replica.Fill, Keys: largeValues, Bytes: largeValue})
	rows := [][]string{{"overwritten", "read", "of the state"}}
	for i := 1; i <= restarts && c.err == nil; i++ {
		c.leader.request(replica.Request{Op: replica.Fill, Keys: largeValues / restarts, Bytes: largeValue})
		old, probe := c.follower(), replica.Request{Op: replica.Fill, Keys: 1, Bytes: largeValue}
		old.request(probe) // it has caught up
		c.kill(old)
		p := c.launch(old.config.ID)
		p.request(probe)
		read, err := bytesRead(p.cmd.Process.Pid)
		c.fail(err)
		rows = append(rows, []string{fmt.Sprint(100*i/restarts, " %"), fmt.Sprintf("%.1f MB", read/1e6),
			fmt.Sprintf("%.1f %%", 100*read/(largeValue*largeValues))})
	}
	table("A restart with 300 MB of state.", rows)
	return c.close()
}

// bytesRead returns how much a process has read from files and sockets, even from the page cache.
func bytesRead(pid int) (bytes float64, err error) {
	text, readErr := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid))
	_, err = fmt.Fscanf(strings.NewReader(string(text)), "rchar: %f", &bytes)
	return bytes, errors.Join(readErr, err)
}
