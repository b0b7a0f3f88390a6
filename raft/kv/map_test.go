package kv

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"

	"tabraft/raft/testkit/must"
)

// world applies commands to a map with increasing indexes, as a log would.
type world struct {
	t     testing.TB
	m     *Map
	index uint64
}

func newWorld(t testing.TB) *world { return &world{t: t, m: NewMap()} }

func (w *world) apply(c Command) Result {
	w.t.Helper()
	w.index++
	return decodeResult(w.t, w.m.Apply(w.index, encode(w.t, c)))
}

// open opens a session.
func (w *world) open() *Session {
	w.t.Helper()
	if r := w.apply(Command{Op: OpenSession}); r != (Result{}) {
		w.t.Fatalf("open: %+v", r)
	}
	return NewSession(w.index)
}

// do runs a command in session s: it assigns a sequence number, applies the command, and marks it as answered.
func (w *world) do(s *Session, c Command) Result {
	w.t.Helper()
	must.Succeed(w.t, s.Stamp(&c))
	r := w.apply(c)
	s.Answered(c.Seq)
	return r
}

func TestEachCommand(t *testing.T) {
	w := newWorld(t)
	s := w.open()
	for i, step := range []struct {
		c    Command
		want Result
	}{
		{Command{Op: Get, Key: "k"}, Result{}},
		{Command{Op: Delete, Key: "k"}, Result{}},
		{Command{Op: CAS, Key: "k", Old: "", Value: "x"}, Result{Code: Mismatch}},
		{Command{Op: CAS, Key: "k", OldAbsent: true, Value: "1"}, Result{}},
		{Command{Op: CAS, Key: "k", OldAbsent: true, Value: "2"}, Result{Code: Mismatch, Found: true, Value: "1"}},
		{Command{Op: CAS, Key: "k", Old: "0", Value: "2"}, Result{Code: Mismatch, Found: true, Value: "1"}},
		{Command{Op: CAS, Key: "k", Old: "1", Value: "2"}, Result{}},
		{Command{Op: Get, Key: "k"}, Result{Found: true, Value: "2"}},
		{Command{Op: Put, Key: "k", Value: ""}, Result{}},
		{Command{Op: CAS, Key: "k", Old: "", Value: "3"}, Result{}},
		{Command{Op: Put, Key: "j", Value: "new"}, Result{}},
		{Command{Op: Delete, Key: "k"}, Result{Found: true, Value: "3"}},
		{Command{Op: Get, Key: "k"}, Result{}},
	} {
		if got := w.do(s, step.c); got != step.want {
			t.Errorf("step %d, %v: %+v, want %+v", i, step.c.Op, got, step.want)
		}
	}
	w.do(s, Command{Op: Put, Key: "a", Value: "1"})
	if got, want := w.m.Entries(), []Entry{{"a", "1"}, {"j", "new"}}; !reflect.DeepEqual(got, want) {
		t.Errorf("entries %v", got)
	}
	if v, ok := w.m.Get("a"); v != "1" || !ok || w.m.Len() != 2 {
		t.Errorf("Get: %q, %v; Len %d", v, ok, w.m.Len())
	}
}

func TestRepeatedCommandIsAppliedOnce(t *testing.T) {
	w := newWorld(t)
	s := w.open()
	first := Command{Op: CAS, Key: "n", OldAbsent: true, Value: "1"}
	second := Command{Op: CAS, Key: "n", Old: "1", Value: "2"}
	s.Stamp(&first)
	s.Stamp(&second)
	for _, c := range []Command{first, second, first, second} {
		if r := w.apply(c); r != (Result{}) {
			t.Fatalf("%+v: %+v", c, r)
		}
	}
	if v, _ := w.m.Get("n"); v != "2" {
		t.Errorf("n = %q", v)
	}
	// The client has both answers. A late copy of the command has no effect.
	s.Answered(first.Seq)
	s.Answered(second.Seq)
	w.do(s, Command{Op: Delete, Key: "n"})
	if r := w.apply(first); r.Code != Refused {
		t.Errorf("a copy of an answered command: %+v", r)
	}
	if _, found := w.m.Get("n"); found {
		t.Error("it was applied")
	}
}

func TestRefusalIsRememberedToo(t *testing.T) {
	w := newWorld(t)
	s := w.open()
	w.m.set("k", strings.Repeat("v", MaxValue))
	last := Command{}
	for range MaxSessionResults/MaxValue + 1 {
		last = Command{Op: Get, Key: "k"}
		s.Stamp(&last)
		if r := w.apply(last); (r.Code == Refused) != (last.Seq == MaxSessionResults/MaxValue+1) {
			t.Fatalf("command %d: %v", last.Seq, r.Code)
		}
	}
	for seq := uint64(1); seq < 10; seq++ {
		s.Answered(seq)
	}
	if r := w.do(s, Command{Op: Get, Key: "k"}); r.Code != OK {
		t.Errorf("after some were answered: %v %s", r.Code, r.Value)
	}
	if r := w.apply(last); r.Code != Refused {
		t.Errorf("the refused command again: %v", r.Code)
	}
}

func TestUnknownSession(t *testing.T) {
	w := newWorld(t)
	for _, id := range []uint64{0, 5} {
		if r := w.apply(Command{Op: Put, Session: id, Seq: 1, Done: 1, Key: "k"}); r != (Result{Code: SessionExpired}) {
			t.Errorf("session %d: %+v", id, r)
		}
	}
	if w.m.Len() != 0 {
		t.Error("it was applied")
	}
}

func TestUnreadableCommandIsRefused(t *testing.T) {
	m := NewMap()
	sum := m.Sum()
	for _, b := range [][]byte{nil, {0}, []byte("\x02\x01"), make([]byte, 1<<20)} {
		if r := decodeResult(t, m.Apply(1, b)); r.Code != Refused || r.Value == "" {
			t.Errorf("%+v", r)
		}
	}
	if m.Sum() != sum {
		t.Error("the map changed")
	}
}

func TestSessionsExpireInLogOrder(t *testing.T) {
	w := newWorld(t)
	var all []*Session
	for range MaxSessions {
		all = append(all, w.open())
	}
	w.do(all[0], Command{Op: Put, Key: "k", Value: "0"}) // now all[1] is the least recently used one
	w.open()
	if r := w.do(all[1], Command{Op: Get, Key: "k"}); r.Code != SessionExpired {
		t.Errorf("the least recently used session: %v", r.Code)
	}
	for _, i := range []int{0, 2, MaxSessions - 1} {
		if r := w.do(all[i], Command{Op: Get, Key: "k"}); r.Code != OK {
			t.Errorf("session %d: %v", i, r.Code)
		}
	}
}

func TestSessionsExpireByResultBytes(t *testing.T) {
	w := newWorld(t)
	w.m.set("k", strings.Repeat("v", MaxValue))
	get := Command{Op: Get, Key: "k"}
	const each = MaxValue + resultOverhead
	var all []*Session
	for room := MaxResults; room >= each; room -= each {
		if n := len(all); n == 0 || w.m.sessions.bytes/each >= n*(MaxSessionResults/each) {
			all = append(all, w.open())
		}
		c := get
		all[len(all)-1].Stamp(&c)
		w.apply(c)
	}
	if r := w.do(all[0], Command{Op: Get, Key: "j"}); r.Code != OK || w.m.sessions.order.Len() != len(all) {
		t.Fatalf("at the limit: %v, %d sessions of %d", r.Code, w.m.sessions.order.Len(), len(all))
	}
	if r := w.do(w.open(), get); r.Code != OK {
		t.Errorf("beyond the limit: %v", r.Code)
	}
	if r := w.do(all[1], Command{Op: Get, Key: "j"}); r.Code != SessionExpired {
		t.Errorf("the least recently used session: %v", r.Code)
	}
	if r := w.do(all[0], Command{Op: Get, Key: "j"}); r.Code != OK {
		t.Errorf("a session used later: %v", r.Code)
	}
	if got := w.m.sessions; got.bytes > MaxResults || len(got.byID) != got.order.Len() || got.order.Len() != len(all) {
		t.Errorf("%d bytes in %d sessions", got.bytes, got.order.Len())
	}
}

func TestUnansweredCommandsAreLimited(t *testing.T) {
	w := newWorld(t)
	s := w.open()
	var last Command
	for range MaxOutstanding {
		last = Command{Op: Put, Key: "k", Value: "v"}
		must.Succeed(t, s.Stamp(&last))
	}
	if err := s.Stamp(&Command{}); err == nil || !strings.Contains(err.Error(), "at most 4096") {
		t.Errorf("Stamp beyond the limit: %v", err)
	}
	if r := w.apply(last); r.Code != OK {
		t.Errorf("the last command within the limit: %+v", r)
	}
	last.Seq++
	if r := w.apply(last); r.Code != Refused {
		t.Errorf("a command beyond the limit: %+v", r)
	}
	last.Seq, last.Done = 1<<63+5, 1<<63
	if r := w.apply(last); r.Code != OK {
		t.Errorf("after Done has risen: %+v", r)
	}
}

func TestMapIsBounded(t *testing.T) {
	m := NewMap()
	const free = 2*entryOverhead + 10
	m.bytes = MaxMap - free
	for _, c := range []struct {
		key, value string
		want       Code
	}{
		{"key", strings.Repeat("v", entryOverhead+8), Refused}, {"key", strings.Repeat("v", entryOverhead+7), OK}, {"k", "", Refused},
		{"key", "123", OK}, {"k", "1234", Refused}, {"k", "123", OK}, {"key", "1234", Refused}} {
		if r := m.run(1, &Command{Op: Put, Key: c.key, Value: c.value}); r.Code != c.want {
			t.Errorf("%s = %s: %+v", c.key, c.value, r)
		}
	}
	m.run(1, &Command{Op: Delete, Key: "key"})
	m.run(1, &Command{Op: Delete, Key: "k"})
	if m.bytes != MaxMap-free {
		t.Errorf("%d bytes left over", m.bytes-(MaxMap-free))
	}
}

func TestSessionTracksTheLowestUnansweredCommand(t *testing.T) {
	s := NewSession(9)
	var c Command
	for range 4 {
		s.Stamp(&c)
	}
	for _, step := range []struct {
		seq, done   uint64
		outstanding int
	}{{2, 1, 3}, {2, 1, 3}, {4, 1, 2}, {1, 3, 1}, {7, 3, 1}, {0, 3, 1}, {3, 5, 0}} {
		s.Answered(step.seq)
		if s.done != step.done || s.Outstanding() != step.outstanding {
			t.Errorf("after %d: done %d, %d outstanding", step.seq, s.done, s.Outstanding())
		}
	}
	s.Stamp(&c)
	if c.Session != 9 || c.Seq != 5 || c.Done != 5 || s.ID() != 9 {
		t.Errorf("%+v", c)
	}
}

func TestReadsWhileApplying(t *testing.T) {
	w := newWorld(t)
	s := w.open()
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			for range 200 {
				w.m.Get("k1")
				w.m.Entries()
				w.m.Len()
				w.m.Sum()
			}
		})
	}
	for i := range 200 {
		w.do(s, Command{Op: Put, Key: fmt.Sprintf("k%d", i%10), Value: "v"})
	}
	wg.Wait()
}

// Hidden keys are in the snapshot, but not in Entries.
func TestHiddenKeysAreNotInEntries(t *testing.T) {
	w := newWorld(t)
	s := w.open()
	w.do(s, Command{Op: Put, Key: Hidden + "k", Value: "1"})
	w.do(s, Command{Op: Put, Key: "k", Value: "2"})
	again := NewMap()
	must.Succeed(t, again.Restore(w.m.Snapshot()))
	if value, _ := again.Get(Hidden + "k"); value != "1" {
		t.Errorf("after a snapshot it is %q", value)
	}
	if all := again.Entries(); !reflect.DeepEqual(all, []Entry{{"k", "2"}}) {
		t.Errorf("entries %q", all)
	}
}

// A command appears twice in the log. A map restored from a snapshot between the two copies also recognizes the second
// as a duplicate.
func TestRepeatedCommand(t *testing.T) {
	m := NewMap()
	apply := func(m *Map, index uint64, c Command) {
		b, err := c.AppendTo(nil)
		must.Succeed(t, err)
		m.Apply(index, b)
	}
	apply(m, 1, Command{Op: OpenSession})
	c := Command{Op: Put, Key: "a", Value: "b", Session: 1, Seq: 1, Done: 1}
	apply(m, 2, c)
	late := NewMap()
	must.Succeed(t, late.Restore(m.Snapshot()))
	next := c
	next.Seq, next.Done = 2, 2
	for _, m := range []*Map{m, late} {
		apply(m, 3, c)
		apply(m, 4, next)
		apply(m, 5, c) // a duplicate whose result the client has already acknowledged
		for index, want := range []bool{2: false, 3: true, 4: false, 5: true, 6: false} {
			if m.Repeated(uint64(index)) != want {
				t.Errorf("entry %d: %v", index, !want)
			}
		}
	}
}

func TestFirstEntries(t *testing.T) {
	m := NewMap()
	for i := range 1000 {
		m.set(fmt.Sprint(i*7919%1000), "x")
	}
	m.set(Hidden+"link", "x")
	for _, n := range []int{0, 1, 200, 1000, 2000} {
		want := m.Entries()
		if got, all := m.First(n); all != 1000 || !slices.Equal(got, want[:min(n, len(want))]) {
			t.Errorf("the first %d of %d: %v", n, all, got)
		}
	}
}

func TestOnWrite(t *testing.T) {
	w := newWorld(t)
	var keys []string
	w.m.OnWrite(func(key string) { keys = append(keys, key) })
	s := w.open()
	for _, c := range []Command{
		{Op: Put, Key: "a", Value: "1"}, {Op: Get, Key: "a"}, {Op: CAS, Key: "a", Old: "2", Value: "3"}, {Op: CAS, Key: "b", OldAbsent: true},
		{Op: Delete, Key: "a"}, {Op: Delete, Key: "a"},
	} {
		must.Succeed(t, s.Stamp(&c))
		w.apply(c)
		w.apply(c) // a repeated command writes nothing
	}
	if !slices.Equal(keys, []string{"a", "b", "a"}) {
		t.Errorf("written: %q", keys)
	}
	w.m.Upgrade(2)
	keys = nil
	w.do(s, own("mia", "c", "d"))
	w.do(s, Command{Op: End, Owner: "mia"})
	slices.Sort(keys)
	if !slices.Equal(keys, []string{"c", "c", "d", "d"}) {
		t.Errorf("written, and ended with their owner: %q", keys)
	}
}

// Only known ops can be decoded, so no stored command reaches the refusal.
func TestExactlyTheKnownOpsAreImplemented(t *testing.T) {
	for op := OpenSession + 1; op != 0; op++ {
		m := NewMap()
		r := m.run(1, &Command{Op: op, Key: "k", Value: "v", Batch: &Batch{}})
		if isRefused := r == refused(notImplemented) && m.Len() == 0; isRefused == op.known() {
			t.Errorf("%v has the result %+v, and leaves %d keys", op, r, m.Len())
		}
	}
}
