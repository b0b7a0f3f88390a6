package engine_test

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"tabraft/raft/lab/harness/engine"
	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/nodejs"
	"tabraft/raft/testkit/tier"
)

// plain returns the path of the program in testdata/plain, which runs the suite without go test. The program is built
// once for each platform.
func plain(t *testing.T, goos string) string {
	t.Helper()
	path, err := map[string]func() (string, error){"native": plainNative, "js": plainJS}[goos]()
	must.Succeed(t, err)
	return path
}

var (
	plainNative = sync.OnceValues(func() (string, error) { return buildPlain("plain") })
	plainJS     = sync.OnceValues(func() (string, error) { return buildPlain("plain.wasm", "GOOS=js", "GOARCH=wasm") })
	plainDir    = sync.OnceValues(func() (string, error) { return os.MkdirTemp("", "suite-plain-") })
)

func TestMain(m *testing.M) {
	code := m.Run()
	if dir, err := plainDir(); err == nil {
		os.RemoveAll(dir)
	}
	os.Exit(code)
}

func buildPlain(name string, env ...string) (string, error) {
	dir, err := plainDir()
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, name)
	ctx := context.Background()
	cmd := toolchain.Command(ctx, ".", "build", "-o", path, "./testdata/plain")
	if len(env) > 0 { // for WebAssembly, use the patched runtime, as the lab's page does
		changed, err := toolchain.ForRafts(ctx, ".", dir)
		if err != nil {
			return "", err
		}
		cmd = changed.Command(ctx, "build", "-o", path, "./testdata/plain")
	}
	cmd.Env = append(cmd.Env, env...)
	_, err = toolchain.Output(ctx, cmd)
	return path, err
}

// runProgram runs a built program. It returns the program's report and standard error, and reports
// whether it succeeded.
func runProgram(t *testing.T, cmd *exec.Cmd) (engine.Report, string, bool) {
	t.Helper()
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err := cmd.Run()
	var r engine.Report
	if stdout.Len() > 0 {
		if err := json.Unmarshal(stdout.Bytes(), &r); err != nil {
			t.Fatalf("%v\n%s%s", err, stdout.String(), stderr.String())
		}
	}
	return r, stderr.String(), err == nil
}

// The suite also runs in a program that is not a test.
func TestPlainProgram(t *testing.T) {
	tier.Lab(t)
	r, stderr, ok := runProgram(t, exec.Command(plain(t, "native"), "2A|BasicAgree", "11"))
	if !ok || len(r.Results) != 4 || !r.Passed() || r.Seed != 11 {
		t.Errorf("%v %+v\n%s", ok, r, stderr)
	}
}

// A panic in a student's own goroutine ends the program. The program's output shows which server the goroutine belongs
// to.
func TestPanicInAGoroutine(t *testing.T) {
	tier.Lab(t)
	_, stderr, ok := runProgram(t, exec.Command(plain(t, "native"), "InitialElection", "7", "panics"))
	if ok {
		t.Fatal("the program ended well")
	}
	c, found := engine.ExplainCrash(stderr)
	if !found || c.Server != "2" || c.Test != "InitialElection2A" || c.Seed != "7" || !strings.Contains(c.Message, "index out of range") || !strings.Contains(c.Where, "main.misbehave (main.go:") {
		t.Errorf("%v %+v\n%s", found, c, stderr)
	}
	if _, found := engine.ExplainCrash("nothing of the kind"); found {
		t.Error("found a crash where there is none")
	}
}

// A test with a goroutine that never blocks is stopped, and the program still reports a result.
func TestEndlessLoop(t *testing.T) {
	tier.Lab(t)
	r, stderr, ok := runProgram(t, exec.Command(plain(t, "native"), "2A", "7", "spins"))
	if ok || len(r.Results) != 1 || r.Aborted == "" {
		t.Fatalf("%v %+v\n%s", ok, r, stderr)
	}
	f := r.Results[0].Failure
	if f.Kind != rules.Spin || !f.Running || !strings.Contains(f.Stacks, "server 1 runs") || !strings.Contains(f.Stacks, "main.misbehave") {
		t.Errorf("%+v", f)
	}
	// The goroutine is in the loop, or in the function that the loop calls.
	where := regexp.MustCompile(`server 1 has been in (main\.ended \(main\.go:\d+\), called by )?main\.misbehave \(main\.go:\d+\)`)
	if !where.MatchString(f.Message) || !strings.Contains(f.Message, "put time.Sleep(") {
		t.Errorf("the message does not say what to do: %s", f.Message)
	}
}

// Goroutines that still run after Kill cause a warning, not a failure.
func TestGoroutinesThatOutliveKill(t *testing.T) {
	tier.Lab(t)
	for how, state := range map[string]string{"lives on": "sleeps", "waits on": "waits: select (no cases)"} {
		r, stderr, ok := runProgram(t, exec.Command(plain(t, "native"), "InitialElection", "7", how))
		if !ok || len(r.Results[0].Warnings) != 1 {
			t.Fatalf("%s: %v %+v\n%s", how, ok, r, stderr)
		}
		w := r.Results[0].Warnings[0]
		if !strings.Contains(w, "3 goroutines still run") || !strings.Contains(w, state) || !strings.Contains(w, "main.misbehave") {
			t.Errorf("%s: %s", how, w)
		}
	}
}

// runProgramJS runs the program under GOOS=js, with seeded randomness and a deterministic clock.
func runProgramJS(t *testing.T, run, seed string, more ...string) (r engine.Report, stderr string) {
	t.Helper()
	node, err := exec.LookPath("node")
	if err != nil {
		tier.Missing(t, "Node")
	}
	wasm := plain(t, "js")
	goroot, err := exec.Command("go", "env", "GOROOT").Output()
	must.Succeed(t, err)
	seeded, err := filepath.Abs("../seeded/seeded.js")
	must.Succeed(t, err)
	loader := filepath.Join(strings.TrimSpace(string(goroot)), "lib", "wasm", "wasm_exec_node.js")
	args := nodejs.LazyWasm("--stack-size=8192", "--require", seeded, loader, wasm, run, seed)
	cmd := exec.Command(node, append(args, more...)...)
	// wasm_exec_node.js fails with a large environment.
	cmd.Env = []string{"TABRAFT_SEED=" + seed, "PATH=" + os.Getenv("PATH")}
	r, stderr, ok := runProgram(t, cmd)
	if !ok {
		t.Fatalf("seed %s: %s", seed, stderr)
	}
	return r, stderr
}

// The same seed gives the same run, byte for byte.
func TestSameSeedSameRunJS(t *testing.T) {
	tier.Lab(t)
	const run = "2A|Agree|Persist3|SnapshotInit"
	r1, out1 := runProgramJS(t, run, "5")
	r2, out2 := runProgramJS(t, run, "5")
	other, _ := runProgramJS(t, run, "6")
	if out1 != out2 {
		t.Errorf("two runs of a seed differ:\n%s\n%s", out1, out2)
	}
	for i, r := range r1.Results {
		if r.Digest != r2.Results[i].Digest || r.Digest == "" {
			t.Errorf("%s: two runs of a seed differ", r.Test)
		}
		if r.Digest == other.Results[i].Digest {
			t.Errorf("%s: two seeds do not differ", r.Test)
		}
	}
}

// Under GOOS=js, too, a Raft may busy-wait for a deadline, and may sleep while it holds a lock.
func TestClockAdvancesJS(t *testing.T) {
	tier.Lab(t)
	if r, stderr := runProgramJS(t, "InitialElection", "7", "waits for the clock"); !r.Passed() {
		t.Errorf("%+v\n%s", r, stderr)
	}
}

// Printing takes no virtual time, so a Raft may log any amount during a test.
func TestRaftThatPrintsPassesJS(t *testing.T) {
	tier.Lab(t)
	silent, _ := runProgramJS(t, "InitialElection", "7")
	prints, stderr := runProgramJS(t, "InitialElection", "7", "prints")
	if prints.Results[0].Digest != silent.Results[0].Digest {
		t.Errorf("the run becomes another one: %+v and %+v", silent.Results[0], prints.Results[0])
	}
	if lines := strings.Count(stderr, "server 2 prints"); lines != 5_000 {
		t.Errorf("%d lines of 5,000 were printed", lines)
	}
	if _, stderr = runProgramJS(t, "InitialElection", "7", "logs"); !strings.Contains(stderr, "server 2 logs") {
		t.Errorf("it logs nothing:\n%s", stderr)
	}
}
