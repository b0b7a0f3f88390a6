package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// cloneTimeout bounds the time from `make run` in a fresh clone until its pages are built.
const cloneTimeout = 10 * time.Minute

// A clonePlace is a place where a user may keep the repository. Paths are relative to a home folder, in which GOPATH is
// go.
type clonePlace struct {
	name, folder string
	files        map[string]string // the user's other files
	link         string            // if set, the user enters the folder through this symbolic link
	zip          bool              // the folder has no .git
}

// The files of another project, which asks for a Go that does not exist.
const (
	otherModule    = "module other\n\ngo 1.99.0\n"
	otherWorkspace = "go 1.99.0\n\nuse ./other\n"
)

var clonePlaces = []clonePlace{
	{name: "inside GOPATH", folder: "go/src/example.com/name/tabraft"},
	{name: "below a module", folder: "project/tabraft", files: map[string]string{"project/go.mod": otherModule}},
	{name: "below a workspace", folder: "project/tabraft", files: map[string]string{"project/go.work": otherWorkspace}},
	{name: "behind a symbolic link", folder: "disk/code/tabraft", link: "go/src/tabraft"},
	{name: "with spaces and accents", folder: "Mes études/l'été (2)/tabraft"},
	{name: "from a ZIP", folder: "Downloads/tabraft-main", zip: true},
}

// unusualPlace has the traits of all clonePlaces.
var unusualPlace = clonePlace{
	folder: "go/src/Mes études/l'été (2)/tabraft-main", link: "go/src/link", zip: true,
	files: map[string]string{"go/src/go.mod": otherModule, "go/src/go.work": otherWorkspace},
}

func TestCommandsOfTheREADME(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	lines := doctest.Lines(t)
	unusualPlace.runAndTest(t, lines[0], lines[1])
}

// If `make test` neither reads nor writes what `make run` writes, they can run side by side in any order. Go's tools
// read everything outside build, so `make run` must change nothing there.
func TestRunAndTestShareNoBuiltFile(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	command := clonePlace{folder: "tabraft"}.create(t)
	list := func(line string) []string {
		out, err := command(line).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", line, err, out)
		}
		return strings.Fields(string(out))
	}
	// Each target writes the same workspace file, and does so atomically.
	const builtFiles = "git ls-files --others --modified --exclude='browser.work*'"
	list("make test PKG=./www/e2e RUN=TestSmoke")
	ofTest := list(builtFiles)
	list("rm -r build")
	serveClone(t, command("make run"), "the lessons and the manual are ready")
	for _, file := range list(builtFiles) {
		if !strings.HasPrefix(file, "build/") || slices.Contains(ofTest, file) {
			t.Errorf("make run has written %s, which make test uses", file)
		}
	}
}

// One trait of unusualPlace could hide a fault that another one causes.
func TestCommandsWorkInEachPlace(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	for _, place := range clonePlaces {
		t.Run(place.name, func(t *testing.T) { place.runAndTest(t, "make run", "make test") })
	}
}

// runAndTest runs the commands that serve and test a fresh clone.
func (p clonePlace) runAndTest(t *testing.T, run, test string) {
	command := p.create(t)
	serveClone(t, command(run), "")
	// One package is enough, because CI runs the whole tier. The second command is what npm's scripts run.
	for _, line := range []string{test, "node www/dev/start.mjs test"} {
		out, err := command("PKG=./raft/input " + line).CombinedOutput()
		if err != nil || !strings.Contains(string(out), "raft/input") {
			t.Errorf("%s: %v\n%s", line, err, out)
		}
	}
}

// All pages are built, and the whole fast tier passes.
func TestWholeBuildInAnUnusualPlace(t *testing.T) {
	tier.Nightly(t)
	command := unusualPlace.create(t)
	serveClone(t, command("make run"), "all pages are ready")
	if out, err := command("make test").CombinedOutput(); err != nil {
		t.Errorf("make test: %v\n%s", err, out)
	}
}

// The JavaScript guide's way without npm: Go alone builds the library, and a plain page needs two of its files.
func TestPlainPageWithoutNpm(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	failingTools := t.TempDir()
	for _, name := range []string{"node", "npm", "npx"} {
		must.Succeed(t, os.WriteFile(filepath.Join(failingTools, name), []byte("#!/bin/sh\nexit 127\n"), 0o755))
	}
	p := project{t, t.TempDir()}
	library := filepath.Join(p.folder, "raft")
	must.Succeed(t, os.Mkdir(library, 0o755))

	command := clonePlace{folder: "tabraft"}.create(t)
	build := command(`make npm-files && cp build/npm/tabraft.js build/npm/tab.wasm "$LIBRARY"`)
	build.Env = append(build.Env, "LIBRARY="+library, "PATH="+failingTools+":"+os.Getenv("PATH"))
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("make npm-files: %v\n%s", err, out)
	}

	p.write("main.js", `import { join } from "./raft/tabraft.js"; window.tabraft = await join({ storage: "app" });`)
	p.page("main.js")
	threeTabs(t, p.serve("."), byBroadcast)
}

// create clones the repository, and returns a function that prepares a shell's command line in the clone.
func (p clonePlace) create(t *testing.T) (command func(line string) *exec.Cmd) {
	home := t.TempDir()
	folder := filepath.Join(home, p.folder)
	output(t, "../..", "git", "clone", "--quiet", "--shared", ".", folder)
	must.Succeed(t, toolchain.WriteFiles(home, p.files))
	if p.zip {
		must.Succeed(t, os.RemoveAll(filepath.Join(folder, ".git")))
	}
	if p.link != "" {
		link := filepath.Join(home, p.link)
		must.Succeed(t, os.MkdirAll(filepath.Dir(link), 0o755))
		must.Succeed(t, os.Symlink(folder, link))
		folder = link
	}
	modules := strings.TrimSpace(output(t, ".", "go", "env", "GOMODCACHE"))
	return func(line string) *exec.Cmd {
		c := exec.Command("sh", "-c", line)
		c.Dir = folder
		// The empty settings undo those of the make and the harness that run this test.
		c.Env = append(c.Environ(), "GOPATH="+filepath.Join(home, "go"), "GOMODCACHE="+modules,
			"GOWORK=", "GO111MODULE=", "GOFLAGS=", "MAKEFLAGS=", "RUN=", "PKG=", "SEED=", "TABRAFT_E2E_ROLE=")
		return c
	}
}

// serveClone runs a server until it has printed a text and serves the first page.
func serveClone(t *testing.T, run *exec.Cmd, text string) {
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	must.Succeed(t, err)
	defer log.Close()
	address := "127.0.0.1:" + freePort(t)
	run.Env, run.Stdout, run.Stderr = append(run.Env, "ADDR="+address), log, log
	run.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // to kill its builds too
	must.Succeed(t, run.Start())
	ended := make(chan error, 1)
	go func() { ended <- run.Wait() }()
	defer func() {
		_ = syscall.Kill(-run.Process.Pid, syscall.SIGKILL)
		<-ended
	}()
	waitFor(t, "the pages", cloneTimeout, func() error {
		printed, _ := os.ReadFile(log.Name())
		if len(ended) > 0 {
			t.Fatalf("the server ended:\n%s", printed)
		}
		if !strings.Contains(string(printed), text) {
			return fmt.Errorf("the server printed:\n%s", printed)
		}
		return tryGet("http://" + address + "/")
	})
}
