package linearizability

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
)

var histories = flag.Int("histories", 1000, "how many random histories of each kind are compared with all orders")

// orders reports whether the operations are linearizable, by trying every order.
func orders(items []item, versions bool) bool {
	type content struct {
		done    int
		value   string
		version uint64
	}
	failed := map[content]bool{}
	var from func(c content) bool
	from = func(c content) bool {
		if failed[c] {
			return false
		}
		failed[c] = true
		first, all := never, true
		for i, it := range items {
			if c.done>>i&1 == 0 && !it.indeterminate {
				first, all = min(first, it.ret), false
			}
		}
		if all {
			return true
		}
		for i, it := range items {
			if c.done>>i&1 == 1 || it.call > first {
				continue
			}
			next := content{c.done | 1<<i, c.value, c.version}
			ok := true
			switch {
			case it.Kind == Get:
				ok = it.Got == c.value && (!versions || it.GotVersion == c.version)
			case it.Kind == PutVersion && it.writes:
				ok = it.Version == c.version
			case it.Kind == PutVersion && it.Err == NoKey:
				ok = c.version == 0 && it.Version > 0
			case it.Kind == PutVersion:
				ok = it.Version != c.version
			case it.Kind == Swap && it.writes:
				ok = it.Old == c.value
			case it.Kind == Swap, (it.Kind == Delete || it.Finds) && !it.indeterminate:
				ok = it.Got == c.value
			}
			if !ok {
				continue
			}
			if it.writes {
				next.version++
				if it.Kind == Append {
					next.value += it.Value
				} else {
					next.value = it.Value
				}
			}
			if from(next) {
				return true
			}
		}
		return false
	}
	return from(content{})
}

// random returns a short history with mostly correct results and repeated values.
func random(r *rand.Rand, kinds []Kind) []Op {
	versions := slices.Contains(kinds, PutVersion)
	var value string
	var version uint64
	ops := make([]Op, 2+r.IntN(6))
	ends := make([]time.Duration, len(ops))
	for i := range ops {
		ops[i].Call = time.Duration(1 + r.IntN(12))
		ends[i] = ops[i].Call + time.Duration(1+r.IntN(6))
	}
	slices.SortFunc(ops, func(a, b Op) int { return int(a.Call - b.Call) })
	for i := range ops {
		o := &ops[i]
		o.Client, o.Key, o.Kind, o.Err = i, "x", kinds[r.IntN(len(kinds))], OK
		o.Return = o.Call + time.Duration(1+r.IntN(8))
		if o.Kind != Get && o.Kind != Delete {
			o.Value = string(rune('a' + r.IntN(4)))
		}
		was := value
		o.Version, o.Old = version, value
		if r.IntN(4) == 0 {
			o.Version = uint64(r.IntN(3))
			o.Old = string(rune('a' + r.IntN(3)))
		}
		switch {
		case o.Kind == Get:
		case o.Kind == PutVersion && o.Version != version, o.Kind == Swap && o.Old != value:
			o.Err = WrongVersion
			if version == 0 && o.Kind == PutVersion {
				o.Err = NoKey
			}
		case r.IntN(8) == 0: // the client gets a reply, but the operation has no effect
		case o.Kind == Append:
			value += o.Value
			version++
		default:
			value = o.Value
			version++
		}
		o.Got, o.Finds = was, o.Kind == Append && r.IntN(2) == 0
		if o.Kind != Get && o.Kind != Delete && !o.Finds && (o.Kind != Swap || o.Err == OK) {
			o.Got = ""
		}
		if o.Kind == Get && versions {
			o.GotVersion = version
		}
		if r.IntN(8) == 0 && (o.Kind == Get || o.Finds) {
			o.Got = string(rune('a' + r.IntN(4)))
		}
		if o.Kind != PutVersion {
			o.Version = 0
		}
		if o.Kind != Swap {
			o.Old = ""
		}
		switch r.IntN(8) {
		case 0:
			o.Return, o.Err = 0, ""
		case 1:
			o.Err = Maybe
		}
	}
	return ops
}

func TestCheckAgreesWithAllOrders(t *testing.T) {
	for _, kinds := range [][]Kind{{Get, Put}, {Get, Get, Append}, {Get, Get, Put, Append, Append}, {Get, PutVersion},
		{Get, Put, Swap, Delete}} {
		versions := slices.Contains(kinds, PutVersion)
		count := map[bool]int{}
		for seed := range uint64(*histories) {
			ops := random(rand.New(rand.NewPCG(seed, 7)), kinds)
			k := &keyHistory{}
			for i, o := range ops {
				k.add(i, o)
			}
			k.assignPositions()
			want := orders(k.prefix(never, nil), versions)
			count[want]++
			v := Check(ops)
			fail := func(why string) { t.Fatalf("%v, seed %d: %s\n%+v\n%s", kinds, seed, why, v, listed(ops)) }
			if v.Undecided || v.OK != want {
				fail(fmt.Sprintf("an order exists: %v", want))
			}
			if v.OK {
				continue
			}
			free := make([]bool, len(ops))
			for i := range ops {
				free[i] = !slices.Contains(v.Ops, i)
			}
			until := k.items[v.Last].ret
			if orders(k.prefix(until, free), versions) {
				fail("these operations have an order")
			}
			for _, i := range v.Ops {
				free[i] = true
				if !orders(k.prefix(until, free), versions) {
					fail(fmt.Sprintf("operation %d is not needed", i))
				}
				free[i] = false
			}
			if !strings.HasSuffix(v.Text, ".") || strings.Count(v.Text, ".") > 1 {
				fail("not one sentence")
			}
		}
		if count[true] < *histories/10 || count[false] < *histories/10 {
			t.Errorf("%v: the histories test little: %v", kinds, count)
		}
	}
}

func listed(ops []Op) string {
	var b strings.Builder
	for i, o := range ops {
		fmt.Fprintf(&b, "%d: client %d, %d to %d: %v: %q version %d, %s\n", i, o.Client, o.Call, o.Return, o, o.Got,
			o.GotVersion, o.Err)
	}
	return b.String()
}

// A historyBuilder builds a history by hand, one operation at a time.
type historyBuilder struct{ ops []Op }

func (p *historyBuilder) add(o Op) *historyBuilder {
	o.Key = "x"
	o.Call = time.Duration(10 * (len(p.ops) + 1))
	o.Return = o.Call + 5
	if o.Err == "" {
		o.Err = OK
	}
	p.ops = append(p.ops, o)
	return p
}

func (p *historyBuilder) put(client int, value string) *historyBuilder {
	return p.add(Op{Client: client, Kind: Put, Value: value})
}

func (p *historyBuilder) append(client int, value string) *historyBuilder {
	return p.add(Op{Client: client, Kind: Append, Value: value})
}

func (p *historyBuilder) get(client int, value string) *historyBuilder {
	return p.add(Op{Client: client, Kind: Get, Got: value})
}

func (p *historyBuilder) putVersion(client int, value string, version uint64, err Err) *historyBuilder {
	return p.add(Op{Client: client, Kind: PutVersion, Value: value, Version: version, Err: err})
}

func (p *historyBuilder) getVersion(client int, value string, version uint64) *historyBuilder {
	return p.add(Op{Client: client, Kind: Get, Got: value, GotVersion: version})
}

func TestViolationIsDescribedInOneSentence(t *testing.T) {
	for _, c := range []struct {
		history *historyBuilder
		want    string
	}{
		{new(historyBuilder).put(1, "1").get(2, "1").put(1, "2").get(2, "1"),
			"Client 2 read x=1 after client 1 had written x=2."},
		{new(historyBuilder).put(1, "1").put(1, "2").get(1, "1"), "Client 1 read x=1 after it had written x=2."},
		{new(historyBuilder).put(1, "1").get(2, ""), "Client 2 found no key x after client 1 had written x=1."},
		{new(historyBuilder).put(1, "1").get(2, "7"), "Client 2 read x=7, which no client had written."},
		{new(historyBuilder).append(1, "a").append(2, "b").get(1, "b"),
			"Client 1 read key x without a after it had appended a."},
		{new(historyBuilder).append(1, "a").append(2, "b").get(3, "aab"),
			"Client 3 read key x with a twice, but client 1 had appended it only once."},
		// The course's tests empty a key between their rounds, and then append the same values again.
		{new(historyBuilder).append(1, "a").append(1, "b").put(1, "").append(1, "a").get(1, "aa"),
			"Client 1 read key x with a twice, but it had appended it only once."},
		{new(historyBuilder).append(1, "a").append(2, "b").get(3, "ab").get(1, "a"),
			"Client 1 read key x without b after client 2 had appended b."},
		{new(historyBuilder).putVersion(1, "a", 0, OK).putVersion(2, "b", 0, OK),
			"Client 2 wrote x=b at version 1 after client 1 had written x=a at version 1."},
		{new(historyBuilder).putVersion(1, "a", 0, OK).putVersion(1, "b", 1, OK).getVersion(2, "a", 1),
			"Client 2 read x=a at version 1 after client 1 had written x=b at version 2."},
		{new(historyBuilder).putVersion(1, "a", 0, NoKey),
			"Client 1 was told that x did not have version 0, which no order of the writes can produce."},
		{new(historyBuilder).putVersion(1, "a", 0, OK).getVersion(2, "a", 1).
			putVersion(2, "c", 1, WrongVersion).getVersion(3, "a", 1),
			"Client 2 was told that x did not have version 1 after client 1 had written x=a at version 1."},
	} {
		if v := Check(c.history.ops); v.OK || v.Text != c.want {
			t.Errorf("%s\ngot  %s\nwant %s", listed(c.history.ops), v.Text, c.want)
		}
	}
}

// Minimization lets each append take effect at any time, including before the put, which then overwrites it. The search
// must not try every subset of the appends that could be overwritten.
func TestMinimizingADuplicatedAppendIsFast(t *testing.T) {
	p, value := new(historyBuilder).put(0, "0"), "0"
	for i := range 40 {
		text := fmt.Sprintf("x 10 %d y", i)
		p.append(10, text)
		value += text
		if i == 24 {
			value += text
		}
	}
	v := Check(p.get(0, value).ops)
	if len(v.Ops) != 1 ||
		v.Text != `Client 0 read key x with "x 10 24 y" twice, but client 10 had appended it only once.` {
		t.Errorf("%d operations: %s", len(v.Ops), v.Text)
	}
}

func TestLostPutIsNoDuplicatedAppend(t *testing.T) {
	v := Check(new(historyBuilder).append(1, "a").append(1, "b").put(1, "").append(1, "a").get(1, "aba").ops)
	if v.OK || v.Twice != nil {
		t.Errorf("%+v", v)
	}
}

// The search tries both orders of two concurrent writes, whatever their positions in the history are.
func TestTwoOrdersWithAnyNumbers(t *testing.T) {
	for n := range 200 {
		p := new(historyBuilder).put(1, "b").get(1, "b")
		for range n {
			p.get(1, "b")
		}
		p.put(1, "a").put(1, "a").put(2, "b").get(1, "a")
		p.ops[n+4].Call = p.ops[n+3].Call + 1 // before the other write returns
		if v := Check(p.ops); !v.OK {
			t.Fatalf("after %d reads: %s", n, v.Text)
		}
	}
}

// concurrentHistory returns the history of a correct service with many clients. injectBug makes one result near the end
// wrong.
func concurrentHistory(r *rand.Rand, clients, n int, kinds []Kind, injectBug bool) []Op {
	var ops []Op
	value, version := "", uint64(0)
	now := time.Duration(0)
	tick := func() time.Duration { now++; return now }
	type flight struct{ op, stage int }
	open := make([]flight, clients)
	for i := range open {
		open[i].op = -1
	}
	var old []string // earlier values
	for len(ops) < n || slices.ContainsFunc(open, func(f flight) bool { return f.op >= 0 }) {
		client := r.IntN(clients)
		f := &open[client]
		switch {
		case f.op < 0 && len(ops) < n:
			kind := kinds[r.IntN(len(kinds))]
			o := Op{Client: client, Call: tick(), Kind: kind, Key: "x"}
			if kind != Get {
				o.Value = fmt.Sprintf("x %d %d y", client, len(ops))
			}
			if kind == PutVersion {
				o.Version = version
			}
			ops = append(ops, o)
			*f = flight{len(ops) - 1, 0}
		case f.op < 0:
		case f.stage == 0: // the operation takes effect
			o := &ops[f.op]
			o.Err = OK
			switch {
			case o.Kind == Get:
				o.Got = value
				if kinds[len(kinds)-1] == PutVersion {
					o.GotVersion = version
				}
				if injectBug && len(ops) > n*9/10 {
					o.Got, injectBug = old[len(old)-2*clients], false
				}
			case o.Kind == PutVersion && o.Version != version:
				o.Err = WrongVersion
			case o.Kind == Append:
				old = append(old, value)
				value += o.Value
				version++
			default:
				old = append(old, value)
				value = o.Value
				version++
			}
			f.stage++
		default:
			o := &ops[f.op]
			o.Return = tick()
			if o.Kind == PutVersion && r.IntN(10) == 0 {
				o.Err = Maybe
			}
			f.op = -1
		}
	}
	return ops
}

// manyKinds lists workloads. A kind of operation that is listed more often is chosen more often.
var manyKinds = [][]Kind{
	{Get, Put},
	{Get, Append},
	{Get, Append, Append, Append, Append, Append, Append},
	{Get, Put, Append, Append, Append, Append},
	{Get, PutVersion},
}

// Check decides long histories of 20 clients on one key, with and without a violation.
func TestCheckManyClients(t *testing.T) {
	for _, kinds := range manyKinds {
		for _, injectBug := range []bool{false, true} {
			t.Run(fmt.Sprint(kinds, injectBug), func(t *testing.T) {
				n := 1500
				if injectBug {
					n = 400 // minimizing the counterexample takes longer
				}
				ops := concurrentHistory(rand.New(rand.NewPCG(1, 1)), 20, n, kinds, injectBug)
				began := time.Now()
				v := Check(ops)
				t.Logf("%v, flaw %v: %v, %d operations: %s", kinds, injectBug, time.Since(began), len(v.Ops), v.Text)
				if v.Undecided || v.OK == injectBug || len(v.Ops) > 4 {
					t.Errorf("%d operations: %s", len(v.Ops), v.Text)
				}
			})
		}
	}
}
