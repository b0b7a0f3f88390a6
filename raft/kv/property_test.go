package kv

import (
	"bytes"
	"maps"
	"math/rand/v2"
	"strconv"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// client is a client in the property test. The field sent has all its commands, and the field answers has the model's
// result for each sequence number.
type client struct {
	session *Session
	sent    []Command
	answers map[uint64]Result
	dead    map[uint64]bool // sequence numbers that were answered or abandoned
}

// model applies a command to a plain map, without sessions.
func model(values map[string]string, c Command) Result {
	v, found := values[c.Key]
	switch c.Op {
	case Get:
		return Result{Found: found, Value: v}
	case Delete:
		delete(values, c.Key)
		return Result{Found: found, Value: v}
	case CAS:
		if found == c.OldAbsent || v != c.Old {
			return Result{Code: Mismatch, Found: found, Value: v}
		}
	}
	values[c.Key] = c.Value
	return Result{}
}

func randomCommand(rng *rand.Rand) Command {
	text := func() string { return strconv.Itoa(rng.IntN(3)) }
	c := Command{Op: Op(2 + rng.IntN(4)), Key: text()}
	switch c.Op {
	case Put:
		c.Value = text()
	case CAS:
		c.Value = text()
		if c.OldAbsent = rng.IntN(3) == 0; !c.OldAbsent {
			c.Old = text()
		}
	}
	return c
}

// TestExactlyOnce has a few clients send commands, which reach the log reordered, duplicated or not at all. The map
// must match a model that runs only the first copy of each command, in its results and in its final values. A second
// map gets the same log and is sometimes restored from a snapshot. It must equal the first map and return the same
// results at every step.
func TestExactlyOnce(t *testing.T) {
	tier.Once(t)
	for seed := range uint64(300) {
		rng := rand.New(rand.NewPCG(seed, 7))
		w, twin := newWorld(t), NewMap()
		values := map[string]string{}
		apply := func(c Command) Result {
			if rng.IntN(8) == 0 {
				snapshot := w.m.Snapshot()
				twin = NewMap()
				if err := twin.Restore(snapshot); err != nil || !bytes.Equal(twin.Snapshot(), snapshot) {
					t.Fatalf("seed %d: %v, or a snapshot of what was restored differs", seed, err)
				}
			}
			r := w.apply(c)
			again := decodeResult(t, twin.Apply(w.index, encode(t, c)))
			if w.m.Sum() != twin.Sum() || again != r {
				t.Fatalf("seed %d: the maps differ after equal commands", seed)
			}
			return r
		}
		var clients []*client
		for range 3 {
			apply(Command{Op: OpenSession})
			clients = append(clients, &client{session: NewSession(w.index), answers: map[uint64]Result{}, dead: map[uint64]bool{}})
		}
		for range 150 {
			c := clients[rng.IntN(len(clients))]
			if rng.IntN(3) == 0 || len(c.sent) == 0 {
				command := randomCommand(rng)
				must.Succeed(t, c.session.Stamp(&command))
				c.sent = append(c.sent, command)
				continue
			}
			command := c.sent[rng.IntN(len(c.sent))] // may repeat a command, even after its answer
			got := apply(command)
			want, ran := c.answers[command.Seq]
			switch {
			case !ran && got.Code == Refused && c.dead[command.Seq]:
				continue // the client abandoned the command before it arrived
			case !ran:
				want = model(values, command)
				c.answers[command.Seq] = want
			case got.Code == Refused && c.dead[command.Seq]:
				continue // already answered, so no client is waiting
			}
			if got != want {
				t.Fatalf("seed %d, %+v: %+v, want %+v", seed, command, got, want)
			}
			if rng.IntN(2) == 0 {
				c.session.Answered(command.Seq)
				c.dead[command.Seq] = true
			}
			if rng.IntN(10) == 0 {
				given := c.sent[rng.IntN(len(c.sent))].Seq
				c.session.Answered(given)
				c.dead[given] = true
			}
		}
		got := map[string]string{}
		for _, e := range w.m.Entries() {
			got[e.Key] = e.Value
		}
		if !maps.Equal(got, values) {
			t.Fatalf("seed %d: the map has %v, the model %v", seed, got, values)
		}
		for _, s := range clients {
			if n := len(w.m.sessions.byID[s.session.ID()].Value.(*session).results); n > len(s.sent) {
				t.Fatalf("seed %d: %d results remembered", seed, n)
			}
		}
	}
}
