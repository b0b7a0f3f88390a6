package checkout

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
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
	files fs.FS
	// folder is the package's folder in files, and courseFolder is its folder in the course.
	folder, courseFolder string
}

// With returns the course's package with a student's files in place of the skeleton. folder is the package's folder in
// the submission, and the student's other packages are found relative to it. The tester's files are always the
// course's. Any other file of the course is kept unless the student has submitted it or redeclared one of its names.
func (p *Package) With(files fs.FS, folder string) (*Package, error) {
	merged := *p
	merged.submission = &studentWork{files, folder, p.Folder}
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

// Borrowed returns the paths of the course's files that a submission could have replaced, but has not.
func (p *Package) Borrowed() (paths []string) {
	for f := range p.files {
		if !f.tester && !f.submitted {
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

// Relative shortens a file path from a stack trace to be relative to the package's folder, if it is inside it.
func (p *Package) Relative(file string) string {
	return strings.TrimPrefix(file, path.Join(p.module, p.Folder)+"/")
}

// folderFor maps a folder of the course to the corresponding folder in the submission.
func (s *studentWork) folderFor(folder string) string {
	relative, _ := filepath.Rel(s.courseFolder, folder) // cannot fail, because both paths are clean and relative
	return path.Join(s.folder, filepath.ToSlash(relative))
}

func (s *studentWork) has(folder string) bool {
	return s != nil && fs.ValidPath(folder) && hasGo(s.files, s.folderFor(folder))
}

// read returns the course's files in a folder, merged with the submission's files if there is a submission.
func (p *Package) read(folder string) ([]*file, error) {
	files, err := readFolder(p.checkout, folder, folder)
	isGiven := len(files) > 0 && !slices.ContainsFunc(files, func(f *file) bool { return !f.tester })
	if err != nil || !p.submission.has(folder) || isGiven && folder != p.Folder && !p.submission.hasRaft(folder) {
		return files, err
	}
	own, err := readFolder(p.submission.files, p.submission.folderFor(folder), folder)
	if err != nil {
		return nil, err
	}
	// File names are compared without case, as on macOS and Windows.
	same := func(a *file) func(*file) bool { return func(b *file) bool { return strings.EqualFold(a.path, b.path) } }
	own = slices.DeleteFunc(own, func(f *file) bool {
		if i := slices.IndexFunc(files, same(f)); i >= 0 {
			f.tester = files[i].tester // the course's version decides whether a file is the tester's
		}
		return f.tester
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

// hasRaft reports whether the submission has a Raft in a folder. The teacher's clean copy of that folder may contain
// only the tester.
func (s *studentWork) hasRaft(folder string) bool {
	own, _ := readFolder(s.files, s.folderFor(folder), folder)
	return constructor(slices.DeleteFunc(own, func(f *file) bool { return f.tester })) != nil &&
		strings.HasPrefix(path.Base(folder), "raft")
}
