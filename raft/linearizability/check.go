package linearizability

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strings"
)

// A Verdict is the result of checking a history.
type Verdict struct {
	// OK is set if the history is linearizable.
	OK bool
	// Undecided is set if the search reached its limit for one key, and no other key has a violation.
	Undecided bool
	// Ops has the indexes of a minimal counterexample, in call order. These operations cannot be linearized even if all
	// others are allowed to take effect at any time or never.
	Ops []int
	// Last is the index of the operation whose result first made the history non-linearizable.
	Last int
	// Twice is the index of an Append whose value Last has read twice, if that explains the violation.
	Twice *int
	// Text describes the violation in one sentence. It is empty if OK is set.
	Text string
}

// Check reports whether a history is linearizable. If several keys have a violation, it returns the earliest one. An
// operation that is called at the instant when another returns is ordered after it.
func Check(ops []Op) Verdict { return check(ops, true) }

// Explained reports whether a history is linearizable, like Check, but does not compute a counterexample. That makes it
// much faster if there is a violation.
func Explained(ops []Op) Verdict { return check(ops, false) }

func check(ops []Op, find bool) Verdict {
	keys := map[string]*keyHistory{}
	var names []string
	for i, o := range ops {
		k := keys[o.Key]
		if k == nil {
			k = &keyHistory{}
			keys[o.Key] = k
			names = append(names, o.Key)
		}
		k.add(i, o)
	}
	verdict := Verdict{OK: true}
	for _, name := range names {
		k := keys[name]
		k.assignPositions()
		left := maxSteps
		switch result, position := linearize(k.prefix(never, nil), &left); result {
		case undecided:
			if len(verdict.Ops) == 0 {
				verdict = Verdict{Undecided: true, Text: fmt.Sprintf("Linearizability could not be decided for the %d "+
					"operations on %s, because they have too many possible orders.", len(k.ops), name)}
			}
		case violated:
			if !find {
				return Verdict{Text: fmt.Sprintf("The %d operations on %s are not linearizable.", len(k.ops), name)}
			}
			found := k.counterexample(position)
			if len(verdict.Ops) == 0 || ops[found.Last].Return < ops[verdict.Last].Return {
				verdict = found
			}
		}
	}
	return verdict
}

// A keyHistory holds the operations on one key.
type keyHistory struct {
	ops     []Op
	index   []int // each operation's index in the whole history
	returns []int // the indexes in ops of the operations that have returned, in order of return
	items   []item
}

func (k *keyHistory) add(index int, o Op) {
	k.ops = append(k.ops, o)
	k.index = append(k.index, index)
}

// assignPositions numbers all calls and returns in time order.
func (k *keyHistory) assignPositions() {
	k.items = make([]item, len(k.ops))
	type event struct {
		at   int64
		rank int // breaks ties: 0 for the return of an earlier call, 1 for a call, 2 for an instant return
		item int
	}
	var events []event
	for i := range k.ops {
		o := &k.ops[i]
		k.items[i] = item{Op: o, ret: never, indeterminate: o.indeterminate(), writes: o.writes()}
		events = append(events, event{int64(o.Call), 1, i})
		if !o.indeterminate() {
			rank := 0
			if o.Return <= o.Call {
				rank = 2
			}
			events = append(events, event{max(int64(o.Return), int64(o.Call)), rank, i})
		}
	}
	slices.SortStableFunc(events, func(a, b event) int {
		return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.rank, b.rank))
	})
	for position, e := range events {
		if e.rank == 1 {
			k.items[e.item].call = position
		} else {
			k.items[e.item].ret = position
			k.returns = append(k.returns, e.item)
		}
	}
}

// prefix returns the history up to a position. An operation i for which free[i] is set may take effect at any time or
// never.
func (k *keyHistory) prefix(until int, free []bool) []item {
	items := make([]item, 0, len(k.items))
	for i, it := range k.items {
		if it.call > until {
			continue
		}
		if it.ret > until {
			it.ret, it.indeterminate, it.writes = never, true, it.Kind != Get
		}
		if free != nil && free[i] {
			it.call, it.ret, it.indeterminate, it.writes = -1, never, true, it.Kind != Get
		}
		if it.indeterminate && !it.writes {
			continue
		}
		items = append(items, it)
	}
	return items
}

// counterexample returns the key's first violation. The history is known to be linearizable before the given position.
func (k *keyHistory) counterexample(position int) Verdict {
	// The first non-linearizable prefix usually ends nearby, so search exponentially and then bisect.
	begin := slices.IndexFunc(k.returns, func(i int) bool { return k.items[i].ret >= position })
	wrong := func(at int) bool {
		left := maxSteps
		result, _ := linearize(k.prefix(k.items[k.returns[at]].ret, nil), &left)
		return result == violated
	}
	last, step := begin, 1
	for last < len(k.returns)-1 && !wrong(last) {
		begin = last + 1
		last = min(last+step, len(k.returns)-1)
		step *= 2
	}
	last = begin + sort.Search(last-begin, func(i int) bool { return wrong(begin + i) })
	until := k.items[k.returns[last]].ret
	free := make([]bool, len(k.items))
	suspects, left := k.lostAppend(k.returns[last]), maxSteps
	if suspects != nil {
		left = maxSteps >> 5
	}
	if !k.minimize(until, free, &left) && suspects != nil {
		for i := range free {
			free[i] = !slices.Contains(suspects, i)
		}
	}
	v := Verdict{Last: k.index[k.returns[last]]}
	var ops []int
	for i := range k.items {
		if k.isRelevant(i, until) && !free[i] {
			ops = append(ops, i)
			v.Ops = append(v.Ops, k.index[i])
		}
	}
	z := &k.items[k.returns[last]]
	if y := k.duplicatedAppend(z); y >= 0 {
		v.Twice, v.Text = &k.index[y], describeDuplicate(z, &k.items[y])
	} else {
		v.Text = k.describe(ops, k.returns[last])
	}
	return v
}

// lostAppend returns a counterexample that needs no search: a read lacks a value that was appended before it, and no
// later write can have replaced the value. It returns nil if there is no such counterexample.
func (k *keyHistory) lostAppend(answer int) []int {
	z := &k.items[answer]
	if z.Kind != Get {
		return nil
	}
	var others []int // the writes that replace the value
	for i := range k.items {
		if it := &k.items[i]; it.writes && it.Kind != Append && it.call < z.ret {
			others = append(others, i)
		}
	}
	for i := range slices.Backward(k.items) {
		y := &k.items[i]
		if y.Kind == Append && !y.indeterminate && y.ret < z.call && !strings.Contains(z.Got, y.Value) &&
			!slices.ContainsFunc(others, func(j int) bool { return k.items[j].indeterminate || k.items[j].ret > y.call }) {
			return append(others, answer, i)
		}
	}
	return nil
}

// isRelevant reports whether an operation constrains the prefix up to a position. A pending write does, because it
// cannot take effect before its call.
func (k *keyHistory) isRelevant(i, until int) bool {
	it := &k.items[i]
	return it.ret <= until || it.call <= until && it.Kind != Get
}

// minimize marks as many operations as possible as free while the history stays non-linearizable. It reports whether it
// finished within the budget.
func (k *keyHistory) minimize(until int, free []bool, left *int) bool {
	// Reads and failed writes go first, because dropping them simplifies the remaining searches.
	for _, writes := range []bool{false, true} {
		var ops []int
		for i, it := range k.items {
			if it.writes == writes && k.isRelevant(i, until) {
				ops = append(ops, i)
			}
		}
		k.minimizeAmong(ops, until, free, left)
	}
	return *left >= 0
}

// minimizeAmong is like minimize, but frees only the given operations. It tries large batches first, as in delta
// debugging.
func (k *keyHistory) minimizeAmong(ops []int, until int, free []bool, left *int) {
	for size := len(ops); size > 0; size /= 2 {
		for from := 0; from < len(ops); {
			if *left < 0 {
				return
			}
			some := ops[from:min(from+size, len(ops))]
			for _, i := range some {
				free[i] = true
			}
			if result, _ := linearize(k.prefix(until, free), left); result == violated {
				ops = slices.Delete(ops, from, from+len(some))
				continue
			}
			for _, i := range some {
				free[i] = false
			}
			from += size
		}
	}
}
