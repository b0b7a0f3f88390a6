package server

import (
	"bytes"
	"crypto/rand"
	"encoding/gob"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"tabraft/raft/node"
	"tabraft/raft/server/internal/fixture"
	"tabraft/raft/testkit/tier"
)

func TestPanicInViewReachesItsCaller(t *testing.T) {
	tier.Long(t)
	m := startMembers(t, 1)[0]
	thrown := errors.New("a bad request")
	func() {
		defer func() {
			if got := recover(); got != thrown {
				t.Errorf("recovered %v", got)
			}
		}()
		t.Errorf("View returned %v", m.View(func() { panic(thrown) }))
	}()
	m.awaitLog("server_test.go") // the stack of the panic
	m.write("blue")
	m.want("blue")
}

func TestConcurrentCallsOfCloseCloseEverythingOnce(t *testing.T) {
	tier.Long(t)
	m := startMembers(t, 1)[0]
	var closed atomic.Int32
	m.close = append(m.close, func() error {
		for range 1000 {
			runtime.Gosched() // lets the other calls get here
		}
		closed.Add(1)
		return nil
	})
	var calls sync.WaitGroup
	for range 8 {
		calls.Go(func() {
			if err := m.Close(); err != nil || closed.Load() != 1 {
				t.Errorf("Close returned %v after closing %d times", err, closed.Load())
			}
		})
	}
	calls.Wait()
}

func TestStoppedServerReportsNoLeader(t *testing.T) {
	tier.Long(t)
	m := startMembers(t, 1)[0]
	m.Stop()
	for _, name := range []string{"tabraft_up", "tabraft_leader", "tabraft_has_leader", "tabraft_leader_id"} {
		if value := m.metric(name); value != "0" {
			t.Errorf("%s is %s", name, value)
		}
	}
}

func TestStopReleasesTheDirectory(t *testing.T) {
	tier.Long(t)
	m := startMembers(t, 1)[0]
	m.Stop()
	start(m)
	m.want("green")
}

// randomMachine is not deterministic.
type randomMachine struct{ textMachine }

func (*randomMachine) Apply(uint64, []byte) []byte { return []byte(rand.Text()) }

func TestApplyThatIsNotDeterministicIsLoggedAndCounted(t *testing.T) {
	tier.Long(t)
	all := newMembers(t, 3)
	for _, m := range all {
		m.cfg.Machine = &randomMachine{}
	}
	start(all...)
	var follower *member
	fixture.Eventually(t, "a follower counts a difference", func() bool {
		_, others := leaderOf(t, all...)
		follower = others[0]
		follower.write("anything")
		return follower.metric("tabraft_differing_results_total") != "0"
	})
	follower.awaitLog("different bytes as the result of one command")
}

// gobMachine answers in gob. Each T has a type number of its own, as one type has in each process.
type gobMachine[T any] struct{ textMachine }

func (*gobMachine[T]) Apply(_ uint64, command []byte) []byte {
	type result struct {
		Text   string
		Unused *T
	}
	var b bytes.Buffer
	_ = gob.NewEncoder(&b).Encode(result{Text: string(command)})
	return b.Bytes()
}

func TestResultsInGobRaiseNoAlarm(t *testing.T) {
	tier.Long(t)
	all := newMembers(t, 2)
	all[0].cfg.Machine, all[1].cfg.Machine = &gobMachine[int]{}, &gobMachine[uint]{}
	if bytes.Equal(all[0].cfg.Machine.Apply(0, nil), all[1].cfg.Machine.Apply(0, nil)) {
		t.Fatal("the results are equal")
	}
	start(all...)
	for _, m := range slices.Repeat(all, 5) {
		m.write("anything")
	}
	for _, m := range all {
		if count := m.metric("tabraft_differing_results_total"); count != "0" {
			t.Errorf("server %d counts %s differences", m.cfg.ID, count)
		}
	}
}

func TestOtherResultsAreNotTakenForGob(t *testing.T) {
	for _, result := range []string{
		"", "7", "1736424000", "ok", "Mia", `{"id":4}`, `[1,2]`, "<a>1</a>", "\x00", "\x01", "\x08\x96\x01",
		"\x00\x00\x00\x00\x00\x00\x00\x07", "\xff\xff\xff\xff", "3f2504e0-4f89-11d3-9a0c-0305e82c3301",
	} {
		if isGob([]byte(result)) {
			t.Errorf("%q", result)
		}
	}
}

func TestEachLogLineNamesItsServer(t *testing.T) {
	tier.Long(t)
	all := newMembers(t, 2)
	all[1].cfg.Logger = struct{ node.Logger }{all[1].cfg.Logger} // any logger other than slog's
	start(all...)
	all[0].write("green")
	stop(all...)
	for _, m := range all {
		lines := m.out.String()
		if named := strings.Count(lines, fmt.Sprint(" id=", m.cfg.ID)); named == 0 || named != strings.Count(lines, "\n") {
			t.Errorf("%d lines name server %d", named, m.cfg.ID)
		}
	}
}
