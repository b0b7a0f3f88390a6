package grade

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/gowasm"
	"tabraft/raft/lab/tool/submission"
	"tabraft/raft/lab/tool/toolchain"
)

// build.go: compiles a submission for the sandbox, and classifies build failures.

// target is the GOOS/GOARCH for which submissions are compiled.
const target = toolchain.SandboxTarget

// importPath is the module path of a submission. Go initializes packages in the order of their paths, so tabraft's
// runner is initialized first, and reads the secret token before the submission can.
const importPath = "your/raft"

// build compiles a submission into a program for Host. If onTextbook is set, a service runs on the textbook Raft.
func (g *grading) build(ctx context.Context, s *staged, program string, onTextbook bool) error {
	// The first build runs alone. With an empty build cache, concurrent builds would each compile the standard library.
	var err error
	first := false
	g.firstBuild.Do(func() { first, err = true, g.compile(ctx, s, program, onTextbook) })
	if !first {
		err = g.compile(ctx, s, program, onTextbook)
	}
	if err != nil {
		return err
	}
	return errors.Join(optimize(program), toolchain.WriteFiles(program+dataSuffix, s.data))
}

// optimize rewrites the jumps in a WebAssembly program file, so that wazero runs it in two thirds of the time.
func optimize(program string) error {
	linked, err := os.ReadFile(program)
	if err != nil {
		return err
	}
	optimized, err := gowasm.ForWazero(linked)
	if err != nil {
		return nil // keep the unoptimized program, which gives the same results
	}
	return os.WriteFile(program, optimized, 0o600)
}

func (g *grading) compile(ctx context.Context, s *staged, program string, onTextbook bool) error {
	if g.Points != nil && g.Points.Course != nil {
		p, err := g.Points.Course.withSubmission(s)
		if err == nil {
			p.Download = g.Download
			_, err = p.Build(ctx, target, program)
		}
		return err
	}
	return g.compileWithBuiltinTests(ctx, s, program, onTextbook)
}

func (g *grading) compileWithBuiltinTests(ctx context.Context, s *staged, program string, onTextbook bool) error {
	p, err := builder.Copy(builder.Location{Found: submission.Found{Package: s.Package}}, importPath)
	if err != nil {
		return err
	}
	defer p.Close()
	p.Target, p.OnTextbook, p.Offline = target, onTextbook, !g.Download
	if g.Points != nil {
		p.TestYear = g.Points.Year
	}
	return p.Build(ctx, program)
}

// environmentError returns an error if a build failed because of this computer, for example because Go is missing, and
// nil if the submission is at fault.
func (g *grading) environmentError(ctx context.Context, err error) error {
	switch built := (*builder.BuildError)(nil); {
	case ctx.Err() != nil:
		return ctx.Err()
	case !errors.As(err, &built):
		return err
	}
	g.checkCompiler.Do(func() { g.cannotBuild = builder.CanBuild(ctx, target) })
	return g.cannotBuild
}

var (
	// missingModule matches the go command's errors about a module that it could not get.
	missingModule = regexp.MustCompile(`GOPROXY=off|GOVCS disallows|dial tcp|: reading https?://`)
	// systemOnly matches the compiler's errors about code that needs an operating system.
	systemOnly = regexp.MustCompile(`undefined: (syscall|unix|windows)\.|build constraints exclude all Go files`)
)

// setBuildError records why a submission does not build. If it probably builds on the student's computer, the grade is
// left empty instead of 0.
func (m *Scorecard) setBuildError(err error, s *staged) {
	m.Problem, m.Tests = err.Error(), nil
	borrowed := slices.IndexFunc(m.Borrowed, func(name string) bool {
		return regexp.MustCompile(`(?m)^(\S*/)?` + regexp.QuoteMeta(path.Base(name)) + `:\d`).MatchString(m.Problem)
	})
	switch file, name := s.findMissingDeclaration(m.Problem); {
	case missingModule.MatchString(m.Problem):
		m.Problem = "it needs a Go module that is not on the grading computer\n" + m.Problem
		m.Remedy = "grade again with -download, which lets Go fetch the modules that submissions require"
	case strings.Contains(m.Problem, "no matching files found"):
		m.Problem = "it embeds a file that was not submitted\n" + m.Problem
		m.setFix("add that file to the submission")
	case strings.Contains(m.Problem, "(-lang was set to"):
		m.Problem = "it needs a newer Go version than go.mod allows\n" + m.Problem
		m.Remedy = "raise the go line in go.mod (with -course, in the course's), and grade again"
	case systemOnly.MatchString(m.Problem):
		m.Problem = "it uses system calls that the sandbox does not support\n" + m.Problem
		m.setFix("remove those calls from the submission")
	case file != "":
		m.Problem = fmt.Sprintf("it needs %s from %s, which is not compiled\n%s", name, file, m.Problem)
		m.setFix("if that file counts, put it beside the Raft as a .go file without build constraints")
	case borrowed >= 0:
		m.Problem = fmt.Sprintf("it does not compile with the course's %s\n%s", m.Borrowed[borrowed], m.Problem)
		m.setFix("add the version of that file that the code was written with")
	}
}
