package submission

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/course"
)

// ErrNoRaft means that no file has the function Make.
var ErrNoRaft = errors.New("there is no package with a function Make, which starts a server of Raft")

// maxFolders is the maximum number of folders that Rafts and Services read.
const maxFolders = 1000

// Rafts returns the folders that contain a Raft. If the top folder has a function Make, it returns only that folder.
// program reports whether the top folder has Go files.
func Rafts(files fs.FS) (found []string, program bool) {
	top, _ := read(files, ".") // opening the Raft reports the error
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
// files and the Raft's folder in them.
func Open(archive []byte) (files fs.FS, folder string, err error) {
	if files, err = Unpack(archive); err != nil {
		return nil, "", err
	}
	found, _ := Rafts(files)
	switch len(found) {
	case 0:
		return files, ".", nil
	case 1:
		root := Root(found[0], path.Dir, func(name string) bool {
			_, err := fs.Stat(files, name)
			return err == nil
		})
		files, err = fs.Sub(files, root)
		if folder = strings.TrimPrefix(found[0], root+"/"); folder == root {
			folder = "."
		}
		return files, folder, err
	}
	return nil, "", fmt.Errorf("%w: it has %d Rafts, %s; pack one of them alone",
		ErrArchive, len(found), strings.Join(found, ", "))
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
