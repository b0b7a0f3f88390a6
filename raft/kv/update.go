package kv

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
)

// update.go: transactions over several keys, and ephemeral keys.
//
// An owner is a name for one client, such as one page. When the cluster finds that the client is permanently gone, it
// commits one End command, which removes all keys of that owner at once. So expiry does not depend on any clock, and
// every server sees the keys disappear at the same log index. The latest write of a key decides who owns it, if anybody
// does.

// MaxOwner is the length of the longest owner, in bytes.
const MaxOwner = 32

// Batch holds the conditions and the writes of an Update. Checks and Writes are each sorted by the bytes of their keys,
// and contain no key twice.
type Batch struct {
	Checks []Check
	Writes []Write
}

// NewBatch returns a batch with these values to check and to write. A nil value checks that the key is absent, or
// deletes the key. If owned is set, the written keys are Owned.
func NewBatch(checks, writes map[string]*string, owned bool) *Batch {
	b := &Batch{}
	for key, value := range checks {
		b.Checks = append(b.Checks, Check{Key: key, Value: valueOr(value), Absent: value == nil})
	}
	for key, value := range writes {
		b.Writes = append(b.Writes, Write{Key: key, Value: valueOr(value), Delete: value == nil, Owned: owned &&
			value != nil})
	}
	return b.Sorted()
}

func valueOr(value *string) string {
	if value == nil {
		return ""
	}
	return *value
}

// Sorted returns a copy of the batch with the keys in order.
func (b *Batch) Sorted() *Batch {
	out := &Batch{slices.Clone(b.Checks), slices.Clone(b.Writes)}
	slices.SortStableFunc(out.Checks, func(a, b Check) int { return strings.Compare(a.Key, b.Key) })
	slices.SortStableFunc(out.Writes, func(a, b Write) int { return strings.Compare(a.Key, b.Key) })
	return out
}

// Check is a condition of an Update: the value that a key must have. If Absent is set, the key must not exist.
type Check struct {
	Key, Value string
	Absent     bool
}

// Write sets a key's value, or removes the key if Delete is set. An Owned key is ephemeral: it is removed when the
// command's Owner ends.
type Write struct {
	Key, Value    string
	Delete, Owned bool
}

// The kinds of a write in an encoded command.
const (
	writeDelete = iota
	writeValue
	writeOwned
)

func (w *Write) kind() byte {
	switch {
	case w.Delete:
		return writeDelete
	case w.Owned:
		return writeOwned
	}
	return writeValue
}

// Owned is an ephemeral key, which is removed when its owner ends. Since is the index of the entry that wrote it.
type Owned struct {
	Key, Owner string
	Since      uint64
}

// owner records who owns an ephemeral key, and the index of the entry that wrote the key.
type owner struct {
	name  string
	since uint64
}

// Owned returns the keys that have an owner and begin with prefix, in the order in which they were
// written. It visits only the keys with the prefix or, if that is empty, only those that have an owner.
func (m *Map) Owned(prefix string) []Owned {
	m.mu.RLock()
	defer m.mu.RUnlock()
	var out []Owned
	if prefix == "" {
		out = slices.Grow(out, len(m.owners))
		for key, o := range m.owners {
			out = append(out, Owned{key, o.name, o.since})
		}
	} else {
		for e := range m.values.from(prefix) {
			if !strings.HasPrefix(e.Key, prefix) {
				break
			}
			if o, isOwned := m.owners[e.Key]; isOwned {
				out = append(out, Owned{e.Key, o.name, o.since})
			}
		}
	}
	slices.SortFunc(out, func(a, b Owned) int {
		if a.Since != b.Since {
			return cmp.Compare(a.Since, b.Since)
		}
		return strings.Compare(a.Key, b.Key)
	})
	return out
}

// OwnedChanges returns a counter that increases whenever an ephemeral key changes, so that callers can cache the result
// of Owned.
func (m *Map) OwnedChanges() uint64 {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.ownedChanges
}

// setOwner sets the owner of a key. The zero owner means no owner.
func (m *Map) setOwner(key string, o owner) {
	if o.name != "" {
		m.owners[key] = o
	} else if _, owned := m.owners[key]; owned {
		delete(m.owners, key)
	} else {
		return
	}
	m.ownedChanges++
}

// update runs an Update. Either all its writes take effect, or none, but see atomicVersion.
func (m *Map) update(index uint64, c *Command) Result {
	for _, k := range c.Batch.Checks {
		if value, found := m.values.get(k.Key); found == k.Absent || value != k.Value {
			return Result{Code: Mismatch, Found: found, Value: value}
		}
	}
	grow := 0
	for _, w := range c.Batch.Writes {
		if old, found := m.values.get(w.Key); found {
			grow -= entryOverhead + len(w.Key) + len(old)
		}
		if !w.Delete {
			grow += entryOverhead + len(w.Key) + len(w.Value)
		}
	}
	if !m.fits(grow) {
		return refused(Full)
	}
	for _, w := range c.Batch.Writes {
		if w.Delete {
			m.remove(w.Key)
			continue
		}
		if m.version >= atomicVersion || m.fits(m.growth(w.Key, w.Value)) {
			m.set(w.Key, w.Value)
		}
		if _, found := m.values.get(w.Key); found && w.Owned {
			m.setOwner(w.Key, owner{c.Owner, index})
		}
	}
	return Result{}
}

// end removes all keys of an owner.
func (m *Map) end(name string) Result {
	for key, o := range m.owners {
		if o.name == name {
			m.remove(key)
		}
	}
	return Result{}
}

// check returns an error if the batch is malformed or exceeds a size limit.
func (b *Batch) check(owner string) error {
	if b == nil {
		return fmt.Errorf("kv: an update without a batch: %w", ErrMalformed)
	}
	last := ""
	for _, k := range b.Checks {
		if err := checkKey(k.Key, last); err != nil {
			return err
		}
		if err := checkText("expected value", k.Value, MaxValue, ErrValueTooLarge); err != nil {
			return err
		}
		if k.Absent && k.Value != "" {
			return fmt.Errorf("kv: an absent key has no value: %w", ErrMalformed)
		}
		last = k.Key
	}
	last = ""
	for _, w := range b.Writes {
		if err := checkKey(w.Key, last); err != nil {
			return err
		}
		if err := checkText("value", w.Value, MaxValue, ErrValueTooLarge); err != nil {
			return err
		}
		if w.Delete && (w.Value != "" || w.Owned) || w.Owned && owner == "" {
			return fmt.Errorf("kv: a deleted key with a value, or an owned key without an owner: %w", ErrMalformed)
		}
		last = w.Key
	}
	if n := b.size(); n > MaxUpdate-64-MaxOwner {
		return fmt.Errorf("kv: %w; it has %d, counting %d extra for each key", ErrUpdateTooLarge, n, batchOverhead)
	}
	return nil
}

func checkKey(key, last string) error {
	if key == "" {
		return fmt.Errorf("kv: %w", ErrEmptyKey)
	}
	if key <= last {
		return fmt.Errorf("kv: keys out of order: %w", ErrMalformed)
	}
	return checkText("key", key, MaxKey, ErrKeyTooLarge)
}

// batchOverhead bounds the bytes that each check or write needs for two lengths and a kind.
const batchOverhead = 6

// size returns an upper bound for the length of the encoded batch.
func (b *Batch) size() (n int) {
	for _, k := range b.Checks {
		n += batchOverhead + len(k.Key) + len(k.Value)
	}
	for _, w := range b.Writes {
		n += batchOverhead + len(w.Key) + len(w.Value)
	}
	return n
}

func (b *Batch) appendTo(dst []byte) []byte {
	dst = binary.AppendUvarint(slices.Grow(dst, b.size()), uint64(len(b.Checks)))
	for _, k := range b.Checks {
		dst = appendText(dst, k.Key)
		if k.Absent {
			dst = append(dst, 0)
		} else {
			dst = appendText(append(dst, 1), k.Value)
		}
	}
	dst = binary.AppendUvarint(dst, uint64(len(b.Writes)))
	for _, w := range b.Writes {
		dst = append(appendText(dst, w.Key), w.kind())
		if !w.Delete {
			dst = appendText(dst, w.Value)
		}
	}
	return dst
}

// minCheck and minWrite are the lengths of the shortest check and write.
const minCheck, minWrite = 3, 3

func (r *reader) batch() *Batch {
	b := &Batch{}
	for range r.count("checks", MaxUpdate, minCheck) {
		k := Check{Key: r.text("key", MaxKey, ErrKeyTooLarge), Absent: !r.bit("expected")}
		if !k.Absent {
			k.Value = r.text("expected value", MaxValue, ErrValueTooLarge)
		}
		b.Checks = append(b.Checks, k)
	}
	for range r.count("writes", MaxUpdate, minWrite) {
		w := Write{Key: r.text("key", MaxKey, ErrKeyTooLarge)}
		switch kind := r.byte("write"); kind {
		case writeDelete:
			w.Delete = true
		case writeValue, writeOwned:
			w.Owned = kind == writeOwned
			w.Value = r.text("value", MaxValue, ErrValueTooLarge)
		default:
			r.fail("write")
		}
		b.Writes = append(b.Writes, w)
	}
	return b
}
