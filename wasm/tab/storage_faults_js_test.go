package tab

import (
	"context"
	_ "embed"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"syscall/js"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/node"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/raft/wire"
	"tabraft/signaling/client"
	"tabraft/wasm/internal/browser"
	"tabraft/wasm/internal/disk"
	"tabraft/wasm/tab/view"
)

// This file tests a table: each operation that writes or deletes, by each fault, at each step of the operation. A room
// has one server, so no other copy can hide a loss. The tab with the fault is a Worker that runs TestFaultyTab under
// testdata/faulty_tab.js, and the room's other tabs run here. TestStorageFaults in www/e2e runs the table in each
// browser and on each backend.

var (
	backendFlag = flag.String("backend", "", "run the table of storage faults, and expect this Disk.Kind")
	quotaFlag   = flag.Int("quota", 0, "how many bytes the browser lets the site store; 0 if it has no known limit")
	webkitFlag  = flag.Bool("webkit-errors", false, "make files fail with the errors of WebKit")
)

var (
	//go:embed testdata/faulty_tab.js
	faultyTabSource string
	//go:embed testdata/storage_tools.js
	storageToolsSource string
	//go:embed testdata/webkit_errors.js
	webkitErrorsSource string
)

// The faults, which faulty_tab.js injects.
const (
	faultFull     = "full"     // a write exceeds the quota
	faultTakeover = "takeover" // the tab is suspended, and another one opens the room and writes
	faultEnd      = "end"      // the Worker ends, as in a reload or a crash
)

// hangTimeout only detects a hang.
const hangTimeout = time.Minute

// A storageOperation is a row of the table. The tab puts a key after each.
type storageOperation struct {
	// prepare stores the room's earlier data.
	prepare func(*faultCell)
	// opens is set if the fault hits the start of the tab. Otherwise it hits do, once the tab has written a key.
	opens bool
	// leaves is set if the tab's server stops before do.
	leaves bool
	do     func(*Page, *Server) error
}

var storageOperations = map[string]storageOperation{
	"first visit": {prepare: (*faultCell).storeOnlyTheRoom, opens: true},
	"start":       {prepare: (*faultCell).storeKeys, opens: true},
	"migration":   {prepare: (*faultCell).storeVersion2, opens: true},
	"append":      {prepare: (*faultCell).storeKeys, do: func(*Page, *Server) error { return nil }},
	"replace":     {prepare: (*faultCell).storeKeys, do: takeSnapshot},
	"restart": {prepare: (*faultCell).storeKeys, do: func(_ *Page, s *Server) error {
		s.Crash()
		return s.Restart()
	}},
	"new link": {prepare: (*faultCell).storeKeys, do: func(_ *Page, s *Server) error {
		return s.cfg.Store.SetRoom(s.currentRoom().RotateKey())
	}},
	"archive a copy": {prepare: (*faultCell).storeKeys, do: func(p *Page, s *Server) error {
		s.cfg.Store.ArchiveCopy(s.State().LastIndex)
		return takeSnapshot(p, s)
	}},
	"archive": {prepare: (*faultCell).storeKeys, do: func(_ *Page, s *Server) error {
		s.end(currentNumber, node.ErrRemoved)
		return nil
	}},
	"forced cluster": {prepare: (*faultCell).storeKeys, do: func(_ *Page, s *Server) error {
		if inc, _ := s.current(); inc != nil {
			inc.forceNewCluster(s.id, nil)
		}
		return nil
	}},
	"deletion": {prepare: (*faultCell).storeKeys, leaves: true, do: func(p *Page, _ *Server) error {
		if failure := p.DeleteRoom(); failure != nil {
			return failure
		}
		return nil
	}},
}

func takeSnapshot(_ *Page, s *Server) error {
	_, err := s.Snapshot(context.Background())
	return err
}

// A faultJob tells the faulty tab what to do.
type faultJob struct {
	Operation, Fault  string
	Step              int // the step that has the fault, from 1
	Storage, Fragment string
	InFiles           bool
	Quota             int
}

// page returns a tab's page. The tab prefers the given server, unless that is raft.None.
func (j faultJob) page(room client.Room, server raft.ID) *Page {
	// A server's Worker provides this object.
	js.Global().Call("eval", "globalThis.tabraftRuns = { isLive: async () => false, live: () => () => {} }")
	p := &Page{Storage: j.Storage, Fragment: j.Fragment, Settings: view.DefaultSettings, ExtrasAtStart: true,
		Memory: map[string]string{}, Request: func(string, any) {}, WantsMessages: func() bool { return false }}
	p.remember(room.ID(), server)
	return p
}

// putKey reports whether the server has acknowledged a key, whose value is its name.
func putKey(s *Server, key string) bool {
	if s == nil || s.cfg.Store.Cluster() == 0 {
		return false // without a cluster, the command would only wait for a leader
	}
	_, failure := s.doSync(kv.Command{Op: kv.Put, Key: key, Value: key})
	return failure == nil
}

func closeTab(s *Server) {
	s.Leave()
	s.cfg.Store.Close()
}

// lastKey is the key that the faulty tab puts when the fault is over.
const lastKey = "last"

// TestFaultyTab is the program of the tab that has the fault. It reports what it has acknowledged, and what it has told
// the user.
func TestFaultyTab(t *testing.T) {
	tier.Manual(t, js.Global().Get("faultyTab").Truthy(), "TestStorageFaults")
	hooks := js.Global().Get("faultyTab")
	report := func(what, text string) { js.Global().Call("postMessage", []any{what, text}) }
	var job faultJob
	must.Succeed(t, json.Unmarshal([]byte(hooks.Get("job").String()), &job))
	room, err := client.ParseFragment(job.Fragment)
	must.Succeed(t, err)
	operation, page := storageOperations[job.Operation], job.page(room, raft.None)

	if operation.opens {
		awaitJS(t, hooks.Call("arm"))
	}
	s, _, err := page.Open(func(e view.Event) {
		if message, ok := e.Data.(view.ErrorEvent); ok {
			report("told", message.Message)
		}
	})
	put := func(key string) {
		if putKey(s, key) {
			report("acknowledged", key)
		}
	}
	if s != nil {
		report("server", s.id.String())
	}
	if !operation.opens {
		must.Succeed(t, err)
		put("before")
		if operation.leaves {
			closeTab(s)
		}
		awaitJS(t, hooks.Call("arm"))
		err = operation.do(page, s)
	}
	put("after")
	awaitJS(t, hooks.Call("disarm"))
	put(lastKey)

	switch {
	case s == nil:
		report("told", FailedState(room, err).Reason)
	case err != nil:
		report("told", err.Error())
		fallthrough
	default:
		report("told", s.State().Reason)
	}
}

func awaitJS(t *testing.T, promise js.Value) js.Value {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), hangTimeout)
	defer cancel()
	value, err := browser.Await(ctx, promise)
	must.Succeed(t, err)
	return value
}

// emulation returns the JavaScript that each tab runs first.
func emulation() string {
	if *webkitFlag {
		return webkitErrorsSource
	}
	return ""
}

// After any fault at any step and a reload, the room has every acknowledged write, and the user knows the true cause.
func TestStorageFaults(t *testing.T) {
	tier.Manual(t, *backendFlag != "", "TestStorageFaults in www/e2e")
	js.Global().Call("eval", emulation())
	tools := js.Global().Call("eval", storageToolsSource)
	program := sync.OnceValue(func() js.Value { return awaitJS(t, tools.Call("compile")) })
	for _, operation := range slices.Sorted(maps.Keys(storageOperations)) {
		for _, fault := range []string{faultFull, faultTakeover, faultEnd} {
			job := faultJob{Operation: operation, Fault: fault, InFiles: *backendFlag == "file", Quota: *quotaFlag}
			if fault == faultFull && job.Quota == 0 {
				continue
			}
			if operation == "migration" && job.InFiles {
				continue // no older version has used files in another format
			}
			t.Run(operation+"/"+fault, func(t *testing.T) {
				for hadFault := true; hadFault; {
					job.Step++
					job.Storage = fmt.Sprintf("faults %016x", rand.Uint64())
					c := &faultCell{T: t, faultJob: job, tools: tools, program: program(), room: client.RandomRoom()}
					hadFault = c.run()
				}
				if job.Step == 1 {
					t.Error("the operation has no step that this fault can hit")
				}
				t.Logf("%d steps", job.Step-1)
			})
		}
	}
}

// A faultCell is one run of an operation, with a fault at one step.
type faultCell struct {
	*testing.T
	faultJob
	tools, program js.Value
	room           client.Room

	stored       []string // the keys from before the faulty tab was opened
	acknowledged []string // the keys of the faulty tab
	told         string   // all that the faulty tab has told its user
	server       string   // the faulty tab's server, if it got one

	heir     *Server  // the server of the tab that opened the room meanwhile
	heirKeys []string // the keys that it has acknowledged
}

func (c *faultCell) errorf(format string, args ...any) {
	c.Helper()
	c.Errorf("step %d: %s\nThe tab said: %s", c.Step, fmt.Sprintf(format, args...), c.told)
}

// run reports whether the operation has reached the step with the fault.
func (c *faultCell) run() (hadFault bool) {
	c.Fragment = "#" + c.room.Fragment()
	storageOperations[c.Operation].prepare(c)
	hadFault = c.runFaultyTab()
	if c.heir != nil {
		c.putAsHeir("after the other tab has resumed")
		closeTab(c.heir)
	}
	if c.InFiles {
		awaitJS(c.T, c.tools.Call("awaitClosedFiles", c.Storage))
	}
	if hadFault {
		c.checkWhatWasTold()
	}
	c.checkAfterReload()
	awaitJS(c.T, c.tools.Call("remove", c.Storage, c.InFiles))
	return hadFault
}

// openTab opens a tab without a fault, or returns nil.
func (c *faultCell) openTab(server raft.ID) *Server {
	s, _, err := c.page(c.room, server).Open(nil)
	if err != nil {
		c.errorf("a new tab cannot start: %v", err)
		return nil
	}
	return s
}

func (c *faultCell) openDisk() *disk.Disk {
	d, err := disk.Open(c.Storage)
	must.Succeed(c.T, err)
	if d.Kind() != *backendFlag {
		c.Fatalf("the backend is %s, want %s", d.Kind(), *backendFlag)
	}
	return d
}

func (c *faultCell) storeOnlyTheRoom() {
	d := c.openDisk()
	defer d.Close()
	_, err := d.PutRoom(disk.Room{ID: c.room.ID(), Link: c.room.Fragment(), Made: true}, disk.Opener{})
	must.Succeed(c.T, err)
}

func (c *faultCell) storeKeys() { closeTab(c.openWithKeys()) }

func (c *faultCell) openWithKeys() *Server {
	c.storeOnlyTheRoom()
	s := c.openTab(raft.None)
	c.stored = []string{"first", "second"}
	for _, key := range c.stored {
		if !putKey(s, key) {
			c.Fatal("the room does not work")
		}
	}
	return s
}

// storeVersion2 stores the room in the oldest released format, so that the next tab runs every migration.
func (c *faultCell) storeVersion2() {
	s := c.openWithKeys()
	s.Leave()
	meta, stored, _, err := readLog(s.cfg.Store.(*browserStore).records)
	must.Succeed(c.T, err)
	s.cfg.Store.Close()
	awaitJS(c.T, c.tools.Call("remove", c.Storage, false))

	cluster, token := fmt.Sprintf("%016x", meta.Cluster), c.room.Token()
	room := map[string]any{"token": token, "key": c.room.Fragment(), "cluster": cluster, "made": true, "used": 1}
	server := map[string]any{"id": meta.ID.String(), "room": token, "cluster": cluster, "used": 1}
	save := wire.AppendSave(nil, &raft.Save{HardState: stored.HardState, Entries: stored.Entries})
	savesName := fmt.Sprintf("saves %02d", meta.ID%32)
	awaitJS(c.T, c.tools.Call("makeVersion2", c.Storage, room, server, savesName, browser.Array(save)))
}

// runFaultyTab runs the tab with the fault until it has finished, or the fault has ended it.
func (c *faultCell) runFaultyTab() (hadFault bool) {
	worker := c.tools.Call("startWorker", emulation()+faultyTabSource)
	defer worker.Call("terminate")
	messages := make(chan js.Value, 1000)
	defer browser.On(worker, "onmessage", func(event js.Value) { messages <- event.Get("data") })()
	job, err := json.Marshal(c.faultJob)
	must.Succeed(c.T, err)
	worker.Call("postMessage", map[string]any{"program": c.program, "job": string(job)})

	output := ""
	for {
		var message js.Value
		select {
		case message = <-messages:
		case <-time.After(hangTimeout):
			c.Fatalf("step %d: the faulty tab hangs\n%s\n%s", c.Step, c.told, output)
		}
		switch text := message.Index(1).String(); message.Index(0).String() {
		case "acknowledged":
			c.acknowledged = append(c.acknowledged, text)
		case "told":
			c.told += text + "\n"
		case "server":
			c.server = text
		case "output":
			output += text
		case "fault":
			hadFault = true
			if c.Fault == faultEnd {
				return true
			}
			if c.Fault == faultTakeover {
				c.takeOver()
				worker.Call("postMessage", "resume")
			}
		case "exit":
			if text != "0" {
				c.Fatalf("step %d: the faulty tab has failed\n%s", c.Step, output)
			}
			return hadFault
		}
	}
}

// takeOver opens the room in another tab, which writes before and after a snapshot.
func (c *faultCell) takeOver() {
	if c.heir = c.openTab(raft.None); c.heir == nil || c.heir.cfg.Store.Cluster() == 0 {
		return
	}
	c.putAsHeir("before the heir's snapshot")
	if err := takeSnapshot(nil, c.heir); err != nil {
		c.errorf("the heir's snapshot: %v", err)
	}
	c.putAsHeir("after the heir's snapshot")
}

func (c *faultCell) putAsHeir(key string) {
	if putKey(c.heir, key) {
		c.heirKeys = append(c.heirKeys, key)
	}
}

func (c *faultCell) checkWhatWasTold() {
	if strings.Contains(c.told, "data was deleted") || strings.Contains(c.told, "storage is closed") {
		c.errorf("the user is told that the browser has closed or deleted the storage")
	}
	switch c.Fault {
	case faultFull:
		if !strings.Contains(c.told, "is full") {
			c.errorf("the user does not learn that the storage is full")
		}
	case faultTakeover:
		if c.heir == nil || c.heir.id.String() != c.server {
			return
		}
		if slices.Contains(c.acknowledged, lastKey) {
			c.errorf("the tab has lost its server, and still acknowledges")
		}
		if !strings.Contains(c.told, "another tab") && !strings.Contains(c.told, "has the room open") {
			c.errorf("the user does not learn that another tab has the server")
		}
	}
}

// checkAfterReload opens each of the room's servers, and looks for the acknowledged keys.
func (c *faultCell) checkAfterReload() {
	d := c.openDisk()
	servers, archives, err := d.Servers(c.room.ID())
	d.Close()
	must.Succeed(c.T, err)
	if c.Operation == "deletion" && c.Fault == faultEnd && len(servers) == 0 {
		if left := awaitJS(c.T, c.tools.Call("logs", c.Storage, c.InFiles)); left.Length() > 0 {
			c.errorf("the room is deleted, but %s is left", left.Index(0))
		}
	}
	wanted, members := slices.Concat(c.stored, c.acknowledged, c.heirKeys), 0
	for _, server := range servers {
		s := c.openTab(server.ID)
		if s == nil {
			return
		}
		if s.id == server.ID && s.cfg.Store.Cluster() != 0 {
			members++
			c.checkServer(s, wanted, archives)
		}
		closeTab(s)
	}
	switch isUntouched := len(c.heirKeys) == 0; {
	case members == 1 || members == 0 && len(wanted) == 0:
	case members == 0 && isUntouched && c.Operation == "deletion":
	case members == 0 && isUntouched && c.Operation == "archive":
		c.checkArchive(archives, wanted)
	default:
		c.errorf("%d servers are left of the room's cluster, which has acknowledged %q", members, wanted)
	}
}

func (c *faultCell) checkServer(s *Server, wanted []string, archives []disk.Server) {
	wasReplaced := s.State().SnapshotIndex > 0 && len(c.heirKeys) == 0
	if c.Operation == "archive a copy" && wasReplaced {
		c.checkArchive(archives, c.stored)
	}
	for _, key := range wanted {
		if result, failure := s.doSync(kv.Command{Op: kv.Get, Key: key}); failure != nil || result.Value == nil {
			c.errorf("the acknowledged key %q is lost (%v)", key, failure)
		}
	}
	if !putKey(s, "after the reload") {
		c.errorf("the room accepts no write after a reload: %s", s.State().Reason)
	}
}

func (c *faultCell) checkArchive(archives []disk.Server, wanted []string) {
	if len(archives) != 1 {
		c.errorf("the room has %d archives, want 1", len(archives))
		return
	}
	d := c.openDisk()
	defer d.Close()
	values, err := (&browserStore{disk: d}).ReadArchive(archives[0].ID)
	must.Succeed(c.T, err)
	for _, key := range wanted {
		if _, found := values.Get(key); !found {
			c.errorf("the archive lacks the acknowledged key %q", key)
		}
	}
}
