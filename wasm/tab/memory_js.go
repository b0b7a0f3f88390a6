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

// memory_js.go: a server without a browser, for tabraft/testing (www/src/client/testing.ts). Its log is in memory,
// and survives Crash.

// openInMemory starts a new server. Without a fragment it makes a room, and bootstraps its cluster.
func (p *Page) openInMemory(observer func(view.Event)) (s *Server, room client.Room, err error) {
	if room = client.RandomRoom(); p.Fragment != "" {
		room, err = client.ParseFragment(p.Fragment)
	}
	var log *logHome
	if err == nil {
		log, err = openLog(&volatileStore{})
	}
	if err == nil {
		err = log.make(wal.Meta{Room: room.ID(), Link: room.Fragment(), ID: newID()})
	}
	if err == nil && p.Fragment == "" {
		err = log.foundCluster()
	}
	if err != nil {
		return nil, room, err
	}
	s, err = NewServer(Config{
		Room: room, Page: p.Base, Kind: signaling.KindTab, Home: volatileHome{log}, Clock: browser.NewClock(),
		Broadcaster: mesh.Browser{}, NoWebRTC: true, Settings: p.Settings, Logger: browser.Log{},
		Observer: observer, WantsMessages: p.WantsMessages,
	})
	return s, room, err
}

// volatileHome is a Home that ends with the program. It puts nothing aside.
type volatileHome struct{ *logHome }

func (volatileHome) SetAside(view.Problem, uint64) error { return nil }
func (volatileHome) KeepCopy(uint64)                     {}
func (volatileHome) Kept() []view.Kept                   { return nil }
func (volatileHome) Kind() string                        { return "memory" }
func (volatileHome) Outdated() bool                      { return false }

func (volatileHome) FoundAnew(Foundation, uint64) error {
	return errors.New("a room of tabraft/testing cannot force a new cluster")
}

// volatileStore is a wal.Store in memory.
type volatileStore struct{ records [][]byte }

func (s *volatileStore) Load(f func(record []byte) error) error {
	for _, record := range s.records {
		if err := f(record); err != nil {
			return err
		}
	}
	return nil
}

func (s *volatileStore) Append(record []byte) error {
	s.records = append(s.records, slices.Clone(record[wal.RecordHeader:]))
	return nil
}

func (s *volatileStore) Replace(record []byte) error {
	s.records = nil
	return s.Append(record)
}

func (s *volatileStore) HasSpace() error { return nil }
func (s *volatileStore) Close() error    { return nil }
