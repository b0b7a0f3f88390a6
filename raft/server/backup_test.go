package server

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/node/wal"
	"tabraft/raft/server/internal/fixture"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// backupDir backs up the stopped server's directory, and returns the name of the backup file.
func (m *member) backupDir(machine node.StateMachine) string {
	m.t.Helper()
	var b bytes.Buffer
	_, err := BackupDir(&b, m.cfg.Dir, machine)
	must.Succeed(m.t, err)
	name := filepath.Join(m.t.TempDir(), "backup")
	must.Succeed(m.t, os.WriteFile(name, b.Bytes(), 0o600))
	return name
}

func TestBackupOfTheLastDirectoryRestoresTheCluster(t *testing.T) {
	tier.Long(t)
	all := newMembers(t, 3)
	startStores(all...)
	leader, others := leaderOf(t, all...)
	leader.proposeAll("in the snapshot ", 50, 10)
	_, err := leader.Snapshot(t.Context())
	must.Succeed(t, err)
	leader.proposeAll("in the log ", 50, 10)
	if _, err := BackupDir(io.Discard, leader.cfg.Dir, &store{}); !errors.Is(err, wal.ErrLocked) {
		t.Errorf("while the server runs: %v", err)
	}
	// The followers may have committed the last entries without the leader's own disk.
	fixture.Eventually(t, "it is stored", func() bool { st := leader.Status(); return st.DurableIndex == st.LastIndex })
	stop(leader)
	stop(others...)
	backup := leader.backupDir(&store{})

	startStores(all...) // the directory still works
	leader.wantOnce(100)
	for _, m := range all {
		m.wipe()
		m.cfg.Restore = backup
	}
	startStores(all...)
	all[0].proposeAll("after the restore ", 1, 10)
	for _, m := range all {
		m.wantOnce(101)
	}
}

// A follower that crashes may not have learned that its last entries were committed and acknowledged.
func TestBackupDirAppliesTheWholeLogButNoDuplicate(t *testing.T) {
	path := t.TempDir()
	dir, err := wal.OpenDir(path, node.NoLog{})
	must.Succeed(t, err)
	log, err := wal.Open(dir)
	must.Succeed(t, err)
	save := raft.BootstrapCluster(1, 2, 3)
	for _, command := range []string{"\x01\x00\x00\x00", "\x01\x02\x01\x01a", "\x01\x02\x02\x01b",
		"\x01\x02\x01\x01a"} {
		save.Entries = append(save.Entries, raft.Entry{ // Data is the server ID, a node.Stamp and the command
			Index: uint64(len(save.Entries) + 1), Term: 1, Kind: raft.EntrySession, Data: []byte(command),
		})
	}
	log.Save(save, func(error) {})
	must.Succeed(t, errors.Join(log.Close(), dir.Close()))

	var backup bytes.Buffer
	last, err := BackupDir(&backup, path, &textMachine{})
	must.Succeed(t, err)
	packed, err := gzip.NewReader(&backup)
	must.Succeed(t, err)
	at, state, err := openBackup(packed)
	must.Succeed(t, err)
	if got, err := io.ReadAll(state); err != nil || string(got) != "b" || at != last || at.Index != 5 || at.Term != 1 {
		t.Errorf("the backup has %q at %v, reported as %v: %v", got, at, last, err)
	}
}

func TestBackupDirRefusesADirectoryWithoutALog(t *testing.T) {
	empty, unused := t.TempDir(), t.TempDir()
	dir, err := wal.OpenDir(unused, node.NoLog{})
	must.Succeed(t, err)
	must.Succeed(t, dir.Close())
	missing := filepath.Join(empty, "missing")
	for _, path := range []string{missing, empty, unused} {
		var b bytes.Buffer
		if _, err := BackupDir(&b, path, &textMachine{}); err == nil || !strings.Contains(err.Error(), path) ||
			b.Len() > 0 {
			t.Errorf("%s: %d bytes, %v", path, b.Len(), err)
		}
	}
	if _, err := os.Stat(missing); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the missing directory: %v", err)
	}
	if files, _ := os.ReadDir(empty); len(files) > 0 {
		t.Errorf("the empty directory has %v", files)
	}
}

// Permissions do not restrict root, so the test also checks that no file has changed.
func TestBackupDirOnlyReads(t *testing.T) {
	dir := t.TempDir()
	must.Succeed(t, os.CopyFS(dir, os.DirFS("testdata/c78f291/server-1")))
	for _, name := range []string{"log-a", "log-b", "partial-snapshot-1"} {
		f, err := os.OpenFile(filepath.Join(dir, name), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
		must.Succeed(t, err)
		_, err = f.WriteString("torn")
		must.Succeed(t, errors.Join(err, f.Close(), os.Chmod(f.Name(), 0o400)))
	}
	listing := func() (text string) {
		files, err := os.ReadDir(dir)
		must.Succeed(t, err)
		for _, f := range files {
			info, err := f.Info()
			must.Succeed(t, err)
			text += fmt.Sprintln(f.Name(), info.Size(), info.ModTime())
		}
		return text
	}
	before, state := listing(), registryMachine{}
	if _, err := BackupDir(io.Discard, dir, state); err != nil || state["blue"] != "Zoë" || listing() != before {
		t.Errorf("%v, %v. The files were\n%sand are\n%s", state, err, before, listing())
	}
}

func TestBackupDirWarnsOfATruncatedLog(t *testing.T) {
	dir, out := t.TempDir(), &logBuffer{}
	must.Succeed(t, os.CopyFS(dir, os.DirFS("testdata/c78f291/server-1")))
	must.Succeed(t, os.Truncate(filepath.Join(dir, "log-a"), 3000))
	defer log.SetOutput(log.Writer())
	log.SetOutput(out)
	_, err := BackupDir(io.Discard, dir, registryMachine{})
	if err != nil || !strings.Contains(out.String(), "shorter") {
		t.Errorf("%v, %q", err, out)
	}
}
