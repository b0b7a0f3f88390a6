package main

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

func TestMakefileForwardsToTargetsWithTheSameFlags(t *testing.T) {
	text, err := os.ReadFile("../../Makefile")
	must.Succeed(t, err)
	if !strings.Contains(string(text), "GOFLAGS='"+goFlags+" ") {
		t.Errorf("the Makefile does not compile with %s", goFlags)
	}
	var forwarded []string
	for _, match := range regexp.MustCompile(`(?m)^([a-z-]+):.*\n\t\$\(DEV\)`).FindAllStringSubmatch(string(text), -1) {
		forwarded = append(forwarded, match[1])
		if targets[match[1]] == nil {
			t.Errorf("make %s has no target here", match[1])
		}
	}
	for name := range targets {
		if !slices.Contains(forwarded, name) {
			t.Errorf("the Makefile lacks the target %s", name)
		}
	}
}

func TestArtifactIsRebuiltOnlyAfterAChange(t *testing.T) {
	t.Chdir(t.TempDir())
	sh, built := &shell{out: io.Discard}, ""
	copies := func(name, from string, needs ...*artifact) *artifact {
		return &artifact{name: name, needs: needs, outputs: []string{name}, step: func(*shell) error {
			built += name
			text, err := os.ReadFile(from)
			must.Succeed(t, writeFile(name, string(text)))
			return err
		}}
	}
	a := copies("a", "src/main.go")
	a.inputs = []string{"src"}
	b := copies("b", "a", a)
	write := func(name, text string) func() { return func() { must.Succeed(t, writeFile(name, text)) } }
	for _, step := range []struct {
		what, want string
		change     func()
	}{
		{"the first time", "ab", write("src/main.go", "1")},
		{"no change", "", func() {}},
		{"a test", "", write("src/main_test.go", "1")},
		{"a new file that leaves the output as it is", "a", write("src/more.go", "1")},
		{"a deleted file", "a", func() { os.Remove("src/more.go") }},
		{"a changed file", "ab", write("src/main.go", "2")},
		{"a deleted output", "b", func() { os.Remove("b") }},
		{"another Go", "ab", func() { sh.goVersion = "go2" }},
	} {
		step.change()
		built = ""
		upToDate := sh.upToDate(b)
		must.Succeed(t, sh.build(b))
		if built != step.want || upToDate != (step.want == "") {
			t.Errorf("%s: built %q, want %q; up to date: %v", step.what, built, step.want, upToDate)
		}
	}
}

func TestArtifactsDependOnWhatGoCompilesForThem(t *testing.T) {
	tier.Lab(t)
	t.Chdir("../..")
	sh, err := newShell(t.Context())
	must.Succeed(t, err)
	for _, c := range []struct {
		artifact *artifact
		file     string
		depends  bool
	}{
		{labPackages, "raft/linearizability/check.go", true},
		{labPackages, "raft/lab/skeleton/kvraft1/server.go", true},
		{labPackages, "go.mod", true},
		{labCompiler, "raft/lab/tool/gofiles/gofiles.go", true},
		{stageProgram, "raft/stage/lessons/130_snapshots.txt", true},
		{quickSite, "raft/input/link.go", true},
		{tabProgram, "wasm/internal/disk/files_js.go", true},
		{tabProgram, "wasm/pion/ice/ice.go", true},
		{tabProgram, "raft/lab/lab.go", false},
	} {
		files, err := sh.goSourcesOf(c.artifact)
		must.Succeed(t, err)
		if slices.Contains(files, filepath.FromSlash(c.file)) != c.depends {
			t.Errorf("%s depends on %s: %v", c.artifact.name, c.file, !c.depends)
		}
	}
}

func TestReportPrintsFailuresAndCounts(t *testing.T) {
	const events = `{"Action":"output","Package":"a","Test":"TestGood","Output":"chatter\n"}
{"Action":"pass","Package":"a","Test":"TestGood"}
{"Action":"output","Package":"a","Test":"TestBad/sub","Output":"got 1, want 2\n"}
{"Action":"fail","Package":"a","Test":"TestBad/sub"}
{"Action":"fail","Package":"a","Test":"TestBad"}
{"Action":"output","Package":"a","Test":"TestLab","Output":"not in this tier: TABRAFT_TIERS=lab runs it\n"}
{"Action":"skip","Package":"a","Test":"TestLab"}
{"Action":"output","Package":"a","Test":"TestNode","Output":"this test needs Node\n"}
{"Action":"output","Package":"a","Test":"TestNode","Output":"--- SKIP\n"}
{"Action":"skip","Package":"a","Test":"TestNode"}
{"Action":"fail","Package":"a"}
{"Action":"fail","Package":"b","Test":"TestFirst"}
{"Action":"output","Package":"b","Test":"TestHangs","Output":"panic: test timed out\n"}
{"Action":"fail","Package":"b"}
{"Action":"build-output","Output":"c.go:1: undefined: x\n"}
{"Action":"fail","Package":"c"}
{"Action":"output","Package":"d","Output":"ok d (cached)\n"}
{"Action":"pass","Package":"d"}
`
	var out bytes.Buffer
	r := &testRun{shell: &shell{out: &out}}
	r.report(strings.NewReader(events), false)
	const want = "got 1, want 2\nskip\ta TestNode\tthis test needs Node\npanic: test timed out\nc.go:1: undefined: x\n" +
		"ok d (cached)\n"
	failed := []string{"a TestBad", "b TestFirst", "b", "c"}
	if out.String() != want || r.passed != 1 || r.skipped != 1 || !slices.Equal(r.failed, failed) {
		t.Errorf("%d passed, %d skipped, failed: %q\n%s", r.passed, r.skipped, r.failed, &out)
	}
}

func TestChromeIsFoundOnLinuxAndMacOS(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the browser tests do not run on Windows")
	}
	bin, applications := t.TempDir(), t.TempDir()
	t.Setenv("PATH", bin)
	if got := findChromium("", applications); got != "" {
		t.Errorf("without a browser: %q", got)
	}
	onMac := filepath.Join(applications, "Google Chrome.app/Contents/MacOS/Google Chrome")
	for _, c := range [][2]string{{onMac, onMac}, {filepath.Join(bin, "google-chrome"), "google-chrome"}} {
		must.Succeed(t, writeFile(c[0], ""))
		must.Succeed(t, os.Chmod(c[0], 0o755))
		if got := findChromium("", applications); got != c[1] {
			t.Errorf("found %q, want %q", got, c[1])
		}
	}
}

func TestMissingProgramIsAnErrorOnlyInCI(t *testing.T) {
	for strict, failed := range map[string]int{"": 0, "1": 1} {
		t.Setenv("TABRAFT_TEST_STRICT", strict)
		t.Setenv("TABRAFT_CHROMIUM", "")
		t.Setenv("PATH", t.TempDir())
		r := &testRun{shell: &shell{out: io.Discard}}
		must.Succeed(t, testJS(r))
		if len(r.failed) != failed || r.skipped != 1-failed {
			t.Errorf("TABRAFT_TEST_STRICT=%s: failed %q, %d skipped", strict, r.failed, r.skipped)
		}
	}
}

func TestUsageErrorsAreReported(t *testing.T) {
	t.Chdir("../..")
	for args, want := range map[string]string{
		"tset": "targets:", "test RUNN=x": "no setting RUNN", "test PKG=./raft/kvv": "is no folder",
		"test SEED=x": "not a number", "test RUN=^TestThreeTabs$": "the browser tier has one",
	} {
		for _, name := range settings {
			t.Setenv(name, "")
		}
		if err := dev(t.Context(), strings.Fields(args)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", args, err, want)
		}
	}
}

func TestExperimentIsSetOnlyIfGoHasIt(t *testing.T) {
	sh, err := newShell(t.Context())
	must.Succeed(t, err)
	t.Chdir(t.TempDir())
	must.Succeed(t, writeFile("go.mod", "module tabraft\n"))
	const experiment = "GOEXPERIMENT=nojsonv2"
	_, rejected := sh.with(experiment).output("go", "list", "errors")
	for goroot, want := range map[string]bool{sh.goroot: rejected == nil, t.TempDir(): false} {
		js, err := (&shell{goroot: goroot}).forBrowser()
		must.Succeed(t, err)
		if slices.Contains(js.env, experiment) != want {
			t.Errorf("with the Go in %s, the environment is %v", goroot, js.env)
		}
	}
}
