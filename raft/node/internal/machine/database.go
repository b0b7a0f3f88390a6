package machine

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"math/rand/v2"
	"reflect"
	"strings"
	"sync/atomic"

	"tabraft/raft"
)

// database.go: decides whether the database of a DiskMachine can be trusted. The log and the snapshot remain the
// source of truth, so a database is either resumed at its checkpoint, or rebuilt from them. Four rules ensure that a
// resumed database has exactly the entries of this server's log, up to the checkpoint:
//
//  1. Each transaction stores a checkpoint, with the last applied entry and the table of sessions. So the state and the
//     protection against duplicates are equally old, whichever transactions a crash has lost.
//  2. An entry is applied only when it is durable in this server's own log (node/worker_disk.go). So no crash leaves the
//     database ahead of the log. If it is ahead, the log has lost data, and the cluster may have given up the entries.
//  3. Each start draws a token, which the directory and all later checkpoints record. One incarnation never replaces a
//     committed entry. So with equal tokens, the database and the log are two moments of one history, even if either
//     is an old copy. The checkpoint with which a start has resumed stays valid, too, until a transaction replaces it.
//  4. While the database is being replaced, the directory has no token. So a restore need not be atomic, and the
//     checkpoint inside a snapshot is never believed.
//
// A database that is not trusted may still be the last copy of some writes. So that of another cluster is never
// changed, and any other only once the cluster has a leader. One without a checkpoint may have the data of a service
// that was not replicated before, so a databaseKeeper first saves it.

// DiskMachineOf returns a state machine as a DiskMachine, or nil if it keeps its state in memory. It fails if the
// machine has DiskMachine's ApplyBatch and yet is none, because Apply would then get what is meant for a database.
func DiskMachineOf(machine StateMachine) (DiskMachine, error) {
	type batcher interface {
		ApplyBatch([]Command, []byte) ([][]byte, error)
	}
	if m, ok := machine.(DiskMachine); ok || machine == nil {
		return m, nil
	}
	pointer := reflect.PointerTo(reflect.TypeOf(machine))
	if pointer.Implements(reflect.TypeFor[DiskMachine]()) {
		return nil, fmt.Errorf("%w: only %v has all of its methods, so pass a pointer", errNoDiskMachine, pointer)
	}
	if _, ok := machine.(batcher); !ok && !pointer.Implements(reflect.TypeFor[batcher]()) {
		return nil, nil
	}
	var missing []string
	if _, ok := machine.(interface{ Checkpoint() ([]byte, error) }); !ok {
		missing = append(missing, "`Checkpoint() ([]byte, error)`")
	}
	if _, ok := machine.(interface{ Reset() error }); !ok {
		missing = append(missing, "`Reset() error`")
	}
	return nil, fmt.Errorf("%w: add %s to %T", errNoDiskMachine, strings.Join(missing, " and "), machine)
}

// Reasons to rebuild a database.
var (
	ErrNoCheckpoint  = errors.New("it is empty, or has no checkpoint")
	ErrOtherToken    = errors.New("it was not written together with this directory, or one of them is an older copy")
	ErrInterrupted   = errors.New("an earlier rebuild or restore was interrupted")
	ErrAheadOfLog    = errors.New("it has commands that the log lacks")
	ErrBehindTheLog  = errors.New("it is older than the snapshot")
	ErrBadCheckpoint = errors.New("the database's checkpoint is damaged, or of a newer tabraft: check that the state " +
		"machine returns the bytes that it got, or move the database away to have it rebuilt")
	ErrForeignDatabase = errors.New("the database belongs to another cluster, and may be the last copy of its data: " +
		"correct the path, or move the database away and keep it, because the new one gets only this cluster's data")
	errNoDiskMachine = errors.New("the state machine has ApplyBatch, but is no server.DiskMachine")
	ErrUsedDatabase  = errors.New("the state machine must have a new database, because its state would be replaced")
)

// checkpoint is what a database stores with each transaction. Its encoding is the numbers as unsigned varints, in the
// order of the method numbers, then the table of sessions, and a CRC-32 of both.
type checkpoint struct {
	version, cluster, token uint64
	at                      Position
	// logBytes is about how many bytes of entries were applied after the snapshot up to snapshotIndex. It lets a server
	// compact its log on time, although it does not read the applied entries at a start.
	snapshotIndex, logBytes uint64
	hasSessions             uint64 // written as 1; where it is 0, the table is empty
	sessions                sessionTable
}

const checkpointVersion = 1

func (c *checkpoint) numbers() []*uint64 {
	return []*uint64{&c.version, &c.cluster, &c.token, &c.at.Index, &c.at.Term, &c.snapshotIndex, &c.logBytes,
		&c.hasSessions}
}

func (c checkpoint) encode() (b []byte) {
	c.version, c.hasSessions = checkpointVersion, 1
	for _, number := range c.numbers() {
		b = binary.AppendUvarint(b, *number)
	}
	b = append(b, c.sessions.encode()...)
	return binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b))
}

func decodeCheckpoint(b []byte) (c checkpoint, err error) {
	end := len(b) - crc32.Size
	if end < 0 || binary.BigEndian.Uint32(b[end:]) != crc32.ChecksumIEEE(b[:end]) {
		return c, ErrBadCheckpoint
	}
	r := varints{rest: b[:end]}
	for _, number := range c.numbers() {
		*number = r.next()
	}
	if r.failed || c.version != checkpointVersion {
		return c, ErrBadCheckpoint
	}
	c.sessions, err = decodeSessionTable(r.rest)
	return c, err
}

// claimName is the name of the claim in the SnapshotStore. It sorts after all snapshots, so pruning leaves it alone.
const claimName = "state-machine"

// claim is the directory's record of the checkpoints that it trusts.
type claim struct {
	// Token is that of the latest incarnation. It is 0 if the directory has no claim.
	Token uint64
	// ResumedToken and ResumedIndex identify the checkpoint with which that incarnation has resumed, if any.
	ResumedToken, ResumedIndex uint64
	// Replacing is set, without a Token, while the database is being replaced.
	Replacing bool
}

func (c claim) covers(p *checkpoint) bool {
	resumed := p.token == c.ResumedToken && p.at.Index == c.ResumedIndex
	return p.token != 0 && (p.token == c.Token || resumed)
}

// readClaim returns the stored claim. One that is missing or cut off trusts nothing.
func readClaim(store SnapshotStore) (c claim, err error) {
	f, err := store.Open(claimName)
	if errors.Is(err, fs.ErrNotExist) {
		return c, nil
	} else if err != nil {
		return c, err
	}
	defer f.Close()
	err = binary.Read(io.NewSectionReader(f, 0, int64(binary.Size(c))), binary.BigEndian, &c)
	if err == io.EOF || err == io.ErrUnexpectedEOF {
		return claim{}, nil
	}
	return c, err
}

func writeClaim(store SnapshotStore, c claim) error {
	err := store.Create(func(w io.Writer) (string, error) { return claimName, binary.Write(w, binary.BigEndian, c) })
	if err != nil {
		return fmt.Errorf("storage failed: %w", err)
	}
	return nil
}

func newToken() uint64 { return rand.Uint64() | 1 }

// Database is a DiskMachine with the state that its checkpoints need. Any goroutine may call its exported methods.
type Database struct {
	machine DiskMachine
	// store has the claim. It is nil for Replay, whose checkpoints have no token.
	store SnapshotStore
	// found is the checkpoint at the start, and distrust the reason why the server cannot resume with it, or nil.
	found    checkpoint
	distrust error
	// These values go into each checkpoint.
	cluster, snapshotIndex, logBytes atomic.Uint64

	// Only the goroutine that calls the state machine uses these fields.
	token   uint64
	trusted bool      // the database has exactly the applied entries
	batch   []Command // reused buffer
}

// databaseKeeper is a SnapshotStore that can save a copy of the database, as that of package server does.
type databaseKeeper interface {
	KeepDatabase() error
}

// OpenDatabase compares a database with the stored state of a server, and stores the new incarnation's claim. It does
// not change the database. cluster is 0 if the server has none yet.
func OpenDatabase(m DiskMachine, store SnapshotStore, cluster uint64, st *raft.Stored) (*Database, error) {
	d := &Database{machine: m, store: store, token: newToken()}
	stored, err := readClaim(store)
	if err != nil {
		return nil, err
	}
	if stored.Replacing {
		d.distrust = ErrInterrupted
		return d, d.Enter(cluster)
	}
	encoded, err := m.Checkpoint()
	// At a first start, Checkpoint may refuse a database that has data. Its owner then needs the copy for Restore.
	hasNoCheckpoint := len(encoded) == 0 && (err == nil || stored.Token == 0)
	if keeper, ok := store.(databaseKeeper); ok && hasNoCheckpoint {
		if err := keeper.KeepDatabase(); err != nil {
			return nil, err
		}
	}
	if err != nil {
		return nil, fmt.Errorf("reading the database's checkpoint: %w", err)
	}
	if len(encoded) == 0 {
		d.distrust = ErrNoCheckpoint
	} else if d.found, err = decodeCheckpoint(encoded); err != nil {
		return nil, err
	} else if !stored.covers(&d.found) {
		d.distrust = ErrOtherToken
	} else {
		d.distrust = compareWithLog(d.found.at, st)
	}
	if err := d.Enter(cluster); err != nil {
		return nil, err
	}
	next := claim{Token: d.token}
	if d.distrust == nil {
		d.trusted = true
		next.ResumedToken, next.ResumedIndex = d.found.token, d.found.at.Index
		d.resumeCounting(st.Snapshot)
	}
	return d, writeClaim(store, next)
}

// resumeCounting takes over the checkpoint's length of the log, if that refers to the stored snapshot.
func (d *Database) resumeCounting(stored *raft.Snapshot) {
	index := uint64(0)
	if stored != nil {
		index = stored.Index
	}
	if d.found.snapshotIndex == index {
		d.NoteLog(index, d.found.logBytes)
	}
}

// ResumesAt returns the last entry that the database had at the start, or the reason why it will be rebuilt.
func (d *Database) ResumesAt() (index uint64, distrust error) {
	if d.distrust != nil {
		return 0, d.distrust
	}
	return d.found.at.Index, nil
}

// NoteLog sets what the next checkpoints say about the length of the log.
func (d *Database) NoteLog(snapshotIndex, logBytes uint64) {
	d.logBytes.Store(logBytes)
	d.snapshotIndex.Store(snapshotIndex)
}

// LogBytes returns about how many bytes of entries were applied after the latest snapshot.
func (d *Database) LogBytes() int { return int(d.logBytes.Load()) }

// Enter records the server's cluster, unless the database belongs to another one.
func (d *Database) Enter(cluster uint64) error {
	if cluster != 0 && d.found.cluster != 0 && d.found.cluster != cluster {
		return ErrForeignDatabase
	}
	d.cluster.Store(cluster)
	return nil
}

// compareWithLog returns the reason why the stored log does not continue from an applied entry, or nil.
func compareWithLog(at Position, st *raft.Stored) error {
	var base Position // the entry before st.Entries
	if s := st.Snapshot; s != nil {
		base = Position{s.Index, s.Term}
	}
	if at.Index < base.Index {
		return ErrBehindTheLog
	}
	if s := st.Evicted; s != nil {
		base = Position{s.Index, s.Term}
	}
	switch {
	case at.Index < base.Index: // evicted entries are committed, so rule 3 vouches for them
		return nil
	case at.Index > base.Index+uint64(len(st.Entries)):
		return ErrAheadOfLog
	case at.Index > base.Index:
		base = Position{at.Index, st.Entries[at.Index-base.Index-1].Term}
	}
	if at != base {
		return ErrAheadOfLog // the log is a copy from before a later leader overwrote the entry
	}
	return nil
}

// mayBeLastCopy reports whether the database is not trusted, and may have writes that the log lacks.
func (d *Database) mayBeLastCopy() bool {
	return d.distrust == ErrOtherToken || d.distrust == ErrAheadOfLog
}

// commit applies commands, and stores the checkpoint for the state of a.
func (d *Database) commit(a *applier, commands []Command) ([][]byte, error) {
	c := checkpoint{cluster: d.cluster.Load(), token: d.token, at: a.at, sessions: a.sessions,
		snapshotIndex: d.snapshotIndex.Load(), logBytes: d.logBytes.Load()}
	results, err := d.machine.ApplyBatch(commands, c.encode())
	if err == nil && len(results) != len(commands) {
		err = fmt.Errorf("ApplyBatch has returned %d results for %d commands", len(results), len(commands))
	}
	if err != nil {
		return nil, fmt.Errorf("the database failed to apply the entries up to %d: %w", a.at.Index, err)
	}
	return results, nil
}

// replace calls a function that replaces the whole state and sets a accordingly, and then trusts the database.
func (d *Database) replace(a *applier, replace func() error) error {
	if err := d.claim(claim{Replacing: true}); err != nil {
		return err
	}
	if err := replace(); err != nil {
		return err
	}
	if d.store != nil {
		d.token = newToken() // earlier checkpoints may be in a snapshot
	}
	if _, err := d.commit(a, nil); err != nil {
		return err
	}
	d.trusted = true
	return d.claim(claim{Token: d.token})
}

func (d *Database) claim(c claim) error {
	if d.store == nil {
		return nil
	}
	return writeClaim(d.store, c)
}

// scratchDatabase returns the database of a state machine for Replay, or nil if it has none. Replay also applies
// uncommitted entries, so it must not get the database of a server.
func scratchDatabase(machine StateMachine) (*Database, error) {
	m, err := DiskMachineOf(machine)
	if m == nil {
		return nil, err
	}
	encoded, err := m.Checkpoint()
	if err == nil && len(encoded) > 0 {
		err = ErrUsedDatabase
	}
	return &Database{machine: m}, err
}
