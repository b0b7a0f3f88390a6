package wal

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"tabraft/raft/node"
)

// File is a file on a disk, or in a browser's private file system. Only one Store has it open.
type File interface {
	io.ReaderAt
	io.WriterAt
	Name() string
	Size() (int64, error)
	Truncate(size int64) error
	Sync() error
	Close() error
}

// Files is a Store in two files. One file has the log. The other is empty, or is becoming the next
// log.
type Files struct {
	files  [2]File
	logger node.Logger

	at     int    // the index of the file that has the log
	header header // the log's header
	size   int64  // where the next record goes
	intact int64  // the end of the intact records at Load
	// skipped is how many bytes of records Load leaves out: see bookmark.go.
	skipped int64
	// blocked is how long appends have taken since their last pause.
	blocked time.Duration

	// spareMu guards the spare file (the file without the log), and writes to the fields at and header: see prepare.go.
	spareMu   sync.Mutex
	spareUsed bool    // the spare file may not be empty
	staged    *header // header of the log that is being prepared in the spare file
	clearing  sync.WaitGroup
}

var _ Store = (*Files)(nil)

// NewFiles makes a Store of two files, which may both be new. Nothing else may use the files until Close. If Load
// truncates a torn record, it writes a warning to logger.
func NewFiles(a, b File, logger node.Logger) *Files {
	return &Files{files: [2]File{a, b}, logger: logger}
}

func (s *Files) log() File { return s.files[s.at] }

// withName adds the name of a file to an error.
func withName(f File, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", f.Name(), err)
}

// Load implements Store. If a crash left a torn record at the end, Load truncates it with a warning. Other damage is
// ErrCorrupt, and the log of a newer version is ErrVersion.
func (s *Files) Load(f func(record []byte) error) error {
	if err := s.chooseLogFile(); err != nil {
		return err
	}
	log := s.log()
	return withName(log, func() error {
		size, err := log.Size()
		if err != nil {
			return err
		}
		s.size, err = replay(log, &s.header, headerSize+s.skipped, size, f)
		s.intact = s.size
		if err != nil {
			return err
		}
		if s.size == size {
			return log.Sync() // the process may have been killed between the last write and its sync
		}
		if !s.endsWithPadding() {
			s.logger.Warn("cut off a write that a crash had torn", "file", log.Name(),
				"offset", s.size, "bytes", size-s.size)
		}
		if err := log.Truncate(s.size); err != nil {
			return err
		}
		return log.Sync()
	}())
}

// chooseLogFile finds the file that has the log, preferring the newer generation if both files have a log. If neither
// has a log, it starts a new log. It empties the other file: see Replace.
func (s *Files) chooseLogFile() error {
	at, longest := -1, int64(0)
	for i, f := range s.files {
		size, err := f.Size()
		if err != nil {
			return withName(f, err)
		}
		h, err := readHeader(f, size)
		switch {
		case err == nil && (at < 0 || h.generation > s.header.generation):
			at, s.header = i, *h
		case err != nil && err != errNoHeader:
			return withName(f, err)
		}
		longest = max(longest, size)
	}
	if at < 0 {
		if longest > headerSize {
			return withName(s.files[0], errNoHeader)
		}
		// Nothing was ever saved. The header may be unfinished after a crash.
		at, s.header = 0, newHeader(1, headerSize)
		if err := write(s.files[0], s.header.bytes(), 0); err != nil {
			return err
		}
	}
	s.at = at
	other := s.files[1-at]
	size, err := other.Size()
	if err != nil || size == 0 {
		return withName(other, err)
	}
	if err := s.log().Sync(); err != nil {
		return withName(s.log(), err)
	}
	return emptyFile(other)
}

func newHeader(generation uint64, whole int64) header {
	h := header{generation: generation, whole: whole}
	rand.Read(h.salt[:]) // never fails
	return h
}

// maxPart is the size of the parts in which a long record, such as a snapshot, is copied and written. There is a pause
// between two parts.
const maxPart = 4 << 20

// pause lets the server run during a long write in a browser, where both share one thread. Elsewhere it does nothing.
var pause = func() {}

// write writes b at an offset, and syncs the file.
func write(f File, b []byte, offset int64) error {
	for {
		part := b[:min(maxPart, len(b))]
		_, err := f.WriteAt(part, offset)
		if err == nil {
			err = f.Sync()
		}
		if b = b[len(part):]; err != nil || len(b) == 0 {
			return withName(f, err)
		}
		offset += int64(len(part))
		pause()
	}
}

// emptyFile truncates a file to length 0, and syncs it.
func emptyFile(f File) error {
	err := f.Truncate(0)
	if err == nil {
		err = f.Sync()
	}
	return withName(f, err)
}

// maxBlocked is how long appends may take in total before the next one pauses. In a browser each message is handled,
// and its save synced, before the next one is delivered. If messages come faster than that, they queue without limit.
// During a pause they are all delivered, and their saves share one record.
const maxBlocked = 50 * time.Millisecond

// Append implements Store.
func (s *Files) Append(record []byte) error {
	if s.blocked >= maxBlocked {
		s.blocked = 0
		pause()
	}
	began := time.Now()
	finishRecord(record, s.header.salt[:], s.size)
	if err := write(s.log(), record, s.size); err != nil {
		// The failed record may still be in the page cache, and must not be read from there after a restart.
		return errors.Join(err, withName(s.log(), s.log().Truncate(s.size)))
	}
	s.size += int64(len(record))
	s.blocked += time.Since(began)
	return nil
}

// Replace implements Store. It writes the new log's header last, because the header makes the file a log, and it
// empties the old file before it returns. So once a save is acknowledged, the old log cannot come back.
func (s *Files) Replace(record []byte) error {
	s.spareMu.Lock()
	defer s.spareMu.Unlock()
	if err := s.clearSpare(); err != nil {
		return err
	}
	old, next := s.log(), s.spare()
	h := newHeader(s.header.generation+1, headerSize+int64(len(record)))
	finishRecord(record, h.salt[:], headerSize)
	err := write(next, record, headerSize)
	if err == nil {
		err = write(next, h.bytes(), 0)
	}
	if err != nil {
		emptyFile(next) // free the space, because the disk may be full
		return err
	}
	s.at, s.header, s.size = 1-s.at, h, h.whole
	return emptyFile(old)
}

// HasSpace implements Store. It writes padding after the log and truncates it again. After a crash in between, Load
// truncates the padding like a torn record.
func (s *Files) HasSpace() error {
	err := write(s.log(), []byte(strings.Repeat(padding, SpaceNeeded/len(padding))), s.size)
	return errors.Join(err, withName(s.log(), s.log().Truncate(s.size)))
}

const padding = "padding\n"

// endsWithPadding reports whether preallocation padding (reserve.go) follows the records. The last record may have
// overwritten a part of the padding's repeated word.
func (s *Files) endsWithPadding() bool {
	var b [len(padding)]byte
	n, _ := s.log().ReadAt(b[:], s.size)
	return n == len(b) && strings.Contains(padding+padding, string(b[:]))
}

// Close closes both files.
func (s *Files) Close() error {
	s.clearing.Wait()
	return errors.Join(s.files[0].Close(), s.files[1].Close())
}
