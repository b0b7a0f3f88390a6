// Package checkout builds the tests that are included in a course's checkout, to run in virtual time. The
// verdict is thus the course's own, for any year or university. The lab only explains the verdict.
//
// The checkout is never modified. Build compiles a copy of the packages that the tests need, with a patched Go whose
// test binaries run in virtual time (toolchain.ForCourses). Hooks in the copy report the servers' actions to package
// probe. The hooks preserve line numbers, and if they do not compile, the tests run without them.
//
//	checkout.go  which packages and tests there are
//	merge.go     a teacher's clean copy with a student's files
//	hooks.go     the hooks
//	processes.go keeps the servers of 2026 in one process
//	build.go     the test binary, which a builder.Program runs; record.go instruments it
//	scan.go      finds the line whose delay fails a test
//
// This package is no API for other modules.
package checkout

import (
	"context"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/mod/modfile"

	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/submission"
	"tabraft/raft/lab/tool/toolchain/gorelease"
)

var (
	// ErrNoTests means that a folder has no tests that start servers on a course's network.
	ErrNoTests = errors.New("it has no tests of a course")
	// ErrProcesses means that the tester starts processes, and is not the tester of 2026, which processes.go adapts.
	ErrProcesses = errors.New("its tester starts processes, which cannot run in virtual time")
)

// OtherGo begins the note that follows compile errors if the checkout's go.mod names a Go that the lab has not used.
const OtherGo = "note: go.mod names Go"

// A Package is one package of a course's checkout, together with its tests and all the checkout's packages that they
// import.
type Package struct {
	// Folder is the package's folder in the checkout.
	Folder string
	// Download lets the build of a submission fetch modules.
	Download bool
	// Race builds the tests with Go's race detector.
	Race bool

	variant builder.Variant // see BuildVariant

	checkout fs.FS
	imports  *submission.Resolver
	module   string
	mod, sum []byte
	goNote   string // is added to compile errors if mod names an older Go than the checkout does
	// submission, if not nil, holds a student's files, which replace the checkout's files. See With.
	submission *studentWork
	folders    map[string][]*file // the packages that the tests need
}

// A file is a Go file of the checkout.
type file struct {
	path string
	text string
	tree *ast.File // partial if the file has syntax errors
	base token.Pos // the position of its first byte
	// tester is set if the file belongs to the course's tester, and not to the student's work.
	tester bool
	// submitted is set if the file comes from a submission. See With.
	submitted bool
	// embedded holds the files that this file's go:embed directives name, by their paths relative to its folder.
	embedded map[string]string
}

// Open reads the package in a folder of a checkout, as submission.Package.Checkout returns them. The error is
// ErrNoTests or ErrProcesses if the package's own tests cannot be used.
func Open(ctx context.Context, checkout fs.FS, folder string) (*Package, error) {
	p := &Package{Folder: folder, checkout: checkout, imports: submission.NewResolver(checkout, folder)}
	goLine, err := builder.GoLine(ctx, p.imports.Mod)
	if err != nil {
		return nil, err
	}
	p.readModule(goLine)
	if err := p.load(); err != nil {
		return nil, err
	}
	network, processes := false, false
	for f := range p.files {
		if slices.ContainsFunc(f.imports(), func(at string) bool { return strings.HasPrefix(at, "tabraft/") }) {
			return nil, ErrNoTests // the package was written for the lab's own tests
		}
		network = network || f.function("", "MakeNetwork") == nil && strings.Contains(f.text, "MakeNetwork(")
		processes = processes || f.tester && slices.Contains(f.imports(), "os/exec") && !f.startsDaemons()
	}
	switch {
	case !network || len(p.Tests()) == 0:
		return nil, ErrNoTests
	case processes:
		return nil, ErrProcesses
	}
	return p, nil
}

// Parts returns the other folders whose tests belong to the same lab: the rsm or the lock of a service, and the
// controller of a sharded service.
func (p *Package) Parts() (folders []string) {
	below, _ := fs.Glob(p.checkout, path.Join(p.Folder, "*"))
	folders = slices.DeleteFunc(below, func(folder string) bool {
		return !slices.Contains([]course.Kind{course.RSM, course.Lock}, submission.ServiceIn(p.checkout, folder))
	})
	for folder := range p.folders {
		if folder != p.Folder && submission.ServiceIn(p.checkout, folder) == course.ShardCtrler {
			folders = append(folders, folder)
		}
	}
	return folders
}

// testName matches the name of a test's function.
var testName = regexp.MustCompile(`^Test([^\p{Ll}].*)$`)

// Tests returns the names of the tests without "Test", in the order in which go test runs them.
func (p *Package) Tests() (names []string) {
	for _, f := range p.folders[p.Folder] {
		for _, d := range f.tree.Decls {
			fn, ok := d.(*ast.FuncDecl)
			if !ok || !f.isTest() || fn.Recv != nil || fn.Name.Name == "TestMain" {
				continue
			}
			if name := testName.FindStringSubmatch(fn.Name.Name); name != nil {
				names = append(names, name[1])
			}
		}
	}
	return names
}

// IsService reports whether the package is a service, as opposed to the Raft itself.
func (p *Package) IsService() bool {
	return constructor(p.folders[p.Folder]) == nil
}

// constructor returns the function that makes a Raft, or nil if the files of a package have none.
func constructor(files []*file) *ast.FuncDecl {
	for _, name := range []string{"Make", "MakeRaft", "NewRaft"} { // Make may call one of the others
		for _, f := range files {
			if fn := f.function("", name); fn != nil {
				return fn
			}
		}
	}
	return nil
}

// readModule derives the copy's go.mod, with the result of builder.GoLine. If each package is a module of its own, the
// copy is one module, with the version and the requirements of the tested package.
func (p *Package) readModule(goLine string) {
	mod := p.imports.Mod
	p.module = "course"
	if mod == nil {
		p.mod = []byte("module course\n\ngo " + goLine + "\n")
		return
	}
	if mod.Go != nil && mod.Go.Version != goLine {
		remedy := "use go test"
		if gorelease.OnlyPorted.IsMetBy("go" + mod.Go.Version) { // the go command could not download it
			remedy = "install Go " + mod.Go.Version
		}
		p.goNote = fmt.Sprintf("%s %s, but the lab has used Go %s. If the code needs the newer one, %s.",
			OtherGo, mod.Go.Version, goLine, remedy)
		// Neither call can fail, because the version is valid. The default of GODEBUG may name the newer Go too.
		_ = mod.AddGoStmt(goLine)
		_ = mod.DropGodebug("default")
	}
	mod.DropToolchainStmt() // it is only a preference
	mod.Cleanup()
	p.mod = modfile.Format(mod.Syntax)
	if p.imports.ModFolder == "." {
		p.module = mod.Module.Mod.Path
	} else {
		p.mod = moduleLine.ReplaceAll(p.mod, []byte("module course"))
	}
	// If go.sum is missing, the go command writes one.
	p.sum, _ = fs.ReadFile(p.checkout, path.Join(p.imports.ModFolder, "go.sum"))
}

var moduleLine = regexp.MustCompile(`(?m)^module .*`)

// load reads the package, and all of the checkout's packages that it imports.
func (p *Package) load() error {
	p.folders = map[string][]*file{}
	for todo := []string{p.Folder}; len(todo) > 0; todo = todo[1:] {
		folder := todo[0]
		if _, done := p.folders[folder]; done {
			continue
		}
		files, err := p.read(folder)
		if err != nil {
			return err
		}
		if folder != p.Folder {
			files = slices.DeleteFunc(files, (*file).isTest)
		}
		p.folders[folder] = files
		for _, f := range files {
			for _, at := range f.imports() {
				if to := p.resolve(f, at); to != "" {
					todo = append(todo, to)
				}
			}
		}
	}
	return nil
}

// files yields all files, in the order of their paths.
func (p *Package) files(yield func(*file) bool) {
	for _, folder := range slices.Sorted(maps.Keys(p.folders)) {
		for _, f := range p.folders[folder] {
			if !yield(f) {
				return
			}
		}
	}
}

// resolve returns the folder of a package that a file imports, or "" if the package is not in the checkout.
func (p *Package) resolve(f *file, at string) string {
	from := path.Dir(f.path)
	if f.submitted && p.submission.imports[importIn{from, at}] != "" {
		return p.submission.imports[importIn{from, at}]
	}
	return p.find(at, from)
}

// find returns the folder that an import path names in the course's layout, or "".
func (p *Package) find(at, from string) string {
	for _, folder := range p.imports.Candidates(submission.CoursePath(at), from) {
		if hasGo(p.checkout, folder) || p.submission.has(folder) {
			return folder
		}
	}
	return ""
}

func hasGo(files fs.FS, folder string) bool {
	entries, _ := fs.ReadDir(files, folder)
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return path.Ext(e.Name()) == ".go" })
}

// coursePackages lists the packages that belong entirely to the course.
var coursePackages = strings.Fields("labrpc labgob tester1 kvtest1 models models1 porcupine linearizability shardcfg")

// readFolder returns the files of a folder that Go would compile. In their paths, the parameter as replaces folder.
func readFolder(from fs.FS, folder, as string) (files []*file, err error) {
	if !hasGo(from, folder) {
		return nil, nil
	}
	sources, err := submission.ReadSources(from, folder)
	for _, s := range sources {
		if s.Compiled {
			f := parse(path.Join(as, s.Name), s.Text)
			f.embedded = builder.Embedded(from, folder, s.Text)
			files = append(files, f)
		}
	}
	isNetwork := slices.ContainsFunc(files, func(f *file) bool { return f.function("", "MakeNetwork") != nil })
	isWork := constructor(files) != nil
	for _, f := range files {
		f.tester = slices.Contains(coursePackages, path.Base(as)) || isNetwork && !isWork || f.isTest() ||
			submission.IsTesterFile(path.Base(f.path), f.text)
	}
	return files, err
}

func parse(name, text string) *file {
	set := token.NewFileSet()
	f := &file{path: name, text: text, base: token.Pos(set.Base())}
	f.tree, _ = parser.ParseFile(set, name, text, parser.SkipObjectResolution) // the compiler explains errors
	return f
}

func (f *file) isTest() bool { return strings.HasSuffix(f.path, "_test.go") }

func (f *file) imports() (paths []string) {
	for _, i := range f.tree.Imports {
		at, _ := strconv.Unquote(i.Path.Value)
		paths = append(paths, at)
	}
	return paths
}

// function returns the declaration of a function in the file, or nil. To find a method, pass the name of its receiver's
// type as the first argument.
func (f *file) function(of, name string) *ast.FuncDecl {
	for _, d := range f.tree.Decls {
		if fn, ok := d.(*ast.FuncDecl); ok && fn.Body != nil && fn.Name.Name == name && submission.Receiver(fn) == of {
			return fn
		}
	}
	return nil
}
