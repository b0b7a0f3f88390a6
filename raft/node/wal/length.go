package wal

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
)

// length.go: a Dir notices that its log was truncated. A log that ends after any record is valid, and one that ends
// within a record may have been torn by a crash, so the log alone cannot show a truncation.
//
// The file "length" says how long the log was after the last sync. It is written without a sync of its own, so it
// may be behind after a power failure, but never ahead:
//
//	generation 8, size 8, fingerprint 8 (copy.go), unused 1, crc of these 4

const (
	lengthName = "length"
	lengthSize = 29
)

// length is the content of the file "length".
type length struct {
	generation  uint64
	size        int64
	fingerprint uint64
}

// The reasons for node.Recovery.Lost.
const (
	truncated = "the log is shorter than it was"
	emptied   = "the log is empty, but the directory has a snapshot"
)

// exceeds reports whether a log that was just loaded has been longer.
func (l length) exceeds(s *Files) bool {
	return l.generation > s.header.generation || l.generation == s.header.generation && l.size > s.intact
}

func (s *Files) hasOnlySnapshot(dir string) bool {
	return s.intact == headerSize && latestSnapshot(dir) != nil
}

// readLength decodes the file "length". It returns false if the file is new or damaged.
func readLength(f *os.File) (length, bool, error) {
	var b [lengthSize]byte
	if _, err := f.ReadAt(b[:], 0); errors.Is(err, io.EOF) {
		return length{}, false, nil
	} else if err != nil {
		return length{}, false, err
	}
	l := length{
		generation: binary.BigEndian.Uint64(b[:]), size: int64(binary.BigEndian.Uint64(b[8:])),
		fingerprint: binary.BigEndian.Uint64(b[16:]),
	}
	if crc32.Checksum(b[:25], castagnoli) != binary.BigEndian.Uint32(b[25:]) {
		return length{}, false, nil
	}
	return l, true, nil
}

// hasRecovery reports whether a record has a node.Recovery.
func hasRecovery(record []byte) (has bool) {
	// An error can be ignored here, because Open reports a malformed record.
	_ = eachItem(record, func(kind byte, item []byte) error {
		has = has || kind == itemMeta && bytes.Contains(item, []byte(`"`+fieldSuspect+`":`))
		return nil
	})
	return has
}

func (d *Dir) writeLength() error {
	b := binary.BigEndian.AppendUint64(make([]byte, 0, lengthSize), d.header.generation)
	b = binary.BigEndian.AppendUint64(b, uint64(d.size))
	b = append(binary.BigEndian.AppendUint64(b, d.identity.fingerprints[0]), 0)
	_, err := d.length.WriteAt(binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli)), 0)
	return err
}

// Load implements Store. If the log is shorter than it was, or the directory is a copy, Load warns, and notes that
// in the log's node.Recovery.
func (d *Dir) Load(f func(record []byte) error) error {
	was, known, err := readLength(d.length)
	if err != nil {
		return err
	}
	hadLength := false // set if the log was written by a version that maintains the file "length"
	err = d.Files.Load(func(record []byte) error {
		hadLength = hadLength || !known && hasRecovery(record)
		return f(record)
	})
	if err != nil {
		return err
	}
	switch {
	case !known && d.hasOnlySnapshot(d.identity.path):
		err = d.noteDamage(fieldLost, emptied, f)
	case !known && !hadLength:
	case was.exceeds(d.Files):
		d.logger.Warn(truncated, "file", d.log().Name(), "bytes", d.intact, "before", was.size)
		err = d.noteDamage(fieldLost, truncated, f)
	case !known || d.identity.isCopy(was.fingerprint):
		const reason = "the directory was copied or restored"
		d.logger.Warn(reason, "file", d.log().Name())
		err = d.noteDamage(fieldSuspect, reason, f)
	}
	if err == nil {
		err = d.identity.renew(d.length)
	}
	if err == nil {
		err = errors.Join(d.writeLength(), d.length.Sync())
	}
	if err != nil {
		return fmt.Errorf("noting the log's length: %w", err)
	}
	d.loaded = true
	return nil
}

// Append implements Store.
func (d *Dir) Append(record []byte) error {
	d.reserve(len(record))
	if err := d.Files.Append(record); err != nil {
		return err
	}
	d.bookmarks.appended(d.Files)
	return d.writeLength()
}

// Replace implements Store.
func (d *Dir) Replace(record []byte) error {
	if err := d.Files.Replace(record); err != nil {
		return err
	}
	d.reserved = 0
	return d.writeLength()
}
