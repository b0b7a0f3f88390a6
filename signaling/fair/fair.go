// Package fair shares a limited number of slots, such as connections, among IP addresses. There is no limit per
// address. When all slots are in use, the address with the most slots loses its least recently active ones. So a school
// behind one NAT can use every slot, while a host that floods the server cannot lock anybody out.
//
// This package is no API for other modules.
package fair

import (
	"cmp"
	"iter"
	"maps"
	"net/netip"
	"slices"
	"sync"
)

// A Holder occupies a slot.
type Holder interface {
	comparable
	// LastActive returns the time of the holder's last activity, in Unix nanoseconds.
	LastActive() int64
	// ClientIP returns the address to which the slot is charged.
	ClientIP() netip.Addr
}

// Slots is a bounded set of holders. It is safe for concurrent use.
type Slots[H Holder] struct {
	mu       sync.Mutex
	capacity int
	holders  map[H]struct{}
}

// New returns a set with the given number of slots, all free.
func New[H Holder](capacity int) *Slots[H] {
	return &Slots[H]{capacity: capacity, holders: map[H]struct{}{}}
}

// Acquire gives h a slot. If none is free, it evicts other holders and returns them for the caller to close. It
// evicts an extra 1% of the capacity, so that a flood does not cause a search for every new holder.
func (s *Slots[H]) Acquire(h H) (evicted []H) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if n := len(s.holders); n >= s.capacity {
		evicted = s.evict(n - s.capacity + 1 + s.capacity/100)
	}
	s.holders[h] = struct{}{}
	return evicted
}

func (s *Slots[H]) evict(n int) []H {
	evicted := Victims(maps.Keys(s.holders), n)
	for _, h := range evicted {
		delete(s.holders, h)
	}
	return evicted
}

// Victims chooses up to n holders to evict. It takes them from the address with the most slots, least recently active
// first.
func Victims[H Holder](holders iter.Seq[H], n int) (victims []H) {
	type candidate struct {
		holder     H
		lastActive int64
	}
	var largest []candidate
	byNetwork := map[netip.Prefix][]candidate{}
	for h := range holders {
		key := network(h.ClientIP())
		byNetwork[key] = append(byNetwork[key], candidate{h, h.LastActive()})
		if len(byNetwork[key]) > len(largest) {
			largest = byNetwork[key]
		}
	}
	slices.SortFunc(largest, func(a, b candidate) int { return cmp.Compare(a.lastActive, b.lastActive) })
	for _, c := range largest[:min(n, len(largest))] {
		victims = append(victims, c.holder)
	}
	return victims
}

// Release frees the slot of h, if h still has one.
func (s *Slots[H]) Release(h H) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.holders, h)
}

// Usage returns the number of slots in use, and the total number.
func (s *Slots[H]) Usage() (used, capacity int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.holders), s.capacity
}

// Shrink lowers the capacity, if the new capacity is positive and below the number of slots in use. It returns the
// evicted holders for the caller to close.
func (s *Slots[H]) Shrink(capacity int) (evicted []H) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if capacity <= 0 || capacity >= len(s.holders) {
		return nil
	}
	s.capacity = capacity
	return s.evict(len(s.holders) - capacity)
}

// All returns the current holders.
func (s *Slots[H]) All() []H {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Keys(s.holders))
}

// network returns the prefix that counts as one address. For IPv6 this is the /64, since a host can use any address
// in it.
func network(a netip.Addr) netip.Prefix {
	a = a.Unmap().WithZone("")
	bits := a.BitLen()
	if a.Is6() {
		bits = 64
	}
	p, _ := a.Prefix(bits) // the zero Prefix for the zero Addr
	return p
}
