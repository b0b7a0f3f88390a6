// Package boltstate is the database of all contenders that keep their state on disk: a replica.State in bbolt, with
// fsync. Each contender applies a batch in one transaction, together with its own record of how far it is.
package boltstate

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"path/filepath"

	bolt "go.etcd.io/bbolt"

	"tabraft/raft/bench/load/replica"
)

// keySize is the length of the key at the beginning of a command.
const keySize = 4

var valuesBucket, raftBucket, positionKey = []byte("values"), []byte("raft"), []byte("position")

// DB is an open database.
type DB struct {
	db *bolt.DB
	// mirror gets the same commands, because its checksum shows whether the servers agree. It starts empty.
	mirror *replica.State
}

// Open opens the database beside a server's directory.
func Open(cfg replica.Config, mirror *replica.State) (*DB, error) {
	if err := os.MkdirAll(filepath.Dir(cfg.Dir), 0o700); err != nil {
		return nil, err
	}
	db, err := bolt.Open(cfg.Dir+".db", 0o600, &bolt.Options{InitialMmapSize: 1 << 30})
	if err != nil {
		return nil, err
	}
	return &DB{db, mirror}, db.Update(func(tx *bolt.Tx) error {
		_, valuesErr := tx.CreateBucketIfNotExists(valuesBucket)
		_, raftErr := tx.CreateBucketIfNotExists(raftBucket)
		return errors.Join(valuesErr, raftErr)
	})
}

// Apply applies commands, and stores a position, in one transaction.
func (d *DB) Apply(commands [][]byte, position []byte) error {
	return d.db.Update(func(tx *bolt.Tx) error {
		values := tx.Bucket(valuesBucket)
		for _, command := range commands {
			d.mirror.Apply(command)
			if err := values.Put(command[:keySize], command[keySize:]); err != nil {
				return err
			}
		}
		return tx.Bucket(raftBucket).Put(positionKey, position)
	})
}

// Position returns the position of the last call of Apply.
func (d *DB) Position() (position []byte, err error) {
	err = d.db.View(func(tx *bolt.Tx) error {
		position = bytes.Clone(tx.Bucket(raftBucket).Get(positionKey))
		return nil
	})
	return position, err
}

// Capture returns a function that writes the current state: for each key, the length and the bytes of a command.
func (d *DB) Capture() func(io.Writer) error {
	tx, err := d.db.Begin(false)
	return func(to io.Writer) error {
		if err != nil {
			return err
		}
		defer tx.Rollback()
		w := bufio.NewWriterSize(to, 64<<10)
		err := tx.Bucket(valuesBucket).ForEach(func(key, value []byte) error {
			w.Write(append(binary.AppendUvarint(w.AvailableBuffer(), uint64(len(key)+len(value))), key...))
			_, err := w.Write(value)
			return err
		})
		return errors.Join(err, w.Flush())
	}
}

// Reset deletes the state.
func (d *DB) Reset() error {
	return errors.Join(d.mirror.Restore(bytes.NewReader(nil)), d.db.Update(func(tx *bolt.Tx) error {
		if err := tx.DeleteBucket(valuesBucket); err != nil {
			return err
		}
		_, err := tx.CreateBucket(valuesBucket)
		return err
	}))
}

// Restore replaces the state by a captured one.
func (d *DB) Restore(from io.Reader) error {
	var commands [][]byte
	for r := bufio.NewReader(from); ; {
		size, err := binary.ReadUvarint(r)
		if err == io.EOF {
			return errors.Join(d.Reset(), d.Apply(commands, nil))
		} else if err != nil {
			return err
		}
		command := make([]byte, size)
		if _, err := io.ReadFull(r, command); err != nil {
			return err
		}
		commands = append(commands, command)
	}
}
