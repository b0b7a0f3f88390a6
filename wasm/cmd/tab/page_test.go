//go:build !js

package main

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/node"
	"tabraft/raft/testkit/must"
	"tabraft/signaling"
	"tabraft/signaling/client"
	"tabraft/wasm/tab"
	"tabraft/wasm/tab/view"
)

// open opens a page whose server is never admitted to a cluster. It also returns a channel with the messages sent to
// the page.
func open(t *testing.T) (*page, <-chan batch) {
	t.Helper()
	room := client.RandomRoom()
	logger := slog.New(slog.DiscardHandler)
	home, err := tab.OpenDir(t.TempDir(), room, logger)
	must.Succeed(t, err)
	messages := make(chan batch, 1000)
	p := newTestPage(t, messages)
	server, err := tab.NewServer(tab.Config{Room: room, Kind: signaling.KindTab, Store: home, Clock: node.NewSystemClock(),
		Logger: logger, Observer: p.observe, Settings: view.DefaultSettings})
	must.Succeed(t, err)
	p.open(server, view.State{})
	go p.run()
	t.Cleanup(func() {
		server.Leave()
		home.Close()
		time.Sleep(time.Second) // lets the last update reach the page
		close(p.flush)
	})
	return p, messages
}

// newTestPage returns a page that sends its messages to a channel.
func newTestPage(t *testing.T, messages chan<- batch) *page {
	return newPage(func(text string) {
		var m batch
		if err := json.Unmarshal([]byte(text), &m); err != nil {
			t.Error(err)
		}
		messages <- m
	})
}

// callPage makes a call as client.ts does. It returns the answer, and the state that the page has when
// the call's promise settles.
func callPage(t *testing.T, p *page, messages <-chan batch, name, arguments string) (state *view.State, a answer) {
	t.Helper()
	batch, _ := json.Marshal([]string{"1", name, arguments, "", ""})
	p.handleBatch(string(batch))
	for {
		select {
		case m := <-messages:
			if m.State != nil {
				state = m.State
			}
			if len(m.Answers) > 0 {
				return state, m.Answers[0]
			}
		case <-time.After(time.Minute):
			t.Fatalf("%s was not answered", name)
		}
	}
}

// If a call changes the state, the page receives the new state together with the reply. The test looks only for
// view.Isolated, because this server reports other problems while it waits for a cluster.
func TestStateIsNewWhenACallIsAnswered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, messages := open(t)
		for range 20 {
			for _, cut := range []bool{true, false} {
				s, a := callPage(t, p, messages, "isolate", fmt.Sprintf(`{"On": %v}`, cut))
				if a.Failure != nil || s == nil || (s.Problem == view.Isolated) != cut {
					t.Fatalf("after isolate(%v): %+v, %+v", cut, s, a)
				}
			}
		}
	})
}

// The page gets no updates during an election. Afterwards it gets all the events at once, with the state.
func TestElectionIsReportedInOneUpdate(t *testing.T) {
	for _, hidden := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			messages := make(chan batch, 10)
			p := newTestPage(t, messages)
			go p.run()
			defer close(p.flush)
			hear := func(term uint64, leader raft.ID) {
				p.observe(view.Event{Kind: "role", Data: view.RoleEvent{Role: "follower", Term: term, Leader: leader}})
				synctest.Wait()
			}
			p.setHidden(hidden)
			hear(1, 1)
			if m := <-messages; m.State == nil || len(m.Events) != 3 {
				t.Errorf("of its first leader, a page hears %+v", m)
			}
			time.Sleep(updateGap)
			hear(2, raft.None)
			hear(2, 2)
			if len(messages) > 0 {
				t.Errorf("during an election, a page hears %+v", <-messages)
			}
			time.Sleep(updateGap)
			if m := <-messages; m.State == nil || len(m.Events) != 5 {
				t.Errorf("after an election, a page hears %+v", m)
			}
		})
	}
}

// Splitting the key-value store into messages never splits an entry or loses one.
func TestStoreIsSplitIntoMessagesBetweenEntries(t *testing.T) {
	var all []kv.Entry
	for i := range 50 {
		all = append(all, kv.Entry{Key: fmt.Sprint(i), Value: strings.Repeat("x", i*1000)})
	}
	parts, n := 0, 0
	for rest := all; len(rest) > 0; parts++ {
		var part []kv.Entry
		part, rest = takePart(rest)
		for _, e := range part {
			if e != all[n] {
				t.Fatalf("entry %d is %s", n, e.Key)
			}
			n++
		}
	}
	if n != len(all) || parts < 8 || parts > 12 {
		t.Errorf("%d entries in %d parts", n, parts)
	}
	if is, want := truncate(strings.Repeat("ä", 300)), strings.Repeat("ä", 200)+"…"; is != want {
		t.Errorf("%d bytes", len(is))
	}
}
