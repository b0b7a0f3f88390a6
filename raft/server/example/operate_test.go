package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// operate_test.go: follows the manual's rules for a program's second version, and for probes.

// A version has the statements that it adds to the example's Apply and Restore, and its further declarations.
type version struct{ apply, restore, declarations string }

var (
	// firstVersion reserves the prefix "!" for later commands, and the name "version" for later snapshots.
	firstVersion = version{
		apply:        `if strings.HasPrefix(name, "!") { panic("unknown command") }`,
		restore:      `if strings.Contains(string(data), "\"version\":") { return fmt.Errorf("the snapshot is too new") }`,
		declarations: `func (o owners) Upgrade(version uint8) error { return fmt.Errorf("unknown version %d", version) }`,
	}
	// secondVersion has a command that releases a name.
	secondVersion = version{
		apply: `if released, ok := strings.CutPrefix(name, "!"); ok { delete(o, released); return nil }`,
		declarations: `func (o owners) Upgrade(version uint8) error {
			if version > 2 { return fmt.Errorf("unknown version %d", version) }
			o["version"] = fmt.Sprint(version)
			return nil
		}`,
	}
)

// build builds this version of the example, with the further route /upgrade.
func (v version) build(t *testing.T) (program string) {
	const inApply, inRestore, inMain = `if o[name] == "" {`, `clear(o)`, `http.HandleFunc("GET /backup"`
	const route = `http.HandleFunc("GET /upgrade", func(http.ResponseWriter, *http.Request) { s.Upgrade(2) })`
	additions := strings.NewReplacer(
		inApply, v.apply+"\n"+inApply,
		inRestore, v.restore+"\n"+inRestore,
		inMain, route+"\n"+inMain,
	)
	source := additions.Replace(doctest.Read(t, "raft/server/example/main.go"))
	dir := t.TempDir()
	edited, overlay := filepath.Join(dir, "main.go"), filepath.Join(dir, "overlay.json")
	replacements, err := json.Marshal(map[string]any{"Replace": map[string]string{"main.go": edited}})
	must.Succeed(t, err)
	must.Succeed(t, os.WriteFile(edited, []byte(source+v.declarations), 0o600))
	must.Succeed(t, os.WriteFile(overlay, replacements, 0o600))
	program = filepath.Join(dir, "names.exe")
	if out, err := exec.Command("go", "build", "-overlay", overlay, "-o", program).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return program
}

// startWithBlue starts three servers of a program, and gives the name blue to Mia.
func startWithBlue(t *testing.T, program string) *cluster {
	c := newCluster(t, 3)
	c.program = program
	for id := 1; id <= 3; id++ {
		c.start(id, 3)
	}
	c.request(1, "/blue", url.Values{"for": {"Mia"}})
	return c
}

// upgrade restarts servers with another program, one at a time.
func (c *cluster) upgrade(program string, ids ...int) {
	c.program = program
	for _, id := range ids {
		c.kill(id)
		c.start(id, 3, "-join")
		c.want(id, "blue", "Mia")
	}
}

// waitForExit waits until a server has ended by itself. It calls meanwhile again and again.
func (c *cluster) waitForExit(id int, meanwhile func()) {
	c.t.Helper()
	run, ended := c.runs[id], make(chan struct{})
	delete(c.runs, id)
	go func() { _ = run.Wait(); close(ended) }()
	for end := time.Now().Add(waitTimeout); time.Now().Before(end); meanwhile() {
		select {
		case <-ended:
			return
		case <-time.After(100 * time.Millisecond):
		}
	}
	_ = run.Process.Kill()
	<-ended
	c.t.Fatalf("server %d keeps running", id)
}

// send makes one request, whose answer does not matter.
func (c *cluster) send(method string, id int, path string) {
	request, err := http.NewRequest(method, "http://"+c.client(id)+path, nil)
	must.Succeed(c.t, err)
	if answer, err := http.DefaultClient.Do(request); err == nil {
		answer.Body.Close()
	}
}

func TestSecondVersionOfTheStateMachine(t *testing.T) {
	tier.Lab(t)
	first, second := firstVersion.build(t), secondVersion.build(t)

	t.Run("an old server stops at a new command, and agrees after its upgrade", func(t *testing.T) {
		c := startWithBlue(t, first)
		c.upgrade(second, 1, 2)
		c.waitForExit(3, func() { c.send(http.MethodPost, 1, "/!blue") })
		c.start(3, 3, "-join")
		c.request(3, "/blue", url.Values{"for": {"Tom"}})
		for id := 1; id <= 3; id++ {
			c.want(id, "blue", "Tom")
		}
	})

	t.Run("an old server stops at Upgrade or its snapshot, and resumes after its upgrade", func(t *testing.T) {
		c := startWithBlue(t, first)
		c.upgrade(second, 1, 2)
		c.waitForExit(3, func() {
			for id := 1; id <= 3; id++ {
				c.send(http.MethodGet, id, "/upgrade")
			}
		})
		c.start(3, 3, "-join")
		c.want(3, "version", "2")
		c.want(3, "blue", "Mia")

		// In a backup, a snapshot has replaced that entry.
		backup := filepath.Join(t.TempDir(), "backup")
		must.Succeed(t, os.WriteFile(backup, c.backup(3), 0o600))
		restored := newCluster(t, 3)
		for i, program := range []string{second, second, first} {
			restored.program = program
			restored.start(i+1, 3, "-restore", backup)
		}
		restored.waitForExit(3, func() {})
		restored.program = second
		restored.start(3, 3, "-restore", backup)
		restored.want(3, "version", "2")
		restored.want(3, "blue", "Mia")
	})

	t.Run("a corrected program recovers from a command that panics everywhere", func(t *testing.T) {
		c := startWithBlue(t, first)
		c.waitForExit(1, func() { c.send(http.MethodPost, 1, "/!green") })
		c.program = second
		for id := 2; id <= 3; id++ {
			c.kill(id) // it has panicked too, or would once it learned that the command is committed
			c.start(id, 3, "-join")
		}
		c.program = first
		c.start(1, 3, "-join")
		c.waitForExit(1, func() {}) // a restart alone does not help
		c.program = second
		c.start(1, 3, "-join")
		for id := 1; id <= 3; id++ {
			c.want(id, "blue", "Mia")
		}
	})
}

// So a StatefulSet must start its pods together, and the liveness probe must not read.
func TestFirstServerIsAliveButNotReady(t *testing.T) {
	tier.Lab(t)
	c := newCluster(t, 3)
	c.start(1, 3)
	c.request(1, "/metrics", nil)
	answer, err := http.Get(fmt.Sprintf("http://%s/blue", c.client(1)))
	must.Succeed(t, err)
	answer.Body.Close()
	if answer.StatusCode != http.StatusServiceUnavailable {
		t.Errorf("one server of three answers a read with %s", answer.Status)
	}
	c.start(2, 3)
	c.start(3, 3)
	c.want(1, "blue", "")
}
