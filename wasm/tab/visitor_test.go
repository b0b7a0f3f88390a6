//go:build !js

package tab

// This file is the browser of the visitors' walks, which www/test/room/walk describes. A walk runs in Node, with the
// first page's models. It sends requests as lines of JSON, and this test carries them out on real servers in virtual
// time. That time stands still while the test waits for a request.

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/node"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/wasm/internal/mesh/meshtest"
	"tabraft/wasm/tab/view"
)

// TestVisitorsWalk runs a few walks in the gate, and many in the nightly tier. WALKS sets their number. SCRIPT replaces
// them by one script, as a failure prints it.
func TestVisitorsWalk(t *testing.T) {
	tier.Lab(t)
	tier.Once(t)
	t.Parallel()
	walks := "12"
	if tier.Enabled("nightly") {
		walks = "300"
	}
	serveWalks(t, "main.ts", strconv.FormatUint(tier.Seed(t), 10), cmp.Or(os.Getenv("WALKS"), walks), os.Getenv("SCRIPT"))
}

// TestLessonsInRealTabs takes each lesson with one other move at each step. ONLY selects runs by a part of their names,
// as a failure prints them.
func TestLessonsInRealTabs(t *testing.T) {
	tier.Lab(t)
	tier.Once(t)
	t.Parallel()
	serveWalks(t, "lessons.ts", strconv.FormatUint(tier.Seed(t), 10), os.Getenv("ONLY"))
}

// serveWalks runs a program of www/test/room/walk, and carries out its requests.
func serveWalks(t *testing.T, entry string, args ...string) {
	program := exec.Command("node", append([]string{bundleWalk(t, entry)}, args...)...)
	program.Stderr = t.Output()
	in, errIn := program.StdinPipe()
	out, errOut := program.StdoutPipe()
	must.Succeed(t, errors.Join(errIn, errOut, program.Start()))
	requests, replies := json.NewDecoder(out), json.NewEncoder(in)
	for {
		var begin visitorRequest
		if err := requests.Decode(&begin); err == io.EOF {
			break
		}
		synctest.Test(t, func(t *testing.T) {
			b := &visitorBrowser{t: t, random: rand.New(rand.NewPCG(begin.Seed, 0)), clock: node.NewSystemClock()}
			for r := begin; r.Do != "end"; {
				must.Succeed(t, replies.Encode(b.do(r)))
				r = visitorRequest{}
				must.Succeed(t, requests.Decode(&r))
			}
		})
		must.Succeed(t, replies.Encode(nil))
	}
	must.Succeed(t, program.Wait())
}

// bundleWalk returns the path of the walks' program.
func bundleWalk(t *testing.T, entry string) string {
	if _, err := exec.LookPath("node"); err != nil {
		tier.Missing(t, "Node")
	}
	program := filepath.Join(t.TempDir(), "walk.mjs")
	output, err := exec.Command("go", "run", "github.com/evanw/esbuild/cmd/esbuild", "../../www/test/room/walk/"+entry,
		"--bundle", "--platform=node", "--format=esm", "--outfile="+program).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	return program
}

// visitorRequest is a Request of www/test/room/walk/browser.ts.
type visitorRequest struct {
	Do         string
	Seed       uint64
	Tab, Room  int
	ID         raft.ID
	IDs        []raft.ID
	Ms         int
	Key, Value string
	From, To   uint64
	Change     json.RawMessage
	Messages   []string
}

// visitorBrowser is a browser with any number of rooms and tabs, which are numbered in the order of their creation.
type visitorBrowser struct {
	t      *testing.T
	random *rand.Rand
	clock  node.Clock
	rooms  []*visitorRoom
	tabs   []*visitorTab // nil for a closed tab

	mu         sync.Mutex
	unanswered []string // the values of the reads and writes that have no answer yet
	failed     []string
}

type visitorRoom struct {
	*testBrowser
	truth *roomTruth
}

type visitorTab struct {
	*testPage
	room *visitorRoom
}

func (b *visitorBrowser) do(r visitorRequest) any {
	defer synctest.Wait()
	switch r.Do {
	case "begin":
		return nil
	case "create":
		b.rooms = append(b.rooms, b.newRoom())
		return len(b.rooms) - 1
	case "open":
		b.tabs = append(b.tabs, b.rooms[r.Room].openTab(r.ID))
		return len(b.tabs) - 1
	case "wait":
		time.Sleep(time.Duration(r.Ms) * time.Millisecond)
		b.replaceRemovedServers()
		b.mu.Lock()
		defer b.mu.Unlock()
		return append([]string{}, b.unanswered...)
	case "failed":
		b.mu.Lock()
		defer b.mu.Unlock()
		return append([]string{}, b.failed...)
	case "truth":
		return b.truthOf(b.rooms[r.Room])
	case "messages":
		return b.rooms[r.Room].truth.countsOf(r.Messages)
	}
	return b.doInTab(b.tabs[r.Tab], r)
}

// doInTab ignores the failure of a call, as the page does. The walk checks the call's effect.
func (b *visitorBrowser) doInTab(tab *visitorTab, r visitorRequest) any {
	switch r.Do {
	case "state":
		return tab.State()
	case "log":
		return tab.Log(r.From, r.To)
	case "election":
		return tab.ElectionRecord()
	case "close":
		tab.close()
		b.tabs[r.Tab] = nil
	case "crash":
		tab.Crash()
	case "restart":
		tab.Restart()
	case "put":
		b.run(tab, put(r.Key, r.Value), r.Value)
	case "get":
		b.run(tab, get(r.Key), r.Value)
	case "campaign":
		tab.Campaign(r.IDs...)
	case "teach":
		teaching := tab.Teaching()
		must.Succeed(b.t, json.Unmarshal(r.Change, &teaching))
		tab.Teach(teaching)
	case "transfer":
		go tab.Transfer(context.Background(), r.ID)
	case "snapshot":
		go tab.Snapshot(context.Background())
	default:
		b.t.Fatalf("unknown request %q", r.Do)
	}
	return nil
}

func (b *visitorBrowser) newRoom() *visitorRoom {
	w, truth := newVirtualWorld(b.t), newRoomTruth(b.clock)
	w.random, w.clock, w.browser, w.device = b.random, b.clock, meshtest.NewBrowser(), 1
	w.teaches, w.settings.HandOver = true, false // as in www/src/room/boot.ts
	w.onEvent, w.onSave = truth.noteEvent, truth.noteSave
	browser := w.closeAll()
	browser.homes = []*memoryHome{w.creatorHome()}
	return &visitorRoom{browser, truth}
}

// openTab chooses a server in the order of the package comment. own is the server that the tab ran before a reload.
func (r *visitorRoom) openTab(own raft.ID) *visitorTab {
	r.mu.Lock()
	isOwn := func(h *memoryHome) bool { return h.id == own }
	isClosed := func(h *memoryHome) bool { return r.taken[h] == nil }
	isExtra := func(h *memoryHome) bool { return r.taken[h].State().Host != raft.None }
	home := r.newHome()
	for _, isSuitable := range []func(*memoryHome) bool{isOwn, isClosed, isExtra} {
		if i := slices.IndexFunc(r.homes, isSuitable); i >= 0 {
			home = r.homes[i]
			r.homes = slices.Delete(r.homes, i, i+1)
			break
		}
	}
	r.homes = slices.Insert(r.homes, 0, home) // the most recently used comes first
	r.mu.Unlock()
	r.truth.noteEvent(home.id, view.Event{}) // registers the server
	return &visitorTab{r.open(0, true), r}
}

// newHome returns the storage of a new server. Its name is unique, because the walk reads names from sentences.
func (r *visitorRoom) newHome() *memoryHome {
	for {
		if home := r.w.newHome(); !r.truth.hasName(view.Name(home.id)) {
			return home
		}
	}
}

// replaceRemovedServers gives a tab another server if its own has learned that the cluster removed it.
func (b *visitorBrowser) replaceRemovedServers() {
	for i, tab := range b.tabs {
		if tab == nil || tab.rejoins.Load() == 0 {
			continue
		}
		tab.close()
		tab.room.mu.Lock()
		tab.room.homes = slices.DeleteFunc(tab.room.homes, func(h *memoryHome) bool { return h == tab.home })
		tab.room.mu.Unlock()
		b.tabs[i] = tab.room.openTab(raft.None)
	}
}

// run starts a command, which the given value stands for in unanswered and failed.
func (b *visitorBrowser) run(tab *visitorTab, command kv.Command, value string) {
	b.mu.Lock()
	b.unanswered = append(b.unanswered, value)
	b.mu.Unlock()
	tab.Do(command, func(_ Result, failure *node.Failure) {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.unanswered = slices.DeleteFunc(b.unanswered, func(other string) bool { return other == value })
		if failure != nil {
			b.failed = append(b.failed, value)
		}
	})
}

// truthOf returns a Truth of www/test/room/walk/truth.ts.
func (b *visitorBrowser) truthOf(room *visitorRoom) any {
	places := map[raft.ID]serverPlace{}
	var teaching view.Teaching
	room.mu.Lock()
	for number, tab := range b.tabs {
		if tab == nil || tab.room != room {
			continue
		}
		places[tab.id] = placeOf(tab.testServer, number, false)
		for home, extra := range tab.extras {
			if room.taken[home] == extra {
				places[home.id] = placeOf(extra, number, true)
			}
		}
		if tab.Err() == nil {
			teaching = tab.Teaching()
		}
	}
	room.mu.Unlock()
	return map[string]any{
		"now": b.clock.Now().Milliseconds(), "servers": room.truth.encode(), "places": places, "teaching": teaching.Clone(),
	}
}
