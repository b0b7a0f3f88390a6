package clustertest

import (
	"bytes"
	"runtime/debug"
	"time"
)

// replay.go: repeats each recorded command on machines that are restored from the snapshot before it. Servers alone
// would often miss a fault: they apply a command at almost the same time, a small map often has the same order twice,
// and a snapshot seldom comes just before the command that needs its missing part.

const (
	// replays is how often each command is repeated. A map of two items has its rarer order one time in eight.
	replays = 32
	// replayDelay passes before the replay, so that a clock shows another day, hour, minute and second.
	replayDelay = 25*time.Hour + 61*time.Second + 7*time.Millisecond
)

// replay runs when the servers have stopped.
func (c *Cluster[M]) replay() {
	time.Sleep(replayDelay)
	c.checkFields() // also after a failure, whose cause it may name
	for _, s := range c.history.steps {
		if c.t.Failed() {
			return
		}
		c.checkRestore(s)
		for range replays {
			c.checkApply(s)
		}
	}
}

// checkRestore checks that Restore brings a state back, and replaces whatever the machine had.
func (c *Cluster[M]) checkRestore(s step) {
	m := c.restored(s.before)
	defer closeMachines(m)
	if got := c.snapshot(m); !c.same(got, s.before) {
		c.t.Fatalf("Restore does not bring the state back.\nit got:    %.400q\nand gives: %.400q", s.before, got)
	}
	for _, want := range [][]byte{s.after, s.before} {
		c.mustRestore(m, want)
		if got := c.snapshot(m); !c.same(got, want) {
			c.t.Fatalf("Restore does not replace the whole state.\nit got:    %.400q\nand gives: %.400q", want, got)
		}
	}
}

// checkApply checks that a command has the same result and effect again.
func (c *Cluster[M]) checkApply(s step) {
	m := c.restored(s.before)
	defer closeMachines(m)
	defer func() {
		if panicked := recover(); panicked != nil {
			c.t.Fatalf("the command %.80q panics on a machine that has restored the snapshot %.400q. Restore must leave "+
				"the machine ready for Apply, also if the state is empty.\n%v\n%s", s.command, s.before, panicked, debug.Stack())
		}
	}()
	if result := m.Apply(s.index, bytes.Clone(s.command)); !bytes.Equal(result, s.result) {
		c.t.Fatalf("the command %.80q had the result %.80q, and has %.80q when it is repeated on a restored state. %s",
			s.command, s.result, result, advice)
	}
	if got := c.snapshot(m); !c.same(got, s.after) {
		c.t.Fatalf("the command %.80q has another effect when it is repeated on a restored state. %s\n"+
			"at first: %.400q\nthen:     %.400q", s.command, advice, s.after, got)
	}
}

func (c *Cluster[M]) snapshot(m M) []byte {
	data, err := snapshotOf(m)
	if err != nil {
		c.t.Fatalf("a snapshot has failed: %v", err)
	}
	return data
}
