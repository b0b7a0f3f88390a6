package node

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"tabraft/raft"
)

// biasedMachine adds its server's id to the result of a command that begins with "biased".
type biasedMachine struct {
	StateMachine
	id raft.ID
}

func (m biasedMachine) Apply(index uint64, command []byte) []byte {
	result := m.StateMachine.Apply(index, command)
	if strings.HasPrefix(string(command), "biased") {
		return fmt.Append(result, m.id)
	}
	return result
}

func TestDifferentResultsAreReportedWhicheverComesFirst(t *testing.T) {
	for name, slow := range map[string]raft.ID{"the leader's": 2, "the follower's": 1} {
		t.Run(name, func(t *testing.T) {
			withWorkers(t, func(t *testing.T, c *workerCluster) {
				var reported atomic.Int64
				c.launch = func(cfg Config) (*Node, error) {
					machine := &tunableMachine{list: cfg.Machine.(*list)}
					if cfg.ID == slow {
						machine.delay = 100 * time.Millisecond
					}
					cfg.Machine = biasedMachine{machine, cfg.ID}
					cfg.Observer = func(e Event) {
						if e.Kind == EventResultsDiffer {
							reported.Add(1)
						}
					}
					return StartConcurrent(cfg, &memorySnapshots{files: map[string][]byte{}})
				}
				c.three()
				for _, s := range c.running() {
					c.mustProposeAll(s, fmt.Sprint("fair ", s.id), 5)
				}
				c.awaitAgreement()
				if reported.Load() > 0 {
					t.Fatalf("%d equal results are reported", reported.Load())
				}
				for i := range 3 {
					c.propose(c.servers[2], fmt.Sprint("biased ", i))
				}
				time.Sleep(time.Second)
				if reported.Load() != 3 || c.leader().id != 1 {
					t.Errorf("%d of 3 differences are reported, and server %d leads", reported.Load(), c.leader().id)
				}
			})
		})
	}
}
