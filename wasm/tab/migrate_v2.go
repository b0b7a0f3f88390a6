//go:build !js

package tab

import (
	crand "crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strconv"

	"tabraft/raft"
	"tabraft/raft/node/wal"
	"tabraft/raft/wire"
	"tabraft/signaling/client"
)

// This file migrates a data directory of version 2. The server keeps its ID, vote, log and cluster. The directory had
// two files:
//
//	meta.json  meta2
//	log        header: magic "tabraft\n" 8, version 4 (2), salt 8, whole 8, crc of these 4
//	           record: length 4, check 4, crc of the payload 4, payload
//	           payload: saves, each: length 4, the bytes of wire.AppendSave
//
// The fields "check" and "whole" work as in package wal, which also describes the damage that a crash can cause.

type meta2 struct {
	Room    string  // the token in the room's link
	Name    string  // the room's name
	ID      raft.ID // the server's ID
	Cluster string  // 16 hex digits
}

// migrateDir migrates the old data, if there is any. It deletes the old files only once the new ones are durable, so
// it is safe to repeat after a crash. If the data cannot be migrated, it changes nothing and returns an error.
func migrateDir(path string, dir *wal.Dir, room client.Room) error {
	metaFile, logFile := filepath.Join(path, "meta.json"), filepath.Join(path, "log")
	text, err := os.ReadFile(metaFile)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	var old meta2
	if err == nil {
		err = json.Unmarshal(text, &old)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", metaFile, err)
	}
	log, err := wal.Open(dir)
	if err != nil {
		return err
	}
	present := log.Meta()
	log.Close()
	switch {
	case present.ID == old.ID:
	case present.Cluster != 0:
		return nil // the directory now belongs to a newer server that has joined a cluster
	case old.Room != room.Token():
		return fmt.Errorf("%s belongs to a server of the room %q, which had another link: give that link once, or "+
			"another directory with -data", path, old.Name)
	default:
		save, err := readLog2(logFile)
		if err != nil {
			return fmt.Errorf("%s: %w", logFile, err)
		}
		cluster, err := strconv.ParseUint(old.Cluster, 16, 64)
		if err != nil {
			return fmt.Errorf("%s: %w", metaFile, err)
		}
		meta := wal.Meta{Room: room.ID(), Link: room.Fragment(), ID: old.ID, Cluster: cluster}
		crand.Read(meta.Secret[:]) // never fails
		if text, err = json.Marshal(meta); err != nil {
			return err
		}
		record := appendItem(make([]byte, wal.RecordHeader), 2, text)
		if err := dir.Replace(appendItem(record, 1, wire.AppendSave(nil, save))); err != nil {
			return err
		}
	}
	if err := os.Remove(logFile); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return os.Remove(metaFile)
}

// appendItem appends an item of a record: see package wal.
func appendItem(record []byte, kind byte, item []byte) []byte {
	record = binary.BigEndian.AppendUint32(record, uint32(len(item)))
	return append(append(record, kind), item...)
}

// readLog2 returns the contents of a version 2 log as a single save.
func readLog2(name string) (*raft.Save, error) {
	const headerSize, recordHeader = 32, 12
	b, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	crc := func(b []byte) uint32 { return crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli)) }
	number := binary.BigEndian.Uint32
	isVersion2 := len(b) >= headerSize && string(b[:8]) == "tabraft\n" && number(b[8:]) == 2
	if !isVersion2 || crc(b[:28]) != number(b[28:]) {
		return nil, fmt.Errorf("%w: it is not the beginning of a log of version 2", wal.ErrCorrupt)
	}
	// begins reports whether a record begins at an offset.
	begins := func(at int) bool {
		if len(b)-at < recordHeader {
			return false
		}
		check := binary.BigEndian.AppendUint64(append([]byte(nil), b[12:20]...), uint64(at))
		return crc(append(check, b[at:at+4]...)) == number(b[at+4:])
	}
	// record returns the payload of the record at an offset, or nil if it is incomplete.
	record := func(at int) []byte {
		if !begins(at) || uint64(number(b[at:])) > uint64(len(b)-at-recordHeader) {
			return nil
		}
		payload := b[at+recordHeader:][:number(b[at:])]
		if crc(payload) != number(b[at+8:]) {
			return nil
		}
		return payload
	}
	var stored raft.Stored
	at := headerSize
	for payload := record(at); payload != nil; payload = record(at) {
		at += recordHeader + len(payload)
		for len(payload) > 0 {
			if len(payload) < 4 || uint64(number(payload)) > uint64(len(payload)-4) {
				return nil, fmt.Errorf("offset %d: %w: a save is cut off", at, wal.ErrCorrupt)
			}
			save := payload[4:][:number(payload)]
			if err := wire.ReplaySave(&stored, save); err != nil {
				return nil, fmt.Errorf("offset %d: %w: %w", at, wal.ErrCorrupt, err)
			}
			payload = payload[4+len(save):]
		}
	}
	// A crash can tear only the last record, and only beyond the offset stored in the header field "whole".
	damaged := uint64(at) < binary.BigEndian.Uint64(b[20:])
	for later := at + 1; later < len(b) && !damaged; later++ {
		damaged = begins(later)
	}
	if damaged {
		return nil, fmt.Errorf("offset %d: %w", at, wal.ErrCorrupt)
	}
	return &raft.Save{HardState: stored.HardState, Snapshot: stored.Snapshot, Entries: stored.Entries}, nil
}
