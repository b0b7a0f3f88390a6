//go:build !js

package wal

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/testkit/must"
)

const (
	longLogBytes  = 6 * tailBytes
	tailEntrySize = 256 << 10
)

func openTestDir(t *testing.T, path string) (log *Log, closeAll func()) {
	dir, err := OpenDir(path, node.NoLog{})
	must.Succeed(t, err)
	log, err = Open(dir)
	must.Succeed(t, err)
	return log, func() { must.Succeed(t, errors.Join(log.Close(), dir.Close())) }
}

func saveDurably(t *testing.T, log *Log, s *raft.Save) {
	done := make(chan error, 1)
	log.Save(s, func(err error) { done <- err })
	must.Succeed(t, <-done)
}

// writeLongLog writes a log of longLogBytes that includes overwritten entries and membership changes. The command of
// entry i begins with i. It returns the state that Load should return.
func writeLongLog(t *testing.T, path string, kind raft.EntryKind, voters ...raft.ID) raft.Stored {
	log, closeAll := openTestDir(t, path)
	defer closeAll()
	must.Succeed(t, log.SetMeta(Meta{ID: 1, Cluster: 7}))
	want := node.NewMemoryStorage(0)
	save := func(s *raft.Save) { saveDurably(t, log, s); want.Put(s) }
	save(raft.BootstrapCluster(1, 9))
	conf := raft.Configuration{Voters: voters}
	save(&raft.Save{HardState: raft.HardState{Term: 1}, Entries: []raft.Entry{
		{Index: 2, Term: 1, Kind: raft.EntryConfiguration, Data: conf.Encode()},
		{Index: 3, Term: 1, Data: []byte("to be overwritten")},
	}})
	for index := uint64(3); index < longLogBytes/tailEntrySize; index += 8 {
		s := &raft.Save{HardState: raft.HardState{Term: 2, Commit: index + 3}}
		for i := index; i < index+8; i++ {
			var data []byte
			if kind == raft.EntrySession {
				data = []byte{1, 1, byte(i), byte(i)} // the server ID, and the Session, Seq and Done of a node.Stamp
			}
			data = append(binary.BigEndian.AppendUint64(data, i), make([]byte, tailEntrySize)...)
			s.Entries = append(s.Entries, raft.Entry{Index: i, Term: 2, Kind: kind, Data: data})
		}
		save(s)
	}
	st, err := want.Load()
	must.Succeed(t, err)
	return st
}

func TestLongLogIsReadInParts(t *testing.T) {
	path := t.TempDir()
	want := writeLongLog(t, path, raft.EntrySession, 1)
	log, closeAll := openTestDir(t, path)
	if got, err := log.Load(); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("Load returns %d of %d entries, or others: %v", len(got.Entries), len(want.Entries), err)
	}
	closeAll()

	count, before := len(want.Entries), liveBytes()
	log, closeAll = openTestDir(t, path)
	defer closeAll()
	st, readEvicted, err := log.LoadTail()
	must.Succeed(t, err)
	if held := liveBytes() - before; held < tailBytes || held > longLogBytes/2 {
		t.Errorf("the open log holds %d bytes", held)
	}
	if e := st.Evicted; e == nil || e.Term != 2 || e.ConfigurationIndex != 2 || e.Configuration.IsVoter(9) {
		t.Fatalf("the evicted entries are %+v", e)
	}
	var all []raft.Entry
	for uint64(len(all)) < st.Evicted.Index {
		entries, err := readEvicted()
		must.Succeed(t, err)
		all = append(all, entries...)
	}
	if all = append(all, st.Entries...); !reflect.DeepEqual(all, want.Entries) || st.HardState != want.HardState {
		t.Errorf("the parts have %d of %d entries, or others", len(all), count)
	}
}

func liveBytes() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// counterMachine is a node.Streamer that counts commands, and checks that they come in the order of writeLongLog.
type counterMachine struct {
	t       *testing.T
	delay   time.Duration
	applied atomic.Uint64
}

func (c *counterMachine) Apply(index uint64, command []byte) []byte {
	time.Sleep(c.delay)
	if c.applied.Add(1)+2 != index || binary.BigEndian.Uint64(command) != index {
		c.t.Errorf("command %d is applied as number %d", binary.BigEndian.Uint64(command), c.applied.Load())
	}
	return nil
}

func (c *counterMachine) Snapshot() ([]byte, error) {
	return binary.BigEndian.AppendUint64(nil, c.applied.Load()), nil
}
func (c *counterMachine) Restore(data []byte) error { return c.RestoreStream(bytes.NewReader(data)) }

func (c *counterMachine) SnapshotStream() func(io.Writer) error {
	data, _ := c.Snapshot()
	// An unused machine is only compared with the snapshot that it is about to restore.
	if applied := c.applied.Load(); applied > 0 && applied < (longLogBytes-2*tailBytes)/tailEntrySize {
		c.t.Errorf("a snapshot is taken after %d commands, where the core has no entry to compact at", applied)
	}
	return func(w io.Writer) error { _, err := w.Write(data); return err }
}

func (c *counterMachine) RestoreStream(r io.Reader) error {
	var applied uint64
	defer func() { c.applied.Store(applied) }()
	return binary.Read(r, binary.BigEndian, &applied)
}

// slowLog is a Log that calls pause before it reads evicted entries.
type slowLog struct {
	*Log
	pause func()
}

func (l slowLog) LoadTail() (raft.Stored, func() ([]raft.Entry, error), error) {
	st, readEvicted, err := l.Log.LoadTail()
	return st, func() ([]raft.Entry, error) {
		l.pause()
		return readEvicted()
	}, err
}

// startCounter starts server 1 in a directory, with a state machine that takes 100 ms per command.
func startCounter(t *testing.T, path string, network *node.MemoryNetwork) (*node.Node, *counterMachine) {
	log, closeAll := openTestDir(t, path)
	store, err := OpenSnapshots(path)
	must.Succeed(t, err)
	machine, port := &counterMachine{t: t, delay: 100 * time.Millisecond}, network.Port(1)
	storage := slowLog{log, func() { time.Sleep(2 * time.Second) }}
	n, err := node.StartConcurrent(node.Config{
		ID: 1, Cluster: 7, Storage: storage, Transport: port, Machine: machine, Clock: node.NewSystemClock(),
		Rand: rand.New(rand.NewPCG(1, 1)),
	}, store)
	must.Succeed(t, err)
	port.Attach(n)
	t.Cleanup(func() { port.Detach(true); n.Stop(); closeAll(); time.Sleep(time.Second) })
	return n, machine
}

// Snapshots become due while the server is still applying evicted entries.
func TestRestartedServerLeadsWhileItAppliesEvictedEntries(t *testing.T) {
	path := t.TempDir()
	commands := uint64(len(writeLongLog(t, path, raft.EntrySession, 1).Entries) - 2)
	log, closeAll := openTestDir(t, path)
	replayed := &counterMachine{t: t}
	if at, err := node.Replay(log, nil, replayed); err != nil || replayed.applied.Load() != commands {
		t.Errorf("Replay has applied %d of %d commands, up to %v: %v", replayed.applied.Load(), commands, at, err)
	}
	closeAll()
	for range 2 { // the second start is from a snapshot
		synctest.Test(t, func(t *testing.T) {
			n, machine := startCounter(t, path, node.NewMemoryNetwork(time.Millisecond))
			time.Sleep(time.Second)
			if st := n.Status(); st.Role != raft.Leader || st.FirstIndex < commands/3 {
				t.Errorf("it is a %v with the entries from %d", st.Role, st.FirstIndex)
			}
			_, err := n.Read(t.Context())
			time.Sleep(time.Second)
			if st := n.Status(); err != nil || machine.applied.Load() != commands || st.SnapshotIndex == 0 ||
				st.SnapshotErr != nil {
				t.Errorf("%d of %d commands, %v; snapshot %d, %v", machine.applied.Load(), commands, err,
					st.SnapshotIndex, st.SnapshotErr)
			}
		})
	}
}

func TestLeadersSnapshotReplacesEntriesThatAreBeingRead(t *testing.T) {
	path := t.TempDir()
	writeLongLog(t, path, raft.EntrySession, 1, 2)
	synctest.Test(t, func(t *testing.T) {
		network := node.NewMemoryNetwork(time.Millisecond)
		n, machine := startCounter(t, path, network)
		storage, port := node.NewMemoryStorage(time.Millisecond), network.Port(2)
		storage.Put(&raft.Save{HardState: raft.HardState{Term: 3, Commit: 1000}, Snapshot: &raft.Snapshot{
			Index: 1000, Term: 3, Data: binary.BigEndian.AppendUint64(nil, 998),
			Configuration: raft.Configuration{Voters: []raft.ID{1, 2}}, ConfigurationIndex: 2,
		}})
		leader, err := node.Start(node.Config{
			ID: 2, Cluster: 7, Storage: storage, Transport: port, Machine: &counterMachine{t: t},
			Clock: node.NewSystemClock(),
			Rand:  rand.New(rand.NewPCG(2, 1)),
		})
		must.Succeed(t, err)
		port.Attach(leader)
		t.Cleanup(func() { port.Detach(true); leader.Stop() })
		time.Sleep(5 * time.Second)
		if n.Err() != nil || machine.applied.Load() != 998 {
			t.Errorf("it has applied %d commands: %v", machine.applied.Load(), n.Err())
		}
	})
}

func TestDamageToEvictedEntriesStopsTheServer(t *testing.T) {
	path := t.TempDir()
	writeLongLog(t, path, raft.EntrySession, 1)
	synctest.Test(t, func(t *testing.T) {
		n, _ := startCounter(t, path, node.NewMemoryNetwork(time.Millisecond))
		synctest.Wait()
		f, err := os.OpenFile(filepath.Join(path, logNames[0]), os.O_WRONLY, 0)
		must.Succeed(t, err)
		_, err = f.WriteAt([]byte("damage"), longLogBytes/2)
		must.Succeed(t, errors.Join(err, f.Close()))
		time.Sleep(time.Minute)
		if !errors.Is(n.Err(), ErrCorrupt) {
			t.Errorf("the server's error is %v", n.Err())
		}
	})
}
