//go:build !js

package tab

import (
	"fmt"
	"maps"
	"slices"
	"strings"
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
		if matches = before == c.command.Old; !matches {
			after = before
		}
	case kv.Update:
		after = c.command.Batch.Writes[0].Value
		if checks := c.command.Batch.Checks; len(checks) > 0 && checks[0].Value != before {
			after, matches = before, false
		}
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
	possible := map[string][]string{}
	for i, c := range calls {
		r, next := w.awaitReply(c.reply), map[string]bool{}
		if possible[c.key] == nil {
			possible[c.key] = []string{""}
		}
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

// writeKinds is the number of commands that everyWrite returns.
const writeKinds = 9

// everyWrite returns one write of each kind. The conditional ones expect old, or else no value.
func everyWrite(key, old, value string) [writeKinds]kv.Command {
	update := func(w kv.Write, checks ...kv.Check) kv.Command {
		return kv.Command{Op: kv.Update, Batch: &kv.Batch{Checks: checks, Writes: []kv.Write{w}}}
	}
	check := kv.Check{Key: key, Value: old}
	return [...]kv.Command{
		put(key, value),
		putEphemeral(key, value),
		{Op: kv.Delete, Key: key},
		{Op: kv.CAS, Key: key, OldAbsent: true, Value: value},
		{Op: kv.CAS, Key: key, Old: old, Value: value},
		update(kv.Write{Key: key, Value: value}),
		update(kv.Write{Key: key, Delete: true}),
		update(kv.Write{Key: key, Delete: true}, check),
		update(kv.Write{Key: key, Value: value, Owned: true}, check),
	}
}

// leaveAndReturn crashes or suspends a page until its ephemeral keys have expired, and then lets it restore them.
func leaveAndReturn(t *testing.T, w *world, page *testServer) {
	if page.tab != nil && w.nextRandom()&2 == 0 {
		page.tab.Freeze()
		time.Sleep(4 * ownerTimeout)
		page.tab.Thaw()
	} else {
		page.Crash()
		time.Sleep(2 * ownerTimeout)
		must.Succeed(t, page.Restart())
	}
	time.Sleep(3 * node.ProposeTimeout)
}

// failingCalls makes each kind of write on an ephemeral key, in a situation in which writes fail with the given code.
// It reads the keys before and after an absence.
func failingCalls(t *testing.T, w *world, code string) {
	w.settings.RemoveAfterMs = 0
	servers := w.tabs(3, "broadcast")
	leader := w.awaitLeader(servers...)
	page, old, value := without(servers, leader)[0], "held", "a longer value"
	var calls []modelCall
	// forEachKey makes its calls at once, and returns their codes.
	forEachKey := func(command func(i int, key string) kv.Command) (codes []string) {
		for i := range writeKinds {
			key := fmt.Sprint("seat/", i)
			calls = append(calls, modelCall{command(i, key), key, page.submit(command(i, key))})
		}
		for i := len(calls) - writeKinds; i < len(calls); i++ {
			r, again := w.awaitReply(calls[i].reply), make(chan reply, 1)
			again <- r
			if r.err != nil {
				codes = append(codes, r.err.Code)
			}
			calls[i].reply = again
		}
		return codes
	}
	forEachKey(func(_ int, key string) kv.Command { return putEphemeral(key, old) })
	switch code {
	case CodeMismatch:
		old = "another"
	case CodeInvalid:
		value = strings.Repeat("v", kv.MaxValue+1)
	case CodeRefused:
		value = strings.Repeat("v", kv.MaxValue)
		for i := 0; w.awaitReply(leader.submit(put(fmt.Sprint(i), value[:kv.MaxValue/2]))).err == nil; i++ {
		}
	case CodeStopped:
		page.Crash()
	case CodeUncertain: // the commands or their answers are lost
		way := []node.Way{node.WayIn, node.WayOut}[w.nextRandom()>>1&1]
		page.Faults().Set(leader.id, node.Fault{Block: true, Way: way})
	case CodeNoLeader, CodeOverloaded:
		page.Faults().Isolate(true)
		time.Sleep(2 * time.Second)
		for i := 0; code == CodeOverloaded && i < maxQueued; i++ {
			page.submit(get("busy"))
			page.submit(put("busy", ""))
		}
	}
	codes := forEachKey(func(i int, key string) kv.Command { return everyWrite(key, old, value)[i] })
	if !slices.Contains(codes, code) {
		t.Fatalf("the calls failed with %q", codes)
	}
	if code == CodeStopped {
		must.Succeed(t, page.Restart())
	}
	page.Faults().Isolate(false)
	page.Faults().Set(leader.id, node.Fault{})
	time.Sleep(3 * node.ProposeTimeout)
	read := func(_ int, key string) kv.Command { return get(key) }
	codes = forEachKey(read)
	leaveAndReturn(t, w, page)
	if codes = append(codes, forEachKey(read)...); len(codes) > 0 {
		t.Errorf("reads failed with %q", codes)
	}
	checkCalls(t, w, calls)
}

func TestFailedCallsChangeNothing(t *testing.T) {
	t.Parallel()
	for _, code := range []string{CodeMismatch, CodeInvalid, CodeStopped, CodeNoLeader, CodeOverloaded,
		CodeUncertain, CodeUncertain, CodeUncertain, CodeUncertain} {
		t.Run(code, func(t *testing.T) { virtualWorld(t, func(t *testing.T, w *world) { failingCalls(t, w, code) }) })
	}
}

func TestCallsOnAFullStoreChangeNothing(t *testing.T) {
	tier.Long(t)
	virtualWorld(t, func(t *testing.T, w *world) { failingCalls(t, w, CodeRefused) })
}

// randomCalls makes calls in a new room while the other servers crash and return. One of them may be too old for some
// commands. At the end, the page is away for a while.
func randomCalls(t *testing.T, w *world) {
	intN := func(n int) int { return int(w.nextRandom() >> 1 % uint64(n)) }
	w.settings.RemoveAfterMs = 0
	servers := []*testServer{w.startFirst(), w.join()}
	if intN(2) == 0 {
		w.changeDigest = func(d *digest) { d.Version-- }
	}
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
		case 0, 2, 3:
			call(key, everyWrite(key, fmt.Sprint(step-intN(8)), value)[intN(writeKinds)])
		case 1:
			call(key, get(key))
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
	if queue := page.Map().LockQueue("printer"); len(queue) > 0 {
		t.Errorf("every lock() has failed or was released, but the queue is %+v", queue)
	}
	leaveAndReturn(t, w, page)
	for _, key := range []string{"a", "b", "log"} {
		call(key, get(key))
	}
	checkCalls(t, w, calls)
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
