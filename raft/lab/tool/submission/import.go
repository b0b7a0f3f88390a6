package submission

import (
	"cmp"
	"errors"
	"fmt"
	"go/version"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/mod/modfile"

	"tabraft/raft/input/textfile"
	"tabraft/raft/lab/tool/gofiles"
)

// MaxFile is the maximum size of a file of a Raft, in bytes.
const MaxFile = 4 << 20

// A Work is a student's Raft or service, rewritten to import the lab's packages.
type Work struct {
	// Package is the name in its package clause.
	Package string
	// Files holds the package's files, by name. It also holds the files of the student's other packages that the
	// package imports, by their paths in the checkout.
	Files map[string]string
	// Folders maps the folders of Files to those of the submission that they come from.
	Folders map[string]string
	// Services lists the folders of the services that were imported with a Raft.
	Services []string
	// Version is the build constraint that was inserted at the top of the files to keep their Go version, or empty.
	Version string
	// Omitted lists the files that were left out because they belong to the course.
	Omitted []string
	// Advice tells the student what to change by hand, in a sentence or two each.
	Advice []string
	// Requires lists the requirements of the checkout's go.mod, if the package needs any of them.
	Requires []*modfile.Require
}

// Sources returns the Work's files without its tests, which neither the page nor the grader runs.
func (w *Work) Sources() map[string]string {
	files := maps.Clone(w.Files)
	maps.DeleteFunc(files, func(name, _ string) bool { return gofiles.IsTest(name) })
	return files
}

// IsGenerated reports whether a file of a Work may be one that Import has generated in place of a file of the course.
func IsGenerated(name string) bool {
	return slices.Contains([]string{persisterFile, UtilFile, GroupFile}, path.Base(name))
}

// NeedsImport reports whether the package in a folder needs Import before it can be tested: it imports the course's
// packages, it is package main, or a file is redundant or has an encoding that Go cannot read.
func NeedsImport(files fs.FS, folder string) bool {
	found, err := read(files, folder)
	return errors.Is(err, textfile.ErrEncoding) || errors.Is(err, textfile.ErrNotText) ||
		slices.ContainsFunc(found, func(f *file) bool {
			return f.importsCourse() || f.needsCopy ||
				f.tree.Name.Name == "main"
		})
}

// Import makes a Work from a Raft, or from a service and its Raft. The package is at the top of the Work. module is the
// path of the new module, and becomes the prefix of imports of the student's other packages. The given services are
// added in folders that are named after their kinds, as in the lab's page.
//
// The files need not compile. The compiler will report their errors later.
func (p Package) Import(module string, services ...Package) (*Work, error) {
	for _, service := range services {
		if isInside(p.Root, service.Root) { // a Raft without a checkout is its own root
			p.Root = service.Root
		}
	}
	checkout, folder := p.Checkout()
	t := &importer{
		Resolver: NewResolver(checkout, folder), from: checkout, folder: folder, module: module,
		work: &Work{Files: map[string]string{}, Folders: map[string]string{".": folder}}, services: map[string]string{},
	}
	_, t.lacksRaft = p.AbsentRaft()
	for _, service := range services {
		t.services[relative(service.Folder, p.Root)] = string(service.Kind)
	}
	work, err := t.run()
	if err != nil {
		return nil, err
	}
	work.Services = slices.Sorted(maps.Values(t.services))
	for to, from := range work.Folders {
		work.Folders[to] = path.Join(p.Root, from)
	}
	return work, nil
}

func (t *importer) run() (*Work, error) {
	found, excluded, err := readWithExcluded(t.from, t.main)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(found, (*file).importsCourse) {
		t.language = t.languageOf(found)
	}
	own, err := t.separate(found)
	if err != nil {
		return nil, err
	}
	own = append(own, t.additions(own, slices.DeleteFunc(slices.Clone(found), func(f *file) bool {
		return f.isTest() || !f.isTester()
	}))...)
	t.rename(own)
	if t.language != "" && version.Compare(t.language, modernGoVersion) < 0 {
		t.work.Version = "//go:build " + t.language
	}
	if err := errors.Join(t.add("", own), t.addExcluded("", excluded)); err != nil {
		return nil, err
	}
	services := slices.Sorted(maps.Keys(t.services))
	folders := slices.Clone(services)
	for _, service := range append(services, t.main) {
		for _, part := range t.files.partsInside(service) {
			folders = append(folders, path.Join(service, part))
		}
	}
	for _, folder := range folders {
		if err := t.importPackage(folder); err != nil {
			return nil, err
		}
	}
	slices.Sort(t.work.Omitted)
	return t.work, nil
}

// languageOf returns the Go language version for a course's checkout: the version in its go.mod, or else the version
// that the course used in that year. It ignores the go.mod of an unrelated enclosing project. Imports such as
// "../labrpc" work only in GOPATH mode, where go test uses the version of the installed Go.
func (t *importer) languageOf(found []*file) string {
	const oldest = "go1.21" // build constraints cannot select an older language version
	if t.Mod != nil && t.Mod.Go != nil {
		inModule := func(at string) bool {
			_, inside := t.inModule(at)
			return LabPackage(at) != "" && inside
		}
		if slices.ContainsFunc(found, func(f *file) bool { return f.imports(inModule) }) {
			if own := version.Lang("go" + t.Mod.Go.Version); version.Compare(own, oldest) > 0 {
				return own
			}
			return oldest
		}
	}
	inGOPATH := func(at string) bool { return LabPackage(at) != "" && strings.Trim(path.Dir(at), "./") == "" }
	if slices.ContainsFunc(found, func(f *file) bool { return f.imports(inGOPATH) }) {
		if slices.ContainsFunc(found, (*file).hasVariableFormat) {
			return "go1.23" // from Go 1.24 on, go test's vet check rejects a non-constant format string
		}
		return modernGoVersion
	}
	if year := YearOf(t.from, t.main); year != 0 {
		return year.Labs().Go
	}
	return oldest
}

// An importer holds the state of an Import.
type importer struct {
	*Resolver
	from   fs.FS
	folder string // the folder against which relative imports are resolved
	// services maps the folders of the services that are imported with a Raft to their folders in the Work.
	services map[string]string
	module   string
	// language is the Go version of a course's checkout. It is empty for files that are written for the lab.
	language string
	// lacksRaft is set for a service whose Raft is absent: see Package.AbsentRaft.
	lacksRaft bool
	work      *Work
}

// separate returns the student's own files, and adds the course's files to Omitted.
func (t *importer) separate(found []*file) ([]*file, error) {
	for _, f := range found {
		if !f.isTest() && (f.hasEntryPoint() || t.work.Package == "" && t.language == "") {
			t.work.Package = f.tree.Name.Name
		}
	}
	if t.work.Package == "" {
		return nil, ErrNoRaft
	}
	var harness []string // names that only the course's files declare
	for _, f := range found {
		if f.isTester() {
			harness = slices.AppendSeq(harness, maps.Keys(f.declared()))
		}
	}
	for _, f := range found {
		if !f.isTester() {
			harness = slices.DeleteFunc(harness, f.declares)
		}
	}
	var own []*file
	for _, f := range found {
		switch name := strings.TrimSuffix(f.tree.Name.Name, "_test"); {
		case f.isTest() && f.imports(func(at string) bool { return at == suitePackage }):
			// The file contains the lab's tests, which every new module gets anyway.
		case f.isTester(), f.isTest() && slices.ContainsFunc(harness, func(name string) bool { return f.uses[name] }):
			t.work.Omitted = append(t.work.Omitted, f.name)
		case name == t.work.Package:
			own = append(own, f)
		}
	}
	return own, nil
}

// rename changes the name of a package main, because tests cannot import such a package.
func (t *importer) rename(own []*file) {
	if t.work.Package != "main" {
		return
	}
	t.work.Package = "raft"
	for _, f := range own {
		f.replace(f.tree.Name, strings.Replace(f.tree.Name.Name, "main", t.work.Package, 1))
	}
	t.advise("Your files say package main, which no test can import. It is package raft here.")
}

// suitePackage is the package that the skeleton's tests import.
const suitePackage = "tabraft/raft/lab/suite"

// mapImports makes a file import the lab's packages instead of the course's, and imports the student's other packages.
func (t *importer) mapImports(f *file) error {
	for _, i := range f.tree.Imports {
		at := pathOf(i)
		if IsOfLab(at) {
			continue
		}
		folder := t.Resolve(at, t.folder)
		ok := folder != ""
		if to := LabPackage(at); to != "" && !(ok && addsToAPI(t.from, folder)) {
			f.replace(i.Path, strconv.Quote(to))
			continue
		}
		if ok {
			if folder == t.main {
				f.replace(i.Path, strconv.Quote(t.module))
				continue
			}
			f.replace(i.Path, strconv.Quote(t.module+"/"+t.destination(folder)))
			if err := t.importPackage(folder); err != nil {
				return err
			}
			continue
		}
		if t.lacksRaft && namesRaft(at) && !t.isExternal(at) {
			// Inside the module, the textbook can take the place of this Raft.
			f.replace(i.Path, strconv.Quote(t.module+"/raft"))
			t.advise("Its Raft, %q, is not here. Until you add it, test the service with -textbook.", at)
			continue
		}
		if first, _, _ := strings.Cut(at, "/"); strings.Contains(first, ".") {
			t.require(at)
		}
	}
	return nil
}

// destination returns the folder in the Work for a folder of the checkout. The top of the Work is reserved for the
// imported package, so a package from the top of the checkout moves to a subfolder.
func (t *importer) destination(folder string) string {
	for _, service := range slices.Sorted(maps.Keys(t.services)) {
		// A module of `lab new -from` has the service at its top, and all other packages where they were.
		if folder == service || service != "." && isInside(folder, service) {
			return path.Join(t.services[service], relative(folder, service))
		}
	}
	if folder == "." {
		return "raft"
	}
	return folder
}

// add rewrites the student's files in own, and adds them to a folder of the Work.
func (t *importer) add(folder string, own []*file) error {
	for _, f := range own {
		t.rewritePrivateFields(f)
		t.aliasSharedTypes(f, own)
		if err := t.mapImports(f); err != nil {
			return err
		}
		t.work.Files[path.Join(folder, f.name)] = t.text(f)
	}
	t.addPersister(folder, own)
	t.addUtil(folder, own)
	t.addGid(folder, own)
	return nil
}

// addExcluded adds the files that are not compiled on this computer. It rewrites those that another one may compile.
func (t *importer) addExcluded(folder string, excluded []*file) error {
	for _, f := range excluded {
		text := string(f.text)
		if gofiles.IsPlatformSpecific(f.name, text) {
			if err := t.mapImports(f); err != nil {
				return err
			}
			text = t.text(f)
		}
		t.work.Files[path.Join(folder, f.name)] = text
	}
	return nil
}

func (t *importer) importPackage(folder string) error {
	if t.work.Folders[t.destination(folder)] == folder {
		return nil
	}
	t.work.Folders[t.destination(folder)] = folder
	from := *t
	from.folder = folder
	found, excluded, err := readWithExcluded(t.from, folder)
	if err != nil {
		return err
	}
	if err := from.addExcluded(t.destination(folder), excluded); err != nil {
		return err
	}
	// A package with an entry point also holds the course's tests.
	tested := slices.ContainsFunc(found, (*file).hasEntryPoint)
	left := func(f *file) bool { return f.isTest() || tested && f.isTester() }
	own := slices.DeleteFunc(slices.Clone(found), left)
	own = append(own, from.additions(own, slices.DeleteFunc(slices.Clone(found), func(f *file) bool {
		return f.isTest() || !left(f)
	}))...)
	return from.add(t.destination(folder), own)
}

// require records that the package needs a module from outside the checkout.
func (t *importer) require(at string) {
	if t.requires(at) {
		t.work.Requires = t.Mod.Require
		return
	}
	if !isRemote(at) {
		t.advise("It imports %q, which is not here: "+
			"name the Raft's folder in your checkout, where its other packages are.", at)
		return
	}
	t.advise("It imports %q, for which the checkout specifies no version, so the latest is used.", at)
}

func (t *importer) advise(format string, a ...any) {
	if text := fmt.Sprintf(format, a...); !slices.Contains(t.work.Advice, text) {
		t.work.Advice = append(t.work.Advice, text)
	}
}

// modernGoVersion is the oldest Go version whose language semantics and vet checks match those of the lab's own module.
// Loop variables changed in 1.22, and vet's check of log.Printf(text) in 1.24.
const modernGoVersion = "go1.24"

// text returns the file with its edits applied, and with a build constraint that keeps the checkout's Go version.
func (t *importer) text(f *file) string {
	before := ""
	if t.work.Version != "" && f.condition == nil {
		before = t.work.Version + "\n\n"
	} else if t.work.Version != "" {
		for _, line := range f.conditions[1:] {
			f.replace(line, "//")
		}
		f.replace(f.conditions[0], fmt.Sprintf("%s && (%s)", t.work.Version, f.condition))
	}
	slices.SortFunc(f.edits, func(a, b edit) int { return cmp.Compare(b.from, a.from) })
	text := f.text
	for _, e := range f.edits {
		text = slices.Concat(text[:e.from], []byte(e.text), text[e.to:])
	}
	return before + string(text)
}
