package grade

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/grade/sandbox"
	"tabraft/raft/lab/tool/mutants"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// textbookFiles returns a correct Raft.
func textbookFiles(t *testing.T) files {
	t.Helper()
	sources, err := mutants.TextbookFiles("../../../..")
	must.Succeed(t, err)
	return sources
}

// gradeFolder grades the submissions in a folder with one run of one test.
func gradeFolder(t *testing.T, dir string, o Options) []*Scorecard {
	t.Helper()
	submissions := found(t, dir)
	o.Points = &Points{Runs: 1, Reliable: 1, ByTest: map[string]float64{"InitialElection2A": 1}}
	o.Folder, o.Host = t.TempDir(), os.Args[:1]
	all, err := Grade(t.Context(), submissions, o)
	must.Succeed(t, err)
	return all
}

func TestBuildingUsesNoNetworkUnlessAsked(t *testing.T) {
	tier.Lab(t)
	requests := make(chan string, 100)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests <- r.URL.Path
		http.NotFound(w, r)
	}))
	defer proxy.Close()
	t.Setenv("GOPROXY", proxy.URL)
	dir := t.TempDir()
	must.Succeed(t, toolchain.WriteFiles(dir, textbookFiles(t).
		and("go.mod", "module kim\n\ngo 1.22\n\nrequire example.org/logger v1.0.0\n").
		with(t, "func Make(", "var _ = logger.New()\n\nfunc Make(").
		with(t, "import (", "import (\n\"example.org/logger\"").below("kim")))
	m := gradeFolder(t, dir, Options{})[0]
	if len(requests) > 0 || !strings.Contains(m.Remedy, "-download") ||
		!strings.Contains(m.Problem, "example.org/logger") {
		t.Errorf("%d requests, %q, %q", len(requests), m.Problem, m.Remedy)
	}
	gradeFolder(t, dir, Options{Download: true})
	if len(requests) == 0 {
		t.Error("no request with Download")
	}
}

// The submissions differ only in an embedded file, so each must be tested.
func TestEmbeddedFilesAreCompiled(t *testing.T) {
	tier.Lab(t)
	dir := t.TempDir()
	raft := textbookFiles(t).and("settings.go", `package textbook

import "embed"

//go:embed "my settings"
var settings embed.FS

func init() {
	mode, _ := settings.ReadFile("my settings/mode")
	large, _ := settings.ReadFile("my settings/large")
	if string(mode) != "on" || len(large) != 2<<20 || system != "linux" {
		panic("off")
	}
}
`).with(t, "package textbook", "package raft").and("my settings/large", strings.Repeat("x", 2<<20)).
		and("system_linux.go", "package raft\n\nconst system = \"linux\"\n")
	must.Succeed(t, toolchain.WriteFiles(dir, raft.and("my settings/mode", "on").below("a/src/raft")))
	must.Succeed(t, toolchain.WriteFiles(dir, raft.and("my settings/mode", "off").below("b/src/raft")))
	all := gradeFolder(t, dir, Options{})
	if a, b := all[0], all[1]; a.Points != 1 || len(a.Unused) > 0 || b.Points != 0 || b.Remedy != "" {
		t.Errorf("%+v, %+v", a, b)
	}
}

// Assembly can name any symbol, so go:embed must not bring it into the program.
func TestEmbeddedFilesAreNeverBuilt(t *testing.T) {
	tier.Lab(t)
	dir := t.TempDir()
	raft := textbookFiles(t).and("all.go", "package textbook\n\nimport \"embed\"\n\n//go:embed extra.*\nvar all embed.FS\n")
	raft = raft.and("extra.txt", "").and("extra.s", "no assembly")
	must.Succeed(t, toolchain.WriteFiles(dir, raft.below("a")))
	if got := gradeFolder(t, dir, Options{})[0]; got.Points != 1 {
		t.Errorf("%+v", got)
	}
}

// The first submission loops forever, and is stopped only after the second submission has been graded.
func TestEndlessLoopDoesNotBlockOtherSubmissions(t *testing.T) {
	tier.Lab(t)
	dir, right := t.TempDir(), textbookFiles(t)
	must.Succeed(t, toolchain.WriteFiles(dir, right.with(t, "func Make(", "func init() { for {} }\n\nfunc Make(").below("a")))
	must.Succeed(t, toolchain.WriteFiles(dir, right.below("b")))
	submissions := found(t, dir)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	all, _ := Grade(ctx, submissions, Options{
		Points: &Points{Runs: 1, Reliable: 1, ByTest: map[string]float64{"InitialElection2A": 1}},
		Folder: t.TempDir(), Host: os.Args[:1], Parallel: 2, Limit: 4 * time.Hour, OnGraded: func(*Scorecard) { stop() },
	})
	if all[0] != nil || all[1] == nil || all[1].Points != 1 {
		t.Errorf("%+v, %+v", all[0], all[1])
	}
}

// loopsFile has an endless loop, which does what the file how names.
const loopsFile = `package textbook

import ("fmt"; "os"; "runtime"; "slices"; "time")

var garbage any

func loop() {
	time.Sleep(10 * time.Millisecond)
	how, _ := os.ReadFile("how")
	file, _ := os.Create("log")
	ping := make(chan int)
	go func() { for range ping {} }()
	for i := 0; ; i++ {
		switch string(how) {
		case "slice": garbage = make([]int, 100)
		case "map": garbage = map[int]string{i: "entry"}
		case "sort": garbage = slices.Sorted(slices.Values([]int{3, i, 1}))
		case "file": file.WriteString(fmt.Sprint("turn ", i, "\n"))
		case "collect": runtime.GC()
		case "channel": ping <- i
		}
	}
}
`

// The garbage collector and the scheduler run during such loops, which must not count as progress.
func TestEndlessLoopFailsWhateverItDoes(t *testing.T) {
	tier.Lab(t)
	dir := t.TempDir()
	raft := textbookFiles(t).and("loop.go", loopsFile).with(t, "go rf.ticker()", "go rf.ticker(); go loop()")
	must.Succeed(t, toolchain.WriteFiles(dir, raft))
	p, err := builder.ReadOnce(dir).Open(t.Context())
	must.Succeed(t, err)
	defer p.Close()
	p.Target = toolchain.SandboxTarget
	program := filepath.Join(t.TempDir(), "raft.wasm")
	must.Succeed(t, p.Build(t.Context(), program))
	points := &Points{Runs: 1}
	g := &grading{Options: Options{Host: os.Args[:1], Limit: 30 * time.Second, Points: points}}
	for _, how := range []string{"nothing", "slice", "map", "sort", "file", "collect", "channel"} {
		must.Succeed(t, toolchain.WriteFiles(program+sandbox.DataSuffix, map[string]string{"how": how}))
		w, test := &worker{grading: g, program: program, timeouts: &timeouts{}}, &Test{ID: "InitialElection2A"}
		err := w.runTest(t.Context(), test, points.needsRun)
		w.stopHost()
		if err != nil || test.Failure == nil || !strings.Contains(test.Failure.Failure.Message, "an endless loop") {
			t.Errorf("%s: %+v, %v", how, test, err)
		}
	}
}
