package tab

import (
	"crypto/hmac"
	crand "crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/node/wal"
	"tabraft/signaling/client"
	"tabraft/wasm/tab/view"
)

// Home is the storage of one server: its id, its cluster, and its log. Only one tab or process at a
// time has the Home of a server. The methods may wait for storage.
type Home interface {
	// ID returns the server's id.
	ID() raft.ID
	// Cluster returns the id of the server's cluster, 0 before a cluster has let the server in.
	Cluster() uint64
	// Begin opens the storage for one run. If the storage fails while there is no save, failed is
	// called, at most once. It must not wait.
	Begin(failed func(error)) (node.Storage, error)
	// SetCluster stores the id of the cluster that has let the server in.
	SetCluster(cluster uint64) error
	// SetRoom stores a new key of the room.
	SetRoom(room client.Room) error
	// SetAside puts the server aside: its storage is kept, and no tab opens it by itself. problem
	// is the State.Problem that is the reason, lastIndex the last index of the log.
	SetAside(problem view.Problem, lastIndex uint64) error
	// FoundAnew makes a new server, as writeFounder does, which takes the place of this one, and puts
	// this one aside. Either both happen, or neither does.
	FoundAnew(f Foundation, lastIndex uint64) error
	// KeepCopy is called before a snapshot may replace the log. It has a copy of the log put aside,
	// at most once for each Home.
	KeepCopy(lastIndex uint64)
	// Kept returns the room's servers that were put aside here, the last one first.
	Kept() []view.Kept
	// Prove returns the answer to a challenge, which depends on a secret in the storage. It fails
	// if another tab has taken the storage over.
	Prove(challenge string) ([]byte, error)
	// Kind names the kind of storage, for people.
	Kind() string
	// Outdated reports whether a newer version of the program shares the storage.
	Outdated() bool
	// Close closes the storage. Another tab may open it then.
	Close()
}

// logHome is the part of a Home that is the same in tabs and processes.
type logHome struct {
	store *copyingStore
	mu    sync.Mutex
	log   *wal.Log // of the latest run; before the first run, the one that Meta was read from
	used  bool     // log was loaded
}

// openLog opens the log in a store. A new store has the zero Meta.
func openLog(store wal.Store) (*logHome, error) {
	keeper := &copyingStore{Store: store}
	log, err := wal.Open(keeper)
	if err != nil {
		return nil, err
	}
	return &logHome{store: keeper, log: log}, nil
}

// copyingStore is a wal.Store that can put a copy of a log aside before the log is replaced.
type copyingStore struct {
	wal.Store
	// aside begins a copy of a log that ends at lastIndex. done is called when the copy is
	// complete.
	aside func(lastIndex uint64) (copy wal.Store, done func() error, err error)
	// last is the last index of the log that has to be copied, 0 for no copy.
	last   atomic.Uint64
	copied bool
}

// Replace implements wal.Store. If the copy fails, nothing is replaced.
func (k *copyingStore) Replace(record []byte) error {
	if last := k.last.Load(); last > 0 && !k.copied {
		if err := k.copy(last); err != nil {
			return fmt.Errorf("keeping what a snapshot is to replace: %w", err)
		}
		k.copied = true
	}
	return k.Store.Replace(record)
}

func (k *copyingStore) copy(last uint64) error {
	to, done, err := k.aside(last)
	if err != nil {
		return err
	}
	err = to.Load(func([]byte) error { return nil })
	if err == nil {
		err = k.Load(func(record []byte) error { return to.Append(append(make([]byte, wal.RecordHeader), record...)) })
	}
	if err := errors.Join(err, to.Close()); err != nil {
		return err
	}
	return done()
}

func (h *logHome) KeepCopy(lastIndex uint64) { h.store.last.Store(lastIndex) }

// make makes this the log of a new server.
func (h *logHome) make(meta wal.Meta) error {
	crand.Read(meta.Secret[:]) // never fails
	return h.log.SetMeta(meta)
}

func (h *logHome) meta() wal.Meta {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.log.Meta()
}

// change changes the Meta and stores it.
func (h *logHome) change(change func(*wal.Meta)) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	meta := h.log.Meta()
	change(&meta)
	return h.log.SetMeta(meta)
}

func (h *logHome) ID() raft.ID { return h.meta().ID }

func (h *logHome) Cluster() uint64 { return h.meta().Cluster }

func (h *logHome) Begin(func(error)) (node.Storage, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.used {
		failed := h.log.Close() // the previous run may still be writing
		log, err := wal.Open(h.store)
		if err == nil && failed != nil {
			// On a full disk the server would begin and fail again and again.
			if err = h.store.HasSpace(); err != nil {
				log.Close()
			}
		}
		if err != nil {
			return nil, err
		}
		h.log = log
	}
	h.used = true
	return h.log, nil
}

func (h *logHome) SetCluster(cluster uint64) error {
	if is := h.Cluster(); is != 0 && is != cluster {
		return node.ErrOtherCluster
	}
	return h.change(func(m *wal.Meta) { m.Cluster = cluster })
}

func (h *logHome) SetRoom(room client.Room) error {
	return h.change(func(m *wal.Meta) { m.Link = room.Fragment() })
}

func (h *logHome) Prove(challenge string) ([]byte, error) {
	// A write fails if another tab has taken the server over.
	if err := h.change(func(*wal.Meta) {}); err != nil {
		return nil, err
	}
	secret := h.meta().Secret
	m := hmac.New(sha256.New, secret[:])
	m.Write([]byte(challenge))
	return m.Sum(nil), nil
}

// foundCluster makes the server the founder of a cluster, and its only voter. An earlier attempt may have
// ended halfway, in a crash.
func (h *logHome) foundCluster() error {
	stored, err := h.log.Load()
	if err != nil {
		return err
	}
	h.used = true
	if stored.Snapshot == nil && len(stored.Entries) == 0 {
		if err := store(h.log, raft.Bootstrap(h.ID())); err != nil {
			return err
		}
	}
	return h.SetCluster(newCluster(0, newID()))
}

func (h *logHome) Close() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.log.Close()
	h.store.Close()
}
