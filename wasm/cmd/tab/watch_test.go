//go:build !js

package main

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"tabraft/raft/kv"
	"tabraft/raft/testkit/must"
	"tabraft/wasm/tab"
)

// watchedMap is a map that sends its changes to watches, as in a server.
type watchedMap struct {
	watches
	t       *testing.T
	values  *kv.Map
	session *kv.Session
	index   uint64
	keys    []string
}

func newWatchedMap(t *testing.T) *watchedMap {
	m := &watchedMap{watches: watches{byID: map[uint64]*watch{}}, t: t}
	m.restart()
	return m
}

// restart empties the map, as a restarted server does before it replays its log.
func (m *watchedMap) restart() {
	m.values, m.session, m.index = kv.NewMap(), kv.NewSession(1), 0
	must.Succeed(m.t, m.values.Upgrade(kv.Version))
	m.values.OnWrite(func(key string) { m.keys = append(m.keys, key) })
	m.apply(kv.Command{Op: kv.OpenSession})
}

func (m *watchedMap) apply(c kv.Command) {
	command, err := c.AppendTo(nil)
	must.Succeed(m.t, err)
	m.index++
	m.keys = nil
	m.values.Apply(m.index, command)
	m.recordWrites(m.index, m.keys, m.values)
}

// write sets keys to one value, in one command.
func (m *watchedMap) write(value string, keys ...string) {
	writes := map[string]*string{}
	for _, key := range keys {
		writes[key] = &value
	}
	c := kv.Command{Op: kv.Update, Batch: kv.NewBatch(nil, writes, false)}
	must.Succeed(m.t, m.session.Stamp(&c))
	m.apply(c)
}

// expect reads the next round of changes and compares it with want, which holds the first byte of each value by watch
// ID and key. It calls the callback "between" after each message except the last.
func (m *watchedMap) expect(want map[uint64]map[string]string, between func()) {
	m.t.Helper()
	got := map[uint64]map[string]string{}
	for part := m.next(m.values); part != nil; part = m.next(m.values) {
		for _, c := range part.Of {
			if got[c.ID] == nil {
				got[c.ID] = map[string]string{}
			}
			for key, value := range c.Values {
				got[c.ID][key] = (*value)[:1]
			}
		}
		if !part.More {
			break
		}
		between()
	}
	if !maps.EqualFunc(got, want, maps.Equal) {
		m.t.Errorf("the page gets %v, want %v", got, want)
	}
}

func TestWatchGetsOnlyItsOwnChanges(t *testing.T) {
	m := newWatchedMap(t)
	m.write("0", "a/0", kv.Hidden+"link")
	m.add(1, "a/")
	if part := m.next(nil); part != nil {
		t.Errorf("before the server has the room's map: %+v", part)
	}
	m.expect(map[uint64]map[string]string{1: {"a/0": "0"}}, nil)
	m.add(2, "")
	m.expect(map[uint64]map[string]string{2: {"a/0": "0"}}, nil)
	m.write("1", "a/1", "c", kv.Hidden+"link")
	m.expect(map[uint64]map[string]string{1: {"a/1": "1"}, 2: {"a/1": "1", "c": "1"}}, nil)
	m.remove(2)
	m.write("2", "c")
	m.expect(nil, nil)
}

func TestRoundNeverHasPartOfACommand(t *testing.T) {
	m := newWatchedMap(t)
	write := func(letter string) { m.write(strings.Repeat(letter, 45_000), "a", "b", "c", "d") }
	all := func(letter string) map[uint64]map[string]string {
		return map[uint64]map[string]string{1: {"a": letter, "b": letter, "c": letter, "d": letter}}
	}
	write("x")
	m.add(1, "")
	m.expect(all("x"), func() { write("y") })
	m.expect(all("y"), func() { write("z") })
	m.expect(all("z"), func() {})
}

func TestWatchShowsNoOldValuesDuringLogReplay(t *testing.T) {
	m := newWatchedMap(t)
	m.write("1", "a")
	m.write("2", "a")
	m.add(1, "a")
	m.expect(map[uint64]map[string]string{1: {"a": "2"}}, nil)
	m.restart()
	m.write("1", "a")
	m.expect(nil, nil)
	m.write("2", "a")
	m.write("3", "a")
	m.expect(map[uint64]map[string]string{1: {"a": "3"}}, nil)
}

// A page makes a write at each message, while other writes cause rounds of one to three messages.
func TestResultNeverOvertakesItsChanges(t *testing.T) {
	m, p := newWatchedMap(t), newPage(nil)
	p.watches.byID[1] = &watch{changed: map[string]*string{}}
	write := func(key, value string) {
		m.write(value, key)
		p.watches.recordWrites(m.index, m.keys, m.values)
	}
	random := rand.New(rand.NewPCG(1, 1))
	var received, shown uint64 // the last index that the page has got, and that its watch has got in a whole round
	const writes = 40
	answered := 0
	for i := range writes + 10 {
		var out batch
		if i < writes {
			for j := range random.IntN(3) * random.IntN(4) {
				write(fmt.Sprint("large ", j), strings.Repeat("x", kv.MaxValue))
			}
			write("own", fmt.Sprint(m.index+1))
			out.Answers = []answer{{Result: tab.Result{Index: m.index}}}
		}
		p.addChanges(&out, true)
		if out.Map != nil {
			if value := out.Map.Of[0].Values["own"]; value != nil {
				received, _ = strconv.ParseUint(*value, 10, 64)
			}
			if !out.Map.More {
				shown = received
			}
		}
		for _, a := range out.Answers {
			answered++
			if a.Index > shown {
				t.Fatalf("the write of entry %d resolves while the watch shows entry %d", a.Index, shown)
			}
		}
	}
	if answered != writes {
		t.Errorf("%d of %d writes were answered", answered, writes)
	}
}
