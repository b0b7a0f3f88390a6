package clustertest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft/server"
	"tabraft/raft/testkit/must"
)

// queue is a job queue, whose snapshots have its map in any order. bug names its fault, if it has one.
type queue struct {
	Jobs     map[int]string
	Next     int
	bug      string
	restores *atomic.Int32
}

func queueWith(bug string) func() *queue {
	restores := new(atomic.Int32)
	return func() *queue { return &queue{Jobs: map[int]string{}, bug: bug, restores: restores} }
}

func (q *queue) Apply(_ uint64, command []byte) []byte {
	if job, ok := strings.CutPrefix(string(command), "add "); ok {
		switch q.bug {
		case "a clock":
			job += time.Now().Format(time.DateOnly)
		case "randomness":
			job += fmt.Sprint(rand.Uint64())
		}
		q.Next++
		q.Jobs[q.Next] = job
		return nil
	}
	numbers := slices.Collect(maps.Keys(q.Jobs))
	if q.bug != "map order" {
		slices.Sort(numbers)
	}
	job := q.Jobs[numbers[0]]
	delete(q.Jobs, numbers[0])
	return []byte(job)
}

func (q *queue) Snapshot() ([]byte, error) {
	saved := queue{Jobs: q.Jobs, Next: q.Next}
	if q.bug == "a Snapshot that fails" && q.Next > 2 || q.bug == "a Snapshot that never works" {
		return nil, errors.New("no such encoding")
	}
	if q.bug == "a Snapshot that forgets a field" {
		saved.Next = 0
	}
	if len(q.Jobs) == 0 {
		saved.Jobs = nil
	}
	var b bytes.Buffer
	err := gob.NewEncoder(&b).Encode(saved)
	return b.Bytes(), err
}

func (q *queue) Restore(data []byte) error {
	q.restores.Add(1)
	var saved queue
	if err := gob.NewDecoder(bytes.NewReader(data)).Decode(&saved); err != nil {
		return err
	}
	switch q.bug {
	case "a Restore that does nothing":
		return nil
	case "a Restore that fails":
		return errors.New("a bug")
	case "a Restore that forgets a field":
		saved.Next = q.Next
	}
	if q.bug != "a Restore that keeps old items" {
		q.Jobs = map[int]string{}
	}
	maps.Copy(q.Jobs, saved.Jobs)
	q.Next = saved.Next
	if q.bug == "a Restore that leaves no map" && len(q.Jobs) == 0 {
		q.Jobs = nil
	}
	return nil
}

// streamingQueue is a server.Streamer, so nobody should call its Snapshot or Restore.
type streamingQueue struct{ *queue }

func (streamingQueue) Snapshot() ([]byte, error) { panic("not streamed") }
func (streamingQueue) Restore([]byte) error      { panic("not streamed") }

func (q streamingQueue) SnapshotStream() func(io.Writer) error {
	data, failure := q.queue.Snapshot()
	return func(w io.Writer) error { _, err := w.Write(data); return cmp.Or(failure, err) }
}

func (q streamingQueue) RestoreStream(r io.Reader) error {
	data, err := io.ReadAll(r)
	return errors.Join(err, q.queue.Restore(data))
}

// databaseQueue is a server.DiskMachine.
type databaseQueue struct{ *queue }

func (databaseQueue) Checkpoint() ([]byte, error) { return nil, nil }
func (q databaseQueue) Reset() error              { clear(q.Jobs); q.Next = 0; return nil }

func (q databaseQueue) ApplyBatch(commands []server.Command, _ []byte) (results [][]byte, err error) {
	for _, c := range commands {
		results = append(results, q.Apply(c.Index, c.Data))
	}
	return results, nil
}

// failures is a testing.TB that records its failures instead of failing.
type failures struct {
	testing.TB
	text string
}

func (f *failures) Failed() bool { return f.text != "" }

func (f *failures) Fatalf(format string, args ...any) {
	f.text += fmt.Sprintf(format, args...) + "\n"
	runtime.Goexit()
}

func (f *failures) Cleanup(cleanup func()) { f.TB.Cleanup(func() { untilGoexit(cleanup) }) }

func untilGoexit(f func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		f()
	}()
	<-done
}

// failureOf runs a short test of a queue without any fault of the servers, and returns its failure.
func failureOf[M server.StateMachine](t *testing.T, newMachine func() M) string {
	f := &failures{}
	synctest.Test(t, func(t *testing.T) {
		f.TB = t
		untilGoexit(func() {
			run(f, 3, newMachine, func(c *Cluster[M]) {
				for _, command := range []string{"add a", "add b", "add c", "add d", "add e", "take", "take", "add f"} {
					c.Propose([]byte(command))
				}
			})
		})
	})
	return f.text
}

func TestFaultsOfAMachineFailItsTest(t *testing.T) {
	for bug, words := range map[string]string{
		"":                                "",
		"map order":                       "order of a map",
		"a clock":                         "on a clock",
		"randomness":                      "on randomness",
		"a Snapshot that forgets a field": ".Next: 1 becomes 0",
		"a Snapshot that fails":           "no such encoding",
		"a Snapshot that never works":     "no such encoding",
		"a Restore that leaves no map":    "Restore must leave the machine ready",
		"a Restore that does nothing":     "Restore",
		"a Restore that fails":            "a bug",
		"a Restore that forgets a field":  "Restore",
		"a Restore that keeps old items":  "Restore does not replace",
	} {
		t.Run(cmp.Or(bug, "none"), func(t *testing.T) {
			newQueue := queueWith(bug)
			for form, failure := range map[string]string{
				"in memory": failureOf(t, newQueue),
				"streaming": failureOf(t, func() streamingQueue { return streamingQueue{newQueue()} }),
			} {
				if (failure == "") != (bug == "") || !strings.Contains(failure, words) {
					t.Errorf("%s, the failure is %q", form, failure)
				}
			}
		})
	}
}

func TestFaultsOfADatabaseFailItsTest(t *testing.T) {
	for _, bug := range []string{"", "randomness", "a Restore that forgets a field"} {
		newQueue := queueWith(bug)
		if failure := failureOf(t, func() databaseQueue { return databaseQueue{newQueue()} }); (failure == "") != (bug == "") {
			t.Errorf("with %q, the failure is %q", bug, failure)
		}
	}
}

// stampedQueue has another snapshot each time.
type stampedQueue struct{ *queue }

func (q stampedQueue) Snapshot() ([]byte, error) {
	data, err := q.queue.Snapshot()
	return fmt.Append(data, rand.Uint64()), err
}

func (q stampedQueue) Equal(other stampedQueue) bool {
	return q.Next == other.Next && maps.Equal(q.Jobs, other.Jobs)
}

func TestMethodEqualComparesStates(t *testing.T) {
	for _, bug := range []string{"", "randomness"} {
		newQueue := queueWith(bug)
		if failure := failureOf(t, func() stampedQueue { return stampedQueue{newQueue()} }); (failure == "") != (bug == "") {
			t.Errorf("with %q, the failure is %q", bug, failure)
		}
	}
}

// logs is a testing.TB that keeps what the servers log.
type logs struct {
	testing.TB
	output io.Writer
}

func (l logs) Output() io.Writer { return l.output }

// A failing test prints the servers' warnings, so a false one would send its reader the wrong way.
func TestHealthyServerLogsNoWarning(t *testing.T) {
	var output strings.Builder
	synctest.Test(t, func(t *testing.T) {
		run(logs{t, &output}, 1, queueWith(""), func(c *Cluster[*queue]) {
			c.Propose([]byte("add a"))
			time.Sleep(time.Hour)
		})
	})
	if output.Len() > 0 {
		t.Errorf("the server has logged:\n%s", &output)
	}
}

func TestPartitionedLeaderIsReplacedAndCatchesUpByASnapshot(t *testing.T) {
	Run(t, 3, queueWith(""), func(t *testing.T, c *Cluster[*queue]) {
		c.Propose([]byte("add a"))
		old := c.Leader()
		c.Partition(old)
		for range 30 {
			c.Propose([]byte("add b"))
		}
		if err := c.Server(old).View(func() {}); !errors.Is(err, server.ErrNoLeader) || c.Leader() == old {
			t.Fatalf("behind the partition, a read ends with %v", err)
		}
		c.Heal()
		var jobs int
		must.Succeed(t, c.Server(old).View(func() { jobs = len(c.Machine(old).Jobs) }))
		if restores := c.Machine(old).restores.Load(); jobs != 31 || restores == 0 {
			t.Errorf("the old leader has %d jobs, after %d restores", jobs, restores)
		}
	})
}

func TestStoppedAndRemovedServersDoNotFailATest(t *testing.T) {
	Run(t, 5, queueWith(""), func(t *testing.T, c *Cluster[*queue]) {
		c.Propose([]byte("add a"))
		c.Agree()
		c.Stop(2)
		must.Succeed(t, c.Server(1).Remove(context.Background(), 5))
		c.Stop(5)
		if job := c.Propose([]byte("take")); string(job) != "a" {
			t.Errorf("the job is %q", job)
		}
	})
}
