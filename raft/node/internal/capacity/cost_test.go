package capacity

import (
	"testing"
	"time"
)

// underBacklog notes full batches of a machine, and returns the size of the largest.
func (c *Cost) underBacklog(m costModel, batches int) (largest int) {
	for range batches {
		commands := c.BatchLimit()
		c.Note(commands, m.of(commands))
		largest = max(largest, commands)
	}
	return largest
}

func TestEstimateFollowsAMachineThatChanges(t *testing.T) {
	const ms = time.Millisecond
	c := &Cost{InBatches: true}
	for _, m := range []costModel{{0, 10 * ms}, {300 * ms, 10 * ms}, {300 * ms, ms}, {2 * ms, ms}, {20 * ms, 5 * ms}} {
		c.underBacklog(m, 2*recentCalls)
		c.NoteIdle()
		if got := c.estimate(); (got.each-m.each).Abs() > m.each/10 || (got.overhead-m.overhead).Abs() > ms+m.overhead/10 {
			t.Errorf("the estimate of %v is %v", m, got)
		}
	}
}

// The delayed batch has one command, so every larger one that follows seems to have got its commands for nothing.
func TestPauseDoesNotMakeCommandsLookFree(t *testing.T) {
	c, m := &Cost{InBatches: true}, costModel{20 * time.Millisecond, 10 * time.Millisecond}
	c.underBacklog(m, recentCalls)
	c.Note(1, 2*time.Second)
	for range pairDistance {
		c.Note(8, m.of(8))
		if got := c.estimate(); got.each < m.each/2 {
			t.Fatalf("the estimate of %v is %v", m, got)
		}
	}
}

func TestPauseDoesNotMakeCommandsLookCostly(t *testing.T) {
	c, m := &Cost{InBatches: true}, costModel{250 * time.Millisecond, 0}
	c.Note(1, m.of(1))
	c.Note(4, 2*time.Second)
	if largest := c.underBacklog(m, pairDistance); largest < MaxBatch {
		t.Errorf("the largest batch has %d commands, because the estimate of %v is %v", largest, m, c.estimate())
	}
}
