package e2e

import (
	"strings"
	"testing"
	"time"

	"tabraft/raft/testkit/tier"
)

// A script builds a history by hand. By default each operation begins after the one before it has
// ended.
type script struct {
	operations []operation
	index      uint64
}

func (s *script) add(o operation) *operation {
	if o.call == 0 {
		o.call = time.Duration(10 * (len(s.operations) + 1))
	}
	if o.ret == 0 {
		o.ret = o.call + 5
	}
	o.key, o.client = "k", "client"
	if o.outcome == "" {
		o.outcome = answered
		if o.writes() {
			s.index++
		}
		o.index, o.term = s.index, 1
	}
	s.operations = append(s.operations, o)
	return &s.operations[len(s.operations)-1]
}

func (s *script) put(value string) *operation {
	return s.add(operation{verb: verbPut, value: some(value), result: some(value)})
}

func (s *script) get(result content) *operation {
	return s.add(operation{verb: verbGet, result: result})
}

func (s *script) fails(o operation, how outcome) *operation {
	o.outcome, o.why = how, "test"
	return s.add(o)
}

// The linearizability search has its own tests in raft/linearizability. These cover the other rules of check.
func TestCheckHistory(t *testing.T) {
	tier.Browser(t)
	holds := func(value string) map[string]string { return map[string]string{"k": value} }
	for _, c := range []struct {
		name  string
		make  func(s *script)
		final map[string]string
		want  string // part of the error; empty for a valid history
	}{
		{"sound", func(s *script) {
			s.get(none)
			s.put("a")
			s.get(some("a"))
			s.add(operation{verb: verbCAS, old: some("a"), value: some("b"), result: some("b")})
			s.fails(operation{verb: verbCAS, old: some("a"), value: some("c"), result: some("b")}, mismatched)
			s.add(operation{verb: verbDelete, result: some("b")})
			s.get(none)
			s.put("d")
		}, holds("d"), ""},
		{"sound updates", func(s *script) {
			s.add(operation{verb: verbUpdate, value: some("a"), result: none})
			s.fails(operation{verb: verbLocked, value: some("b")}, unknown)
			s.add(operation{verb: verbLocked, value: some("c"), result: some("b")})
		}, holds("c"), ""},
		{"update of an old value", func(s *script) {
			s.put("a")
			s.put("b")
			s.add(operation{verb: verbUpdate, value: some("c"), result: some("a")})
		}, holds("c"), "not linearizable"},
		{"lost write", func(s *script) { s.put("a"); s.put("b") }, holds("a"), "not linearizable"},
		{"sent twice, the second copy behind another's command", func(s *script) {
			s.add(operation{verb: verbPut, value: some("a"), result: some("a"), call: 10, ret: 60, index: 9, term: 1, outcome: answered})
			s.add(operation{verb: verbGet, result: some("a"), call: 20, ret: 25, index: 3, term: 1, outcome: answered})
			s.add(operation{verb: verbPut, value: some("b"), result: some("b"), call: 30, ret: 40, index: 7, term: 1, outcome: answered})
		}, holds("b"), ""},
		{"write lost to nothing", func(s *script) { s.put("a") }, nil, "not linearizable"},
		{"delete lost", func(s *script) {
			s.put("a")
			s.add(operation{verb: verbDelete, result: some("a")})
		}, holds("a"), "not linearizable"},
		{"read by index from the past", func(s *script) { s.put("a"); s.put("b"); s.get(some("b")).index = 1 }, holds("b"), "not later in the log"},
		{"unknown, took effect late", func(s *script) {
			s.fails(operation{verb: verbPut, value: some("a")}, unknown)
			s.put("b")
			s.get(some("b"))
			s.get(some("a"))
		}, holds("a"), ""},
		{"unknown delete explains nothing there", func(s *script) {
			s.put("a")
			s.fails(operation{verb: verbDelete}, unknown)
			s.get(some("a"))
		}, nil, ""},
		{"unknown cas that others build on", func(s *script) {
			s.put("a")
			s.fails(operation{verb: verbCAS, old: some("a"), value: some("b")}, unknown)
			s.add(operation{verb: verbCAS, old: some("b"), value: some("c"), result: some("c")})
		}, holds("c"), ""},
		{"cas on what was never there", func(s *script) {
			s.put("a")
			s.add(operation{verb: verbCAS, old: some("b"), value: some("c"), result: some("c")})
		}, holds("c"), "not linearizable"},
		{"cas fails though its value is there", func(s *script) {
			s.put("a")
			s.fails(operation{verb: verbCAS, old: some("a"), value: some("b"), result: some("a")}, mismatched)
		}, holds("a"), "not linearizable"},
		{"refused and there all the same", func(s *script) {
			s.put("a")
			s.fails(operation{verb: verbPut, value: some("b")}, refused)
			s.get(some("b"))
		}, holds("b"), "not linearizable"},
		{"mismatch and there all the same", func(s *script) {
			s.put("a")
			s.fails(operation{verb: verbCAS, old: some("x"), value: some("b"), result: some("a")}, mismatched)
		}, holds("b"), "not linearizable"},
		{"phantom in the map", func(s *script) { s.put("a") }, map[string]string{"k": "a", "other": "x"}, "no client wrote"},
		{"two commands at one index", func(s *script) { s.put("a"); s.put("b").index = 1 }, holds("b"), "one index"},
		{"log against the clients' order", func(s *script) { s.put("a").index = 9; s.put("b") }, holds("b"), "not later in the log"},
		{"terms go back", func(s *script) { s.put("a").term = 3; s.put("b").term = 2 }, holds("b"), "terms go back"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := &script{}
			c.make(s)
			err := check(s.operations, c.final)
			switch {
			case c.want == "" && err != nil:
				t.Error(err)
			case c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)):
				t.Errorf("got %v, want something about %q", err, c.want)
			}
		})
	}
}
