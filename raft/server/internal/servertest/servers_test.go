//go:build !js

package servertest

import (
	"flag"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft/node"
	"tabraft/raft/testkit/tier"
)

// The first command runs a longer search. The second prints the events of one seed, which differ between runs:
//
//	go test ./raft/server/internal/servertest -seeds 5000
//	go test ./raft/server/internal/servertest -first 1234 -seeds 1 -v
var (
	seedsFlag = flag.Uint64("seeds", 40, "how many seeds to run")
	firstFlag = flag.Uint64("first", 1, "the first seed")
	diskFlag  = flag.Bool("disk", false, "give the servers a database with every seed, not just with every third")
	logsFlag  = flag.Bool("logs", false, "print the servers' logs among the events")
)

func init() { slog.SetDefault(slog.New(slog.DiscardHandler)) } // BackupDir warns of the damaged directories

const nightlySeeds = 1000

// profile holds the parameters that are fixed for a whole run.
type profile struct {
	// room gives the nodes the settings of a room: no list of servers, and no node.Config.Repair.
	room bool
	// initial is the number of servers at the start, and size is the number to which the cluster grows. voters is the
	// maximum number of voters.
	initial, size, voters int
	// staleLists is set if each server keeps the list of addresses that it first started with.
	staleLists     bool
	assumeRollback bool
	streams        bool // the state machine is a node.Streamer
	onDisk         bool // the state machine is a node.DiskMachine

	snapshotBytes, appendBytes int
	latency, diskLatency       time.Duration // maximum latency of a connection and of a disk
}

func (c *cluster) chooseProfile() {
	c.profile = profile{
		room: c.chance(6), initial: pick(c, []int{1, 1, 3, 3, 3, 5}), size: pick(c, []int{3, 3, 4, 5, 5}),
		voters: pick(c, []int{3, 5, 5}), staleLists: c.chance(2), assumeRollback: c.chance(5),
		snapshotBytes: pick(c, []int{-1, 2000}), appendBytes: pick(c, []int{100, 0}), streams: c.chance(2),
		latency:     pick(c, []time.Duration{2, 20}) * time.Millisecond,
		diskLatency: pick(c, []time.Duration{2, 30}) * time.Millisecond,
	}
	if c.room {
		c.initial, c.staleLists, c.assumeRollback = 1, false, false
	}
	c.size, c.voters = max(c.size, c.initial), max(c.voters, c.initial)
}

func TestServersSurviveRandomFaults(t *testing.T) {
	seeds := *seedsFlag
	if _, inMemory := memoryDir(t); testing.Short() || !inMemory {
		seeds = min(seeds, 3)
	}
	runSeeds(t, *firstFlag, seeds, (*cluster).runEpisodes)
}

func TestServersSurviveManyRandomFaults(t *testing.T) {
	tier.Nightly(t)
	runSeeds(t, tier.Seed(t)*nightlySeeds, nightlySeeds, (*cluster).runEpisodes)
}

func runSeeds(t *testing.T, first, count uint64, schedule func(*cluster)) {
	var used [len(guaranteeNames)]int
	defer func() {
		for g := undetectedMinority; g <= undetectedMajority; g++ {
			t.Logf("%d of %d seeds have weaker checks during: %s", used[g], count, guaranteeNames[g])
		}
	}()
	for i := range count {
		t.Run(fmt.Sprint("seed=", first+i), func(t *testing.T) {
			root, _ := memoryDir(t)
			synctest.Test(t, func(t *testing.T) {
				c := &cluster{
					t: t, root: root, random: rand.New(rand.NewPCG(first+i, 0)), clock: node.NewSystemClock(),
					network: newNetwork(), main: newLedger(nil), checker: &checker{appliedAs: map[[2]int]history{}},
					clients: rand.New(rand.NewPCG(first+i, 1)),
				}
				c.chooseProfile()
				c.onDisk, c.databases.random = (first+i)%3 == 0 || *diskFlag, rand.New(rand.NewPCG(first+i, 2))
				defer c.close()
				schedule(c)
				for g, was := range c.used {
					if was {
						used[g]++
					}
				}
				if count == 1 {
					for _, line := range c.schedule {
						fmt.Fprintln(t.Output(), line)
					}
				}
			})
		})
	}
}

// runEpisodes starts and grows the cluster, and then runs three random fault episodes. A fault-free period follows each
// of these steps.
func (c *cluster) runEpisodes() {
	for range c.initial {
		c.add(false)
	}
	episodes := []func(){c.startCluster}
	if c.initial == 1 && !c.room && c.chance(4) {
		files := pick(c, [][]string{{"log-a", "log-b"}, {"log-a", "log-b", lengthFile}})
		episodes = append(episodes, func() { c.emptySoleLog(files...) })
	}
	if c.size > c.initial {
		episodes = append(episodes, func() { c.grow(c.size) })
	}
	kinds := []func(){
		c.randomFaults, c.randomFaults, c.randomFaults, c.randomFaults, c.randomFaults, c.randomFaults,
		c.oldCopies, c.blackout, c.minorityDown, c.forcedRecovery, c.forcedRecovery, c.slowLeader,
		c.removeDuringCatchUp, c.removeDuringCatchUp, func() { c.badSector() },
	}
	if !c.room {
		kinds = append(kinds, c.interruptedRecovery, c.restoreBackup, c.spareWithData, c.mistakenRestore, c.siteReturns,
			c.leaveAndRejoin, c.replacedMachineBoots, c.drillMachineBoots, c.movedMachineBoots)
	}
	for range 3 {
		episodes = append(episodes, pick(c, kinds))
	}
	for _, episode := range episodes {
		episode()
		c.settle()
	}
}
