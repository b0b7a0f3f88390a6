package main

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
)

var (
	// racePackages are tested again with the race detector. The other packages have no concurrency of their own.
	racePackages = []string{
		"raft/node", "raft/internal/tlsnet", "raft/node/wal", "raft/server", "raft/server/clustertest",
		"raft/lab/labrpc", "raft/lab/harness/room", "raft/lab/textbook",
		"signaling", "signaling/client", "signaling/relay",
		"wasm/internal/browser", "wasm/cmd/labroom", "wasm/internal/mesh", "wasm/tab",
		"www/cli", "www/internal/lab", "www/internal/peer", "www/internal/serve", "www/internal/sim",
	}
	// jsPackages are tested again under GOOS=js in Node. They ship in pages, but their tests need no browser.
	jsPackages = []string{
		"raft", "raft/kv", "raft/node", "raft/sim", "raft/stage", "raft/wire",
		"raft/lab/labgob", "raft/lab/labrpc", "raft/lab/tester", "signaling/client",
	}
)

// native returns a predicate for the tests of the main module that are in one of the tiers.
func native(tiers ...string) func(test) bool {
	return func(t test) bool {
		return (t.module == "." || t.module == ticketsModule) && slices.Contains(tiers, t.tier)
	}
}

// inBrowser returns a predicate for the browser tests that are in one of the tiers.
func inBrowser(tiers ...string) func(test) bool {
	return func(t test) bool { return t.module == browserModule && slices.Contains(tiers, t.tier) }
}

// skipMissing records that a part was skipped because a program that it needs is not installed. With
// TABRAFT_TEST_STRICT, as in CI, the part fails instead.
func (r *testRun) skipMissing(part, advice string) error {
	if os.Getenv("TABRAFT_TEST_STRICT") != "" {
		r.failed = append(r.failed, part+": "+advice)
		return nil
	}
	r.skipped++
	r.say("skip\t%s: %s", part, advice)
	return nil
}

func testFast(r *testRun) error {
	if r.folder != "" && r.pattern == "" {
		if err := r.compileFolder(); err != nil {
			return err
		}
	}
	if err := r.goTest(r.shell, r.selectTests(native("fast"))); err != nil {
		return err
	}
	if r.folder == "" {
		if err := runPageTests(r); err != nil {
			return err
		}
	}
	return smoke(r)
}

func testLong(r *testRun) error { return r.goTest(r.shell, r.selectTests(native("long"))) }

// testLab bypasses Go's test cache, which does not track the sources that these tests compile.
func testLab(r *testRun) error { return r.goTest(r.shell, r.selectTests(native("lab")), "-count=1") }

func testPages(r *testRun) error {
	if err := r.checkPageTypes(); err != nil {
		return err
	}
	return runPageTests(r)
}

// runPageTests runs the pages' unit tests in Node. RUN selects files.
func runPageTests(r *testRun) error {
	files, err := pageTests()
	selected := regexp.MustCompile(r.pattern)
	files = slices.DeleteFunc(files, func(name string) bool { return !selected.MatchString(name) })
	if err != nil || len(files) == 0 {
		return err
	}
	if !isInstalled("node") {
		return r.skipMissing("the pages' unit tests", "they need Node (https://nodejs.org)")
	}
	const out = "build/www-test"
	if err := os.RemoveAll(out); err != nil {
		return err
	}
	// `go run` reuses the esbuild that was compiled for www/dev/pack, while `go tool` ignores GOFLAGS and compiles it
	// again. A fresh clone has no www/node_modules, so with --packages=external an import from there fails everywhere.
	if err := r.run("go", append([]string{"run", "github.com/evanw/esbuild/cmd/esbuild", "--bundle", "--charset=utf8",
		"--target=es2022", "--log-level=warning", "--platform=node", "--format=esm", "--out-extension:.js=.mjs",
		"--packages=external", "--outbase=www", "--outdir=" + out}, files...)...); err != nil {
		return err
	}
	args := []string{"--test", "--test-reporter=tap", "--test-concurrency=" + strconv.Itoa(runtime.NumCPU())}
	for _, file := range files {
		args = append(args, out+strings.TrimSuffix(strings.TrimPrefix(file, "www"), ".ts")+".mjs")
	}
	// These tests need no certificates, and Node would reload the extra CA certificates for each file.
	tap, err := r.with("NODE_EXTRA_CA_CERTS=").output("node", args...)
	passed := len(regexp.MustCompile(`(?m)^ *ok \d+`).FindAllString(tap, -1))
	failures := regexp.MustCompile(`(?ms)^ *not ok \d+ - ([^\n]*)\n.*?^ *\.\.\.$`).FindAllStringSubmatch(tap, -1)
	r.passed += passed
	r.notePageDurations(tap)
	for _, failure := range failures {
		r.say("%s", failure[0])
		r.failed = append(r.failed, "www: "+failure[1])
	}
	switch {
	case len(failures) > 0:
		r.say("FAIL\twww: the pages' unit tests")
	case err != nil || passed == 0:
		r.say("%s", tap)
		r.failed = append(r.failed, "www: node --test")
	default:
		r.say("ok  \twww: %d unit tests of the pages", passed)
	}
	return nil
}

// smoke runs the fast tier's browser tests. It builds all that the first page needs in a folder of its own, because
// `make run` may be building the same files in another terminal.
func smoke(r *testRun) error {
	const part, folder = "the smoke test in a browser", "build/smoke/"
	tests := r.selectTests(inBrowser("fast"))
	if len(tests) == 0 {
		return nil
	}
	sh, advice := r.withChromium()
	if advice != "" {
		return r.skipMissing(part, advice)
	}
	tab, later := wasmProgram("smoke/tab", "./wasm/cmd/tab"), pageFiles[1:]
	if err := sh.buildLive(folder, tab, liveServer(), packTool); err != nil {
		return err
	}
	if err := sh.packFirstPage(folder, []*artifact{tab}, later); err != nil {
		return err
	}
	return r.goTest(sh.with("TABRAFT_BIN="+sh.abs(folder+"tabraft")), tests)
}

// withChromium returns a shell whose environment names the browser for the tests. If there is no browser, it returns
// advice for the user instead.
func (r *testRun) withChromium() (_ *shell, advice string) {
	if runtime.GOOS == "windows" {
		return nil, "the browser tests run on Linux and macOS only"
	}
	home, _ := os.UserHomeDir()
	browser := findChromium(os.Getenv("TABRAFT_CHROMIUM"), "/Applications", filepath.Join(home, "Applications"))
	if browser == "" {
		return nil, "no Chrome or Chromium was found; install one, or name it in TABRAFT_CHROMIUM"
	}
	return r.with("TABRAFT_CHROMIUM=" + browser), ""
}

// findChromium returns named if it is not empty. Otherwise it looks for Chrome or Chromium in PATH and in the given
// macOS application folders.
func findChromium(named string, applications ...string) string {
	candidates := []string{"chromium", "google-chrome", "google-chrome-stable", "chromium-browser"}
	for _, folder := range applications {
		for _, name := range []string{"Google Chrome", "Chromium"} {
			candidates = append(candidates, filepath.Join(folder, name+".app", "Contents", "MacOS", name))
		}
	}
	if i := slices.IndexFunc(candidates, isInstalled); named == "" && i >= 0 {
		return candidates[i]
	}
	return named
}

// inBrowsers builds the site, the program and the other prerequisites of the browser tests, and runs the tests.
func (r *testRun) inBrowsers(tests []test, site *artifact, env ...string) error {
	if len(tests) == 0 {
		return nil
	}
	sh, advice := r.withChromium()
	if advice != "" {
		return r.skipMissing("the browser tests", advice)
	}
	_, err := sh.forBrowser() // some tests compile packages in this workspace
	if err := cmp.Or(err, sh.link(site, program)); err != nil {
		return err
	}
	if isInstalled("npm") {
		if err := cmp.Or(sh.build(npmPackage, nodeModules), linkPackage()); err != nil {
			return err
		}
	}
	return r.goTest(sh.with(env...), tests, "-timeout=24h")
}

func testBrowser(r *testRun) error {
	return r.inBrowsers(r.selectTests(inBrowser("browser")), r.anySite())
}

// testsToRepeat returns the given packages' tests in the given tiers, to be run again in another configuration.
func (r *testRun) testsToRepeat(packages []string, tiers ...string) []test {
	return r.selectTests(func(t test) bool { return native(tiers...)(t) && slices.Contains(packages, path.Dir(t.file)) })
}

func testRace(r *testRun) error {
	sh, err := r.withRaceDetector()
	if sh == nil {
		return err
	}
	return r.goTest(sh, r.testsToRepeat(racePackages, "fast", "long", "lab"), "-race", "-short")
}

// withRaceDetector returns a shell in which go test accepts -race. If a tool is missing, it records that and returns
// nil.
func (r *testRun) withRaceDetector() (*shell, error) {
	compiler, err := r.output("go", "env", "CC")
	if err != nil {
		return nil, err
	}
	if compiler, _, _ = strings.Cut(compiler, " "); !isInstalled(compiler) {
		return nil, r.skipMissing("the race detector", "it needs a C compiler")
	}
	if err := r.build(pionWithoutRace); err != nil {
		return nil, err
	}
	return r.with("CGO_ENABLED=1").inWorkspace("build/race.work", "replace "+pion+" => ./webrtc\n")
}

const pion = "github.com/pion/webrtc/v3"

// pion/webrtc 3.3.6 reads ICETransport.mux without the lock while closing a connection. That is harmless, as
// TestClosedWhileConnecting shows, but the race detector would report it once in a few hundred runs. So the race tier
// uses a patched copy of the module, which uses the value that was read under the lock.
var pionWithoutRace = &artifact{
	name: "webrtc", doing: "copying pion/webrtc", inputs: []string{"go.mod"}, outputs: []string{"build/webrtc/go.mod"},
	step: func(sh *shell) error {
		if err := sh.run("go", "mod", "download", pion); err != nil {
			return err
		}
		original, err := sh.output("go", "list", "-m", "-f", "{{.Dir}}", pion)
		if err := cmp.Or(err, os.RemoveAll("build/webrtc")); err != nil {
			return err
		}
		text, err := os.ReadFile(filepath.Join(original, "icetransport.go"))
		if err := cmp.Or(err, os.CopyFS("build/webrtc", os.DirFS(original))); err != nil {
			return err
		}
		return writeFile("build/webrtc/icetransport.go", strings.ReplaceAll(string(text), "if t.mux != nil", "if mux != nil"))
	},
}

func testJS(r *testRun) error {
	if !isInstalled("node") {
		return r.skipMissing("the tests under GOOS=js", "they need Node (https://nodejs.org)")
	}
	js, err := r.forBrowser()
	if err != nil {
		return err
	}
	loader := filepath.Join(filepath.Dir(r.wasmExec()), "wasm_exec_node.js")
	return r.goTest(js, r.testsToRepeat(jsPackages, "fast"),
		"-short", fmt.Sprintf(`-exec=node --stack-size=8192 "%s"`, loader))
}

// freshSeed replaces the fixed seed with a new one, unless SEED is set.
func (r *testRun) freshSeed() {
	r.seed = setting("SEED", strconv.Itoa(2+rand.N(1_000_000)))
	r.say("SEED=%s repeats the random choices of this run", r.seed)
}

func testDeploy(r *testRun) error {
	tests := r.selectTests(func(t test) bool { return t.module == deployModule })
	if len(tests) == 0 {
		return nil
	}
	if runtime.GOOS != "linux" {
		return r.skipMissing("the deployment tests", "they need Linux")
	}
	if err := r.link(r.anySite(), program); err != nil {
		return err
	}
	return r.goTest(r.shell, tests)
}
