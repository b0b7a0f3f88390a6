//go:build !js

package servertest

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"tabraft/raft/node"
	"tabraft/raft/node/wal"
	"tabraft/raft/testkit/must"
)

// lengthFile is the only file that the log writes without an fsync.
const lengthFile = "length"

var (
	errPowerOff  = errors.New("the power is off")
	errDiskFull  = errors.New("no space left on the device")
	errBadSector = errors.New("input/output error")
)

// image is the content of a directory, by file name.
type image map[string][]byte

func readImage(dir string) image {
	files := image{}
	entries, _ := os.ReadDir(dir) // a missing directory is empty
	for _, e := range entries {
		if data, err := os.ReadFile(filepath.Join(dir, e.Name())); err == nil { // a snapshot may just have been pruned
			files[e.Name()] = data
		}
	}
	return files
}

// writeTo overwrites the files that differ from the image. Existing files keep their inodes.
func (files image) writeTo(t *testing.T, dir string) {
	must.Succeed(t, os.MkdirAll(dir, 0o700))
	present := readImage(dir)
	for name, data := range files {
		if old, exists := present[name]; !exists || !bytes.Equal(old, data) {
			must.Succeed(t, os.WriteFile(filepath.Join(dir, name), data, 0o600))
		}
	}
}

// replace is like writeTo, but also deletes files that are not in the image, like restoring a file system snapshot.
func (files image) replace(t *testing.T, dir string) {
	for name := range readImage(dir) {
		if _, kept := files[name]; !kept {
			must.Succeed(t, os.Remove(filepath.Join(dir, name)))
		}
	}
	files.writeTo(t, dir)
}

// longestLog returns the name of the longer of the two log files.
func (files image) longestLog() string {
	if len(files["log-b"]) > len(files["log-a"]) {
		return "log-b"
	}
	return "log-a"
}

// disk is the wal.Store of one incarnation. Its writes take time, and the power can fail during one of them.
type disk struct {
	*wal.Dir
	path    string
	latency time.Duration
	random  *rand.Rand // only the log's writer uses it
	// writesUntilFailure, if positive, counts down to the write that a power failure interrupts.
	writesUntilFailure atomic.Int32
	blown              atomic.Bool
	// full fails all writes, and nearlyFull only those of snapshots.
	full, nearlyFull atomic.Bool
	off              chan struct{} // closed when the server crashes
	// unreadable has the names of the snapshots with a bad sector, and failedReads counts the attempts to read them.
	unreadable  sync.Map
	failedReads atomic.Int32
	// syncedLength is the content of lengthFile at its last fsync. remains holds the files as the interrupted write
	// left them.
	syncedLength []byte
	remains      image
}

// wrap is the Disk of an environment.Environment.
func (d *disk) wrap(dir *wal.Dir, files *wal.Snapshots) (wal.Store, node.SnapshotStore) {
	d.Dir = dir
	return d, snapshots{files, d}
}

type snapshots struct {
	*wal.Snapshots
	disk *disk
}

func (s snapshots) Create(write func(io.Writer) (string, error)) error {
	if s.disk.full.Load() {
		return errDiskFull
	}
	return s.Snapshots.Create(func(w io.Writer) (string, error) {
		nearlyFull := s.disk.nearlyFull.Load()
		name, err := write(w)
		if nearlyFull && strings.HasPrefix(name, "snapshot-") {
			return "", errDiskFull
		}
		s.disk.unreadable.Delete(name) // the new file has other sectors
		return name, err
	})
}

func (s snapshots) Open(name string) (node.SnapshotFile, error) {
	file, err := s.Snapshots.Open(name)
	if _, isBad := s.disk.unreadable.Load(name); isBad && err == nil {
		return unreadableFile{file, s.disk}, nil
	}
	return file, err
}

type unreadableFile struct {
	io.Closer
	disk *disk
}

func (f unreadableFile) ReadAt([]byte, int64) (int, error) {
	f.disk.failedReads.Add(1)
	return 0, errBadSector
}

func (d *disk) Load(f func(record []byte) error) error {
	err := d.Dir.Load(f)
	d.syncedLength, _ = os.ReadFile(filepath.Join(d.path, lengthFile)) // nil if Load has failed
	return err
}

func (d *disk) Append(record []byte) error {
	return d.write(func() error { return d.Dir.Append(record) }, true)
}

// Replace is atomic here: a power cut leaves either the old log or the new one. Package wal tests the steps in between.
func (d *disk) Replace(record []byte) error {
	return d.write(func() error { return d.Dir.Replace(record) }, false)
}

func (d *disk) write(write func() error, mayTear bool) error {
	select {
	case <-d.off:
		return errPowerOff
	case <-time.After(d.latency):
	}
	if d.full.Load() {
		return errDiskFull
	}
	if d.writesUntilFailure.Add(-1) != 0 {
		return write()
	}
	before := readImage(d.path)
	if err := write(); err != nil {
		return err
	}
	d.remains = d.interrupt(before, readImage(d.path), mayTear)
	d.blown.Store(true)
	<-d.off
	return errPowerOff
}

// interrupt returns the files as a power cut leaves them, with none, part or all of the write.
func (d *disk) interrupt(before, after image, mayTear bool) image {
	remains := image{lengthFile: before[lengthFile]}
	if d.random.IntN(2) == 0 {
		remains[lengthFile] = d.syncedLength
	}
	outcome := d.random.IntN(6)
	for name, data := range after {
		switch {
		case !strings.HasPrefix(name, "log-"):
		case outcome == 0:
			remains[name] = before[name]
		case outcome == 1 || !mayTear:
			remains[name] = data
		default:
			remains[name] = d.tear(before[name], data)
		}
	}
	return remains
}

// tear simulates a torn write: only a prefix of the changed bytes reaches the disk.
func (d *disk) tear(before, after []byte) []byte {
	first, end := 0, len(after)
	for first < min(len(before), end) && before[first] == after[first] {
		first++
	}
	for end > first && end <= len(before) && before[end-1] == after[end-1] {
		end--
	}
	if first == end {
		return after
	}
	cut := first + d.random.IntN(end-first)
	torn := append(after[:cut:cut], before[min(cut, len(before)):]...)
	if len(torn) < len(after) && d.random.IntN(2) == 0 { // the file's new size is durable, but not its data
		torn = append(torn, make([]byte, len(after)-len(torn))...)
	}
	return torn
}

// touch changes only the ctime of a directory's files, as a chown to the same owner would.
func touch(t *testing.T, dir string) {
	for name := range readImage(dir) {
		must.Succeed(t, os.Chmod(filepath.Join(dir, name), 0o600))
	}
}

// memoryDir returns a temporary directory, and whether it is on a memory file system, where an fsync costs nothing.
func memoryDir(t *testing.T) (dir string, inMemory bool) {
	dir, err := os.MkdirTemp("/dev/shm", "tabraft-test-")
	if err != nil {
		return t.TempDir(), false
	}
	t.Cleanup(func() { must.Succeed(t, os.RemoveAll(dir)) })
	return dir, true
}
