package node

// seqMap is a map for nearly consecutive keys, such as log indexes and request numbers. It uses a slice, because most
// items are removed in the order of their keys.
type seqMap[T any] struct {
	first uint64 // the key of slots[head]
	slots []slot[T]
	head  int // where the items begin; the slots before it are free
}

type slot[T any] struct {
	item T
	used bool
}

// end returns the key after that of the last slot.
func (q *seqMap[T]) end() uint64 { return q.first + uint64(len(q.slots)-q.head) }

// get returns the item with the given key, or nil. The pointer is valid until the next call of set or remove.
func (q *seqMap[T]) get(number uint64) *T {
	if number < q.first || number >= q.end() {
		return nil
	}
	s := &q.slots[q.head+int(number-q.first)]
	if !s.used {
		return nil
	}
	return &s.item
}

// set stores an item under the given key.
func (q *seqMap[T]) set(number uint64, item T) {
	switch {
	case q.head == len(q.slots):
		q.first, q.slots, q.head = number, q.slots[:0], 0
	case number < q.first: // the log was truncated
		q.slots = append(make([]slot[T], q.first-number), q.slots[q.head:]...)
		q.first, q.head = number, 0
	case len(q.slots) == cap(q.slots) && q.head > len(q.slots)/2:
		rest := copy(q.slots, q.slots[q.head:])
		clear(q.slots[rest:])
		q.slots, q.head = q.slots[:rest], 0
	}
	for q.end() <= number {
		q.slots = append(q.slots, slot[T]{})
	}
	q.slots[q.head+int(number-q.first)] = slot[T]{item, true}
}

// remove removes and returns the item with the given key, if there is one.
func (q *seqMap[T]) remove(number uint64) (item T, found bool) {
	there := q.get(number)
	if there == nil {
		return item, false
	}
	item = *there
	q.slots[q.head+int(number-q.first)] = slot[T]{}
	for q.head < len(q.slots) && !q.slots[q.head].used {
		q.head++
		q.first++
	}
	return item, true
}
