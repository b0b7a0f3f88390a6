package e2e

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	linear "tabraft/raft/linearizability"
)

// check.go checks that a history of client operations is linearizable and agrees with the order of the log.

// maxShown limits the operations per key in a failure report.
const maxShown = 60

// check returns an error if the results that clients got break a rule. final is the map that all
// servers hold after the last operation. The rules are
//
//   - order: if one command was answered before another was called, it has the lower index in the
//     log; no two commands have the same index;
//   - linearizable: the operations on each key have an order that explains every answer and the
//     map. An operation of unknown outcome takes effect at some time after its call, or never.
func check(operations []operation, final map[string]string) error {
	keys := map[string][]operation{}
	for _, o := range operations {
		keys[o.key] = append(keys[o.key], o)
	}
	broken := []error{checkOrder(operations)}
	for _, key := range slices.Sorted(maps.Keys(final)) {
		if _, ok := keys[key]; !ok {
			broken = append(broken, fmt.Errorf("the map holds %s = %q, which no client wrote", key, final[key]))
		}
	}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		left := none
		if value, ok := final[key]; ok {
			left = some(value)
		}
		on := keys[key]
		err := checkLinear(on, left)
		if err != nil {
			err = fmt.Errorf("%w\noperations on %s:\n%s", err, key, listed(on))
		}
		broken = append(broken, err)
	}
	return errors.Join(broken...)
}

// checkOrder compares the order of the log with the order in which clients sent commands.
func checkOrder(operations []operation) error {
	var entries, all []operation
	for _, o := range operations {
		if o.outcome == answered {
			all = append(all, o)
			if o.writes() {
				entries = append(entries, o)
			}
		}
	}
	byIndex := func(a, b operation) int { return cmp.Compare(a.index, b.index) }
	slices.SortFunc(entries, byIndex)
	for i := 1; i < len(entries); i++ {
		switch a, b := entries[i-1], entries[i]; {
		case a.index == b.index:
			return fmt.Errorf("two commands have one index:\n\t%v\n\t%v", &a, &b)
		case a.term > b.term:
			return fmt.Errorf("terms go back in the log:\n\t%v\n\t%v", &a, &b)
		}
	}
	// highest is the answered operation with the highest index so far. An operation called later must not have a lower
	// index, although a get may have the same one.
	byReturn := slices.SortedFunc(slices.Values(all), func(a, b operation) int { return cmp.Compare(a.ret, b.ret) })
	byCall := slices.SortedFunc(slices.Values(all), func(a, b operation) int { return cmp.Compare(a.call, b.call) })
	var highest operation
	for _, o := range byCall {
		for len(byReturn) > 0 && byReturn[0].ret < o.call {
			if byReturn[0].index > highest.index {
				highest = byReturn[0]
			}
			byReturn = byReturn[1:]
		}
		if o.index < highest.index || o.index == highest.index && o.writes() {
			return fmt.Errorf("called after the other's answer, and not later in the log:\n\t%v\n\t%v", &highest, &o)
		}
	}
	return nil
}

// checkLinear checks that the operations on one key are linearizable. left is the key's final content.
func checkLinear(on []operation, left content) error {
	var end time.Duration
	for _, o := range on {
		end = max(end, o.call, o.ret)
	}
	var ops []linear.Op
	for i := range on {
		if on[i].outcome == refused {
			continue
		}
		if !on[i].possible() {
			return fmt.Errorf("not linearizable: no key can give this result: %v", &on[i])
		}
		ops = append(ops, on[i].inHistory())
	}
	ops = append(ops, linear.Op{Kind: linear.Get, Key: on[0].key, Call: end + 1, Return: end + 2, Got: left.text,
		Err: linear.OK})
	switch v := linear.Explained(ops); {
	case v.Undecided:
		return errors.New(v.Text)
	case !v.OK:
		return fmt.Errorf("not linearizable: %s", v.Text)
	}
	return nil
}

// possible reports whether an operation's result is plausible in isolation. A successful put or cas returns the value
// that it wrote, and a cas fails only if the current value differs from the expected one.
func (o *operation) possible() bool {
	if o.outcome == mismatched {
		return o.result != o.old
	}
	return o.outcome != answered || o.verb != verbPut && o.verb != verbCAS || o.result == o.value
}

// inHistory converts the operation for package linearizability, in which a missing key has the value "".
func (o *operation) inHistory() linear.Op {
	h := linear.Op{Kind: linear.Put, Key: o.key, Call: o.call, Return: o.ret, Value: o.contentAfter().text,
		Err: linear.OK}
	switch {
	case o.verb == verbGet:
		h.Kind, h.Got = linear.Get, o.result.text
	case o.verb == verbDelete:
		h.Kind, h.Got = linear.Delete, o.result.text
	case o.verb == verbCAS:
		h.Kind, h.Old, h.Got = linear.Swap, o.old.text, o.result.text
	case o.updates() && o.outcome == answered:
		h.Kind, h.Old = linear.Swap, o.result.text
	}
	switch o.outcome {
	case mismatched:
		h.Err = linear.WrongVersion
	case unknown:
		h.Return, h.Err = 0, linear.Maybe
	}
	return h
}

// listed formats the most recent operations on a key, in call order.
func listed(on []operation) string {
	var out strings.Builder
	if cut := len(on) - maxShown; cut > 0 {
		fmt.Fprintf(&out, "\t(%d earlier ones)\n", cut)
		on = on[cut:]
	}
	for i := range on {
		fmt.Fprintf(&out, "\t%v\n", &on[i])
	}
	return out.String()
}
