package kv

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
)

func TestAppendNumbersEachValueOnce(t *testing.T) {
	w := newWorld(t)
	must.Succeed(t, w.m.Upgrade(3))
	mia, tom := w.open(), w.open()
	first := Command{Op: Append, Key: "chat", Value: "hello"}
	must.Succeed(t, mia.Stamp(&first))
	for range 2 { // the second iteration is a retransmission
		if r := w.apply(first); r != (Result{Found: true, Value: "1"}) {
			t.Fatalf("%+v", r)
		}
	}
	w.do(tom, Command{Op: Append, Key: "chat", Value: "hi"})
	w.do(tom, Command{Op: Delete, Key: LogKey("chat", 2)})

	restored := NewMap()
	must.Succeed(t, restored.Restore(w.m.Snapshot()))
	w.m = restored
	if r := w.do(tom, Command{Op: Append, Key: "chat", Value: "bye"}); r.Value != "3" {
		t.Errorf("after a deletion and a snapshot: %+v", r)
	}
	want := []Entry{{"chat", "3"}, {"chat0000000000000001", "hello"}, {"chat0000000000000003", "bye"}}
	if got := w.m.Entries(); !reflect.DeepEqual(got, want) {
		t.Errorf("%v", got)
	}
}

func TestRefusedAppendChangesNothing(t *testing.T) {
	w := newWorld(t)
	s := w.open()
	w.do(s, Command{Op: Put, Key: "colour", Value: "red"})
	w.do(s, Command{Op: Put, Key: "long", Value: "9999999999999999"})
	before := w.m.Entries()
	refuses := func(why, log string) {
		t.Helper()
		r := w.do(s, Command{Op: Append, Key: log, Value: "v"})
		if got := w.m.Entries(); r.Code != Refused || !reflect.DeepEqual(got, before) {
			t.Errorf("%s: %+v, %v", why, r, got)
		}
	}
	must.Succeed(t, w.m.Upgrade(2))
	refuses("before the upgrade", "chat")
	must.Succeed(t, w.m.Upgrade(3))
	refuses("not a log", "colour")
	refuses("no number left", "long")
	w.m.bytes = MaxMap - entryOverhead - 10
	refuses("room for the counter only", "chat")

	c := Command{Op: Append, Key: strings.Repeat("k", MaxKey-logDigits+1)}
	if err := c.Check(); !errors.Is(err, ErrKeyTooLarge) {
		t.Errorf("a key that leaves no room for the number: %v", err)
	}
}

func TestPrefixedReturnsTheKeysWithAPrefix(t *testing.T) {
	m := NewMap()
	if got := m.Prefixed("a"); len(got) > 0 {
		t.Errorf("of an empty map: %v", got)
	}
	for n := range uint64(3 * maxPiece) {
		m.set(LogKey("a", n), "")
		m.set(LogKey("b", n), "")
	}
	m.set(Hidden+"link", "")
	for prefix, want := range map[string]int{
		"": 6 * maxPiece, "a": 3 * maxPiece, "b": 3 * maxPiece, "b00000000000005": 100, "ab": 0, "c": 0, Hidden: 1,
	} {
		got := m.Prefixed(prefix)
		if len(got) != want || want > 0 && !strings.HasPrefix(got[want-1].Key, prefix) {
			t.Errorf("%q: %d keys, want %d", prefix, len(got), want)
		}
	}
}

func TestDescribeShowsTheActionsOfAMachine(t *testing.T) {
	const keys = machinePrefix + "game\x00"
	for want, c := range map[string]Command{
		"append chat + hello":      {Op: Append, Key: "chat", Value: "hello"},
		`dispatch game {"bid": 1}`: {Op: Append, Key: keys + "log/", Value: "1 by token\n{\"bid\":\n1}"},
		"save the state of game":   update(nil, Write{Key: keys + "snapshot"}),
	} {
		if got := Describe(encode(t, c)); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
