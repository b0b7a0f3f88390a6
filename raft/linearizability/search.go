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
	// maxSteps limits the search for one key. The labs' histories need a few steps per operation, and a million steps
	// take about a second.
	maxSteps = 1 << 20
	// never is the return position of an operation that does not return.
	never = math.MaxInt
)

// An item is an operation in a search. call and ret are positions in the sequence of all calls and returns.
type item struct {
	*Op
	call, ret     int
	indeterminate bool // it may take effect at any time after its call, or never
	writes        bool
	unobserved    bool // no operation observes the effect of this write
	class         int  // writes of the same class have the same effect
}

// An observation is a value that an operation saw when it took effect.
type observation struct {
	version uint64
	value   string
	item    int
	// required is false if the operation may also never take effect.
	required bool
	// origins is the number of non-append writes whose value can become this value through appends.
	origins int
}

// A state is the content of the key. All values that no operation observes collapse into one state per version.
type state struct {
	version uint64
	// The value is observations[first].value[:length], with the lowest possible first. first is -1 if no observed value
	// has the current value as a prefix.
	first, length int
	overwritten   bool // some write other than an append has taken effect
}

// origins returns 1 if the current value stems from a non-append write, and 0 if it has grown from the initial empty
// value. Compare observation.origins.
func (st state) origins() int {
	if st.overwritten {
		return 1
	}
	return 0
}

// A config is a state that the service can be in, together with the pending operations that have already taken effect,
// in ascending order.
type config struct {
	state
	linearized []int
}

func (p *config) has(i int) bool { _, ok := slices.BinarySearch(p.linearized, i); return ok }

func (p *config) add(i int) {
	if at, ok := slices.BinarySearch(p.linearized, i); !ok {
		p.linearized = slices.Insert(slices.Clip(p.linearized), at, i)
	}
}

func (p *config) key() string {
	b := make([]byte, 0, 16+3*len(p.linearized))
	b = binary.AppendUvarint(b, p.version)
	b = binary.AppendVarint(b, int64(p.first))
	b = binary.AppendUvarint(b, uint64(p.length))
	if p.overwritten {
		b = append(b, 1)
	}
	for _, i := range p.linearized {
		b = binary.AppendUvarint(b, uint64(i)+2)
	}
	return string(b)
}

// A search looks for a linearization of the operations on one key.
type search struct {
	items        []item
	observations []observation // sorted by version and value
	versions     bool          // the service has versions: every write adds one
	appends      bool
	longest      int // the length of the longest appended value

	now     int   // the position of the current call or return
	pending []int // called but not yet returned, sorted by return position
	left    int   // the remaining budget of steps
	results []config
	visited map[string]bool
}

// An outcome is the result of a search.
type outcome uint8

const (
	linearizable outcome = iota
	violated
	undecided // the budget ran out
)

// linearize searches for a linearization, and deducts its steps from the budget *left. If it finds none, position is
// that of the return at which it failed; the history before that position is linearizable.
func linearize(items []item, left *int) (result outcome, position int) {
	s := &search{items: items, left: *left}
	defer func() { *left = s.left }()
	s.prepare()
	type event struct{ position, item int }
	var events []event
	for i, it := range s.items {
		if it.indeterminate && it.unobserved {
			continue // an unobserved write that may never take effect constrains nothing
		}
		events = append(events, event{it.call, i})
		if it.ret != never {
			events = append(events, event{it.ret, i})
		}
	}
	slices.SortStableFunc(events, func(a, b event) int { return cmp.Compare(a.position, b.position) })
	possible := []config{{state: s.stateAfterPut(state{}, "")}}
	for _, e := range events {
		s.now = e.position
		it := &s.items[e.item]
		if e.position != it.ret {
			at, _ := slices.BinarySearchFunc(s.pending, it.ret, func(i, ret int) int { return cmp.Compare(s.items[i].ret, ret) })
			s.pending = slices.Insert(s.pending, at, e.item)
			if !it.writes {
				for i := range possible {
					s.linearizeReads(&possible[i])
				}
			}
			continue
		}
		s.results, s.visited = nil, map[string]bool{}
		for _, p := range possible {
			s.linearizeUntil(p, e.item)
		}
		if s.left < 0 {
			return undecided, e.position
		}
		if len(s.results) == 0 {
			return violated, e.position
		}
		possible = s.results
		s.pending = slices.DeleteFunc(s.pending, func(i int) bool { return i == e.item })
	}
	return linearizable, never
}

// prepare collects the observations, and determines which writes can produce them.
func (s *search) prepare() {
	plain := true // every write replaces the value without reading it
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
		v := observation{item: i, required: !it.indeterminate}
		switch {
		case it.Kind == Get:
			v.value = it.Got
			if s.versions {
				v.version = it.GotVersion
			}
		case it.Kind == Swap && it.writes:
			v.value = it.Old
		case it.Kind == Swap, (it.Kind == Delete || it.Finds) && !it.indeterminate:
			v.value = it.Got
		default:
			continue
		}
		s.observations = append(s.observations, v)
	}
	slices.SortFunc(s.observations, func(a, b observation) int {
		return cmp.Or(cmp.Compare(a.version, b.version), strings.Compare(a.value, b.value),
			cmp.Compare(s.items[a.item].call, s.items[b.item].call))
	})
	text := s.observedText()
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
		if (it.Kind == Delete || it.Finds) && !it.indeterminate {
			e.got = "=" + it.Got
		}
		if _, ok := classes[e]; !ok {
			classes[e] = len(classes)
		}
		it.class = classes[e]
		switch {
		case s.versions:
		case it.Kind == Append:
			it.unobserved = !strings.Contains(text, it.Value) && (!it.Finds || it.indeterminate)
		default:
			begins := s.stateAfterPut(state{}, it.Value)
			it.unobserved = begins.first < 0 && (it.Kind == Put || it.indeterminate && it.Kind == Delete)
			if begins.first >= 0 {
				for j := begins.first; j < s.end(begins); j++ {
					s.observations[j].origins++
				}
			}
		}
	}
}

// observedText returns a string that contains every observed value. It omits values that are a prefix of another.
func (s *search) observedText() string {
	if !s.appends {
		return ""
	}
	var b strings.Builder
	for i, v := range s.observations {
		if i+1 == len(s.observations) || !strings.HasPrefix(s.observations[i+1].value, v.value) {
			b.WriteString(v.value)
			b.WriteByte(0)
		}
	}
	return b.String()
}

// stateAfterPut returns the state after a write that replaces the value.
func (s *search) stateAfterPut(was state, value string) state {
	is := state{version: was.version, length: len(value), overwritten: was.overwritten}
	is.first = sort.Search(len(s.observations), func(i int) bool {
		v := &s.observations[i]
		return v.version > is.version || v.version == is.version && v.value >= value
	})
	if is.first == len(s.observations) || !s.canGrowInto(is, value, is.first) {
		is.first, is.length = -1, 0
	}
	return is
}

// canGrowInto reports whether appends alone can turn a state with the given value into observation i.
func (s *search) canGrowInto(st state, value string, i int) bool {
	v := &s.observations[i]
	return v.version == st.version && (v.value == value || s.appends && strings.HasPrefix(v.value, value))
}

// value returns the value of an observed state.
func (s *search) value(st state) string { return s.observations[st.first].value[:st.length] }

// end returns the index after the last observation that has the state's value as a prefix.
func (s *search) end(st state) int {
	value := s.value(st)
	return st.first + sort.Search(len(s.observations)-st.first, func(i int) bool {
		return !s.canGrowInto(st, value, st.first+i)
	})
}

// stateAfterAppend returns the state after an append.
func (s *search) stateAfterAppend(st state, text string) state {
	if st.first < 0 || text == "" {
		return st
	}
	end := s.end(st)
	rest := func(i int) string { return s.observations[i].value[st.length:] }
	first := st.first + sort.Search(end-st.first, func(i int) bool { return rest(st.first+i) >= text })
	if first == end || !strings.HasPrefix(rest(first), text) {
		st.first, st.length = -1, 0
		return st
	}
	st.first, st.length = first, st.length+len(text)
	return st
}

// isLegal reports whether an operation's result, if it has one, is correct in the given state.
func (s *search) isLegal(it *item, st state) bool {
	holds := func(value string) bool { return st.first >= 0 && st.length == len(value) && s.value(st) == value }
	switch {
	case it.Kind == Get:
		return holds(it.Got) && (!s.versions || st.version == it.GotVersion)
	case it.Kind == PutVersion && s.versions:
		switch {
		case it.writes:
			return st.version == it.Version
		case it.Err == NoKey:
			return st.version == 0 && it.Version > 0 // a Put with version 0 would create the key
		}
		return st.version != it.Version
	case it.Kind == Swap && it.writes:
		return holds(it.Old)
	case it.Kind == Swap, (it.Kind == Delete || it.Finds) && !it.indeterminate:
		return holds(it.Got)
	}
	return true
}

// linearizeReads linearizes all pending read-only operations that are legal now. Delaying them could gain nothing.
func (s *search) linearizeReads(p *config) {
	for _, i := range s.pending {
		if it := &s.items[i]; !it.writes && !p.has(i) && s.isLegal(it, p.state) {
			p.add(i)
		}
	}
}

// linearizeUntil tries all orders of pending writes until the returning operation has taken effect, and adds the
// resulting configs to s.results.
func (s *search) linearizeUntil(p config, returning int) {
	if s.left--; s.left < 0 {
		return
	}
	done := p.has(returning)
	if done {
		p.linearized = slices.DeleteFunc(slices.Clone(p.linearized), func(i int) bool { return i == returning })
	}
	key := p.key()
	if !done {
		key += "\x00" // keeps this key distinct from the finished config's; no operation encodes to 0
	}
	if s.visited[key] {
		return
	}
	s.visited[key] = true
	if done {
		s.results = append(s.results, p)
		return
	}
	var tried []int
	required, next := s.requiredSuffix(p)
	for _, i := range s.pending {
		it := &s.items[i]
		if required && it.Kind == Append && !it.Finds &&
			!strings.HasPrefix(next, it.Value) && !strings.HasPrefix(it.Value, next) {
			continue
		}
		if !it.writes || it.unobserved && i != returning || !s.isLegal(it, p.state) || p.has(i) ||
			slices.Contains(tried, it.class) {
			continue
		}
		s.left--
		tried = append(tried, it.class) // of equivalent writes, try only the one that returns first
		if next, ok := s.applyWrite(p, i); ok {
			s.linearizeUntil(next, returning)
		}
	}
}

// requiredSuffix reports whether a future operation must observe a value that extends the current one, and that no
// other write can recreate. If so, only appends that agree with next can follow. Without this pruning, the search would
// try thousands of appends one by one.
func (s *search) requiredSuffix(p config) (required bool, next string) {
	if !s.appends || p.first < 0 {
		return false, ""
	}
	end := s.end(p.state)
	if !s.stillNeeded(&p, p.first, end, p.origins()) {
		return false, ""
	}
	longer := p.first + sort.Search(end-p.first, func(i int) bool {
		return len(s.observations[p.first+i].value) > p.length
	})
	if longer == end {
		return true, ""
	}
	// The values are sorted, so the common prefix of the first and the last is common to all.
	a, b := s.observations[longer].value[p.length:], s.observations[end-1].value[p.length:]
	n := 0
	for n < len(a) && n < len(b) && n < s.longest && a[n] == b[n] {
		n++
	}
	return true, a[:n]
}

// applyWrite linearizes a write. It returns false if a later result rules that out, or if the write is a pending append
// that no read observes.
func (s *search) applyWrite(p config, i int) (config, bool) {
	it := &s.items[i]
	next := p
	// With versions, a PutVersion cannot be applied twice, so an indeterminate one need not be recorded as applied.
	if !s.versions || !it.indeterminate || it.Kind != PutVersion {
		next.add(i)
	}
	switch {
	case it.Kind == Append:
		next.state = s.stateAfterAppend(p.state, it.Value)
		if it.indeterminate && next.first < 0 {
			// No operation observes this append, and it may never take effect. Skipping it avoids trying every subset
			// of such appends.
			return next, false
		}
	default:
		if s.versions {
			next.version++
		}
		next.overwritten = true
		next.state = s.stateAfterPut(next.state, it.Value)
	}
	if s.destroysObserved(&next, p.state, it.Kind == Append) {
		return next, false
	}
	if !s.versions && it.Kind != Append && it.Kind != Swap && (it.Kind != Delete || it.indeterminate) {
		// Unobserved writes can be linearized just before this one, which overwrites them.
		for _, j := range s.pending {
			if s.items[j].unobserved {
				next.add(j)
			}
		}
	}
	s.linearizeReads(&next)
	return next, true
}

// destroysObserved reports whether the step from the previous state to the next config destroys a value that a future
// operation must observe, and that no other write can recreate.
func (s *search) destroysObserved(next *config, was state, appended bool) bool {
	if was.first < 0 && !s.versions {
		return false
	}
	if s.versions {
		from := sort.Search(len(s.observations), func(i int) bool { return s.observations[i].version >= was.version })
		to := from + sort.Search(len(s.observations)-from, func(i int) bool {
			return s.observations[from+i].version > was.version
		})
		return s.stillNeeded(next, from, to, math.MaxInt)
	}
	end, origins := s.end(was), was.origins()
	if appended && next.first >= 0 {
		return s.stillNeeded(next, s.end(next.state), end, origins) || s.stillNeeded(next, was.first, next.first, origins)
	}
	return s.stillNeeded(next, was.first, end, origins)
}

// stillNeeded reports whether one of the observations in [from, to) belongs to an operation that has yet to take
// effect, and has at most the given number of origins.
func (s *search) stillNeeded(p *config, from, to, origins int) bool {
	for i := to - 1; i >= from; i-- {
		v := &s.observations[i]
		if !v.required || v.origins > origins {
			continue
		}
		if it := &s.items[v.item]; it.call > s.now || it.ret >= s.now && !p.has(v.item) {
			return true
		}
	}
	return false
}
