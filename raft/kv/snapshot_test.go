package kv

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// populatedMap returns a map with entries and two sessions. The map still caches some results of the first session and
// has dropped the others. The second session is unused.
func populatedMap(t testing.TB) *world {
	w := newWorld(t)
	s := w.open()
	w.do(s, Command{Op: Put, Key: "colour", Value: "red"})
	w.do(s, Command{Op: Put, Key: "a", Value: ""})
	lost := Command{Op: Put, Key: "lost", Value: "x"}
	s.Stamp(&lost)
	w.do(s, Command{Op: CAS, Key: "colour", Old: "blue", Value: "green"})
	w.open()
	w.do(s, Command{Op: Delete, Key: "nothing"})
	return w
}

func TestRedactedSnapshotLacksReturnedValuesButStillDeduplicates(t *testing.T) {
	m, session := NewMap(), NewSession(1)
	var commands [][]byte
	for i, c := range []Command{{Op: OpenSession}, {Op: Put, Key: "k", Value: "secret"}, {Op: Get, Key: "k"},
		{Op: CAS, Key: "k", Old: "other"}, {Op: Delete, Key: "k"}, {Op: Put, Key: "k", Value: "present"}} {
		if i > 0 {
			must.Succeed(t, session.Stamp(&c))
		}
		command, err := c.AppendTo(nil)
		must.Succeed(t, err)
		m.Apply(uint64(i+1), command)
		commands = append(commands, command)
	}
	snapshot, restored := m.RedactedSnapshot(), NewMap()
	must.Succeed(t, restored.Restore(snapshot))
	if bytes.Contains(snapshot, []byte("secret")) || restored.sessions.bytes != m.sessions.bytes {
		t.Fatalf("the snapshot is %q", snapshot)
	}
	for i, want := range []Code{OK, SessionExpired, SessionExpired, SessionExpired, OK} {
		if r, _ := DecodeResult(restored.Apply(9, commands[i+1])); r.Code != want || restored.Sum() != m.Sum() {
			t.Errorf("the repetition of command %d gives %+v, and the entries %v", i+1, r, restored.Entries())
		}
	}
}

func TestSnapshotBytes(t *testing.T) {
	want := "\x01" +
		"\x02\x01a\x00\x06colour\x03red" +
		"\x02" +
		"\x05\x01\x00" + // session 5, never used
		"\x01\x03\x02\x01\x01\x01\x03red\x00\x00\x00\x00" // session 1: done 3, results of 4 and 5
	w := populatedMap(t)
	if got := w.m.Snapshot(); string(got) != want {
		t.Errorf("%q, want %q", got, want)
	}
	if got := NewMap().Snapshot(); string(got) != "\x01\x00\x00" {
		t.Errorf("empty: %q", got)
	}
}

func TestRestore(t *testing.T) {
	w := populatedMap(t)
	snapshot := w.m.Snapshot()
	m := NewMap()
	m.Apply(1, encode(t, Command{Op: OpenSession}))
	m.Apply(2, encode(t, Command{Op: Put, Session: 1, Seq: 1, Done: 1, Key: "gone", Value: "x"}))
	must.Succeed(t, m.Restore(snapshot))
	clear(snapshot) // the map must not retain the slice
	if m.Sum() != w.m.Sum() || m.bytes != w.m.bytes || m.sessions.bytes != w.m.sessions.bytes {
		t.Errorf("restored %q, want %q", m.Snapshot(), w.m.Snapshot())
	}
	if v, found := m.Get("colour"); v != "red" || !found || m.Len() != 2 {
		t.Errorf("colour is %q, of %d entries", v, m.Len())
	}
}

func TestDamagedSnapshotChangesNothing(t *testing.T) {
	w := populatedMap(t)
	whole := w.m.Snapshot()
	m := NewMap()
	must.Succeed(t, m.Restore(whole))
	sum := m.Sum()
	uv := func(parts ...any) string {
		var b []byte
		for _, p := range parts {
			switch p := p.(type) {
			case int:
				b = binary.AppendUvarint(b, uint64(p))
			case string:
				b = append(b, p...)
			}
		}
		return string(b)
	}
	long := strings.Repeat("v", MaxValue+1)
	for name, c := range map[string]struct {
		bytes string
		want  error
		text  string
	}{
		"version":             {"\x05\x00\x00", ErrSnapshotVersion, "unknown version 5, this server reads 4"},
		"trailing":            {string(whole) + "x", ErrMalformed, "1 bytes after the end"},
		"entries to come":     {uv(1, 9, 1, "a", 0), ErrMalformed, "9 entries"},
		"many entries":        {uv(1, MaxMap/entryOverhead+1, strings.Repeat("x", 4<<20)), ErrMalformed, "1048577 entries"},
		"empty key":           {uv(1, 1, 0, 0, 0), ErrMalformed, "key"},
		"key twice":           {uv(1, 2, 1, "a", 0, 1, "a", 0, 0), ErrMalformed, "out of order"},
		"keys out of order":   {uv(1, 2, 1, "b", 0, 1, "a", 0, 0), ErrMalformed, "out of order"},
		"long key":            {uv(1, 1, MaxKey+1, long), ErrKeyTooLarge, ""},
		"long value":          {uv(1, 1, 1, "a", MaxValue+1, long, 0), ErrValueTooLarge, ""},
		"not UTF-8":           {uv(1, 1, 1, "\xff", 0, 0), ErrNotUTF8, ""},
		"sessions to come":    {uv(1, 0, 2, 1, 1, 0), ErrMalformed, "2 sessions"},
		"many sessions":       {uv(1, 0, MaxSessions+1, strings.Repeat("x", 1<<20)), ErrMalformed, "4097 sessions"},
		"session twice":       {uv(1, 0, 2, 7, 1, 0, 7, 1, 0), ErrMalformed, "twice"},
		"many results":        {uv(1, 0, 1, 7, 1, MaxOutstanding+1, strings.Repeat("x", 1<<20)), ErrMalformed, "4097 results"},
		"result too far":      {uv(1, 0, 1, 7, 1, 1, MaxOutstanding, 0, 0, 0), ErrMalformed, "seq"},
		"result beyond 2^64":  {uv(1, 0, 1, 7, "\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01", 1, 1, 0, 0, 0), ErrMalformed, "seq"},
		"result of code 4":    {uv(1, 0, 1, 7, 1, 1, 0, 4, 0, 0), ErrMalformed, "Code(4)"},
		"result of long text": {uv(1, 0, 1, 7, 1, 1, 0, 0, 1, MaxValue+1, long), ErrValueTooLarge, ""},
	} {
		if err := m.Restore([]byte(c.bytes)); !errors.Is(err, c.want) || !strings.Contains(fmt.Sprint(err), c.text) {
			t.Errorf("%s: %v, want %v with %q", name, err, c.want, c.text)
		}
	}
	if err := m.Restore(make([]byte, MaxSnapshot+1)); err == nil || !strings.Contains(err.Error(), "at most") {
		t.Errorf("a snapshot that is too large: %v", err)
	}
	for n := range whole {
		if err := m.Restore(whole[:n]); !errors.Is(err, ErrMalformed) {
			t.Errorf("cut to %d bytes: %v", n, err)
		}
	}
	if m.Sum() != sum {
		t.Error("the map changed")
	}
}

// A client that gets no reply retries its command. The retry may reach a server that knows the first attempt only from
// a snapshot.
func TestRetryAcrossSnapshotTakesEffectOnce(t *testing.T) {
	w := newWorld(t)
	s := w.open()
	w.do(s, Command{Op: Put, Key: "n", Value: "1"})
	lost := Command{Op: CAS, Key: "n", Old: "1", Value: "2"}
	s.Stamp(&lost)
	first := w.apply(lost)

	snapshot := w.m.Snapshot()
	w.m = NewMap()
	must.Succeed(t, w.m.Restore(snapshot))
	w.do(s, Command{Op: Put, Key: "n", Value: "1"}) // reset n, so that a second execution of the CAS would be visible
	if again := w.apply(lost); again != first || first.Code != OK {
		t.Errorf("%+v, then %+v", first, again)
	}
	if v, _ := w.m.Get("n"); v != "1" {
		t.Errorf("n = %q: it took effect again", v)
	}
	s.Answered(lost.Seq)
	w.do(s, Command{Op: Get, Key: "n"})
	if r := w.apply(lost); r.Code != Refused {
		t.Errorf("a copy of an answered command: %+v", r)
	}
}

// Sessions expire in least recently used order, as defined by the log. A snapshot preserves that order.
func TestSameSessionsExpireAfterRestore(t *testing.T) {
	tier.Once(t)
	w := newWorld(t)
	var all []*Session
	for range MaxSessions {
		all = append(all, w.open())
	}
	for i := range 50 {
		w.do(all[i*37], Command{Op: Put, Key: "k", Value: fmt.Sprint(i)})
	}
	restored := &world{t: t, m: NewMap(), index: w.index}
	must.Succeed(t, restored.m.Restore(w.m.Snapshot()))
	for range 200 {
		w.open()
		restored.open()
		if w.m.Sum() != restored.m.Sum() {
			t.Fatal("another session expired")
		}
	}
	c := Command{Op: Get, Key: "k"}
	for i, s := range all[:300] {
		stamp := *s
		c := c
		must.Succeed(t, stamp.Stamp(&c))
		a, b := w.apply(c), restored.apply(c)
		if a != b || (a.Code == SessionExpired) != (i%37 != 0 && i < 206) {
			t.Fatalf("session %d: %v without a snapshot, %v with one", i, a.Code, b.Code)
		}
	}
}

// Other servers accept the snapshot of a full map.
func TestSnapshotsStayWithinTheirLimit(t *testing.T) {
	tier.Once(t)
	if limit := 256 << 20; MaxSnapshot > limit {
		t.Errorf("MaxSnapshot is %d, servers take %d", MaxSnapshot, limit)
	}
	for name, value := range map[string]string{"short": "", "long": strings.Repeat("v", 20<<10)} {
		w := newWorld(t)
		s := NewSession(0)
		r := Result{Found: true}
		for i := 0; r.Code == OK && i < 20000; i++ {
			if i%2000 == 0 {
				s = w.open()
			}
			r = w.do(s, Command{Op: Put, Key: fmt.Sprintf("k%06d", i), Value: value})
		}
		got := w.m.Snapshot()
		if len(got) > w.m.bytes+w.m.sessions.bytes+1+2*maxCount+MaxSessions*sessionOverhead || cap(got) > 2*len(got)+1<<20 && value != "" {
			t.Errorf("%s values: %d bytes (room for %d) of %d and %d counted", name, len(got), cap(got), w.m.bytes, w.m.sessions.bytes)
		}
		m := NewMap()
		if err := m.Restore(got); err != nil || m.Sum() != w.m.Sum() {
			t.Errorf("%s values: %v", name, err)
		}
	}
}

func FuzzRestore(f *testing.F) {
	f.Add(NewMap().Snapshot())
	f.Add(populatedMap(f).m.Snapshot())
	f.Add(mapWithOwners(f).m.Snapshot())
	f.Fuzz(func(t *testing.T, b []byte) {
		m := populatedMap(t).m
		sum := m.Sum()
		err := m.Restore(b)
		if err != nil && m.Sum() != sum {
			t.Fatalf("%v, but the map changed", err)
		}
		if err == nil && !bytes.Equal(m.Snapshot(), b) {
			t.Fatalf("%q is restored as %q", b, m.Snapshot())
		}
		if bound := uint64(len(b))*128 + 1<<16; allocates(func() { NewMap().Restore(b) }, bound) {
			t.Fatalf("more than %d bytes allocated for %d", bound, len(b))
		}
	})
}

// allocates reports whether f allocates more than bound bytes. It takes the minimum of several measurements, because
// the counter is process-wide and includes the fuzzer's allocations.
func allocates(f func(), bound uint64) bool {
	for range 20 {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		f()
		runtime.ReadMemStats(&after)
		if after.TotalAlloc-before.TotalAlloc <= bound {
			return false
		}
	}
	return true
}
