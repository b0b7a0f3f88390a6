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

// length.go: a Dir notices that its log was truncated, or replaced by a copy. A log that ends after any record is
// valid, so the log alone cannot show either.
//
// The file "length" says how long the log was after the last sync. It is written without a sync of its own, so it
// may be behind after a power failure, but never ahead:
//
//	generation 8, size 8, fingerprint 8, writing 1, crc of these 4
//
// writing is 1 while the next record is being written. If a process is killed then, the torn record was certainly not
// acknowledged, and the server need not recover.
//
// The fingerprint is a value that copying cannot preserve: the time at which the inode of the file "origin" last
// changed, which is when the file was created, and the inode number of "length". A snapshot of a whole file system
// or disk keeps both, and is not noticed here.

const (
	lengthName = "length"
	originName = "origin"
	lengthSize = 29
)

// length is the content of the file "length".
type length struct {
	generation  uint64
	size        int64
	fingerprint uint64
	writing     bool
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
		fingerprint: binary.BigEndian.Uint64(b[16:]), writing: b[24] == 1,
	}
	if crc32.Checksum(b[:25], castagnoli) != binary.BigEndian.Uint32(b[25:]) {
		return length{}, false, nil
	}
	return l, true, nil
}

// hasRecovery reports whether a record has a node.Recovery.
func hasRecovery(record []byte) (has bool) {
	_ = eachItem(record, func(kind byte, item []byte) error { // Open reports a malformed record
		has = has || kind == itemMeta && bytes.Contains(item, []byte(`"`+fieldSuspect+`":`))
		return nil
	})
	return has
}

func (d *Dir) writeLength(writing bool) error {
	b := binary.BigEndian.AppendUint64(make([]byte, 0, lengthSize), d.header.generation)
	b = binary.BigEndian.AppendUint64(b, uint64(d.size))
	if b = append(binary.BigEndian.AppendUint64(b, d.fingerprint), 0); writing {
		b[24] = 1
	}
	_, err := d.length.WriteAt(binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli)), 0)
	return err
}

// fingerprintOf creates the file "origin" at a path if necessary, and returns the directory's fingerprint.
func fingerprintOf(path string, length *os.File) (uint64, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return 0, err
	}
	if err := errors.Join(f.Sync(), f.Close()); err != nil {
		return 0, err
	}
	origin, err := os.Stat(path)
	if err != nil {
		return 0, err
	}
	info, err := length.Stat()
	if err != nil {
		return 0, err
	}
	return fingerprint(origin, info), nil
}

// Load implements Store. If the log is shorter than it was, or the directory is a copy, Load warns, and notes that
// in the log's node.Recovery.
func (d *Dir) Load(f func(record []byte) error) error {
	was, known, err := readLength(d.length)
	if err != nil {
		return err
	}
	unacknowledged := func() bool { return known && was == length{d.header.generation, d.size, d.fingerprint, true} }
	hadLength := false // a version that maintains the file "length" wrote the log
	err = d.load(func(record []byte) error {
		hadLength = hadLength || !known && hasRecovery(record)
		return f(record)
	}, unacknowledged)
	if err != nil {
		return err
	}
	switch {
	case !known && !hadLength:
	case was.generation > d.header.generation || was.generation == d.header.generation && was.size > d.intact:
		d.logger.Warn("the log is shorter than it was", "file", d.log().Name(), "bytes", d.intact, "before", was.size)
		if d.intact > headerSize { // with no intact record, even the server's id is lost
			err = d.noteDamage(fieldLost, "the log is shorter than it was", f)
		}
	case (!known || was.fingerprint != d.fingerprint) && d.intact > headerSize:
		const reason = "the directory was copied or restored, or its files got another owner or mode"
		d.logger.Warn(reason, "file", d.log().Name())
		err = d.noteDamage(fieldSuspect, reason, f)
	}
	if err == nil {
		err = errors.Join(d.writeLength(false), d.length.Sync())
	}
	if err != nil {
		return fmt.Errorf("noting the log's length: %w", err)
	}
	return nil
}

// Append implements Store.
func (d *Dir) Append(record []byte) error {
	if err := d.writeLength(true); err != nil {
		return err
	}
	d.reserve(len(record))
	if err := d.Files.Append(record); err != nil {
		return err
	}
	return d.writeLength(false)
}

// Replace implements Store.
func (d *Dir) Replace(record []byte) error {
	if err := d.Files.Replace(record); err != nil {
		return err
	}
	d.reserved = 0
	return d.writeLength(false)
}
