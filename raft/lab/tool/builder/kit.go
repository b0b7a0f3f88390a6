// Package builder makes a student's module and builds the program that tests it.
package builder

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"strings"

	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/harness/kvsuite"
	"tabraft/raft/lab/harness/toolchain"
	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tool/submission"
)

// A Package is a student's Raft on disk, or a service with the Raft below it.
type Package struct {
	// Dir is the package's folder or its archive. Root is the folder of its module.
	Dir, Root string
	// Import is the package's import path. Name is the name in its package clause.
	Import, Name string
	// Work says how the Raft was changed, if it is tested as a copy. Otherwise it is nil.
	Work *submission.Work
	// TestYear is the year whose tests Build chooses for a service, or 0 for the one that the service was
	// written for.
	TestYear course.Year
	// OnTextbook puts the textbook's Raft below a service, in place of the student's.
	OnTextbook bool
	// Real says that the tests will run in real time. Then any Go will do.
	Real bool
	// Target is the GOOS and the GOARCH for which Build compiles, such as wasip1/wasm. Empty stands
	// for those of this computer.
	Target string
	// Offline keeps Build from the network: it uses only modules that are already in Go's module cache.
	Offline bool

	copied bool // Open made a copy in Root
}

// runnerPackage is the lab's package around a student's Raft.
const runnerPackage = "tabraft/raft/lab/harness/runner"

// Find returns the package in dir. It returns an error if there is no package that can be tested,
// or if dir is in no module.
func Find(ctx context.Context, dir string) (*Package, error) {
	info, err := os.Stat(dir)
	switch {
	case err != nil:
		return nil, err
	case !info.IsDir():
		return nil, fmt.Errorf("%s is not a folder", dir)
	}
	command := toolchain.Command(ctx, dir, "list", "-e", "-json=Dir,ImportPath,Name,Module,Error", ".", runnerPackage)
	out, err := toolchain.Output(ctx, command)
	var failed *toolchain.Failure
	if errors.As(err, &failed) && strings.Contains(failed.Said, "go.mod file not found") {
		return nil, noModule(dir)
	}
	if err != nil {
		return nil, err
	}
	var p, runner struct {
		Dir, ImportPath, Name string
		Module                *struct{ Dir string }
		Error                 *struct{ Err string }
	}
	list := json.NewDecoder(bytes.NewReader(out))
	if err := errors.Join(list.Decode(&p), list.Decode(&runner)); err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	switch {
	case p.Module == nil || p.Module.Dir == "":
		return nil, noModule(dir)
	case p.Name == "":
		why := "it has no Go files"
		if p.Error != nil {
			why = p.Error.Err
		}
		return nil, fmt.Errorf("%s has no package that can be tested: %s", dir, why)
	case p.Name == "main":
		return nil, fmt.Errorf("%s is a program (package main); the lab tests a package with a function Make", dir)
	case runner.Name == "" && ownLibrary(p.Module.Dir) == nil:
		return nil, fmt.Errorf("%s is in a module without the lab's packages; `tabraft lab new FOLDER` makes one with them, into which you can put your raft.go", dir)
	}
	return &Package{Dir: p.Dir, Root: p.Module.Dir, Import: p.ImportPath, Name: p.Name}, nil
}

// Year returns the year of the course's lab for which the Raft was written, or 0 if it does not show.
func (p *Package) Year() course.Year {
	files, folder, err := Source(p.Dir)
	if err != nil {
		return 0
	}
	return submission.YearOf(files, folder)
}

// Source returns the text of a file of the Raft's package, or nil.
func (p *Package) Source(file string) []byte {
	files, folder, err := Source(p.Dir)
	if err != nil {
		return nil
	}
	text, _ := fs.ReadFile(files, path.Join(folder, file))
	return text
}

// folder returns the package's folder in its module.
func (p *Package) folder() string {
	if p.copied {
		return "."
	}
	folder, err := filepath.Rel(p.Root, p.Dir)
	if err != nil {
		return "."
	}
	return filepath.ToSlash(folder)
}

// Parts returns the parts of a service. A Raft has none.
func (p *Package) Parts() []submission.Part {
	return submission.PartsOf(os.DirFS(p.Root), p.folder(), p.Import)
}

// Cases returns the tests of a service for a year, or nil for a Raft.
func (p *Package) Cases(year course.Year) []suite.Case {
	var cases []suite.Case
	for _, part := range p.Parts() {
		cases = append(cases, kvsuite.Cases(part.Kind, year)...)
	}
	return cases
}

func noModule(dir string) error {
	return fmt.Errorf("%s is in no Go module; `tabraft lab new FOLDER` makes one, into which you can put your raft.go", dir)
}

// A BuildError has the compiler's errors about a student's package.
type BuildError struct {
	// Lines is the compiler's output, with paths relative to the package.
	Lines string
}

func (e *BuildError) Error() string {
	text := "the package does not compile:\n" + e.Lines
	if strings.HasPrefix(e.Lines, "go: ") {
		text = "the go command refuses it:\n" + e.Lines
	}
	if means := submission.Explain(e.Lines); len(means) > 0 {
		text += "\n\nWhat that means:\n  " + strings.Join(means, "\n  ")
	}
	return text
}

// completeMod lets the go command add to a go.mod that was made from a checkout's. Until Go 1.16 a
// go.mod did not have to name the modules that other modules need, and checkouts without one name
// none at all.
const completeMod = "-mod=mod"

// Build compiles the package with runner.Main into a program at out. If the student's code does not
// compile, the error is a *BuildError.
func (p *Package) Build(ctx context.Context, out string) error {
	if err := p.renew(); err != nil {
		return err
	}
	if !p.OnTextbook {
		return p.buildWithRows(ctx, out)
	}
	return p.buildOnTextbook(ctx, out)
}

// build is like Build. Some files of the module are replaced.
func (p *Package) build(ctx context.Context, out string, other map[string]string) error {
	temp, err := os.MkdirTemp("", "tabraft-lab-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp)
	// The program must be inside the module to import the package, but must leave no file there. So
	// the build sees its source through an overlay.
	imports, tested := fmt.Sprintf("\tstudent %q\n", p.Import), "student.Make"
	if parts := p.Parts(); len(parts) > 0 {
		imports, tested = submission.Program(parts, cmp.Or(p.TestYear, p.Year()))
	}
	source := fmt.Sprintf("package main\n\nimport (\n\t%q\n%s)\n\nfunc main() { runner.Main(%s) }\n", runnerPackage, imports, tested)
	file := filepath.Join(temp, "main.go")
	if err := os.WriteFile(file, []byte(source), 0o600); err != nil {
		return err
	}
	const folder = "tabraft_lab_program"
	changed, err := toolchain.ForRafts(ctx, p.Root, temp)
	if unknown := (*toolchain.UnknownError)(nil); p.Real && errors.As(err, &unknown) {
		changed, err = toolchain.Unchanged(ctx, p.Root, temp)
	}
	if err != nil {
		return refused(err, file)
	}
	changed.Replace[filepath.Join(p.Root, folder, "main.go")] = file
	maps.Copy(changed.Replace, other)
	if mod := ownLibrary(p.Root); mod != nil && !p.copied {
		if changed.Replace[filepath.Join(p.Root, "go.mod")], err = withCurrentLibrary(mod, temp); err != nil {
			return err
		}
	}
	if out, err = filepath.Abs(out); err != nil {
		return err
	}
	// Without the symbols for debuggers, linking takes two thirds of the time. Stacks do not need them.
	args := []string{"-ldflags=-s -w", "-o", out}
	if p.copied {
		args = append(args, completeMod)
	}
	if err := changed.SetTarget(p.Target); err != nil {
		return err
	}
	build, err := changed.Command(ctx, "build", append(args, "./"+folder)...)
	if err != nil {
		return err
	}
	if p.Offline { // modules that match GONOPROXY or GOPRIVATE would be fetched despite GOPROXY=off
		build.Env = append(build.Env, "GOPROXY=off", "GONOPROXY=none", "GOSUMDB=off", "GOVCS=*:off")
	}
	_, err = toolchain.Output(ctx, build)
	return refused(err, file)
}

// refused returns what the go command said as a BuildError. file is the program around the package.
func refused(err error, file string) error {
	if failed := (*toolchain.Failure)(nil); errors.As(err, &failed) {
		return buildError(strings.ReplaceAll(failed.Said, file, "the program around it"))
	}
	return err
}

// AsBuildError returns a failure of the go command as a *BuildError, and other errors as they are.
func AsBuildError(err error) error {
	if failed := (*toolchain.Failure)(nil); errors.As(err, &failed) {
		return buildError(failed.Said)
	}
	return err
}

// CanBuild returns an error if this computer cannot even build the lab's skeleton for a target. Then no student's Raft
// is at fault.
func CanBuild(ctx context.Context, target string) error {
	temp, err := os.MkdirTemp("", "tabraft-skeleton-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp)
	p := &Package{Dir: filepath.Join(temp, "raft"), Root: filepath.Join(temp, "raft"), Import: "raft", Target: target}
	if err := New(p.Dir); err != nil {
		return err
	}
	if err := p.Build(ctx, filepath.Join(temp, "program")); err != nil {
		return fmt.Errorf("this computer cannot build the lab's own files: %w", err)
	}
	return nil
}

// buildError returns the output of the go command as a BuildError.
func buildError(said string) *BuildError {
	var lines []string
	for line := range strings.Lines(said) {
		// Leave out the names of packages, and the lines that go test adds.
		if !strings.HasPrefix(line, "# ") && !strings.HasPrefix(line, "FAIL") {
			lines = append(lines, line)
		}
	}
	return &BuildError{strings.TrimSpace(strings.Join(lines, ""))}
}

// moduleName makes a module's name from the name of a folder.
func moduleName(dir string) string {
	name := strings.Map(func(r rune) rune {
		switch {
		case r >= 'a' && r <= 'z' || r >= '0' && r <= '9' || r == '-' || r == '_':
			return r
		case r >= 'A' && r <= 'Z':
			return r + ('a' - 'A')
		}
		return -1
	}, path.Base(filepath.ToSlash(dir)))
	if name == "" || name == "tabraft" {
		return "myraft"
	}
	return name
}
