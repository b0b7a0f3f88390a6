package checkout

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"go/ast"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"tabraft/raft/lab/tool/submission"
)

// A studentWork is a student's version of a package of the course.
type studentWork struct {
	submission.Package
	// courseFolder is the package's folder in the course.
	courseFolder string
	// folders maps folders of the course to those of the submission that replace them. See folderFor for the others.
	folders map[string]string
	// inCourse is the reverse of folders.
	inCourse map[string]string
	// imports has the folder in the course for each import of the student's own packages.
	imports map[importIn]string
}

// An importIn is an import path, as the package in a folder of the course uses it.
type importIn struct{ folder, path string }

// With returns the course's package with a student's files in place of the skeleton. Each package that the student's
// one imports replaces its counterpart in the course, wherever the submission has it. The tester's files are always the
// course's. Any other file of the course is kept unless the student has submitted it or redeclared one of its names.
func (p *Package) With(work submission.Package) (*Package, error) {
	s := &studentWork{
		Package: work, courseFolder: p.Folder,
		folders:  map[string]string{p.Folder: work.Folder},
		inCourse: map[string]string{work.Folder: p.Folder},
		imports:  map[importIn]string{},
	}
	for _, d := range work.Dependencies {
		if d.Folder == "" {
			continue
		}
		from := s.inCourse[d.From]
		if s.inCourse[d.Folder] == "" {
			to := p.counterpart(work, d, from)
			if to == "" || s.folders[to] != "" || p.extends(work, d.Folder, to) {
				to = path.Join("submitted", d.Folder)
			}
			s.inCourse[d.Folder], s.folders[to] = to, d.Folder
		}
		s.imports[importIn{from, d.Path}] = s.inCourse[d.Folder]
	}
	merged := *p
	merged.submission = s
	if err := merged.load(); err != nil {
		return nil, err
	}
	for f := range merged.files {
		for _, at := range f.imports() {
			if strings.HasPrefix(at, "tabraft/") && merged.resolve(f, at) == "" {
				return nil, fmt.Errorf("%s imports %s, which the course does not have", f.path, at)
			}
		}
	}
	return &merged, nil
}

// counterpart returns the folder in the course for a package that a submission imports, or "". The importing package is
// in the course's folder from.
func (p *Package) counterpart(work submission.Package, d submission.Dependency, from string) string {
	if raft := p.RaftFolder(); d.Folder == work.Raft && raft != "" {
		return raft
	}
	if folder := p.find(d.Path, from); folder != "" && folder != p.Folder {
		return folder
	}
	// The page has a sharded service's rsm in that service's own folder.
	for _, folder := range slices.Sorted(maps.Keys(p.folders)) {
		if path.Base(folder) == path.Base(d.Folder) && folder != p.Folder {
			return folder
		}
	}
	if beside := translate(d.Folder, work.Folder, p.Folder); fs.ValidPath(beside) {
		return beside
	}
	return ""
}

// extends reports whether a submitted package imports the lab's version of a package of the course, so that it cannot
// replace that package. `lab new -from` keeps a student's additions to raftapi in this way.
func (p *Package) extends(work submission.Package, submitted, inCourse string) bool {
	files, _ := readFolder(work.Files, submitted, inCourse) // load reports errors
	return slices.ContainsFunc(files, func(f *file) bool {
		return slices.ContainsFunc(f.imports(), func(at string) bool {
			return strings.HasPrefix(at, "tabraft/") && p.find(at, inCourse) == inCourse
		})
	})
}

// RaftFolder returns the folder of the Raft that the tests use, or "". A clean copy may have only the tester there.
func (p *Package) RaftFolder() string {
	for _, folder := range slices.Sorted(maps.Keys(p.folders)) {
		if name := path.Base(folder); name == "raft" || name == "raft1" {
			return folder
		}
	}
	return ""
}

// extensible is the package of the course of which its grading replaces only the tests.
const extensible = "shardcfg"

// IsExtensible reports whether a submission's version of one of the tester's files is used.
func IsExtensible(file string) bool { return path.Base(path.Dir(file)) == extensible }

// TesterFiles returns the paths of the tester's files, which a submission cannot replace unless IsExtensible says so.
func (p *Package) TesterFiles() (paths []string) {
	for f := range p.files {
		if f.tester {
			paths = append(paths, f.path)
		}
	}
	return paths
}

// Borrowed returns the paths of the course's files that a submission could have replaced, but has not.
func (p *Package) Borrowed() (paths []string) {
	for f := range p.files {
		if !f.tester && !f.submitted {
			paths = append(paths, f.path)
		}
	}
	return paths
}

// BorrowedTexts returns the texts of the Borrowed files, by the folder of the submission that lacks them.
func (p *Package) BorrowedTexts() map[string][]string {
	texts := map[string][]string{}
	for f := range p.files {
		if !f.tester && !f.submitted {
			folder := p.submission.folderFor(path.Dir(f.path))
			texts[folder] = append(texts[folder], f.text)
		}
	}
	return texts
}

// Submitted returns the texts of the submission's files that are compiled, by their paths in the submission.
func (p *Package) Submitted() map[string]string {
	texts := map[string]string{}
	for f := range p.files {
		if f.submitted {
			texts[path.Join(p.submission.folderFor(path.Dir(f.path)), path.Base(f.path))] = f.text
		}
	}
	return texts
}

// StarterDeclares reports whether the course's starter code has an exported function or method with the given name.
func (p *Package) StarterDeclares(name string) bool {
	for f := range p.files {
		for _, d := range f.tree.Decls {
			if fn, ok := d.(*ast.FuncDecl); ok && !f.tester && fn.Name.Name == name && fn.Name.IsExported() {
				return true
			}
		}
	}
	return false
}

// Hash returns a hash of all files that the build reads: the Go files, those that they embed, go.mod and go.sum.
func (p *Package) Hash() string {
	sum := sha256.New()
	fmt.Fprintf(sum, "%q %q\n", p.mod, p.sum)
	for f := range p.files {
		fmt.Fprintf(sum, "%q %q %q\n", f.path, f.text, f.embedded)
	}
	return hex.EncodeToString(sum.Sum(nil)[:12])
}

// Relative shortens a file path from a stack trace to be relative to the package's folder, if it is inside it.
func (p *Package) Relative(file string) string {
	return strings.TrimPrefix(file, path.Join(p.module, p.Folder)+"/")
}

// folderFor maps a folder of the course to the corresponding folder in the submission, or to "". One that the student's
// code does not import is in the same place, as seen from the tested package.
func (s *studentWork) folderFor(folder string) string {
	if same := translate(folder, s.courseFolder, s.Folder); s.folders[folder] == "" && s.inCourse[same] == "" {
		return same
	}
	return s.folders[folder]
}

// translate returns the folder that is in the same place relative to the folder to as folder is relative to from.
func translate(folder, from, to string) string {
	relative, _ := filepath.Rel(from, folder) // cannot fail, because both paths are clean and relative
	return path.Join(to, filepath.ToSlash(relative))
}

func (s *studentWork) has(folder string) bool {
	return s != nil && fs.ValidPath(folder) && hasGo(s.Files, s.folderFor(folder))
}

// read returns the course's files in a folder, merged with the submission's files if there is a submission.
func (p *Package) read(folder string) ([]*file, error) {
	files, err := readFolder(p.checkout, folder, folder)
	isGiven := len(files) > 0 && !slices.ContainsFunc(files, func(f *file) bool { return !f.tester })
	isExtensible := path.Base(folder) == extensible
	if err != nil || !p.submission.has(folder) ||
		isGiven && !isExtensible && folder != p.Folder && !p.submission.hasRaft(folder) {
		return files, err
	}
	own, err := readFolder(p.submission.Files, p.submission.folderFor(folder), folder)
	if err != nil {
		return nil, err
	}
	if isExtensible {
		for _, f := range own {
			f.submitted = true
		}
		return own, nil
	}
	// File names are compared without case, as on macOS and Windows.
	same := func(a *file) func(*file) bool { return func(b *file) bool { return strings.EqualFold(a.path, b.path) } }
	own = slices.DeleteFunc(own, func(f *file) bool {
		if i := slices.IndexFunc(files, same(f)); i >= 0 {
			f.tester = files[i].tester // the course's version decides whether a file is the tester's
		}
		// `lab new -from` has written GroupFile in place of a declaration of the tester.
		return f.tester || path.Base(f.path) == submission.GroupFile && slices.ContainsFunc(files, declaresGid)
	})
	declared := map[string]bool{}
	for _, f := range own {
		f.submitted = true
		maps.Copy(declared, submission.Declarations(f.tree))
	}
	files = slices.DeleteFunc(files, func(f *file) bool {
		names := slices.Collect(maps.Keys(submission.Declarations(f.tree)))
		return !f.tester && (slices.ContainsFunc(own, same(f)) ||
			slices.ContainsFunc(names, func(name string) bool { return declared[name] }))
	})
	files = append(files, own...)
	slices.SortFunc(files, func(a, b *file) int { return strings.Compare(a.path, b.path) })
	return files, nil
}

func declaresGid(f *file) bool { return f.tester && submission.Declarations(f.tree)["Gid"] }

// hasRaft reports whether the submission has a Raft in a folder. The teacher's clean copy of that folder may contain
// only the tester.
func (s *studentWork) hasRaft(folder string) bool {
	own, _ := readFolder(s.Files, s.folderFor(folder), folder)
	return constructor(slices.DeleteFunc(own, func(f *file) bool { return f.tester })) != nil &&
		strings.HasPrefix(path.Base(folder), "raft")
}
