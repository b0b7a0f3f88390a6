package linearizability

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strings"
)

// A Verdict says whether the answers of a service can be explained.
type Verdict struct {
	// OK is set if each key has an order of its operations that explains every answer.
	OK bool
	// Undecided is set if the search was given up for a key, and no other key has a contradiction.
	Undecided bool
	// Ops has the indexes of operations that have no order, in the order of their calls. All others may
	// then have happened at any time or never. If one more may, there is an order.
	Ops []int
	// Last is the index of the answer that makes the contradiction. Until it came, all was explained.
	Last int
	// Text says in one sentence what is wrong. It is empty if nothing is.
	Text string
}

// Check looks for a contradiction in the history of a service. Of several keys with one, it returns the
// contradiction that came first.
//
// An operation that is called at the same time as another one returns comes after it. A Recorder makes
// all times differ.
func Check(ops []Op) Verdict { return check(ops, true) }

// Explained is like Check, and much faster if there is a contradiction: it does not look for the operations that
// have no order.
func Explained(ops []Op) Verdict { return check(ops, false) }

func check(ops []Op, find bool) Verdict {
	keys := map[string]*key{}
	var names []string
	for i, o := range ops {
		k := keys[o.Key]
		if k == nil {
			k = &key{}
			keys[o.Key] = k
			names = append(names, o.Key)
		}
		k.add(i, o)
	}
	verdict := Verdict{OK: true}
	for _, name := range names {
		k := keys[name]
		k.place()
		left := maxSteps
		switch result, place := explain(k.part(never, nil), &left); result {
		case undecided:
			if len(verdict.Ops) == 0 {
				verdict = Verdict{Undecided: true, Text: fmt.Sprintf("No order of the %d operations on %s was found, and none was excluded: there are too many ways to order them.", len(k.ops), name)}
			}
		case contradicted:
			if !find {
				return Verdict{Text: fmt.Sprintf("No order of the %d operations on %s explains every answer.", len(k.ops), name)}
			}
			found := k.contradiction(place)
			if len(verdict.Ops) == 0 || ops[found.Last].Return < ops[verdict.Last].Return {
				verdict = found
			}
		}
	}
	return verdict
}

// A key has the operations on one key.
type key struct {
	ops     []Op
	index   []int // in the whole history
	returns []int // the operations that were answered, in the order of their answers
	items   []item
}

func (k *key) add(index int, o Op) {
	k.ops = append(k.ops, o)
	k.index = append(k.index, index)
}

// place gives all calls and answers their places in one sequence.
func (k *key) place() {
	k.items = make([]item, len(k.ops))
	type event struct {
		at   int64
		rank int // at the same time, answers come first, except for those of calls at this time
		item int
	}
	var events []event
	for i := range k.ops {
		o := &k.ops[i]
		k.items[i] = item{Op: o, ret: never, open: o.open(), writes: o.writes()}
		events = append(events, event{int64(o.Call), 1, i})
		if !o.open() {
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
	for place, e := range events {
		if e.rank == 1 {
			k.items[e.item].call = place
		} else {
			k.items[e.item].ret = place
			k.returns = append(k.returns, e.item)
		}
	}
}

// part returns the history up to a place. The operations in free may have happened at any time or never.
func (k *key) part(until int, free []bool) []item {
	items := make([]item, 0, len(k.items))
	for i, it := range k.items {
		if it.call > until {
			continue
		}
		if it.ret > until {
			it.ret, it.open, it.writes = never, true, it.Kind != Get
		}
		if free != nil && free[i] {
			it.call, it.ret, it.open, it.writes = -1, never, true, it.Kind != Get
		}
		if it.open && !it.writes {
			continue
		}
		items = append(items, it)
	}
	return items
}

// contradiction returns the first contradiction of a key that has one. Up to an earlier answer than that at
// place there is an order.
func (k *key) contradiction(place int) Verdict {
	// The first answer with which there is no order is usually near.
	begin := slices.IndexFunc(k.returns, func(i int) bool { return k.items[i].ret >= place })
	wrong := func(at int) bool {
		left := maxSteps
		result, _ := explain(k.part(k.items[k.returns[at]].ret, nil), &left)
		return result == contradicted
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
	few, left := k.evident(k.returns[last]), maxSteps
	if few != nil {
		left = maxSteps >> 5
	}
	if !k.reduceAll(until, free, &left) && few != nil {
		for i := range free {
			free[i] = !slices.Contains(few, i)
		}
	}
	v := Verdict{Last: k.index[k.returns[last]]}
	var ops []int
	for i := range k.items {
		if k.counts(i, until) && !free[i] {
			ops = append(ops, i)
			v.Ops = append(v.Ops, k.index[i])
		}
	}
	v.Text = k.sentence(ops, k.returns[last])
	return v
}

// evident returns the operations of a contradiction that needs no search: an answer lacks a text, although it
// was appended before and no later write can have replaced the value. It returns nil if there is none.
func (k *key) evident(answer int) []int {
	z := &k.items[answer]
	if z.Kind != Get {
		return nil
	}
	var others []int // the writes of whole values
	for i := range k.items {
		if it := &k.items[i]; it.writes && it.Kind != Append && it.call < z.ret {
			others = append(others, i)
		}
	}
	for i := range slices.Backward(k.items) {
		y := &k.items[i]
		if y.Kind == Append && !y.open && y.ret < z.call && !strings.Contains(z.Got, y.Value) &&
			!slices.ContainsFunc(others, func(j int) bool { return k.items[j].open || k.items[j].ret > y.call }) {
			return append(others, answer, i)
		}
	}
	return nil
}

// counts reports whether an operation can matter up to a place. An unanswered write does: it cannot
// happen before its call.
func (k *key) counts(i, until int) bool {
	it := &k.items[i]
	return it.ret <= until || it.call <= until && it.Kind != Get
}

// reduceAll frees as many operations as it can, so that there is still no order. It reports whether it could try
// them all.
func (k *key) reduceAll(until int, free []bool, left *int) bool {
	// Without an answer that changed nothing, the rest is simpler. So these are tried first.
	for _, writes := range []bool{false, true} {
		var ops []int
		for i, it := range k.items {
			if it.writes == writes && k.counts(i, until) {
				ops = append(ops, i)
			}
		}
		k.reduce(ops, until, free, left)
	}
	return *left >= 0
}

// reduce frees as many of these operations as it can, so that there is still no order. It tries many at
// once, then fewer.
func (k *key) reduce(ops []int, until int, free []bool, left *int) {
	for size := len(ops); size > 0; size /= 2 {
		for from := 0; from < len(ops); {
			if *left < 0 {
				return
			}
			some := ops[from:min(from+size, len(ops))]
			for _, i := range some {
				free[i] = true
			}
			if result, _ := explain(k.part(until, free), left); result == contradicted {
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
