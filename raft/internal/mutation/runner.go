package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Limits of one run of a mutant's tests. A mutant that exceeds one counts as killed.
const (
	// A stage's timeout is maxSlowdown times its duration without a mutation, clamped between minTimeout and
	// maxTimeout.
	maxSlowdown = 6
	minTimeout  = 20 * time.Second
	maxTimeout  = 3 * time.Minute
	// maxMemory is how much memory the tests may use, in bytes.
	maxMemory = 1 << 30
	// buildTimeout is how long the compiler may take.
	buildTimeout = 3 * time.Minute
)

// runner builds and tests mutants in a temporary directory.
type runner struct {
	tree   *tree
	bugs   map[int][]string
	dir    string
	stages []stage
}

// stage is one run of tests, for the mutants that survived all earlier stages.
type stage struct {
	name     string
	args     []string // arguments of the test binary or of go test
	packages []string // the packages to test with the mutant; nil for raft itself
	dir      string   // the package of the test binary, relative to raft
	timeout  time.Duration
}

// ownStage is the name of the first stage, which runs the tests that were written for the mutant or its bug.
const ownStage = "its own"

func newLab(t *tree, bugs map[int][]string, seeds, wide int) (*runner, error) {
	dir, err := os.MkdirTemp("", "mutation")
	if err != nil {
		return nil, err
	}
	l := &runner{tree: t, bugs: bugs, dir: dir}
	for name, source := range t.files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(source), 0o644); err != nil {
			return nil, err
		}
	}
	worlds := func(first, n int) stage {
		return stage{name: fmt.Sprintf("%d worlds", n), packages: []string{"./raft/sim"},
			args: []string{"-run=^TestShort$", "-first=" + strconv.Itoa(first), "-seeds=" + strconv.Itoa(n)}}
	}
	l.stages = []stage{
		{name: "one server", args: []string{"-test.skip=^(TestTranscripts$|TestModel)"}},
		worlds(1, seeds),
		{name: "transcripts", args: []string{"-test.run=^TestTranscripts$"}},
		{name: "model", args: []string{"-test.run=^TestModel"}},
		worlds(1_000_000, wide),
		{name: "nodes", packages: []string{"./raft/node"}},
	}
	return l, nil
}

func (l *runner) close() { os.RemoveAll(l.dir) }

// result records which test, if any, killed a mutant.
type result struct {
	mutant
	stage string // the stage that killed the mutant; "" if the mutant survived
	by    string // the test that failed
	took  time.Duration
	err   error // why the mutant could not be tested
}

// baseline runs the tests of the given mutants without a mutation. They must pass, and the times of the core's stages
// give the limits for its mutants.
func (l *runner) baseline(ctx context.Context, ms []mutant) error {
	scripts := map[string][]string{} // by package; the core's mutants are under ""
	for _, m := range ms {
		pkg, name, _ := strings.Cut(m.test, ".")
		scripts[pkg] = append(scripts[pkg], name)
	}
	for pkg, names := range scripts {
		if pkg == "" {
			continue
		}
		if r := l.testMutant(ctx, -1, mutant{test: pkg + "." + strings.Join(names, "|")}); r.err != nil || r.by != "" {
			return cmp.Or(r.err, fmt.Errorf("%s: %s fails", pkg, r.by))
		}
	}
	if scripts[""] == nil {
		return nil
	}
	bin, overlay, err := l.build(ctx, -1, mutant{})
	if err != nil {
		return err
	}
	for i := range l.stages {
		s := &l.stages[i]
		s.timeout = buildTimeout
		began := time.Now()
		if by, err := l.runStage(ctx, *s, bin, overlay); err != nil {
			return err
		} else if by != "" {
			return fmt.Errorf("%s: %s fails", s.name, by)
		}
		s.timeout = min(max(minTimeout, maxSlowdown*time.Since(began)), maxTimeout)
	}
	return nil
}

// testMutant runs a mutant through the stages until one kills it.
func (l *runner) testMutant(ctx context.Context, i int, m mutant) result {
	r := result{mutant: m}
	began := time.Now()
	defer func() { r.took = time.Since(began) }()
	bin, overlay, err := l.build(ctx, i, m)
	if err != nil {
		r.err = err
		return r
	}
	defer os.Remove(bin)
	stages := l.stages
	if pkg, name, scripted := strings.Cut(m.test, "."); scripted {
		stages = []stage{{name: ownStage, dir: pkg, args: []string{"-test.run=^(" + name + ")$"}, timeout: maxTimeout}}
	} else if len(m.bugs) > 0 {
		var names []string
		for _, bug := range m.bugs {
			names = append(names, l.bugs[bug]...)
		}
		stages = append([]stage{{name: ownStage, args: []string{"-test.run=" + testPattern(names)}, timeout: minTimeout}},
			stages...)
	}
	for _, s := range stages {
		by, err := l.runStage(ctx, s, bin, overlay)
		if err != nil {
			r.err = err
			return r
		}
		if by != "" {
			r.stage, r.by, r.took = s.name, by, time.Since(began)
			return r
		}
	}
	r.took = time.Since(began)
	return r
}

// build compiles the tests for mutant i with its patch or, if i is negative, without a mutation.
func (l *runner) build(ctx context.Context, i int, m mutant) (bin, overlay string, err error) {
	replace := map[string]string{}
	for name := range l.tree.files {
		replace[filepath.Join(l.tree.dir(), name)] = filepath.Join(l.dir, name)
	}
	if i >= 0 {
		source, err := l.tree.mutated(m)
		if err != nil {
			return "", "", err
		}
		file := filepath.Join(l.dir, fmt.Sprintf("mutant%d_%s", i, filepath.Base(m.file)))
		if err := os.WriteFile(file, []byte(source), 0o644); err != nil {
			return "", "", err
		}
		replace[filepath.Join(l.tree.dir(), m.file)] = file
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", "", err
	}
	overlay = filepath.Join(l.dir, fmt.Sprintf("overlay%d.json", i))
	if err := os.WriteFile(overlay, text, 0o644); err != nil {
		return "", "", err
	}
	bin = filepath.Join(l.dir, fmt.Sprintf("mutant%d.test", i))
	ctx, cancel := context.WithTimeout(ctx, buildTimeout)
	defer cancel()
	pkg, _, _ := strings.Cut(m.test, ".")
	// Compiling takes longer than the tests, and a third less without inlining.
	cmd := exec.CommandContext(ctx, "go", "test", "-c", "-p=1", "-vet=off", "-ldflags=-s -w", "-overlay="+overlay,
		"-gcflags=-l -dwarf=false", "-o="+bin, "./raft/"+pkg)
	cmd.Dir = l.tree.root
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", "", fmt.Errorf("%q does not compile: %w\n%s", m.name, err, out)
	}
	return bin, overlay, nil
}

// runStage returns the name of the test that failed, or "".
func (l *runner) runStage(ctx context.Context, s stage, bin, overlay string) (string, error) {
	var cmd *exec.Cmd
	if s.packages != nil {
		args := append([]string{"test", "-p=1", "-failfast", "-count=1", "-timeout=" + s.timeout.String(), "-overlay=" +
			overlay}, append(s.packages, s.args...)...)
		cmd = exec.Command("go", args...)
		cmd.Dir = l.tree.root
	} else {
		args := append([]string{"-test.failfast", "-test.timeout=" + s.timeout.String()}, s.args...)
		if s.dir == "" {
			args = append(args, "-datadriven-quiet")
		}
		cmd = exec.Command(bin, args...)
		cmd.Dir = filepath.Join(l.tree.dir(), s.dir)
		if s.dir != "" {
			cmd.Env = append(os.Environ(), "TABRAFT_TIERS=long") // a named test must not be skipped
		}
	}
	out, err := runLimited(ctx, cmd, s.timeout+buildTimeout)
	var exit *exec.ExitError
	switch {
	case ctx.Err() != nil:
		return "", ctx.Err()
	case err == nil:
		return "", nil
	case errors.Is(err, errLimit):
		return firstFailure(out, err.Error()), nil
	case errors.As(err, &exit):
		return firstFailure(out, exit.String()), nil
	}
	return "", fmt.Errorf("%s: %w", cmd, err)
}

var (
	failLine    = regexp.MustCompile(`(?m)^\s*--- FAIL: (\S+)`)
	seedLine    = regexp.MustCompile(`seed (\d+)`)
	runningLine = regexp.MustCompile(`running tests:\s+(\S+)`)
)

// firstFailure returns the name of the first test that failed, from the output of go test. For
// subtests, this is the innermost one.
func firstFailure(out, otherwise string) string {
	if m := runningLine.FindStringSubmatch(out); m != nil {
		return m[1] + " does not end"
	}
	name := ""
	for _, m := range failLine.FindAllStringSubmatch(out, -1) {
		if name == "" || strings.HasPrefix(m[1], name+"/") {
			name = m[1]
		}
	}
	switch seed := seedLine.FindStringSubmatch(out); {
	case name == "":
		return otherwise
	case name == "TestShort" && seed != nil:
		return name + " -first " + seed[1]
	}
	return name
}
