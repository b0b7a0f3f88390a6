package main

import (
	"bytes"
	"encoding/gob"
	"errors"
	"io"
	"runtime"
	"strconv"
	"time"

	bolt "go.etcd.io/bbolt"

	"tabraft/raft/server"
)

// The bucket tickets maps each customer to a number. Its sequence is the last number that was given out.
var (
	ticketsBucket = []byte("tickets")
	raftBucket    = []byte("raft")
	checkpointKey = []byte("checkpoint")
)

// tickets is the state machine. A command is the name of a customer, who gets the next number.
type tickets struct{ db *bolt.DB }

var (
	_ server.DiskMachine = tickets{}
	_ server.Streamer    = tickets{}
)

func openTickets(path string) (tickets, error) {
	// bbolt cannot enlarge its memory map while a snapshot is being read, so the map starts large. On Windows, that
	// would make the file just as large.
	options := &bolt.Options{Timeout: time.Second}
	if runtime.GOOS != "windows" {
		options.InitialMmapSize = 1 << 30
	}
	db, err := bolt.Open(path, 0o600, options)
	if err != nil {
		return tickets{}, err
	}
	return tickets{db}, db.Update(func(tx *bolt.Tx) error {
		_, ticketsErr := tx.CreateBucketIfNotExists(ticketsBucket)
		_, raftErr := tx.CreateBucketIfNotExists(raftBucket)
		return errors.Join(ticketsErr, raftErr)
	})
}

// Close closes the database. Call it after the server has stopped.
func (t tickets) Close() error { return t.db.Close() }

func (t tickets) ApplyBatch(commands []server.Command, checkpoint []byte) (results [][]byte, err error) {
	err = t.db.Update(func(tx *bolt.Tx) error {
		for _, command := range commands {
			result, err := sell(tx.Bucket(ticketsBucket), command.Data)
			if err != nil {
				return err
			}
			results = append(results, result)
		}
		return tx.Bucket(raftBucket).Put(checkpointKey, checkpoint)
	})
	return results, err
}

func (t tickets) Checkpoint() (checkpoint []byte, err error) {
	err = t.db.View(func(tx *bolt.Tx) error {
		checkpoint = bytes.Clone(tx.Bucket(raftBucket).Get(checkpointKey))
		if first, _ := tx.Bucket(ticketsBucket).Cursor().First(); first != nil && checkpoint == nil {
			return errors.New("it has tickets from before the cluster: move it away, and restore its backup")
		}
		return nil
	})
	return checkpoint, err
}

func (t tickets) Reset() error {
	return t.db.Update(func(tx *bolt.Tx) error {
		if err := tx.DeleteBucket(ticketsBucket); err != nil {
			return err
		}
		_, err := tx.CreateBucket(ticketsBucket)
		return err
	})
}

// sell gives a customer the next number, which replaces an earlier one. A bad command gets a result, not an error,
// because an error would stop every server.
func sell(b *bolt.Bucket, customer []byte) ([]byte, error) {
	if len(customer) == 0 || len(customer) > bolt.MaxKeySize {
		return []byte("no ticket: the name is empty or too long"), nil
	}
	number, err := b.NextSequence()
	if err != nil {
		return nil, err
	}
	ticket := strconv.AppendUint(nil, number, 10)
	return ticket, b.Put(customer, ticket)
}

// ticketOf returns a customer's number, or "".
func (t tickets) ticketOf(customer string) (ticket string, err error) {
	err = t.db.View(func(tx *bolt.Tx) error {
		ticket = string(tx.Bucket(ticketsBucket).Get([]byte(customer)))
		return nil
	})
	return ticket, err
}

// A snapshot is the last number, followed by a pair for each customer.
type pair struct{ Customer, Ticket []byte }

// SnapshotStream captures the state in a read-only transaction, which does not see later batches.
func (t tickets) SnapshotStream() func(io.Writer) error {
	tx, err := t.db.Begin(false)
	return func(w io.Writer) error {
		if err != nil {
			return err
		}
		defer tx.Rollback()
		b, out := tx.Bucket(ticketsBucket), gob.NewEncoder(w)
		if err := out.Encode(b.Sequence()); err != nil {
			return err
		}
		return b.ForEach(func(customer, ticket []byte) error { return out.Encode(pair{customer, ticket}) })
	}
}

// restoreBatch is how many pairs one transaction of a restore writes, so that a large state is never in memory.
const restoreBatch = 10_000

// RestoreStream need not be atomic, because the server repeats a restore that a crash has interrupted.
func (t tickets) RestoreStream(r io.Reader) error {
	in, last := gob.NewDecoder(r), uint64(0)
	err := errors.Join(in.Decode(&last), t.Reset())
	for done := false; err == nil && !done; {
		err = t.db.Update(func(tx *bolt.Tx) error {
			b := tx.Bucket(ticketsBucket)
			for range restoreBatch {
				var p pair
				if err := in.Decode(&p); err == io.EOF {
					done = true
					break
				} else if err != nil {
					return err
				}
				if err := b.Put(p.Customer, p.Ticket); err != nil {
					return err
				}
			}
			return b.SetSequence(last)
		})
	}
	return err
}

// Apply is never called, because ApplyBatch takes its place.
func (t tickets) Apply(uint64, []byte) []byte { panic("unreachable") }

// Snapshot and Restore share the encoding of the streams, which take their place.
func (t tickets) Snapshot() ([]byte, error) {
	var b bytes.Buffer
	err := t.SnapshotStream()(&b)
	return b.Bytes(), err
}

func (t tickets) Restore(data []byte) error { return t.RestoreStream(bytes.NewReader(data)) }
