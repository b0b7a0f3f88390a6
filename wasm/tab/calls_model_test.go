//go:build !js

package tab

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"tabraft/raft/kv"
	"tabraft/raft/node"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// This file compares all calls of one page with a model: a map that executes the calls in the order in which the page
// made them. The page never waits for a result before its next call.

// modelCall is a call, and its result once it has one.
type modelCall struct {
	command kv.Command
	key     string
	reply   <-chan reply
}

// outcomes returns the values that the call's key can have afterwards, if it had the value before and the call had
// this result. The empty string stands for no value. It returns nothing if the result is impossible.
func (c modelCall) outcomes(before string, r reply) []string {
	after, result, matches := c.command.Value, "", true
	switch c.command.Op {
	case kv.Get:
		after, result = before, before
	case kv.Delete:
		result = before
	case kv.CAS:
		if matches = before == ""; !matches {
			after = before
		}
	case kv.Update:
		after = c.command.Batch.Writes[0].Value
	case kv.Append:
		var length int
		fmt.Sscan(before, &length)
		after = fmt.Sprint(length + 1)
		result = after
	}
	switch {
	case r.err == nil && matches && (r.Value == nil && result == "" || r.Value != nil && *r.Value == result):
		return []string{after}
	case r.err == nil, r.err.Code == CodeMismatch && matches:
		return nil
	case r.err.Code == CodeUncertain:
		return []string{before, after}
	}
	return []string{before} // not executed
}

func checkCalls(t *testing.T, w *world, calls []modelCall) {
	possible := map[string][]string{"a": {""}, "b": {""}, "log": {""}}
	for i, c := range calls {
		r, next := w.awaitReply(c.reply), map[string]bool{}
		for _, before := range possible[c.key] {
			for _, after := range c.outcomes(before, r) {
				next[after] = true
			}
		}
		if len(next) == 0 {
			t.Fatalf("call %d, %v %s, returned %s, %v, but the value was one of %q", i, c.command.Op, c.key,
				jsonFrame(' ', r.Result), r.err, possible[c.key])
		}
		possible[c.key] = slices.Sorted(maps.Keys(next))
	}
}

// randomCalls makes calls in a new room while the other servers crash and return. One of them may be too old for some
// commands.
func randomCalls(t *testing.T, w *world) {
	intN := func(n int) int { return int(w.nextRandom() >> 1 % uint64(n)) }
	w.settings.RemoveAfterMs = 0
	servers := []*testServer{w.startFirst(), w.join()}
	w.version = uint8(2 + intN(3))
	servers = append(servers, w.join())
	w.awaitVoters(servers...)
	page := servers[intN(2)]
	others := without(servers, page)
	var calls []modelCall
	var locks sync.WaitGroup
	call := func(key string, c kv.Command) { calls = append(calls, modelCall{c, key, page.submit(c)}) }
	for step := range 80 {
		key, value, other := string(rune('a'+intN(2))), fmt.Sprint(step), others[intN(2)]
		switch intN(12) {
		case 0:
			call(key, put(key, value))
		case 1:
			call(key, get(key))
		case 2:
			call(key, kv.Command{Op: kv.Delete, Key: key})
		case 3:
			call(key, kv.Command{Op: kv.CAS, Key: key, OldAbsent: true, Value: value})
		case 4:
			call(key, putEphemeral(key, value))
		case 5:
			call("log", kv.Command{Op: kv.Append, Key: "log"})
		case 6:
			locks.Go(func() {
				if l, err := page.Lock("printer"); err == nil {
					l.Unlock()
				}
			})
		case 7:
			other.Crash()
		case 8:
			other.Restart()
		case 9:
			go page.Transfer(t.Context(), servers[intN(3)].id)
		default:
			time.Sleep(time.Duration(intN(1<<intN(16))) * time.Millisecond)
		}
	}
	time.Sleep(3 * node.ProposeTimeout)
	for _, s := range others {
		if s.Err() != nil {
			must.Succeed(t, s.Restart())
		}
	}
	w.awaitVoters(servers...)
	locks.Wait()
	time.Sleep(2 * node.ProposeTimeout)
	for _, key := range []string{"a", "b", "log"} {
		call(key, get(key))
	}
	checkCalls(t, w, calls)
	if queue := page.Map().LockQueue("printer"); len(queue) > 0 {
		t.Errorf("every lock() has failed or was released, but the queue is %+v", queue)
	}
}

func TestCallsOfAPageMatchAModel(t *testing.T) {
	t.Parallel()
	for i := range 8 {
		t.Run(fmt.Sprint(i), func(t *testing.T) { inRoom(t, randomCalls) })
	}
}

func TestManyCallsOfAPageMatchAModel(t *testing.T) {
	tier.Nightly(t)
	for i := range 300 {
		t.Run(fmt.Sprint(i), func(t *testing.T) { inRoom(t, randomCalls) })
	}
}
