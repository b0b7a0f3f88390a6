package wal

import (
	"bytes"
	"errors"
)

// reserve.go: a busy Dir preallocates its log by writing padding ahead of it. A record that overwrites padding changes
// neither the file's size nor its blocks, so its fsync needs no commit of the file system's journal and takes about
// half as long. Close truncates the padding; after a crash, Load truncates it.

const (
	// reserveAfter is the number of small records after which preallocation starts. A log with few writes is not worth
	// the space.
	reserveAfter = 256
	// reserveBytes is how much padding is written at once. Padding doubles the bytes written, so only records of at
	// most smallRecord bytes cause it.
	reserveBytes = 256 << 10
	smallRecord  = reserveBytes / 16
)

// reserve preallocates padding for the next record, which has the given size, if that is worthwhile. The record's fsync
// also makes the padding durable.
func (d *Dir) reserve(size int) {
	end := d.size + int64(size)
	if size > smallRecord && end >= d.reserved || end+int64(len(padding)) <= d.reserved {
		return
	}
	if d.smallRecords++; d.smallRecords < reserveAfter {
		return
	}
	// The padding begins where the record will begin, so that a crash in between leaves no hole.
	d.reserved = end + reserveBytes
	if err := pad(d.log(), d.size, d.reserved); err != nil {
		// The disk may still have room for the record alone. If truncating fails, too, Load removes the partial
		// padding.
		_ = d.log().Truncate(d.size)
		d.reserved, d.smallRecords = 0, 0
	}
}

// pad writes padding from one offset to another, a page at a time. Linux caches a longer write in one large folio,
// and each later write and sync of a part of it would go through all its blocks.
func pad(f File, from, to int64) error {
	const pageSize = 4 << 10
	page := bytes.Repeat([]byte(padding), pageSize/len(padding))
	for from < to {
		part := page[from%pageSize:]
		n, err := f.WriteAt(part[:min(int64(len(part)), to-from)], from)
		if err != nil {
			return err
		}
		from += int64(n)
	}
	return nil
}

// truncatePadding removes the padding after the last record, if there is any.
func (d *Dir) truncatePadding() error {
	if d.reserved <= d.size {
		return nil
	}
	d.reserved = 0
	return withName(d.log(), errors.Join(d.log().Truncate(d.size), d.log().Sync()))
}
