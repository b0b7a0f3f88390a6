package clustertest

import (
	"bytes"
	"container/list"
	"context"
	"database/sql"
	"database/sql/driver"
	"encoding/gob"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// holder is a machine with any state S, whose snapshot is in JSON or gob.
type holder[S any] struct {
	state   *S
	apply   func(*S, string)
	rebuild func(*S)
	close   func(*S)
	inGob   bool
}

func (h *holder[S]) Apply(_ uint64, command []byte) []byte {
	h.apply(h.state, string(command))
	return nil
}

func (h *holder[S]) Snapshot() ([]byte, error) {
	if !h.inGob {
		return json.Marshal(h.state)
	}
	var b bytes.Buffer
	err := gob.NewEncoder(&b).Encode(h.state)
	return b.Bytes(), err
}

func (h *holder[S]) Restore(data []byte) (err error) {
	h.Close()
	h.state = new(S)
	if h.inGob {
		err = gob.NewDecoder(bytes.NewReader(data)).Decode(h.state)
	} else {
		err = json.Unmarshal(data, h.state)
	}
	if h.rebuild != nil {
		h.rebuild(h.state)
	}
	return err
}

func (h *holder[S]) Close() {
	if h.close != nil {
		h.close(h.state)
	}
}

// check returns the failure of a test of the machine, which must be the same in both encodings.
func (h holder[S]) check(t *testing.T) (failure string) {
	for _, h.inGob = range []bool{false, true} {
		text := failureOf(t, func() *holder[S] {
			m := h
			m.state = new(S)
			if m.rebuild != nil {
				m.rebuild(m.state)
			}
			return &m
		})
		if h.inGob && (text == "") != (failure == "") {
			t.Errorf("with JSON the failure is %q, and with gob %q", failure, text)
		}
		failure = text
	}
	return failure
}

func set[K comparable, V any](m *map[K]V, key K, value V) {
	if *m == nil {
		*m = map[K]V{}
	}
	(*m)[key] = value
}

func TestLostFieldIsNamed(t *testing.T) {
	type item struct {
		Name string
		size int
	}
	type state struct {
		Count   int
		Items   map[string]*item
		List    []item
		owners  map[string]int
		shared  sync.Map
		total   atomic.Int64
		current atomic.Pointer[item]
		queue   list.List
		latest  time.Time
		pending *item
	}
	for field, apply := range map[string]func(*state, string){
		".owners":       func(s *state, c string) { set(&s.owners, c, 1) },
		".Items[].size": func(s *state, c string) { set(&s.Items, c, &item{c, 1}) },
		".List[].size":  func(s *state, c string) { s.List = append(s.List, item{c, 1}) },
		".shared":       func(s *state, c string) { s.shared.Store(c, 1) },
		".total":        func(s *state, _ string) { s.total.Add(1) },
		".current":      func(s *state, c string) { s.current.Store(&item{Name: c}) },
		".queue":        func(s *state, c string) { s.queue.PushBack(c) },
		".latest":       func(s *state, c string) { s.latest = time.Unix(int64(len(c)), 0) },
		".pending": func(s *state, c string) { // only a late command sets it
			if c == "add f" {
				s.pending = &item{Name: c}
			}
		},
	} {
		failure := holder[state]{apply: func(s *state, c string) { s.Count++; apply(s, c) }}.check(t)
		if !strings.Contains(failure, ".state"+field) || !strings.Contains(failure, "`Equal(other ") {
			t.Errorf("for %s, the failure is %q", field, failure)
		}
	}
}

// connector is enough to give a sql.DB its goroutine.
type connector struct{}

func (connector) Connect(context.Context) (driver.Conn, error) { return nil, errors.ErrUnsupported }
func (connector) Driver() driver.Driver                        { return nil }

func TestCorrectMachinesPass(t *testing.T) {
	type state struct {
		Names    map[string]int
		At       time.Time
		Empty    []string
		mu       sync.RWMutex
		changed  chan struct{}
		log      *slog.Logger
		db       *sql.DB
		sorted   []string
		instance uint64
		self     *state
		notify   func()
		cond     *sync.Cond
		ctx      context.Context
	}
	sortNames := func(s *state) { s.sorted = slices.Sorted(maps.Keys(s.Names)) }
	for name, h := range map[string]holder[state]{
		"a lock":           {apply: func(s *state, _ string) { s.mu.Lock(); defer s.mu.Unlock() }},
		"a channel":        {apply: func(s *state, _ string) { s.changed = make(chan struct{}) }},
		"a function":       {apply: func(s *state, _ string) { s.notify = func() {} }},
		"a time zone":      {apply: func(s *state, _ string) { s.At = time.Unix(1e9, 0).In(time.FixedZone("x", 3600)) }},
		"an empty slice":   {apply: func(s *state, _ string) { s.Empty = []string{} }},
		"a rebuilt index":  {apply: func(s *state, _ string) { sortNames(s) }, rebuild: sortNames},
		"a cache of reads": {apply: func(s *state, _ string) { s.sorted = nil }},
		"a logger":         {rebuild: func(s *state) { s.log = slog.New(slog.NewTextHandler(t.Output(), nil)) }},
		"a cycle":          {rebuild: func(s *state) { s.self = s }},
		"a condition":      {rebuild: func(s *state) { s.cond = sync.NewCond(&s.mu) }},
		"a context":        {rebuild: func(s *state) { s.ctx = context.WithoutCancel(context.Background()) }},
		"a database":       {rebuild: func(s *state) { s.db = sql.OpenDB(connector{}) }, close: func(s *state) { s.db.Close() }},
		"an id of its own": {rebuild: func(s *state) { s.instance = rand.Uint64() }},
	} {
		more := h.apply
		h.apply = func(s *state, command string) {
			set(&s.Names, command, len(s.Names))
			if more != nil {
				more(s, command)
			}
		}
		if failure := h.check(t); failure != "" {
			t.Errorf("with %s: %s", name, failure)
		}
	}
}

// countingQueue has a private statistic.
type countingQueue struct {
	*queue
	applied int
}

func (q *countingQueue) Apply(index uint64, command []byte) []byte {
	q.applied++
	return q.queue.Apply(index, command)
}

// comparedQueue follows the advice of the failure.
type comparedQueue struct{ *countingQueue }

func (q comparedQueue) Equal(other comparedQueue) bool {
	return q.Next == other.Next && maps.Equal(q.Jobs, other.Jobs)
}

func TestPrivateStatisticPassesWithEqual(t *testing.T) {
	newQueue, newLossy := queueWith(""), queueWith("a Snapshot that forgets a field")
	if failure := failureOf(t, func() *countingQueue { return &countingQueue{queue: newQueue()} }); !strings.Contains(failure, ".applied") {
		t.Errorf("without Equal, the failure is %q", failure)
	}
	if failure := failureOf(t, func() comparedQueue { return comparedQueue{&countingQueue{queue: newQueue()}} }); failure != "" {
		t.Error(failure)
	}
	if failure := failureOf(t, func() comparedQueue { return comparedQueue{&countingQueue{queue: newLossy()}} }); !strings.Contains(failure, "not Equal") {
		t.Errorf("with a lost field, the failure is %q", failure)
	}
}
