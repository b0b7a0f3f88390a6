package defect

import (
	"errors"
	"fmt"
	"go/ast"
	"go/build"
	"go/parser"
	"go/scanner"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"tabraft/raft/lab"
	"tabraft/raft/lab/tool/gofiles"
	"tabraft/raft/lab/tool/submission"
)

// checker.go: type-checks a submission, together with the packages of the lab and of the standard library that it
// imports.

// A checker holds the state of one call of Find.
type checker struct {
	submission.Package
	resolver *submission.Resolver
	supplied map[string][]string
	// isFromCourse is set if the code was written for a course's packages, and not for the lab's.
	isFromCourse bool
	// absentRaft is the import for which the textbook stands in, or zero.
	absentRaft submission.Dependency

	language string // the version of Go for the student's files
	context  build.Context
	library  map[string]string // the lab's source files
	fset     *token.FileSet
	packages map[string]*types.Package // by folder or import path; nil while a package is being checked
	defect   *Defect                   // see record
}

func newChecker(goroot string, p submission.Package, supplied map[string][]string) *checker {
	c := &checker{
		Package: p, resolver: p.Resolver(), supplied: supplied, isFromCourse: submission.NeedsImport(p.Files, p.Folder),
		context: build.Default, library: lab.Library(false), fset: token.NewFileSet(),
		packages: map[string]*types.Package{},
	}
	c.context.GOROOT, c.context.GOOS, c.context.GOARCH, c.context.CgoEnabled = goroot, "linux", "amd64", false
	return c
}

// An importer implements types.Importer. Its function returns nil for a package that is not here. go/types then reports
// the import, but no expression that depends on it.
type importer func(importPath string) *types.Package

func (find importer) Import(importPath string) (*types.Package, error) {
	if p := find(importPath); p != nil {
		return p, nil
	}
	return nil, errors.New("there is no such package, or it imports this one")
}

// once returns the package with the given key, and calls check the first time. In an import cycle it returns nil.
func (c *checker) once(key string, check func() *types.Package) *types.Package {
	if _, begun := c.packages[key]; !begun {
		c.packages[key] = nil
		c.packages[key] = check()
	}
	return c.packages[key]
}

// declarations returns what a package declares, and ignores its errors. It returns nil if there are no files.
func (c *checker) declarations(importPath string, texts []string, imports importer) *types.Package {
	if len(texts) == 0 {
		return nil
	}
	var files []*ast.File
	for _, text := range texts {
		file, _ := parser.ParseFile(c.fset, importPath, text, parser.SkipObjectResolution)
		files = append(files, file)
	}
	config := types.Config{Importer: imports, IgnoreFuncBodies: true, Error: func(error) {}}
	p, _ := config.Check(importPath, c.fset, files, nil)
	return p
}

// standard returns a package of the standard library, or nil.
func (c *checker) standard(importPath string) *types.Package {
	if importPath == "unsafe" {
		return types.Unsafe
	}
	return c.once("standard "+importPath, func() *types.Package {
		found, err := c.context.ImportDir(filepath.Join(c.context.GOROOT, "src", filepath.FromSlash(importPath)), 0)
		if err != nil {
			return nil
		}
		var texts []string
		for _, name := range found.GoFiles {
			text, err := os.ReadFile(filepath.Join(found.Dir, name))
			if err != nil {
				return nil
			}
			texts = append(texts, string(text))
		}
		return c.declarations(importPath, texts, c.standard)
	})
}

// ofLab returns one of the lab's packages, or nil.
func (c *checker) ofLab(importPath string) *types.Package {
	return c.once("lab "+importPath, func() *types.Package {
		var texts []string
		for _, name := range slices.Sorted(maps.Keys(c.library)) {
			if "tabraft/"+path.Dir(name) == importPath && gofiles.Linux.Matches(name, c.library[name]) {
				texts = append(texts, c.library[name])
			}
		}
		return c.declarations(importPath, texts, func(at string) *types.Package {
			if !submission.IsOfLab(at) {
				return c.standard(at)
			}
			// The lab's kvtest must use the student's package rpc, as the course's kvtest does.
			if folder := c.resolver.Resolve(submission.CoursePath(at), c.Folder); folder != "" && c.isFromCourse {
				return c.own(folder)
			}
			return c.ofLab(at)
		})
	})
}

// imported returns a package that the student's package in a folder imports, or nil.
func (c *checker) imported(importPath, from string) *types.Package {
	switch folder := c.resolver.Resolve(importPath, from); {
	case c.isAbsentRaft(importPath):
		return nil
	case folder != "":
		return c.own(folder)
	case submission.IsOfLab(importPath):
		return c.ofLab(importPath)
	case submission.LabPackage(importPath) != "":
		return c.ofLab(submission.LabPackage(importPath))
	case importPath == "syscall", build.IsLocalImport(importPath): // syscall depends on the student's computer
		return nil
	}
	return c.standard(importPath)
}

// isAbsentRaft compares only the last elements, because a relative import path depends on the importing folder.
func (c *checker) isAbsentRaft(importPath string) bool {
	return c.absentRaft.Path != "" && path.Base(importPath) == path.Base(c.absentRaft.Path)
}

// own returns the package in a folder of the submission, or nil. It records the first defect in the student's files.
func (c *checker) own(folder string) *types.Package {
	return c.once("own "+folder, func() *types.Package {
		files, students := c.parse(folder)
		if len(files) == 0 {
			return nil
		}
		var failures []types.Error
		config := types.Config{
			Importer:    importer(func(at string) *types.Package { return c.imported(at, folder) }),
			GoVersion:   c.language,
			FakeImportC: true,
			Error:       func(err error) { failures = append(failures, err.(types.Error)) },
		}
		info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}, Uses: map[*ast.Ident]types.Object{}}
		p, _ := config.Check(folder, c.fset, files, info)
		for _, e := range failures {
			if name, ok := strings.CutPrefix(e.Msg, "undefined: "); ok && c.testsDeclare(folder, name) {
				continue
			}
			for _, file := range students {
				if file.FileStart <= e.Pos && e.Pos <= file.FileEnd && c.isCertain(e, file, folder, info) {
					c.record(c.fset.Position(e.Pos), e.Msg, c.mayBeNewer(e, file, info))
				}
			}
		}
		return p
	})
}

// testsDeclare reports whether a test file in a folder declares a name. go test lets the other files use it.
func (c *checker) testsDeclare(folder, name string) bool {
	sources, _ := submission.ReadSources(c.Files, folder) // importing the package has reported such errors
	for _, s := range sources {
		if !gofiles.IsTest(s.Name) {
			continue
		}
		file, _ := parser.ParseFile(token.NewFileSet(), s.Name, s.Text, parser.SkipObjectResolution)
		if submission.Declarations(file)[name] {
			return true
		}
	}
	return false
}

// record keeps the first error, or the first that a newer Go may not report, because that one can cause others.
func (c *checker) record(at token.Position, message string, mayBeNewer bool) {
	if c.defect == nil || mayBeNewer && !c.defect.MayBeNewer {
		message, _, _ = strings.Cut(message, "\n")
		c.defect = &Defect{Text: fmt.Sprintf("%v: %s", at, message), Message: message, MayBeNewer: mayBeNewer}
	}
}

// parse returns the files of the package in a folder, and those among them that are the student's work. A supplied file
// is included unless the student has declared one of its names.
func (c *checker) parse(folder string) (files, students []*ast.File) {
	sources, _ := submission.ReadSources(c.Files, folder) // importing the package has reported such errors
	name, declared := submission.PackageName(c.Files, folder), map[string]bool{}
	for _, s := range sources {
		if !s.Compiled || gofiles.IsTest(s.Name) {
			continue
		}
		file, err := parser.ParseFile(c.fset, path.Join(folder, s.Name), s.Text, parser.SkipObjectResolution)
		if name == "" {
			name = file.Name.Name
		}
		if file.Name.Name != name {
			continue // the lab leaves out a stray file of another package
		}
		files = append(files, file)
		maps.Copy(declared, submission.Declarations(file))
		if submission.LabPackage(folder) != "" || submission.IsTesterFile(s.Name, s.Text) {
			continue
		}
		students = append(students, file)
		if syntax := (scanner.ErrorList)(nil); errors.As(err, &syntax) {
			c.record(syntax[0].Pos, syntax[0].Msg, IsNewerSyntax(syntax[0].Msg))
		}
	}
	for _, text := range c.supplied[folder] {
		file, _ := parser.ParseFile(c.fset, "", text, parser.SkipObjectResolution)
		names := submission.Declarations(file)
		if !slices.ContainsFunc(slices.Collect(maps.Keys(names)), func(name string) bool { return declared[name] }) {
			file.Name.Name = name
			files = append(files, file)
			maps.Copy(declared, names)
		}
	}
	return files, students
}

// isCertain reports whether an error in one of the student's files would also occur on the student's computer.
func (c *checker) isCertain(e types.Error, file *ast.File, folder string, info *types.Info) bool {
	for _, spec := range file.Imports {
		importPath, _ := strconv.Unquote(spec.Path.Value)
		switch {
		case c.imported(importPath, folder) != nil:
		case spec.Pos() <= e.Pos && e.Pos < spec.End():
			return !c.isAbsentRaft(importPath) && c.isMistyped(importPath, folder)
		case c.isAbsentRaft(importPath) && e.Msg != "undefined: raft": // the name of this package is known
		case strings.HasPrefix(e.Msg, "undefined: "): // it may be the name of the package that is not here
			return false
		}
	}
	return !c.isFromCourse || !isMissingInLab(e.Pos, file, info)
}

// isMistyped reports whether an import that was not found is a mistake, such as "fmtt" or "math/rnd", or part of a
// cycle. Any other may name a module, or a package that was not submitted.
func (c *checker) isMistyped(importPath, from string) bool {
	if c.resolver.Resolve(importPath, from) != "" {
		return true
	}
	first, _, hasFolder := strings.Cut(importPath, "/")
	_, notStandard := os.Stat(filepath.Join(c.context.GOROOT, "src", first))
	isSpecial := importPath == "C" || first == "syscall" || build.IsLocalImport(importPath)
	return !isSpecial && (!hasFolder || notStandard == nil)
}

// isMissingInLab reports whether the name at a position is selected from one of the lab's packages, or from one of
// their types. The course's package may have more names than the lab's.
func isMissingInLab(at token.Pos, file *ast.File, info *types.Info) bool {
	for node := range ast.Preorder(file) {
		selector, ok := node.(*ast.SelectorExpr)
		if !ok || selector.Sel.Pos() != at {
			continue
		}
		left, _ := selector.X.(*ast.Ident)
		if name, ok := info.Uses[left].(*types.PkgName); ok {
			return submission.IsOfLab(name.Imported().Path())
		}
		named, ok := withoutPointer(info.TypeOf(selector.X)).(*types.Named)
		return ok && named.Obj().Pkg() != nil && submission.IsOfLab(named.Obj().Pkg().Path())
	}
	return false
}
