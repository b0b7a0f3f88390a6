package server

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/node/wal"
	"tabraft/raft/wire"
)

// backup.go: the state of a cluster as a file, compressed by gzip, whose checksum shows damage. The content is a save
// with a snapshot (package wire), which every version reads, or, for a state that is streamed or too large for that:
//
//	streamMagic, index 8, term 8, the state
//
// No save begins like streamMagic, so older versions refuse such a file.

const streamMagic = "tabraft stream\n"

// Backup writes a linearizable copy of the state, for Config.Restore. Any server can write it, while the cluster keeps
// committing. The state of a node.Streamer is not held in memory.
func (s *Server) Backup(w io.Writer) error {
	var write func(io.Writer) error
	if err := s.view(context.Background(), func(at node.ReadResult) { write = s.captureBackup(at) }); err != nil {
		return err
	}
	packed, _ := gzip.NewWriterLevel(w, gzip.BestSpeed) // the level is valid
	if err := write(packed); err != nil {
		return err
	}
	return packed.Close()
}

// captureBackup returns a function that writes the content of a backup of the present state.
func (s *Server) captureBackup(at node.ReadResult) func(io.Writer) error {
	head := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64([]byte(streamMagic), at.Index), at.Term)
	if streamer, ok := s.machine.(node.Streamer); ok {
		state := streamer.SnapshotStream()
		return func(w io.Writer) error {
			_, _ = w.Write(head) // gzip reports the error later; state must be called
			return state(w)
		}
	}
	data, tail := s.machine.Snapshot(), []byte(nil)
	if len(data) <= (raft.Config{}).WithDefaults().MaxSnapshotBytes {
		save := &raft.Save{
			HardState: raft.HardState{Term: at.Term, Commit: at.Index},
			Snapshot: &raft.Snapshot{Index: at.Index, Term: at.Term, Data: data, ConfigurationIndex: at.Index,
				Configuration: raft.Configuration{Voters: []raft.ID{1}}}, // replaced at the restore
		}
		head, tail = wire.AppendSaveHead(nil, save), wire.AppendSaveTail(nil, save)
	}
	return func(w io.Writer) error {
		_, err := (&net.Buffers{head, data, tail}).WriteTo(w)
		return err
	}
}

// ServeBackup is an HTTP handler that responds with a Backup. On an error it responds with status 503, or aborts a
// response that has begun, so that no client mistakes a partial backup for a complete one.
func (s *Server) ServeBackup(w http.ResponseWriter, _ *http.Request) {
	body := &watchedWriter{Writer: w}
	switch err := s.Backup(body); {
	case err == nil:
	case body.used:
		panic(http.ErrAbortHandler)
	default:
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	}
}

// watchedWriter records whether anything has been written to it.
type watchedWriter struct {
	io.Writer
	used bool
}

func (w *watchedWriter) Write(b []byte) (int, error) {
	w.used = true
	return w.Writer.Write(b)
}

// restoreBackup copies the state of a backup into a server's directory, and returns the first save of a cluster that
// begins with it.
func restoreBackup(name, dir string, voters []raft.ID) (*raft.Save, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	damaged := func(err error) error { return fmt.Errorf("%s is not a backup, or is damaged: %w", name, err) }
	at, state, err := openBackup(f)
	if err != nil {
		return nil, damaged(err)
	}
	store, err := wal.OpenSnapshots(dir)
	if err != nil {
		return nil, err
	}
	snapshot, err := node.StoreSnapshot(store, at.Index, func(w io.Writer) error {
		_, err := io.Copy(w, state)
		if _, ofFile := errors.AsType[*fs.PathError](err); err != nil && !ofFile {
			return damaged(err)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	snapshot.Term, snapshot.ConfigurationIndex = at.Term, at.Index
	snapshot.Configuration = raft.Configuration{Voters: voters}
	return &raft.Save{HardState: raft.HardState{Term: at.Term, Commit: at.Index}, Snapshot: snapshot}, nil
}

// openBackup returns the index and term of a backup's last entry, and a reader for its state.
func openBackup(f io.Reader) (at node.ReadResult, state io.Reader, err error) {
	packed, err := gzip.NewReader(f)
	if err != nil {
		return at, nil, err
	}
	r := bufio.NewReader(packed)
	if magic, _ := r.Peek(len(streamMagic)); string(magic) == streamMagic {
		_, _ = r.Discard(len(magic)) // they are buffered
		var last [2]uint64
		err := binary.Read(r, binary.BigEndian, &last)
		return node.ReadResult{Index: last[0], Term: last[1]}, r, err
	}
	var stored raft.Stored
	save, err := io.ReadAll(io.LimitReader(r, wal.MaxSnapshot))
	if err == nil {
		err = wire.ReplaySave(&stored, save)
	}
	if err == nil && (stored.Snapshot == nil || stored.Snapshot.External) {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return at, nil, err
	}
	s := stored.Snapshot
	return node.ReadResult{Index: s.Index, Term: s.Term}, bytes.NewReader(s.Data), nil
}
