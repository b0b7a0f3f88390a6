package node

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"tabraft/raft"
)

// memorySnapshots is a SnapshotStore in memory.
type memorySnapshots struct {
	mu    sync.Mutex
	files map[string][]byte // a nil file opens, but cannot be read
	// err is returned by Create, and openErr by Open.
	err, openErr error
}

func (s *memorySnapshots) Create(write func(io.Writer) (string, error)) error {
	s.mu.Lock()
	err := s.err
	s.mu.Unlock()
	if err != nil {
		return err
	}
	var b bytes.Buffer
	name, err := write(&b)
	if err == nil {
		s.change(func() { s.files[name] = b.Bytes() })
	}
	return err
}

type memoryFile struct{ *bytes.Reader }

func (memoryFile) Close() error { return nil }

func (s *memorySnapshots) Open(name string) (SnapshotFile, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch b, found := s.files[name]; {
	case s.openErr != nil:
		return nil, s.openErr
	case !found:
		return nil, fs.ErrNotExist
	case b == nil:
		return unreadableFile{}, nil
	default:
		return memoryFile{bytes.NewReader(b)}, nil
	}
}

type unreadableFile struct{ memoryFile }

func (unreadableFile) ReadAt([]byte, int64) (int, error) { return 0, errors.New("input/output error") }

func (s *memorySnapshots) RemoveBefore(limit string) error {
	s.change(func() { maps.DeleteFunc(s.files, func(name string, _ []byte) bool { return name < limit }) })
	return nil
}

func (s *memorySnapshots) change(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *memorySnapshots) names() (names []string) {
	s.change(func() { names = slices.Sorted(maps.Keys(s.files)) })
	return names
}

// tunableMachine is a list state machine with adjustable delays and result sizes. The command "sleep DURATION ..."
// takes that long to apply, and "answer BYTES ..." returns a result of that size.
type tunableMachine struct {
	*list
	delay time.Duration // added to every command
	pause time.Duration // added to every snapshot
	// restoreTime is added to every restore.
	restoreTime time.Duration
}

func (m *tunableMachine) Apply(index uint64, command []byte) []byte {
	time.Sleep(m.delay)
	if rest, ok := strings.CutPrefix(string(command), "sleep "); ok {
		d, _ := time.ParseDuration(strings.Fields(rest)[0])
		time.Sleep(d)
	}
	result, size := m.list.Apply(index, command), 0
	if _, err := fmt.Sscanf(string(command[:min(len(command), 20)]), "answer %d", &size); err == nil {
		return make([]byte, size)
	}
	return result
}

func (m *tunableMachine) Snapshot() ([]byte, error) {
	time.Sleep(m.pause)
	return m.list.Snapshot()
}

func (m *tunableMachine) Restore(data []byte) error {
	time.Sleep(m.restoreTime)
	return m.list.Restore(data)
}

// streamingMachine is a tunableMachine that implements Streamer.
type streamingMachine struct{ *tunableMachine }

func (m streamingMachine) SnapshotStream() func(io.Writer) error {
	commands := m.applied()
	return func(w io.Writer) error {
		time.Sleep(m.pause)
		return json.NewEncoder(w).Encode(commands)
	}
}

func (m streamingMachine) RestoreStream(r io.Reader) error {
	data, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	return m.Restore(data)
}

// workerCluster is a cluster whose servers are started by StartConcurrent. A change to its fields affects only servers
// that start later.
type workerCluster struct {
	*cluster
	stores map[raft.ID]*memorySnapshots
	stream bool
	pause  time.Duration
	delays map[raft.ID]time.Duration
	inline map[raft.ID]bool // the servers that use Start instead

	restoreTime time.Duration
}

// withWorkers runs a test in virtual time with a cluster that has no servers yet.
func withWorkers(t *testing.T, test func(t *testing.T, c *workerCluster)) {
	withCluster(t, func(t *testing.T, plain *cluster) {
		c := &workerCluster{cluster: plain, stores: map[raft.ID]*memorySnapshots{}}
		c.launch = func(cfg Config) (*Node, error) {
			machine := &tunableMachine{cfg.Machine.(*list), c.delays[cfg.ID], c.pause, c.restoreTime}
			cfg.Machine = machine
			if c.stream {
				cfg.Machine = streamingMachine{machine}
			}
			if c.inline[cfg.ID] {
				return Start(cfg)
			}
			if c.stores[cfg.ID] == nil {
				c.stores[cfg.ID] = &memorySnapshots{files: map[string][]byte{}}
			}
			return StartConcurrent(cfg, c.stores[cfg.ID])
		}
		test(t, c)
	})
}

// exchangeReports exchanges storage reports between all servers, as a transport does when they connect.
func (c *workerCluster) exchangeReports() {
	for _, from := range c.running() {
		for _, to := range c.running() {
			if from == to {
				continue
			}
			if err := to.HandleStorageReport(from.id, from.StorageReport(to.id)); err != nil {
				c.t.Fatal(err)
			}
		}
	}
}

func (c *workerCluster) anyFollower() *server {
	leader := c.leader()
	return c.running()[slices.IndexFunc(c.running(), func(s *server) bool { return s != leader })]
}

// proposeAll proposes count different commands at once. wait returns their errors.
func (c *workerCluster) proposeAll(s *server, prefix string, count int) (wait func() []error) {
	errs, n := make([]error, count), s.Node
	var all sync.WaitGroup
	for i := range count {
		all.Go(func() {
			command := fmt.Sprint(prefix, " ", i)
			r, err := n.Propose(c.t.Context(), []byte(command))
			if err == nil && string(r.Value) != fmt.Sprintf("%d:%s", r.Index, command) {
				c.t.Errorf("%.40q has the result %.40q at index %d", command, r.Value, r.Index)
			}
			errs[i] = err
		})
	}
	return func() []error {
		all.Wait()
		return slices.DeleteFunc(errs, func(err error) bool { return err == nil })
	}
}

func (c *workerCluster) mustProposeAll(s *server, prefix string, count int) {
	c.t.Helper()
	if errs := c.proposeAll(s, prefix, count)(); len(errs) > 0 {
		c.t.Fatalf("%d commands failed: %v", len(errs), errs[0])
	}
}

// awaitAgreement waits until all servers have applied the same commands, and returns those commands. It checks that no
// command was applied twice.
func (c *workerCluster) awaitAgreement() []string {
	c.t.Helper()
	for _, s := range c.running() {
		var err error
		c.until("a read", time.Minute, func() bool { _, err = s.Read(c.t.Context()); return err == nil })
	}
	all := c.running()[0].machine.applied()
	for _, s := range c.running() {
		if !slices.Equal(s.machine.applied(), all) {
			c.t.Fatalf("server %d has applied other commands: %d, not %d", s.id, len(s.machine.applied()), len(all))
		}
	}
	if distinct := len(slices.Compact(slices.Sorted(slices.Values(all)))); distinct != len(all) {
		c.t.Fatalf("%d commands were applied %d times", distinct, len(all))
	}
	return all
}

func (c *workerCluster) mustSnapshot(s *server) {
	c.t.Helper()
	if _, err := s.Snapshot(c.t.Context()); err != nil {
		c.t.Fatal(err)
	}
}

// expectNoElection records the current term, and returns a function that fails the test if the term has changed.
func (c *workerCluster) expectNoElection() func() {
	term := c.leader().Status().Term
	return func() {
		c.t.Helper()
		for _, s := range c.running() {
			if is := s.Status().Term; is != term {
				c.t.Errorf("server %d is in term %d, not %d", s.id, is, term)
			}
		}
	}
}
