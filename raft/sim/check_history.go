package sim

import (
	"sort"
	"time"

	"tabraft/raft/kv"
	"tabraft/raft/linearizability"
)

// The clients' histories are linearizable: each operation took effect once, at some moment between its call and its
// return. Each key is retired after a limited number of operations, which keeps its history short.

// historyLength is how many operations may begin on a key before the clients switch to a new key.
const historyLength = 150

// keyHistory is the history of one key.
type keyHistory struct {
	ops      []*op
	versions []version // the key's values in the reference state machine
}

// version is a value of a key, with the log index at which the key got that value.
type version struct {
	index uint64
	value kv.Result
}

// at returns the key's value after the entry at index.
func (k *keyHistory) at(index uint64) kv.Result {
	i := sort.Search(len(k.versions), func(i int) bool { return k.versions[i].index > index })
	if i == 0 {
		return kv.Result{}
	}
	return k.versions[i-1].value
}

// checkHistories checks the histories of all keys.
func (w *world) checkHistories() {
	for _, name := range w.keys {
		k := w.history[name]
		if len(k.ops) == 0 {
			continue
		}
		w.stats[Histories]++
		ops := make([]linearizability.Op, len(k.ops))
		for i, o := range k.ops {
			ops[i] = o.observed()
		}
		switch v := linearizability.Check(ops); {
		case v.Undecided:
			w.fail(ruleLinear, "%s", v.Text)
		case !v.OK:
			w.fail(ruleLinear, "the %d operations on %s are not linearizable:%s", len(ops), name, describe(k.ops))
		}
	}
}

// observed converts the operation for the linearizability checker. No client writes an empty value, so "" stands for an
// absent key. Operations of the same event may have happened in either order.
func (o *op) observed() linearizability.Op {
	seen := linearizability.Op{Client: o.client.name, Key: o.key, Value: o.value, Call: time.Duration(2*o.call + 1),
		Err: linearizability.OK}
	switch o.kind {
	case opPut:
		seen.Kind = linearizability.Put
	case opCAS:
		seen.Kind, seen.Old = linearizability.Swap, o.expected.Value
		if o.result.Code == kv.Mismatch {
			seen.Err = linearizability.WrongVersion
		}
	case opDelete:
		seen.Kind, seen.Value = linearizability.Delete, ""
	default:
		seen.Kind, seen.Value = linearizability.Get, ""
	}
	if !o.unknown {
		seen.Return, seen.Got = time.Duration(2*o.ret+2), o.result.Value
	}
	return seen
}

func describe(ops []*op) string {
	s := ""
	for _, o := range ops {
		s += "\n\t" + o.String()
	}
	return s
}
