//go:build unix

package faults

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
)

// history_test.go: runs clients, records their results, and checks the history for linearizability.

const (
	clientsPerServer = 3
	keys             = 16
	// unknown is the return time of a write that may take effect at any later time, or never.
	unknown = math.MaxInt64
)

type input struct{ op, key, value string }

// model specifies the store, one key at a time. An operation's output is the key's previous value, or nil if the client
// got no response.
var model = porcupine.Model{
	Partition: func(all []porcupine.Operation) [][]porcupine.Operation {
		byKey := map[string]int{}
		var parts [][]porcupine.Operation
		for _, o := range all {
			key := o.Input.(input).key
			if _, seen := byKey[key]; !seen {
				byKey[key], parts = len(parts), append(parts, nil)
			}
			parts[byKey[key]] = append(parts[byKey[key]], o)
		}
		return parts
	},
	Init: func() any { return "" },
	Step: func(state, in, out any) (bool, any) {
		next := state
		switch in := in.(input); in.op {
		case "put":
			next = in.value
		case "append":
			next = state.(string) + in.value
		}
		return out == nil || out == state, next
	},
}

// history records the clients' operations for the linearizability check.
type history struct {
	began        time.Time
	numbers      atomic.Int64 // counter that makes every value unique
	acknowledged atomic.Int64 // number of acknowledged writes

	mu  sync.Mutex
	all []porcupine.Operation
}

// get sends a GET request, and returns the response's status and body. Each request has its own connection, because
// net/http silently retries a request when a reused connection breaks.
func get(ctx context.Context, address, path string) (int, string, error) {
	request, err := http.NewRequestWithContext(ctx, "GET", "http://"+address+path, nil)
	if err != nil {
		return 0, "", err
	}
	answer, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return 0, "", err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	return answer.StatusCode, string(body), err
}

// do makes one request, and reports whether it succeeded.
func (h *history) do(ctx context.Context, client int, address, op string, key int) bool {
	in := input{op: op, key: fmt.Sprint("k", key)}
	if op != "get" {
		in.value = fmt.Sprintf("%d,", h.numbers.Add(1))
	}
	o := porcupine.Operation{ClientId: client, Input: in, Call: int64(time.Since(h.began))}
	status, body, err := get(ctx, address, "/"+op+"/"+in.key+"/"+in.value)
	var refused *net.OpError
	switch {
	case err == nil && status == http.StatusOK:
		o.Output, o.Return = body, int64(time.Since(h.began))
		if op != "get" {
			h.acknowledged.Add(1)
		}
	case op == "get", err == nil && status == statusNotApplied, errors.As(err, &refused) && refused.Op == "dial":
		return false // the request had no effect, so it is left out of the history
	default:
		o.Return = unknown
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.all = append(h.all, o)
	return o.Output != nil
}

// runClient sends random operations to a server until ctx ends.
func (h *history) runClient(ctx context.Context, client int, address string, random *rand.Rand) {
	ops := []string{"get", "get", "put", "append", "append"}
	for ctx.Err() == nil {
		pause := 20 * time.Millisecond
		if !h.do(ctx, client, address, ops[random.IntN(len(ops))], random.IntN(keys)) {
			pause *= 5
		}
		time.Sleep(time.Duration(random.Int64N(int64(pause))))
	}
}

// withoutUnseen drops writes that have an unknown result and were never observed. That does not change the verdict,
// because each could be ordered last, but it shrinks the search.
func withoutUnseen(all []porcupine.Operation) []porcupine.Operation {
	seen := map[string]bool{}
	for _, o := range all {
		if value, known := o.Output.(string); known {
			for part := range strings.SplitAfterSeq(value, ",") {
				seen[part] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(o porcupine.Operation) bool {
		return o.Return == unknown && !seen[o.Input.(input).value]
	})
}

// check fails the test unless the history is linearizable.
func (h *history) check(t *testing.T) {
	t.Helper()
	all := withoutUnseen(h.all)
	result, info := porcupine.CheckOperationsVerbose(model, all, hang)
	t.Logf("%d operations, %d acknowledged writes, %d writes with an unknown result and no trace: %s",
		len(all), h.acknowledged.Load(), len(h.all)-len(all), result)
	if result == porcupine.Ok {
		return
	}
	f, err := os.CreateTemp("", "history-*.html")
	if err != nil {
		t.Fatal(err)
	}
	t.Errorf("the history is not shown to be linearizable: see %s (%v)", f.Name(),
		errors.Join(porcupine.Visualize(model, info, f), f.Close()))
}

func TestCheckRejectsLostAndRepeatedWrites(t *testing.T) {
	reads := map[string]bool{"1,": true, "1,2,": true, "": false, "2,": false, "1,1,": false, "1,3,": false}
	for read, want := range reads {
		all := []porcupine.Operation{
			{Input: input{"append", "k", "1,"}, Call: 1, Output: "", Return: 2},
			{Input: input{"append", "k", "2,"}, Call: 3, Return: unknown},
			{Input: input{"get", "k", ""}, Call: 4, Output: read, Return: 5},
		}
		if got := porcupine.CheckOperations(model, withoutUnseen(all)); got != want {
			t.Errorf("a read of %q is accepted: %v", read, got)
		}
	}
}
