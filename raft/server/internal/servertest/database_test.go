//go:build !js

package servertest

import (
	"encoding/binary"
	"io"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"tabraft/raft/node"
)

// garbage is the number of a command that nobody proposes. A database has it in the middle of a restore.
const garbage = math.MaxUint32

// content is the state of a database after a transaction.
type content struct {
	applied    history
	checkpoint []byte
}

// database has the content at its last flush, followed by that after each later transaction.
type database struct {
	versions []content
	// mayBeAhead is set if the database was swapped, or its server has lost data, before the latest start.
	mayBeAhead bool
}

func (d *database) latest() content { return d.versions[len(d.versions)-1] }

// databases is the cluster's state for injecting faults into databases.
type databases struct {
	random *rand.Rand // separate, so that a seed has the same other faults with and without databases
	copies []content  // what any server of any history has had at a crash
}

// openDatabase returns the state machine for a server's database. Sometimes it first loses that database, or replaces
// it by an older copy, or by that of another server or cluster.
func (c *cluster) openDatabase(s *host, inc *incarnation) node.StateMachine {
	all := &c.databases
	swapped := false
	switch kind := all.random.IntN(12); {
	case s.database == nil:
		s.database = &database{versions: []content{{}}}
	case kind == 0:
		c.note("%d loses its database", s.id)
		s.database = &database{versions: []content{{}}}
	case kind <= 2 && len(all.copies) > 0:
		c.note("%d gets a copy of some database", s.id)
		s.database = &database{versions: []content{all.copies[all.random.IntN(len(all.copies))]}}
		swapped = true
	}
	s.database.mayBeAhead = swapped || s.damaged
	inc.machine.applied = s.database.latest().applied
	m := &diskMachine{machine: inc.machine, database: s.database, off: inc.disk.off, latency: inc.disk.latency,
		random: rand.New(rand.NewPCG(all.random.Uint64(), 0))}
	if c.streams {
		return diskStreamer{m}
	}
	return m
}

// closeDatabase is called when a server has crashed. A power cut loses any number of the unflushed transactions.
func (c *cluster) closeDatabase(s *host, powerCut bool) {
	d := s.database
	if s.says("commands that the log lacks") && !d.mayBeAhead {
		c.fail("crash taken for a loss: the database of %d is ahead of its intact log", s.id)
	}
	if powerCut {
		d.versions = []content{d.versions[c.databases.random.IntN(len(d.versions))]}
	}
	c.databases.copies = append(c.databases.copies, d.latest())
}

func isForeignDatabase(err error) bool {
	return strings.Contains(err.Error(), "the database belongs to another cluster")
}

// replaceForeignDatabase follows the advice of a server that has refused its database.
func (c *cluster) replaceForeignDatabase(s *host, refused *incarnation) {
	c.note("the operator moves the database of %d away", s.id)
	s.database, s.majority = nil, refused.majority
	c.start(s)
}

// diskMachine is a machine that is a node.DiskMachine. It promises no more than that interface requires: it rarely
// flushes, and its restore takes two transactions.
type diskMachine struct {
	*machine
	database *database
	latency  time.Duration
	random   *rand.Rand
	off      <-chan struct{}
}

func (m *diskMachine) commit(next content) error {
	select {
	case <-m.off:
		return errPowerOff
	case <-time.After(m.latency):
	}
	d := m.database
	d.versions = append(d.versions, next)
	if m.random.IntN(8) == 0 {
		d.versions = []content{next}
	}
	return nil
}

func (m *diskMachine) Checkpoint() ([]byte, error) { return m.database.latest().checkpoint, nil }

func (m *diskMachine) ApplyBatch(commands []node.Command, checkpoint []byte) (results [][]byte, err error) {
	h := slices.Clip(m.database.latest().applied)
	var states []history
	for _, command := range commands {
		m.enter("Apply")
		time.Sleep(time.Duration(m.applyTime.Load()))
		h = append(h, binary.BigEndian.Uint32(command.Data))
		states = append(states, h)
		results = append(results, binary.BigEndian.AppendUint32(nil, uint32(len(h))))
	}
	if err := m.commit(content{h, slices.Clone(checkpoint)}); err != nil {
		return nil, err
	}
	for _, state := range states {
		m.set(state)
	}
	m.set(h) // checks the database that a server has resumed, even without a command
	return results, nil
}

func (m *diskMachine) Reset() error { return m.Restore(nil) }

// Restore keeps the old checkpoint, which no longer describes the state.
func (m *diskMachine) Restore(data []byte) error {
	checkpoint := m.database.latest().checkpoint
	if err := m.commit(content{history{garbage}, checkpoint}); err != nil {
		return err
	}
	if err := m.commit(content{decodeHistory(data), checkpoint}); err != nil {
		return err
	}
	return m.machine.Restore(data)
}

// diskStreamer is a diskMachine that is a node.Streamer.
type diskStreamer struct{ *diskMachine }

func (s diskStreamer) SnapshotStream() func(io.Writer) error {
	return streamer{s.machine}.SnapshotStream()
}

func (s diskStreamer) RestoreStream(r io.Reader) error {
	data, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	return s.Restore(data)
}
