package labgob

import (
	"bytes"
	"reflect"
	"slices"
	"sync"
	"unsafe"
)

// A Raft saves its whole log whenever it appends an entry. This file caches the encodings of long slices, so that only
// the changed elements are encoded again.

const (
	// minCached and maxCached bound the lengths of slices whose encodings are cached.
	minCached, maxCached = 32, 1 << 16
	// maxCachedSlices is the maximum number of cached slices of one type, enough for the logs of all servers of a test.
	maxCachedSlices = 64
)

// A sliceCache holds the encodings of recently encoded slices of one type, in order of last use.
type sliceCache struct {
	slice    reflect.Type
	pointers bool // the elements are pointers

	mu  sync.Mutex
	all []*cachedSlice
}

// A cachedSlice is the encoding of a slice. Its values hold only immutable numbers, strings and commands, so two
// values are equal if their bytes in memory are equal.
type cachedSlice struct {
	key         string        // the bytes of one element, which a copy of the slice has too; only a hint
	copied      reflect.Value // a copy of the values, which also keeps their commands from being freed
	encoded     []byte
	section            // the section that encoded belongs to
	typesBefore int    // the number of types that the stream had described before this slice
	marks       []mark // marks[i] is the mark after element i
	// firstMutable is the index of the first element whose command can change in place, for example because it contains
	// a slice.
	firstMutable int
}

// A mark records the lengths of a cachedSlice's buffers after one element, so that the cached encoding can be truncated
// there.
type mark struct{ encoded, ends, sent, types int }

// truncate shortens the cached encoding to the given number of elements.
func (p *cachedSlice) truncate(elements int) {
	m := mark{sent: p.typesBefore}
	if elements > 0 {
		m = p.marks[elements-1]
	}
	p.marks, p.encoded, p.ends = p.marks[:elements], p.encoded[:m.encoded], p.ends[:m.ends]
	if p.stream != nil {
		p.sent, p.types, p.mutable = p.sent[:m.sent], p.types[:m.types], false
	}
	p.firstMutable = maxCached
}

// attach prepares the cached encoding for use in a section. It returns false if the encoding is not valid there,
// because the section's stream has described different types so far.
func (p *cachedSlice) attach(in *section) bool {
	if in == nil || in.stream == nil {
		fits := p.stream == nil
		p.section, p.typesBefore = section{}, 0
		return fits
	}
	if p.stream != nil && p.typesBefore == len(in.sent) && slices.Equal(p.sent[:p.typesBefore], in.sent) {
		return true
	}
	p.section, p.typesBefore = section{stream: &stream{sent: slices.Clone(in.sent)}}, len(in.sent)
	return false
}

// lock locks the cache. Virtual time counts calls of Lock to detect busy waits, so one more call would change the
// run of a seed, which links and grades rely on. A slice of pointers therefore uses TryLock, which is not counted.
func (r *sliceCache) lock() {
	if !r.pointers || !r.mu.TryLock() {
		r.mu.Lock()
	}
}

// take removes and returns the cached slice with a key. It returns a new one and false if there is none.
func (r *sliceCache) take(key []byte) (*cachedSlice, bool) {
	r.lock()
	defer r.mu.Unlock()
	i := slices.IndexFunc(r.all, func(p *cachedSlice) bool { return p.key == string(key) })
	if i < 0 {
		return &cachedSlice{key: string(key)}, false
	}
	p := r.all[i]
	r.all = slices.Delete(r.all, i, i+1)
	return p, true
}

func (r *sliceCache) put(p *cachedSlice) {
	r.lock()
	defer r.mu.Unlock()
	if len(r.all) == maxCachedSlices {
		r.all = slices.Delete(r.all, 0, 1)
	}
	r.all = append(r.all, p)
}

// write appends the encoded elements of the slice at an address, reusing the cached encoding where possible. elem
// encodes a single element.
func (r *sliceCache) write(b []byte, at unsafe.Pointer, elem *op, in *section) ([]byte, bool) {
	v := reflect.NewAt(r.slice, at).Elem()
	p, again := r.take(elementBytes(v.UnsafePointer(), minCached-1, minCached, elem.size))
	if !again { // do not cache yet, because most slices are encoded only once
		r.put(p)
		return elem.writeAll(b, v.UnsafePointer(), v.Len(), in)
	}
	if !p.copied.IsValid() {
		p.copied = reflect.MakeSlice(r.slice, 0, v.Cap())
	}
	same := 0
	if p.attach(in) {
		both := min(p.copied.Len(), v.Len(), p.firstMutable)
		if r.pointers {
			same = equalTargets(p.copied.UnsafePointer(), v.UnsafePointer(), both, elem.elem.size)
		} else {
			same = equalElements(p.copied.UnsafePointer(), v.UnsafePointer(), both, elem.size)
		}
	}
	p.truncate(same)
	for i := same; i < v.Len(); i++ {
		var ok bool
		if p.encoded, ok = elem.write(p.encoded, unsafe.Add(v.UnsafePointer(), uintptr(i)*elem.size), &p.section); !ok {
			return b, false
		}
		m := mark{encoded: len(p.encoded), ends: len(p.ends)}
		if p.stream != nil {
			m.sent, m.types = len(p.sent), len(p.types)
			if p.mutable {
				p.firstMutable = min(p.firstMutable, i)
			}
		}
		p.marks = append(p.marks, m)
	}
	p.copied = reflect.AppendSlice(p.copied.Slice(0, same), v.Slice(same, v.Len()))
	for i := same; r.pointers && i < v.Len(); i++ { // a value can change behind its pointer
		own := reflect.New(r.slice.Elem().Elem())
		own.Elem().Set(v.Index(i).Elem())
		p.copied.Index(i).Set(own)
	}
	if p.stream != nil {
		for _, end := range p.ends {
			in.ends = append(in.ends, len(b)+end)
		}
		in.sent = append(in.sent, p.sent[p.typesBefore:]...)
		in.types, in.mutable = append(in.types, p.types...), in.mutable || p.mutable
	}
	b = append(b, p.encoded...) // before put, after which another goroutine may change p
	r.put(p)
	return b, true
}

// elementBytes returns the memory of a range of an array's elements.
func elementBytes(array unsafe.Pointer, from, to int, size uintptr) []byte {
	return unsafe.Slice((*byte)(unsafe.Add(array, uintptr(from)*size)), uintptr(to-from)*size)
}

// equalTargets is like equalElements for two arrays of pointers, and compares the values that they point to.
func equalTargets(cached, current unsafe.Pointer, n int, size uintptr) int {
	old := unsafe.Slice((**byte)(cached), n)
	for i, p := range unsafe.Slice((**byte)(current), n) {
		if p == nil || unsafe.String(p, size) != unsafe.String(old[i], size) {
			return i
		}
	}
	return n
}

// equalElements returns the length of the common prefix of two arrays with n elements of the given size.
func equalElements(a, b unsafe.Pointer, n int, size uintptr) int {
	part := func(array unsafe.Pointer, from, to int) []byte { return elementBytes(array, from, to, size) }
	if n == 0 || bytes.Equal(part(a, 0, n), part(b, 0, n)) {
		return n
	}
	equal := 0
	for n > equal+1 { // the first differing element has an index in [equal, n)
		if middle := (equal + n) / 2; bytes.Equal(part(a, equal, middle), part(b, equal, middle)) {
			equal = middle
		} else {
			n = middle
		}
	}
	return equal
}
