package linearizability

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
	"sort"
	"strings"
)

const (
	// maxSteps is how many steps the search for an order of one key's operations may take. Histories of the
	// labs need some for each operation. A million steps need about a second.
	maxSteps = 1 << 20
	// never is the place of an answer that does not come.
	never = math.MaxInt
)

// An item is an operation on the key that is searched. call and ret are places in the sequence of all
// calls and answers.
type item struct {
	*Op
	call, ret int
	open      bool // it may take effect at any time after its call, or never
	writes    bool
	unseen    bool // no operation finds a value that this write begins or adds to
	class     int  // writes of the same class have the same effect
}

// A sight is a value that an operation found when it took effect.
type sight struct {
	version uint64
	value   string
	item    int
	// must is false if the operation may also never take effect.
	must bool
	// beginnings is how many writes can have begun this value. Without appends these are the writes of it.
	beginnings int
}

// A state is the content of the key. Contents that no operation finds are one state, apart from their
// versions.
type state struct {
	version uint64
	// The value is that of sights[first], up to length. first is the lowest such index. It is -1 if no
	// operation finds a value that begins like this one.
	first, length int
	begun         bool // the key was written, other than by appends
}

// beginnings returns how many writes have begun the present value.
func (st state) beginnings() int {
	if st.begun {
		return 1
	}
	return 0
}

// A possibility is a state in which the service can be, and the operations that have taken effect and
// are not answered yet, in the order of their numbers.
type possibility struct {
	state
	taken []int
}

func (p *possibility) has(i int) bool { _, ok := slices.BinarySearch(p.taken, i); return ok }

func (p *possibility) take(i int) {
	if at, ok := slices.BinarySearch(p.taken, i); !ok {
		p.taken = slices.Insert(slices.Clip(p.taken), at, i)
	}
}

func (p *possibility) key() string {
	b := make([]byte, 0, 16+3*len(p.taken))
	b = binary.AppendUvarint(b, p.version)
	b = binary.AppendVarint(b, int64(p.first))
	b = binary.AppendUvarint(b, uint64(p.length))
	if p.begun {
		b = append(b, 1)
	}
	for _, i := range p.taken {
		b = binary.AppendUvarint(b, uint64(i)+2)
	}
	return string(b)
}

// A search looks for an order of the operations on one key.
type search struct {
	items    []item
	sights   []sight // in the order of versions and values
	versions bool    // the service has versions: every write adds one
	appends  bool
	longest  int // the length of the longest text that is appended

	now     int   // the place of the call or answer that it has reached
	pending []int // called and not answered, in the order of their answers
	left    int   // how many steps it may still take
	found   []possibility
	met     map[string]bool
}

// An outcome is the result of a search.
type outcome uint8

const (
	explained    outcome = iota // an order explains all answers
	contradicted                // there is none
	undecided                   // the search was too long
)

// explain looks for an order of the operations that explains all answers. It takes its steps from left. If
// there is no order, place is that of an answer: up to a later one there may be an order, up to an earlier
// one there is.
func explain(items []item, left *int) (result outcome, place int) {
	s := &search{items: items, left: *left}
	defer func() { *left = s.left }()
	s.prepare()
	type event struct{ place, item int }
	var events []event
	for i, it := range s.items {
		if it.open && it.unseen {
			continue // the others have the same orders without it
		}
		events = append(events, event{it.call, i})
		if it.ret != never {
			events = append(events, event{it.ret, i})
		}
	}
	slices.SortStableFunc(events, func(a, b event) int { return cmp.Compare(a.place, b.place) })
	possible := []possibility{{state: s.find(state{}, "")}}
	for _, e := range events {
		s.now = e.place
		it := &s.items[e.item]
		if e.place != it.ret {
			at, _ := slices.BinarySearchFunc(s.pending, it.ret, func(i, ret int) int { return cmp.Compare(s.items[i].ret, ret) })
			s.pending = slices.Insert(s.pending, at, e.item)
			if !it.writes {
				for i := range possible {
					s.look(&possible[i])
				}
			}
			continue
		}
		s.found, s.met = nil, map[string]bool{}
		for _, p := range possible {
			s.until(p, e.item)
		}
		if s.left < 0 {
			return undecided, e.place
		}
		if len(s.found) == 0 {
			return contradicted, e.place
		}
		possible = s.found
		s.pending = slices.DeleteFunc(s.pending, func(i int) bool { return i == e.item })
	}
	return explained, never
}

// prepare collects what the operations found, and which writes can explain it.
func (s *search) prepare() {
	plain := true // all writes are of whole values, without a look at the value before
	for i := range s.items {
		it := &s.items[i]
		s.versions = s.versions || it.Version > 0 || it.GotVersion > 0 || it.Kind == PutVersion
		if it.Kind == Append {
			s.appends, s.longest = true, max(s.longest, len(it.Value))
		}
		plain = plain && (it.Kind == Get || it.Kind == Put || it.Kind == PutVersion)
	}
	s.versions = s.versions && plain
	for i := range s.items {
		it := &s.items[i]
		v := sight{item: i, must: !it.open}
		switch {
		case it.Kind == Get:
			v.value = it.Got
			if s.versions {
				v.version = it.GotVersion
			}
		case it.Kind == Swap && it.writes:
			v.value = it.Old
		case it.Kind == Swap, (it.Kind == Delete || it.Finds) && !it.open:
			v.value = it.Got
		default:
			continue
		}
		s.sights = append(s.sights, v)
	}
	slices.SortFunc(s.sights, func(a, b sight) int {
		return cmp.Or(cmp.Compare(a.version, b.version), strings.Compare(a.value, b.value), cmp.Compare(s.items[a.item].call, s.items[b.item].call))
	})
	text := s.text()
	type effect struct {
		kind            Kind
		value, old, got string
		version         uint64
	}
	classes := map[effect]int{}
	for i := range s.items {
		it := &s.items[i]
		if !it.writes {
			continue
		}
		e := effect{it.Kind, it.Value, it.Old, "", it.Version}
		if (it.Kind == Delete || it.Finds) && !it.open {
			e.got = "=" + it.Got
		}
		if _, ok := classes[e]; !ok {
			classes[e] = len(classes)
		}
		it.class = classes[e]
		switch {
		case s.versions:
		case it.Kind == Append:
			it.unseen = !strings.Contains(text, it.Value) && (!it.Finds || it.open)
		default:
			begins := s.find(state{}, it.Value)
			it.unseen = begins.first < 0 && (it.Kind == Put || it.open && it.Kind == Delete)
			if begins.first >= 0 {
				for j := begins.first; j < s.end(begins); j++ {
					s.sights[j].beginnings++
				}
			}
		}
	}
}

// text returns a text that contains everything that operations found. It leaves out most repetitions.
func (s *search) text() string {
	if !s.appends {
		return ""
	}
	var b strings.Builder
	for i, v := range s.sights {
		if i+1 == len(s.sights) || !strings.HasPrefix(s.sights[i+1].value, v.value) {
			b.WriteString(v.value)
			b.WriteByte(0)
		}
	}
	return b.String()
}

// find returns the state after a write of a whole value.
func (s *search) find(was state, value string) state {
	is := state{version: was.version, length: len(value), begun: was.begun}
	is.first = sort.Search(len(s.sights), func(i int) bool {
		v := &s.sights[i]
		return v.version > is.version || v.version == is.version && v.value >= value
	})
	if is.first == len(s.sights) || !s.begins(is, value, is.first) {
		is.first, is.length = -1, 0
	}
	return is
}

// begins reports whether sight i can come from a state with this value by appends alone.
func (s *search) begins(st state, value string, i int) bool {
	v := &s.sights[i]
	return v.version == st.version && (v.value == value || s.appends && strings.HasPrefix(v.value, value))
}

// value returns the value of a state that some operation finds.
func (s *search) value(st state) string { return s.sights[st.first].value[:st.length] }

// end returns the index behind the last sight that begins with the value of a state.
func (s *search) end(st state) int {
	value := s.value(st)
	return st.first + sort.Search(len(s.sights)-st.first, func(i int) bool { return !s.begins(st, value, st.first+i) })
}

// extend returns the state after an append.
func (s *search) extend(st state, text string) state {
	if st.first < 0 || text == "" {
		return st
	}
	end := s.end(st)
	rest := func(i int) string { return s.sights[i].value[st.length:] }
	first := st.first + sort.Search(end-st.first, func(i int) bool { return rest(st.first+i) >= text })
	if first == end || !strings.HasPrefix(rest(first), text) {
		st.first, st.length = -1, 0
		return st
	}
	st.first, st.length = first, st.length+len(text)
	return st
}

// fits reports whether an operation can take effect in a state: whether its answer is right there, or it
// has none.
func (s *search) fits(it *item, st state) bool {
	holds := func(value string) bool { return st.first >= 0 && st.length == len(value) && s.value(st) == value }
	switch {
	case it.Kind == Get:
		return holds(it.Got) && (!s.versions || st.version == it.GotVersion)
	case it.Kind == PutVersion && s.versions:
		switch {
		case it.writes:
			return st.version == it.Version
		case it.Err == NoKey:
			return st.version == 0 && it.Version > 0 // with version 0 a Put makes the key
		}
		return st.version != it.Version
	case it.Kind == Swap && it.writes:
		return holds(it.Old)
	case it.Kind == Swap, (it.Kind == Delete || it.Finds) && !it.open:
		return holds(it.Got)
	}
	return true
}

// look lets all operations take effect that change nothing and fit. They cannot fit better later.
func (s *search) look(p *possibility) {
	for _, i := range s.pending {
		if it := &s.items[i]; !it.writes && !p.has(i) && s.fits(it, p.state) {
			p.take(i)
		}
	}
}

// until lets writes take effect until an operation has done so that is answered now. It adds all
// possibilities to found.
func (s *search) until(p possibility, answered int) {
	if s.left--; s.left < 0 {
		return
	}
	done := p.has(answered)
	if done {
		p.taken = slices.DeleteFunc(slices.Clone(p.taken), func(i int) bool { return i == answered })
	}
	key := p.key()
	if !done {
		key += "\x00" // no operation has this number in a key
	}
	if s.met[key] {
		return
	}
	s.met[key] = true
	if done {
		s.found = append(s.found, p)
		return
	}
	var tried []int
	held, next := s.needed(p)
	for _, i := range s.pending {
		it := &s.items[i]
		if held && it.Kind == Append && !it.Finds &&
			!strings.HasPrefix(next, it.Value) && !strings.HasPrefix(it.Value, next) {
			continue
		}
		if !it.writes || it.unseen && i != answered || !s.fits(it, p.state) || p.has(i) || slices.Contains(tried, it.class) {
			continue
		}
		s.left--
		tried = append(tried, it.class) // of equal writes, the one that is answered first comes first
		if next, ok := s.write(p, i); ok {
			s.until(next, answered)
		}
	}
}

// needed reports whether an operation has yet to find a value that begins with the present one, and that
// cannot come back. Then only appends can follow that begin with next, or that next begins with. Without
// this, thousands of appends would be tried one after another.
func (s *search) needed(p possibility) (held bool, next string) {
	if !s.appends || p.first < 0 {
		return false, ""
	}
	end := s.end(p.state)
	if !s.ahead(&p, p.first, end, p.beginnings()) {
		return false, ""
	}
	longer := p.first + sort.Search(end-p.first, func(i int) bool { return len(s.sights[p.first+i].value) > p.length })
	if longer == end {
		return true, ""
	}
	// The values are sorted, so all begin with what the first and the last have in common.
	a, b := s.sights[longer].value[p.length:], s.sights[end-1].value[p.length:]
	n := 0
	for n < len(a) && n < len(b) && n < s.longest && a[n] == b[n] {
		n++
	}
	return true, a[:n]
}

// write lets a write take effect. It returns false if a later answer excludes this. It also returns false for an
// append that got no answer and that no read shows: the search does not need it.
func (s *search) write(p possibility, i int) (possibility, bool) {
	it := &s.items[i]
	next := p
	if !s.versions || !it.open || it.Kind != PutVersion { // otherwise the version keeps it from happening again
		next.take(i)
	}
	switch {
	case it.Kind == Append:
		next.state = s.extend(p.state, it.Value)
		if it.open && next.first < 0 {
			// It need not take effect, and nobody would see it. Otherwise every choice of such appends is tried.
			return next, false
		}
	default:
		if s.versions {
			next.version++
		}
		next.begun = true
		next.state = s.find(next.state, it.Value)
	}
	if s.lost(&next, p.state, it.Kind == Append) {
		return next, false
	}
	if !s.versions && it.Kind != Append && it.Kind != Swap && (it.Kind != Delete || it.open) {
		// Just before it, writes can take effect that nobody sees.
		for _, j := range s.pending {
			if s.items[j].unseen {
				next.take(j)
			}
		}
	}
	s.look(&next)
	return next, true
}

// lost reports whether an operation has yet to find a value that was there before, and that cannot come
// back.
func (s *search) lost(next *possibility, was state, appended bool) bool {
	if was.first < 0 && !s.versions {
		return false
	}
	if s.versions {
		from := sort.Search(len(s.sights), func(i int) bool { return s.sights[i].version >= was.version })
		to := from + sort.Search(len(s.sights)-from, func(i int) bool { return s.sights[from+i].version > was.version })
		return s.ahead(next, from, to, math.MaxInt)
	}
	end, beginnings := s.end(was), was.beginnings()
	if appended && next.first >= 0 {
		return s.ahead(next, s.end(next.state), end, beginnings) || s.ahead(next, was.first, next.first, beginnings)
	}
	return s.ahead(next, was.first, end, beginnings)
}

// ahead reports whether one of these sights is of an operation that has yet to take effect, and whose
// value no more than this many writes can begin.
func (s *search) ahead(p *possibility, from, to, beginnings int) bool {
	for i := to - 1; i >= from; i-- {
		v := &s.sights[i]
		if !v.must || v.beginnings > beginnings {
			continue
		}
		if it := &s.items[v.item]; it.call > s.now || it.ret >= s.now && !p.has(v.item) {
			return true
		}
	}
	return false
}
