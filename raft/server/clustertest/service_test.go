package clustertest

import (
	"context"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
)

// busyQueue has a goroutine, which Close ends.
type busyQueue struct {
	*queue
	quit chan struct{}
	open *int
}

func (q busyQueue) Close() error {
	close(q.quit) // panics at a second call
	*q.open--
	return nil
}

func TestEveryMachineIsClosedOnceAndSoon(t *testing.T) {
	newQueue, open, most := queueWith(""), 0, 0
	Run(t, 3, func() busyQueue {
		q := busyQueue{newQueue(), make(chan struct{}), &open}
		go func() { <-q.quit }()
		open++
		most = max(most, open)
		return q
	}, func(t *testing.T, c *Cluster[busyQueue]) {
		for range 20 {
			c.Propose([]byte("add a"))
		}
		must.Succeed(t, c.Server(1).Close())
		c.Stop(2)
		c.Stop(2)
	})
	if open != 0 || most > 6 {
		t.Errorf("%d machines are open, and %d were at once", open, most)
	}
}

func waitForever() { select {} }

func TestLeftoverGoroutineIsExplained(t *testing.T) {
	leftovers := inVirtualTime(t, func(t *testing.T) {
		run(t, 1, queueWith(""), func(*Cluster[*queue]) { go waitForever() })
	})
	for _, words := range []string{"1 goroutines", "method Close", "waitForever"} {
		if !strings.Contains(leftovers, words) {
			t.Errorf("%q is missing in:\n%s", words, leftovers)
		}
	}
}

func TestJobOfOnStartSurvivesRestartsAndLostDisks(t *testing.T) {
	Run(t, 3, queueWith(""), func(t *testing.T, c *Cluster[*queue]) {
		var starts []int
		leads := make(chan int, 100)
		c.OnStart(func(id int) {
			starts = append(starts, id)
			c.Server(id).Lead(func(context.Context) { leads <- id })
		})
		c.Propose([]byte("add a"))
		for id := 1; id <= 3; id++ {
			c.Wipe(id)
			c.Start(id)
			if last := c.Server(id).Status().LastIndex; last != 0 {
				t.Errorf("the log of server %d ends at %d", id, last)
			}
			c.Agree()
		}
		if job := c.Propose([]byte("take")); string(job) != "a" || !slices.Equal(starts, []int{1, 2, 3, 1, 2, 3}) {
			t.Errorf("the job is %q, after the starts %v", job, starts)
		}
		if len(leads) < 2 {
			t.Errorf("the job has run %d times", len(leads))
		}
	})
}
