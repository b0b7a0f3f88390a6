package node

import (
	"strings"
	"testing"
	"time"
)

// large sets the replication limits for large commands, as package tab does.
func large(cfg *Config) {
	cfg.Raft.MaxAppendBytes, cfg.Raft.MaxInflightBytes, cfg.Raft.MaxInflightMessages = 32<<10, 32<<10, 4
}

// A follower's client proposes many large commands at once. Each succeeds and is logged once, even though together they
// take longer than the timeout for one command.
func TestManyLargeCommandsAtOnce(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		const commands, size = 100, 64 << 10
		c.configure = func(cfg *Config) {
			large(cfg)
			cfg.Storage.(*MemoryStorage).delay = 100 * time.Millisecond
		}
		c.three()
		follower := c.others(c.leader())[0]
		before := follower.Status().LastIndex
		answers := make(chan error, commands)
		for i := range commands {
			command := append([]byte{byte(i)}, strings.Repeat("x", size)...)
			follower.ProposeFunc(command, 0, func(_ Result, err error) { answers <- err })
		}
		began := c.clock.Now()
		for range commands {
			if err := <-answers; err != nil {
				t.Fatalf("after %v: %v", c.clock.Now()-began, err)
			}
		}
		if took := c.clock.Now() - began; took < ProposeTimeout {
			t.Errorf("they took only %v", took)
		}
		time.Sleep(10 * time.Second)
		if entries := follower.Status().LastIndex - before; entries != commands {
			t.Errorf("%d entries for %d commands", entries, commands)
		}
	})
}
