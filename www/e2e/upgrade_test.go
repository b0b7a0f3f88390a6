package e2e

import (
	"fmt"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"tabraft/raft/testkit/tier"
)

// A release runs beside the previous one. The test replaces one server at a time while clients write at every server,
// lets servers of both releases lead, and checks that each acknowledged write was applied exactly once.
//
// It is the only test that runs the programs of another commit. `make test-nightly` builds them before the tests enter
// their private network.
func TestRollingUpgrade(t *testing.T) {
	tier.Nightly(t)
	t.Run("servers", func(t *testing.T) {
		upgradeServers(t, programIn(t, "TABRAFT_PREVIOUS_TICKETS"), programIn(t, "TABRAFT_TICKETS"))
	})
	t.Run("room", func(t *testing.T) {
		upgradeRoom(t, programIn(t, "TABRAFT_PREVIOUS_BIN"), program(t))
	})
}

// programIn returns the path of the program that an environment variable names.
func programIn(t *testing.T, variable string) string {
	t.Helper()
	path := os.Getenv(variable)
	if path == "" {
		t.Fatalf("%s names no program; make test-nightly builds it", variable)
	}
	return path
}

const (
	// upgradeTimeout bounds each step of an upgrade. It only detects a hang.
	upgradeTimeout = 3 * time.Minute
	// writePause is the time between the writes of one client.
	writePause = 50 * time.Millisecond
	// fillerBytes is how much a server must miss before it needs a snapshot. It is well above the default of
	// raft.Config.RetainedBytes.
	fillerBytes = 3 << 20
)

// A writer makes one kind of write at one server.
type writer struct {
	server, kind string
	// write tries a write once, and returns nil if it was acknowledged. No two writes have the same number. After an
	// error the write may or may not take effect.
	write func(number int) error
}

// A writeLoad is a set of clients that write until the test ends, with a record of their writes.
type writeLoad struct {
	t       *testing.T
	clients sync.WaitGroup

	mu      sync.Mutex
	last    int // the number of the write that began last
	records []*writeRecord
}

// A writeRecord has the outcomes of one writer's writes.
type writeRecord struct {
	writer
	acked []int // in ascending order
	err   error // of the latest write
}

// newWriteLoad returns a load without clients. Call it before starting the servers, so that the test's cleanup stops
// the servers first, which ends the calls that clients wait for.
func newWriteLoad(t *testing.T) *writeLoad {
	l := &writeLoad{t: t}
	t.Cleanup(l.clients.Wait)
	return l
}

// addClient starts a client that uses the writers in turn.
func (l *writeLoad) addClient(writers ...writer) {
	var records []*writeRecord
	for _, w := range writers {
		records = append(records, &writeRecord{writer: w})
	}
	l.mu.Lock()
	l.records = append(l.records, records...)
	l.mu.Unlock()
	l.clients.Go(func() {
		for i := 0; l.t.Context().Err() == nil; i++ {
			l.writeOnce(records[i%len(records)])
			time.Sleep(writePause)
		}
	})
}

func (l *writeLoad) writeOnce(r *writeRecord) {
	number := l.nextNumber()
	err := r.write(number)
	l.mu.Lock()
	defer l.mu.Unlock()
	r.err = err
	if err == nil {
		r.acked = append(r.acked, number)
	}
}

// nextNumber returns a number that is higher than those of all writes that have begun.
func (l *writeLoad) nextNumber() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.last++
	return l.last
}

// outcomes returns a copy of the records.
func (l *writeLoad) outcomes() []writeRecord {
	l.mu.Lock()
	defer l.mu.Unlock()
	var records []writeRecord
	for _, r := range l.records {
		records = append(records, writeRecord{writer: r.writer, acked: slices.Clone(r.acked), err: r.err})
	}
	return records
}

// waitWrites waits until every writer has begun another write, and has got its acknowledgment.
func (l *writeLoad) waitWrites() {
	l.t.Helper()
	now := l.nextNumber()
	waitFor(l.t, "a write of each kind at each server", upgradeTimeout, func() error {
		for _, r := range l.outcomes() {
			if len(r.acked) == 0 || slices.Max(r.acked) < now {
				return fmt.Errorf("%s at %s is not acknowledged: %v", r.kind, r.server, r.err)
			}
		}
		return nil
	})
}

// waitWritesUnder waits until every writer has made a write under a certain leader. The function elect makes that
// server the leader, and returns its term. The function term returns the current term. An election can happen at any
// time, and then the writes are repeated.
func (l *writeLoad) waitWritesUnder(leader string, elect, term func() (uint64, error)) {
	l.t.Helper()
	waitFor(l.t, "writes while the leader is "+leader, upgradeTimeout, func() error {
		before, err := elect()
		if err != nil {
			return err
		}
		l.waitWrites()
		if after, err := term(); err != nil || after != before {
			return fmt.Errorf("term %d has ended in term %d (%v)", before, after, err)
		}
		return nil
	})
}

// keepOutput saves the output of a process if the test fails.
func keepOutput(t *testing.T, name string, p *process) {
	t.Cleanup(func() {
		if t.Failed() {
			keep(t, name+".txt", []byte(p.output.String()))
		}
	})
}
