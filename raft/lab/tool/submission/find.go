package submission

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"golang.org/x/tools/txtar"

	"tabraft/raft/lab/harness/course"
)

// ErrNoRaft means that no file has the function Make.
var ErrNoRaft = errors.New("there is no package with a function Make, which starts a server of Raft")

// maxFolders is the maximum number of folders that Rafts and Services read.
const maxFolders = 1000

// Rafts returns the folders that contain a Raft. If the top folder has a function Make, it returns only that folder.
// program reports whether the top folder has Go files.
func Rafts(files fs.FS) (found []string, program bool) {
	top, _ := read(files, ".") // an error is reported later, when the Raft is opened
	if slices.ContainsFunc(top, (*file).declaresMake) {
		return []string{"."}, true
	}
	return folders(files, func(inside []*file) bool {
		return slices.ContainsFunc(inside, (*file).isRaft)
	}), len(top) > 0
}

// Services returns the folders with a service of a kind.
func Services(files fs.FS, kind course.Kind) (found []string) {
	all := folders(files, func(inside []*file) bool { return kindOf(inside) == kind })
	return slices.DeleteFunc(all, func(folder string) bool { // skip subpackages of a service
		return folder != "." && slices.Contains(all, path.Dir(folder))
	})
}

// folders returns the folders whose files satisfy wanted.
func folders(files fs.FS, wanted func(inside []*file) bool) (found []string) {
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
		if inside, err := read(files, name); err == nil && wanted(inside) {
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
		if found, _ := read(files, named); len(found) > 0 {
			return checkoutOf(files, named)
		}
	}
	switch found := versions(files); len(found) {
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

// versions is like Rafts, but omits the skeleton and exact copies if another Raft remains, as the grader does.
func versions(files fs.FS) []string {
	found, _ := Rafts(files)
	seen := map[string]bool{}
	distinct := slices.DeleteFunc(slices.Clone(found), func(folder string) bool {
		var text []byte
		sources, _ := read(files, folder)
		for _, f := range sources {
			if !f.isTest() && !f.isTester() {
				text = append(text, f.text...)
			}
		}
		isCopy := seen[string(text)]
		seen[string(text)] = true
		return isCopy || IsSkeleton(files, folder)
	})
	if len(distinct) == 0 {
		return found[:min(len(found), 1)]
	}
	return distinct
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
