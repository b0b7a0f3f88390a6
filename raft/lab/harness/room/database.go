package room

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"sync"

	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/tester"
)

const (
	// maxState is the maxraftstate passed to the student's service.
	maxState = 4 << 10
	// latestKept is the number of keys shown for each server.
	latestKept = 8
)

// A Database is one server of a student's key/value service, with its Raft.
type Database interface {
	// Services returns the RPC receivers: the service and its Raft.
	Services() []any
	Service() any
	// Raft returns the student's Raft below the service, or nil if it was not found.
	Raft() any
	// Contents returns the keys and values that this server has.
	Contents() map[string]string
	// Client creates a Clerk, and returns a function that runs one operation at a time.
	Client(ends []*labrpc.ClientEnd) (func(operation, key, value string) (string, error), error)
}

// A Service is the part of a Digest that describes a student's key/value service and the client in the same tab.
type Service struct {
	// Keys is the number of keys. Latest lists the most recently changed keys with their values, newest first.
	Keys   int    `json:"keys"`
	Latest []Pair `json:"latest"`
	// Variables holds the service's variables, in the format of Digest.Variables.
	Variables json.RawMessage `json:"variables,omitempty"`
	// Operations lists the client's latest operations, oldest first.
	Operations []Operation `json:"operations"`
	// Shards is nil for a service without shards.
	Shards *Shards `json:"shards,omitempty"`
}

// A Pair is a key and its value, shortened for display. A long value is cut at the start, so that appended text stays
// visible.
type Pair struct {
	Key   string `json:"key"`
	Value string `json:"value"`
}

type database struct {
	Database
	cfg    *Config
	client *client
	shards *shards // nil for a service without shards

	mu     sync.Mutex
	known  map[string]string // the contents at the previous digest
	latest []string          // the keys of known, most recently changed first
}

func (s *Server) startDatabase(ctx context.Context, form tester.Form) (program, error) {
	limit := maxState
	if !form.Snapshots {
		limit = -1
	}
	made, err := s.cfg.Database(s.peers.ends(nil), s.cfg.Me, s.persister, limit)
	if err != nil {
		return nil, err
	}
	d := &database{Database: made.(Database), cfg: &s.cfg}
	if sharded, ok := made.(Sharded); ok {
		if d.shards, err = s.startShards(ctx, sharded); err != nil {
			return nil, err
		}
		d.client = d.shards.client()
		return d, nil
	}
	ck := newClerk()
	d.client = &client{clerks: []*clerk{ck}}
	ck.execute, err = d.Client(s.peers.ends(ck))
	return d, err
}

func (d *database) services() []any { return d.Services() }
func (d *database) raft() any       { return d.Raft() }

// GetState implements program. If the service's Raft was not found, it reports a follower of term 0.
func (d *database) GetState() (term int, leader bool) {
	if rf, ok := d.Raft().(interface{ GetState() (int, bool) }); ok {
		return rf.GetState()
	}
	return 0, false
}

func (d *database) describe(digest *Digest) {
	s := &Service{Operations: d.client.recentOperations()}
	if d.cfg.Variables != nil {
		s.Variables = d.cfg.Variables(d.Service())
		s.Keys, s.Latest = d.trackChanges(d.Contents())
	}
	if d.shards != nil {
		s.Shards = d.shards.describe(d.latestMatching)
	}
	digest.Database = s
}

// trackChanges compares the service's contents with those at the previous digest, and returns the latest changes.
func (d *database) trackChanges(now map[string]string) (keys int, latest []Pair) {
	d.mu.Lock()
	defer d.mu.Unlock()
	var changed []string
	for key, value := range now {
		if old, ok := d.known[key]; !ok || old != value {
			changed = append(changed, key)
		}
	}
	slices.SortFunc(changed, func(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) })
	for _, key := range d.latest {
		if _, ok := now[key]; ok && !slices.Contains(changed, key) {
			changed = append(changed, key)
		}
	}
	d.known, d.latest = now, changed
	for _, key := range d.latest[:min(len(d.latest), latestKept)] {
		latest = append(latest, d.pair(key))
	}
	return len(now), latest
}

// latestMatching returns the most recently changed key that satisfies the predicate, with its value, or nil.
func (d *database) latestMatching(of func(key string) bool) *Pair {
	d.mu.Lock()
	defer d.mu.Unlock()
	if i := slices.IndexFunc(d.latest, of); i >= 0 {
		p := d.pair(d.latest[i])
		return &p
	}
	return nil
}

// pair returns a key and its value, shortened for display. The caller holds d.mu.
func (d *database) pair(key string) Pair { return Pair{shorten(key), shortenStart(d.known[key])} }
