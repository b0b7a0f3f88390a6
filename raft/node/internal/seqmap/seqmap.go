// Package seqmap has a map for nearly consecutive keys, such as log indexes and request numbers.
package seqmap

import (
	"iter"
	"slices"
)

// Map uses a slice, because most items are removed in the order of their keys. The zero value is empty.
type Map[T any] struct {
	first uint64    // the key of slots[head]
	slots []slot[T] // unused slots are zero, including those beyond the length
	head  int       // where the items begin; the slots before it are free
}

type slot[T any] struct {
	item T
	used bool
}

// From returns an empty Map whose First and End are key.
func From[T any](key uint64) Map[T] { return Map[T]{first: key} }

// Empty reports whether the map has no items.
func (q *Map[T]) Empty() bool { return q.head == len(q.slots) }

// First returns the lowest key, or End if the map is empty.
func (q *Map[T]) First() uint64 { return q.first }

// End returns the key that follows the last slot.
func (q *Map[T]) End() uint64 { return q.first + uint64(len(q.slots)-q.head) }

// Get returns the item with the given key, or nil. The pointer is valid until the next call of Set or Remove.
func (q *Map[T]) Get(number uint64) *T {
	if number < q.first || number >= q.End() {
		return nil
	}
	s := &q.slots[q.head+int(number-q.first)]
	if !s.used {
		return nil
	}
	return &s.item
}

// Set stores an item under the given key.
func (q *Map[T]) Set(number uint64, item T) { *q.Add(number) = item }

// Add is like Get, but first stores the zero item if the key has none. Unlike Set, it copies no item.
func (q *Map[T]) Add(number uint64) *T {
	switch {
	case q.Empty():
		q.first, q.slots, q.head = number, q.slots[:0], 0
	case number < q.first: // keys can go backward, for example after the log was truncated
		q.slots = append(make([]slot[T], q.first-number), q.slots[q.head:]...)
		q.first, q.head = number, 0
	case len(q.slots) == cap(q.slots) && q.head > len(q.slots)/2:
		rest := copy(q.slots, q.slots[q.head:])
		clear(q.slots[rest:])
		q.slots, q.head = q.slots[:rest], 0
	}
	at := q.head + int(number-q.first)
	if at >= len(q.slots) {
		q.slots = slices.Grow(q.slots, at+1-len(q.slots))[:at+1]
	}
	q.slots[at].used = true
	return &q.slots[at].item
}

// Remove removes and returns the item with the given key, if there is one.
func (q *Map[T]) Remove(number uint64) (item T, found bool) {
	there := q.Get(number)
	if there == nil {
		return item, false
	}
	item = *there
	q.Delete(number)
	return item, true
}

// Delete removes the item with the given key, which must exist. Unlike Remove, it copies no item.
func (q *Map[T]) Delete(number uint64) {
	q.slots[q.head+int(number-q.first)] = slot[T]{}
	for q.head < len(q.slots) && !q.slots[q.head].used {
		q.head++
		q.first++
	}
}

// RemoveUpTo removes and yields the items whose keys are at most last, in order.
func (q *Map[T]) RemoveUpTo(last uint64) iter.Seq[T] {
	return func(yield func(T) bool) {
		for q.first <= last && q.first < q.End() {
			if item, _ := q.Remove(q.first); !yield(item) {
				return
			}
		}
	}
}
