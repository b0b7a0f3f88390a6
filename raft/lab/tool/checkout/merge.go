package checkout

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"go/ast"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// submitted is a student's work for a package of the course.
type submitted struct {
	files fs.FS
	// folder is the package's folder in files, and courses its folder in the course.
	folder, courses string
}

// With returns the course's package with a student's work in place of the skeleton. folder is the package's folder in
// the submission; the student's other packages are found relative to it. The tester's files are always the course's,
// and so is any other file that the student has neither handed in nor replaced by declarations of the same names.
func (p *Package) With(files fs.FS, folder string) (*Package, error) {
	merged := *p
	merged.submission = &submitted{files, folder, p.Folder}
	if err := merged.load(); err != nil {
		return nil, err
	}
	for f := range merged.files {
		for _, at := range f.imports() {
			if strings.HasPrefix(at, "tabraft/") && merged.resolve(at, path.Dir(f.path)) == "" {
				return nil, fmt.Errorf("%s imports %s, which the course does not have", f.path, at)
			}
		}
	}
	return &merged, nil
}

// TesterFiles returns the paths of the files that a submission cannot replace.
func (p *Package) TesterFiles() (paths []string) {
	for f := range p.files {
		if f.tester {
			paths = append(paths, f.path)
		}
	}
	return paths
}

// Hash returns a hash of all files that are compiled.
func (p *Package) Hash() string {
	sum := sha256.New()
	for f := range p.files {
		fmt.Fprintf(sum, "%q %q\n", f.path, f.text)
	}
	return hex.EncodeToString(sum.Sum(nil)[:12])
}

// Relative returns the path of a file, as stacks name it, from the package's folder on if it is there.
func (p *Package) Relative(file string) string {
	return strings.TrimPrefix(file, path.Join(p.module, p.Folder)+"/")
}

// place returns the folder in the submission for a folder of the course.
func (s *submitted) place(folder string) string {
	relative, _ := filepath.Rel(s.courses, folder) // both are clean and relative
	return path.Join(s.folder, filepath.ToSlash(relative))
}

func (s *submitted) has(folder string) bool {
	return s != nil && fs.ValidPath(folder) && hasGo(s.files, s.place(folder))
}

// read returns the files of a folder, with those of the submission if there is one.
func (p *Package) read(folder string) ([]*file, error) {
	files, err := readFolder(p.checkout, folder, folder)
	isGiven := len(files) > 0 && !slices.ContainsFunc(files, func(f *file) bool { return !f.tester })
	if err != nil || !p.submission.has(folder) || isGiven && folder != p.Folder && !p.submission.hasRaft(folder) {
		return files, err
	}
	own, err := readFolder(p.submission.files, p.submission.place(folder), folder)
	if err != nil {
		return nil, err
	}
	// Names of files are compared as macOS and Windows do.
	same := func(a *file) func(*file) bool { return func(b *file) bool { return strings.EqualFold(a.path, b.path) } }
	own = slices.DeleteFunc(own, func(f *file) bool {
		if i := slices.IndexFunc(files, same(f)); i >= 0 {
			f.tester = files[i].tester // the course decides, not what the student wrote into the file
		}
		return f.tester
	})
	declared := map[string]bool{}
	for _, f := range own {
		for _, name := range f.declares() {
			declared[name] = true
		}
	}
	files = slices.DeleteFunc(files, func(f *file) bool {
		return !f.tester && (slices.ContainsFunc(own, same(f)) ||
			slices.ContainsFunc(f.declares(), func(name string) bool { return declared[name] }))
	})
	files = append(files, own...)
	slices.SortFunc(files, func(a, b *file) int { return strings.Compare(a.path, b.path) })
	return files, nil
}

// hasRaft reports whether the submission has a Raft in a folder, where a clean copy may have nothing but its tester.
func (s *submitted) hasRaft(folder string) bool {
	own, _ := readFolder(s.files, s.place(folder), folder)
	return slices.ContainsFunc(own, func(f *file) bool { return !f.tester && f.function("", "Make") != nil }) &&
		strings.HasPrefix(path.Base(folder), "raft")
}

// declares returns the names of the file's functions, methods, types, variables and constants.
func (f *file) declares() (names []string) {
	for _, d := range f.tree.Decls {
		switch d := d.(type) {
		case *ast.FuncDecl:
			names = append(names, strings.TrimPrefix(receiver(d)+"."+d.Name.Name, "."))
		case *ast.GenDecl:
			for _, spec := range d.Specs {
				switch spec := spec.(type) {
				case *ast.TypeSpec:
					names = append(names, spec.Name.Name)
				case *ast.ValueSpec:
					for _, id := range spec.Names {
						names = append(names, id.Name)
					}
				}
			}
		}
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == "_" || name == "init" })
}
