package submission

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/tools/txtar"

	"tabraft/raft/input"
	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/tool/gofiles"
)

// ErrNoRaft means that no file has the function Make.
var ErrNoRaft = errors.New("there is no package with a function Make, which starts a server of Raft")

// maxFolders is the maximum number of folders that Rafts and Services read.
const maxFolders = 1000

// Rafts returns the folders with the Rafts that could be meant: see Choose. If the top folder has a function Make, the
// user has named it, so Rafts returns only that folder. program reports whether the top folder has Go files.
func Rafts(files fs.FS) (found []string, program bool) {
	top, _ := read(files, ".") // an error is reported later, when the Raft is opened
	if slices.ContainsFunc(top, (*file).declaresMake) {
		return []string{"."}, true
	}
	all := folders(files, func(folder string) bool { return len(RaftFiles(files, folder)) > 0 })
	// Of exact copies the first remains. That should be the course's folder, which services import.
	if i := slices.IndexFunc(all, courseFolder.MatchString); i > 0 {
		all[0], all[i] = all[i], all[0]
	}
	found = Choose(all, func(folder string) Version {
		return Version{Files: files, Folder: folder, IsSkeleton: IsSkeleton(files, folder)}
	})
	slices.Sort(found)
	return found, len(top) > 0
}

var courseFolder = regexp.MustCompile(`(^|/)src/raft1?$|^raft1?$`)

// makeLine matches the declaration of Make, also after a syntax error.
var makeLine = regexp.MustCompile(`(?m)^func Make\(`)

// RaftFiles returns the names of the files in a folder that declare a Raft's Make. A file with a syntax error or a bad
// encoding counts, so that its error is reported.
func RaftFiles(files fs.FS, folder string) (names []string) {
	saved, _ := readGoFiles(files, folder)
	for _, name := range slices.Sorted(maps.Keys(saved)) {
		text, err := input.Text(saved[name])
		if err != nil {
			text = string(saved[name])
		}
		if !strings.Contains(text, "Make") || gofiles.IsTest(name) || !gofiles.Linux.Matches(name, text) {
			continue
		}
		if f := parse(name, text); f.isRaft() || folder == "." && f.declaresMake() ||
			!f.declaresMake() && makeLine.MatchString(text) && strings.Contains(text, "labrpc") {
			names = append(names, name)
		}
	}
	return names
}

// A Version is one of the Rafts or services in a submission.
type Version struct {
	Files      fs.FS
	Folder     string
	IsSkeleton bool
	// Data identifies the other files that its code reads, if the caller has them.
	Data string
}

// MaxVersions is the number of different versions after which Choose stops comparing.
const MaxVersions = 12

// Choose returns the versions that could count. It omits exact copies, and the skeleton unless there is nothing else.
// If several remain, a person must choose. Names and modification times prove nothing: students work in "lab - Copy",
// and Git and archivers overwrite times.
func Choose[T any](all []T, describe func(T) Version) (left []T) {
	if len(all) < 2 {
		return all
	}
	seen := map[string]bool{}
	for i, each := range all {
		if len(left) == MaxVersions {
			return append(left, all[i:]...)
		}
		v := describe(each)
		if code := v.code(); !v.IsSkeleton && (code == "" || !seen[code]) {
			left, seen[code] = append(left, each), true
		}
	}
	if len(left) == 0 {
		return all[:1]
	}
	return left
}

// code returns the student's own code with the packages that it imports, as one text, or "" if it cannot be read.
func (v Version) code() string {
	checkout, folder, err := checkoutOf(v.Files, v.Folder)
	if err != nil {
		return ""
	}
	w, err := Import(checkout, folder, Module)
	if err != nil {
		return ""
	}
	maps.DeleteFunc(w.Files, func(name, _ string) bool { return gofiles.IsTest(name) })
	return fmt.Sprintf("%q %q", w.Files, v.Data)
}

// Services returns the folders with a service of a kind.
func Services(files fs.FS, kind course.Kind) (found []string) {
	all := folders(files, func(folder string) bool { return ServiceIn(files, folder) == kind })
	return slices.DeleteFunc(all, func(folder string) bool { // skip subpackages of a service
		return folder != "." && slices.Contains(all, path.Dir(folder))
	})
}

// folders returns the folders that satisfy wanted.
func folders(files fs.FS, wanted func(folder string) bool) (found []string) {
	n := 0
	_ = fs.WalkDir(files, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil || !d.IsDir():
			return nil
		case n == maxFolders:
			return fs.SkipAll
		case name != "." && strings.HasPrefix(d.Name(), "."):
			return fs.SkipDir
		}
		n++
		if wanted(name) {
			found = append(found, name)
		}
		return nil
	})
	return found
}

// Open finds the Raft in an archive that Unpack accepts, which may hold a whole checkout. It returns the checkout's
// files and the Raft's folder in them. If inside is not empty, it selects the package to open instead: by its path in
// the archive, as the grader prints it, or by its path in the checkout.
func Open(archive []byte, inside string) (files fs.FS, folder string, err error) {
	x, err := extract(archive)
	if err != nil {
		return nil, "", err
	}
	return x.open(inside)
}

func (x *extraction) open(inside string) (files fs.FS, folder string, err error) {
	if files, err = txtar.FS(&txtar.Archive{Files: x.files}); err != nil {
		return nil, "", err
	}
	if named := path.Clean(strings.TrimPrefix(inside+"/", x.wrapper)); inside != "" {
		if RaftBelow(files, named, Module) == "." { // the page's export, which has no go.mod to mark its root
			return files, named, nil
		}
		if found, _ := read(files, named); len(found) > 0 {
			return checkoutOf(files, named)
		}
	}
	switch found, _ := Rafts(files); len(found) {
	case 0:
		return files, cmp.Or(inside, "."), nil
	case 1:
		files, folder, err = checkoutOf(files, found[0])
		return files, cmp.Or(inside, folder), err
	default:
		return nil, "", fmt.Errorf("%w: it has %d Rafts, %s; in a command, add one of them to the archive's path, "+
			"or else pack one of them alone", ErrArchive, len(found), strings.Join(found, ", "))
	}
}

// checkoutOf returns the checkout around a package, and the package's folder in it.
func checkoutOf(files fs.FS, at string) (checkout fs.FS, folder string, err error) {
	root := Root(at, path.Dir, func(name string) bool {
		_, err := fs.Stat(files, name)
		return err == nil
	})
	checkout, err = fs.Sub(files, root)
	if folder = strings.TrimPrefix(at, root+"/"); folder == root {
		folder = "."
	}
	return checkout, folder, err
}

// Root returns the folder that a package's import paths are relative to: the module root or, in the years without
// modules, the parent of the course's labrpc. If there is neither, it returns the package's own folder.
func Root(folder string, parent func(string) string, exists func(string) bool) string {
	for _, sign := range []string{"go.mod", "labrpc"} {
		for at := folder; ; at = parent(at) {
			if exists(path.Join(at, sign)) {
				return at
			}
			if at == parent(at) {
				break
			}
		}
	}
	return folder
}

// declaresMake reports whether the file has the student's function Make.
func (f *file) declaresMake() bool { return f.declares("Make") && !f.isTest() }

// isRaft reports whether the file declares Make, and also declares the type Raft or imports a package labrpc.
func (f *file) isRaft() bool {
	return f.declaresMake() && (f.declares("Raft") || f.imports(func(at string) bool { return path.Base(at) == "labrpc" }))
}
