package tab

import (
	"errors"
	"slices"

	"tabraft/raft/node/wal"
	"tabraft/signaling"
	"tabraft/signaling/client"
	"tabraft/wasm/internal/browser"
	"tabraft/wasm/internal/mesh"
	"tabraft/wasm/tab/view"
)

// This file runs a server without browser storage, for tabraft/testing (www/src/client/testing.ts). Its log is in
// memory, and survives Crash.

// openInMemory starts a new server. Without a fragment it makes a room, and bootstraps its cluster.
func (p *Page) openInMemory(observer func(view.Event)) (s *Server, room client.Room, err error) {
	room = client.UniqueRoom()
	if p.Fragment != "" {
		room, err = client.ParseFragment(p.Fragment)
	}
	var log *logStore
	if err == nil {
		log, err = openLog(&memoryRecords{})
	}
	if err == nil {
		err = log.create(wal.Meta{Room: room.ID(), Link: room.Fragment(), ID: newID()})
	}
	if err == nil && p.Fragment == "" {
		err = log.bootstrap()
	}
	if err != nil {
		return nil, room, err
	}
	s, err = NewServer(Config{
		Room: room, Page: p.Base, Kind: signaling.KindTab, Store: memoryStore{log}, Clock: browser.NewClock(),
		Broadcaster: mesh.Browser{}, NoWebRTC: true, Settings: p.Settings, Logger: browser.Log{},
		Guest: p.Fragment != "", Quorum: p.Quorum,
		Observer: observer, WantsMessages: p.WantsMessages,
	})
	return s, room, err
}

// memoryStore is a Store that lasts as long as the program. It archives nothing.
type memoryStore struct{ *logStore }

func (memoryStore) Archive(view.Problem, uint64) error { return nil }
func (memoryStore) ArchiveCopy(uint64)                 {}
func (memoryStore) Archived() []view.Kept              { return nil }
func (memoryStore) Kind() string                       { return "memory" }
func (memoryStore) Outdated() bool                     { return false }

func (memoryStore) ForceNewCluster(ForceRequest, uint64) error {
	return errors.New("a room of tabraft/testing cannot force a new cluster")
}

// memoryRecords is a wal.Store in memory.
type memoryRecords struct{ records [][]byte }

func (s *memoryRecords) Load(f func(record []byte) error) error {
	for _, record := range s.records {
		if err := f(record); err != nil {
			return err
		}
	}
	return nil
}

func (s *memoryRecords) Append(record []byte) error {
	s.records = append(s.records, slices.Clone(record[wal.RecordHeader:]))
	return nil
}

func (s *memoryRecords) Replace(record []byte) error {
	s.records = nil
	return s.Append(record)
}

func (s *memoryRecords) HasSpace() error { return nil }
func (s *memoryRecords) Close() error    { return nil }
