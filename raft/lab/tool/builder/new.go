package builder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"go/format"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing/fstest"

	"golang.org/x/mod/modfile"

	"tabraft/raft/lab"
	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/harness/kvsuite"
	"tabraft/raft/lab/tester"
	"tabraft/raft/lab/tool/submission"
	"tabraft/raft/lab/tool/toolchain"
)

// LibraryFolder is the folder in a student's module for a copy of the lab's packages.
const LibraryFolder = "tabraft"

// ErrNotEmpty is returned by New if the folder is not empty.
var ErrNotEmpty = errors.New("the folder is not empty")

// New creates a module in dir, which must be empty or not exist. The module contains the skeleton and a copy of the
// lab's packages, so it builds without this repository and without a network.
func New(dir string) error {
	return create(dir, func(string) (module, error) {
		return module{files: lab.Texts(lab.Skeleton, "skeleton")}, nil
	})
}

// NewFrom is like New, but imports the package that Locate finds at from. A service is imported together with its Raft,
// and the page's Raft with its services. The Advice of the returned Work lists what the student must change before the
// module can be tested.
func NewFrom(ctx context.Context, dir, from string) (*submission.Work, error) {
	l, err := Locate(from)
	if err != nil {
		return nil, err
	}
	var work *submission.Work
	err = create(dir, func(name string) (module, error) {
		m, err := l.moduleOf(l.ImportForEditor(name))
		if err != nil {
			return m, err
		}
		if m.goLine, err = importedGoLine(ctx, l.Resolver().Mod); err != nil {
			return m, err
		}
		work = m.work
		if l.Kind != "" {
			m.addTests(name, ".", l.Year())
			return m, nil
		}
		for _, service := range work.Services {
			m.addTests(name, service, submission.YearOf(l.Files, work.Folders[service]))
		}
		if own := m.files[testFile]; own != "" {
			m.files["own_"+testFile] = own
		}
		m.files[testFile] = submission.Rename(lab.Texts(lab.Skeleton, "skeleton")[testFile], work.Package)
		if year := l.Year(); year != 0 {
			m.files[testFile] += fmt.Sprintf("\n// Use the tests and the result lines of this course year.\n"+
				"func init() { suite.TestsOf(%d) }\n", int(year))
		}
		return m, nil
	})
	if err != nil {
		return nil, err
	}
	return work, checkTests(ctx, dir, work)
}

// serviceTestFile is the name of the generated file with a service's test functions.
const serviceTestFile = "service_test.go"

// addTests adds the test functions to a service's folder in the module with the given name, so that go test runs the
// lab's tests.
func (m module) addTests(name, folder string, year course.Year) {
	files := fstest.MapFS{"go.mod": {Data: []byte("module " + name)}}
	for file, text := range m.files {
		files[file] = &fstest.MapFile{Data: []byte(text)}
	}
	parts, _ := submission.PartsOf(files, folder)
	if own := m.files[path.Join(folder, serviceTestFile)]; own != "" {
		m.files[path.Join(folder, "own_"+serviceTestFile)] = own
	}
	imports, lab := submission.Program(parts, year)
	var b strings.Builder
	fmt.Fprintf(&b, "package %s_test\n\nimport (\n\t\"testing\"\n\n%s\t%q\n)\n\n",
		submission.PackageName(files, folder), imports, "tabraft/raft/lab/suite")
	fmt.Fprintf(&b, "// lab has the functions that the course's tests call.\nvar lab = %s\n\n", lab)
	for _, part := range parts {
		for _, c := range kvsuite.Cases(part.Kind, year) {
			fmt.Fprintf(&b, "func Test%s(t *testing.T) { suite.Test(t, lab) }\n", c.ID())
		}
	}
	text, err := format.Source([]byte(b.String()))
	if err != nil {
		panic(err) // cannot happen, because the source generated above is valid
	}
	m.files[path.Join(folder, serviceTestFile)] = string(text)
}

// disabledSuffix is appended to the name of a test file that does not compile in the new module.
const disabledSuffix = ".txt"

// checkTests compiles a new module's tests and checks that the lab accepts the student's Make. It disables the
// student's own tests that depend on the course's tester, and adds all problems to work.Advice.
func checkTests(ctx context.Context, dir string, work *submission.Work) error {
	for {
		output, err := dryRun(ctx, dir)
		if err != nil || output == "" {
			return err
		}
		disabled := 0
		for name := range work.Files {
			if name == testFile || name == serviceTestFile || !strings.HasSuffix(name, "_test.go") ||
				!strings.Contains(output, name+":") {
				continue
			}
			if err := os.Rename(filepath.Join(dir, name), filepath.Join(dir, name+disabledSuffix)); err != nil {
				return err
			}
			delete(work.Files, name)
			disabled++
			work.Advice = append(work.Advice,
				fmt.Sprintf("%s does not compile without the course's tests. It is called %s now.", name, name+disabledSuffix))
		}
		if disabled > 0 {
			continue
		}
		compiled, err := dryRun(ctx, dir, "-vet=off")
		switch _, form, found := strings.Cut(compiled, tester.ErrNotMake.Error()); {
		case err != nil:
			return err
		case found:
			form, _, _ = strings.Cut(form, "\n")
			work.Advice = append(work.Advice, tester.ErrNotMake.Error()+form)
		case compiled == "":
			work.Advice = append(work.Advice, "It compiles, but go test also runs vet, which reports problems. "+
				"Fix them, or run go test -vet=off:\n"+buildError(output).Lines)
		default:
			work.Advice = append(work.Advice, buildError(output).Error())
		}
		return nil
	}
}

// dryRun runs go test -look on a module, and returns its output if it fails.
func dryRun(ctx context.Context, dir string, flags ...string) (output string, err error) {
	const firstTests = "^(TestInitialElection3A|TestBasic([34][AB])?|TestReliablePut|TestInitQuery5A)$"
	args := append([]string{"test", completeMod, "-run", firstTests}, flags...)
	_, err = toolchain.Output(ctx, toolchain.Command(ctx, dir, append(args, ".", "-look")...))
	if failed := (*toolchain.Failure)(nil); errors.As(err, &failed) {
		return failed.Said, nil
	}
	return "", err
}

// testFile is the name of the skeleton's file with the test functions.
const testFile = "raft_test.go"

// A module holds the files of a student's module, without the lab's packages.
type module struct {
	embedded map[string]string // the files that go:embed lines name
	files    map[string]string
	goLine   string           // if empty, libraryGoLine
	sum      string           // go.sum, if the module has third-party dependencies
	work     *submission.Work // nil for the skeleton
}

// create writes a new module into the empty folder dir, together with the lab's packages. fill receives the module's
// name, and returns its files.
func create(dir string, fill func(name string) (module, error)) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	if found, err := os.ReadDir(dir); err == nil && len(found) > 0 {
		return fmt.Errorf("%s: %w", dir, ErrNotEmpty)
	} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	name := moduleName(dir)
	m, err := fill(name)
	if err != nil {
		return err
	}
	if err := writeLibrary(filepath.Join(dir, LibraryFolder)); err != nil {
		return err
	}
	return m.write(dir, name)
}

// write puts the module's files into dir, beside the lab's packages.
func (m module) write(dir, name string) error {
	goLine := "go " + cmp.Or(m.goLine, libraryGoLine)
	mod := "module " + name + "\n\n" + goLine + "\n\nrequire tabraft v0.0.0\n\n" +
		"// The lab's packages come with this folder.\nreplace tabraft => ./" + LibraryFolder + "\n"
	if m.work != nil && len(m.work.Requires) > 0 {
		mod += "\nrequire (\n"
		for _, r := range m.work.Requires {
			mod += "\t" + r.Mod.Path + " " + r.Mod.Version + "\n"
		}
		mod += ")\n"
	}
	files := map[string]string{"go.mod": mod}
	if inWorkspace(dir) { // go test rejects a module that an enclosing go.work does not list
		files["go.work"] = goLine + "\n\nuse .\n"
	}
	if m.sum != "" {
		files["go.sum"] = m.sum
	}
	maps.Copy(files, m.embedded)
	maps.Copy(files, m.files)
	return toolchain.WriteFiles(dir, files)
}

// inWorkspace reports whether any parent folder of dir has a go.work file.
func inWorkspace(dir string) bool {
	for above := filepath.Dir(dir); above != dir; dir, above = above, filepath.Dir(above) {
		if _, err := os.Stat(filepath.Join(above, "go.work")); err == nil {
			return true
		}
	}
	return false
}

// writeLibrary writes the lab's packages into dir. They are a separate module.
func writeLibrary(dir string) error {
	files := lab.Library(false)
	files["go.mod"] = "module tabraft\n\ngo " + libraryGoLine + "\n"
	files["README"] = "These are the packages of tabraft's lab that go test uses.\n" +
		"Do not edit them: tabraft lab run and the grader use their own copies.\n"
	return toolchain.WriteFiles(dir, files)
}

// ownLibrary returns the parsed go.mod in root if that module has its own copy of the lab's packages, and otherwise
// nil.
func ownLibrary(root string) *modfile.File {
	text, _ := os.ReadFile(filepath.Join(root, "go.mod")) // the go command reports errors
	mod, err := modfile.Parse("go.mod", text, nil)
	if err != nil || !slices.ContainsFunc(mod.Replace, func(r *modfile.Replace) bool {
		return r.Old.Path == "tabraft" && filepath.Clean(r.New.Path) == LibraryFolder
	}) {
		return nil
	}
	return mod
}

// withCurrentLibrary writes the current lab packages into dir, and returns the text of a go.mod that uses them. The
// module's own copy of those packages may be outdated, and its runner may speak an older protocol, so only go test uses
// that copy.
func withCurrentLibrary(mod *modfile.File, dir string) (string, error) {
	err := errors.Join(writeLibrary(dir), mod.AddReplace("tabraft", "", dir, ""))
	return string(modfile.Format(mod.Syntax)), err
}
