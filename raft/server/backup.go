package server

import (
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/node/wal"
	"tabraft/raft/wire"
)

// backup.go: the state of a cluster as a file. It is a save with a snapshot, as in the log of a server, and
// compressed. gzip's checksum shows damage.

// Backup writes the state with everything that was committed before, for Config.Restore. Any server can write it,
// and the cluster goes on meanwhile.
func (s *Server) Backup(w io.Writer) error {
	var save raft.Save
	err := s.view(context.Background(), func(at node.ReadResult) {
		save = raft.Save{
			HardState: raft.HardState{Term: at.Term, Commit: at.Index},
			Snapshot:  &raft.Snapshot{Index: at.Index, Term: at.Term, Data: s.machine.Snapshot()},
		}
	})
	if err != nil {
		return err
	}
	save.Snapshot.Configuration.Voters = []raft.ID{1} // the founders replace it
	save.Snapshot.ConfigurationIndex = save.Snapshot.Index
	packed := gzip.NewWriter(w)
	if _, err := packed.Write(wire.AppendSave(nil, &save)); err != nil {
		return err
	}
	return packed.Close()
}

// ServeBackup answers with a Backup. If that fails, it answers with the status 503, or aborts an answer that has
// begun, so that no client takes a part for the whole.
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

// watchedWriter notes whether it was used.
type watchedWriter struct {
	io.Writer
	used bool
}

func (w *watchedWriter) Write(b []byte) (int, error) {
	w.used = true
	return w.Writer.Write(b)
}

// restored returns the first save of a cluster that begins with a backup.
func restored(name string, voters []raft.ID) (*raft.Save, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var stored raft.Stored
	packed, err := gzip.NewReader(f)
	if err == nil {
		var b []byte
		if b, err = io.ReadAll(io.LimitReader(packed, wal.MaxSnapshot)); err == nil {
			err = wire.ReplaySave(&stored, b)
		}
	}
	if err == nil && stored.Snapshot == nil {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return nil, fmt.Errorf("%s is not a backup, or is damaged: %w", name, err)
	}
	snapshot := *stored.Snapshot
	snapshot.Configuration = raft.Configuration{Voters: voters}
	return &raft.Save{HardState: stored.HardState, Snapshot: &snapshot}, nil
}
