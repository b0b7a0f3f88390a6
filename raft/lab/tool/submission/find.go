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

// searched is the maximum number of folders that Rafts and Services read.
const searched = 1000

// Rafts returns the folders with a Raft: only the top one if it has a function Make. program reports
// whether the top folder has Go files.
func Rafts(files fs.FS) (found []string, program bool) {
	top, _ := read(files, ".") // whoever opens the Raft gets the error
	if slices.ContainsFunc(top, (*file).makes) {
		return []string{"."}, true
	}
	return folders(files, func(inside []*file) bool { return slices.ContainsFunc(inside, (*file).isRaft) }), len(top) > 0
}

// Services returns the folders with a service of a kind.
func Services(files fs.FS, kind course.Kind) (found []string) {
	all := folders(files, func(inside []*file) bool { return kindOf(inside) == kind })
	return slices.DeleteFunc(all, func(folder string) bool { // some have parts of the same kind in folders
		return folder != "." && slices.Contains(all, path.Dir(folder))
	})
}

// folders returns the folders with files such as wanted.
func folders(files fs.FS, wanted func(inside []*file) bool) (found []string) {
	n := 0
	_ = fs.WalkDir(files, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil || !d.IsDir():
			return nil
		case n == searched:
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

// Open returns the Raft in an archive that Unpack accepts: the files of its checkout, and its folder
// there. People may have packed the whole checkout.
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
	return nil, "", fmt.Errorf("%w: it has %d Rafts, %s; pack one of them alone", ErrArchive, len(found), strings.Join(found, ", "))
}

// Root returns the folder at which the import paths of the package in a folder begin. This is the
// module's folder or, in years without modules, the folder that has the course's labrpc. Otherwise it
// is the package's own folder.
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

// makes reports whether the file has the student's function Make.
func (f *file) makes() bool { return f.declares("Make") && !f.test() }

// isRaft reports whether the file has a Make, and declares the type Raft or imports labrpc, the course's or the lab's.
func (f *file) isRaft() bool {
	return f.makes() && (f.declares("Raft") || f.imports(func(at string) bool { return path.Base(at) == "labrpc" }))
}
