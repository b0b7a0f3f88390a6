package grade

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"

	"tabraft/raft/lab/harness/toolchain"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/util/gowasm"
)

// build.go: compiles a submission for the sandbox, and finds out who is at fault if that fails.

// target is the GOOS and the GOARCH of the programs.
const target = toolchain.SandboxTarget

// importPath is the path of a submission's module. Go initializes packages in the order of their paths, so the program
// around a submission starts first, and reads what the submission must not know.
const importPath = "your/raft"

// build compiles a submission into a program for Host. If ours is set, tabraft's Raft is below a service.
func (g *grading) build(ctx context.Context, s *staged, program string, ours bool) error {
	// With an empty build cache, concurrent builds would each compile the standard library.
	var err error
	first := false
	g.firstBuild.Do(func() { first, err = true, g.compile(ctx, s, program, ours) })
	if !first {
		err = g.compile(ctx, s, program, ours)
	}
	if err != nil {
		return err
	}
	return errors.Join(optimize(program), toolchain.WriteFiles(program+dataSuffix, s.data))
}

// optimize rewrites a program's jumps, which saves a third of the time of its runs.
func optimize(program string) error {
	linked, err := os.ReadFile(program)
	if err != nil {
		return err
	}
	optimized, err := gowasm.ForWazero(linked)
	if err != nil {
		return nil // for example, a newer Go uses an unknown instruction; the linked program gives the same results
	}
	return os.WriteFile(program, optimized, 0o600)
}

func (g *grading) compile(ctx context.Context, s *staged, program string, ours bool) error {
	if g.Points != nil && g.Points.Course != nil {
		p, err := g.Points.Course.with(s)
		if err == nil {
			p.Download = g.Download
			_, err = p.Build(ctx, target, program)
		}
		return err
	}
	p, err := builder.Copy(s.at, importPath)
	if err != nil {
		return err
	}
	defer p.Close()
	p.Target, p.OnTextbook, p.Offline = target, ours, !g.Download
	if g.Points != nil {
		p.TestYear = g.Points.Year
	}
	return p.Build(ctx, program)
}

// notTheirs returns an error if a submission was not built for a reason on this computer, such as a missing Go.
func (g *grading) notTheirs(ctx context.Context, err error) error {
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

// notBuilt records why a submission cannot be built. If it may well build on the student's computer, its grade is left
// empty.
func (m *Marks) notBuilt(err error, s *staged) {
	m.Why, m.Tests = err.Error(), nil
	switch file, name := s.declarer(m.Why); {
	case missingModule.MatchString(m.Why):
		m.Why = "it needs a Go module that is not on the grading computer\n" + m.Why
		m.Decide = "grade again with -download, which lets Go fetch the modules that submissions name"
	case strings.Contains(m.Why, "no matching files found"):
		m.Why = "it embeds a file that was not submitted\n" + m.Why
		m.Decide = "add that file to the submission, and grade again"
	case systemOnly.MatchString(m.Why):
		m.Why = "it uses system calls that the sandbox does not have\n" + m.Why
		m.Decide = "remove those calls from the submission and grade again, or read it and run tabraft lab run"
	case file != "":
		m.Why = fmt.Sprintf("it needs %s from %s, which is not compiled\n%s", name, file, m.Why)
		m.Decide = "if that file counts, put it beside the Raft as a .go file that is for every system, and grade again"
	}
}
