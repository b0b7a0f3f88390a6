package submission

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"golang.org/x/tools/txtar"
)

// archive.go: turns an archive into the files that a Raft is built from. walk.go reads the formats.

// Module is the module path of a student's packages in an archive.
const Module = "myraft"

const (
	// MaxArchive is the maximum size of an archive in memory, in bytes. It is large because many include .git.
	MaxArchive = 64 << 20
	// MaxSource is the maximum size of all Go files of a submission, in bytes.
	MaxSource = 64 << 20
	// maxOther limits the total size of the non-Go files, in bytes. They are kept because the code may embed them.
	maxOther = 32 << 20
)

// ErrArchive means that a file contains no readable Go files. It is wrapped with the reason.
var ErrArchive = errors.New("no Raft can be read from it")

// Unpack returns the files in an archive that Unpacker.Walk accepts. An archive inside it becomes a folder.
func Unpack(archive []byte) (fs.FS, error) {
	files, _, err := Open(archive, "")
	return files, err
}

// Open is like Unpack, and also returns the folder that inside names: by its path in the archive, as the grader prints
// it, or by its path in the checkout of the archive's Raft.
func Open(archive []byte, inside string) (files fs.FS, folder string, err error) {
	x, err := extract(archive)
	if err != nil {
		return nil, "", err
	}
	if files, err = txtar.FS(&txtar.Archive{Files: x.files}); err != nil {
		return nil, "", err
	}
	folder = path.Clean(strings.TrimPrefix(inside+"/", x.wrapper))
	if inside == "" {
		return files, ".", nil
	}
	if _, err := fs.Stat(files, folder); err == nil {
		return files, folder, nil
	}
	raft, err := Find(files, ".")
	if err != nil {
		return nil, "", err
	}
	folder = path.Join(raft.Root, inside)
	if _, err := fs.Stat(files, folder); err != nil {
		return nil, "", fmt.Errorf("it has no folder %s", inside)
	}
	return files, folder, nil
}

// An extraction holds the files of an archive.
type extraction struct {
	files []txtar.File
	// isSaved is set if the archive is in the text format that the lab's page saves. In that case the files are kept
	// unfiltered and in their saved order.
	isSaved bool
	// gaps is the list of gaps in the saved text.
	gaps string
	// wrapper is the path of the inner archive that holds all Go files, or "". That path has been stripped from the
	// file names. Mail programs and learning platforms wrap uploads in this way.
	wrapper string

	unpacker              Unpacker
	inner                 []string // the paths of the archives inside, outermost first
	unreadable            error    // the error of the first inner archive that cannot be read
	sourceSize, otherSize int
}

func extract(archive []byte) (*extraction, error) {
	if len(archive) > MaxArchive {
		return nil, fmt.Errorf("%w: it is longer than %d MiB; leave out what is not Go, such as the folder .git",
			ErrArchive, MaxArchive>>20)
	}
	x := &extraction{isSaved: true}
	err := x.add("", bytes.NewReader(archive), 0)
	if err == nil {
		err = x.tidy()
	}
	if err != nil && !errors.Is(err, ErrArchive) {
		err = fmt.Errorf("%w: %w", ErrArchive, err)
	}
	return x, err
}

// add adds the files of an archive to a folder.
func (x *extraction) add(folder string, archive io.Reader, depth int) error {
	_, err := x.unpacker.Walk(archive, depth, func(e Entry) error {
		name, isSource := path.Join(folder, e.Name), isSourceFile(e.Name)
		isInner := !e.isSaved && IsArchive(path.Base(name))
		isTooLarge := !isSource && !isInner && e.Size+1024 > int64(maxOther-x.otherSize)
		if e.IsLink || !e.isSaved && HasClutter(e.Name) || isTooLarge {
			return nil
		}
		content, err := e.Open()
		if err != nil {
			return err
		}
		if isInner {
			x.addInner(name, content, e.Depth)
			return nil
		}
		return x.addFile(name, content, e)
	})
	return err
}

// addInner adds an inner archive. An unreadable one is skipped, because the Raft may be in another file.
func (x *extraction) addInner(name string, archive io.Reader, depth int) {
	before := len(x.files)
	x.inner = append(x.inner, name)
	if err := x.add(name, archive, depth); err != nil {
		x.files, x.unreadable = x.files[:before], cmp.Or(x.unreadable, fmt.Errorf("%s: %w", name, err))
	}
}

func (x *extraction) addFile(name string, content io.Reader, e Entry) error {
	limit := maxOther
	if isSourceFile(name) {
		limit = MaxFile
	}
	data, err := readAll(content, limit)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	const overhead = 1024 // bytes added to each file's size, so that empty files count toward the limits
	if !isSourceFile(name) {
		x.otherSize += len(data) + overhead
	} else if x.sourceSize += len(data) + overhead; x.sourceSize > MaxSource {
		return fmt.Errorf("its Go files are longer than %d MiB", MaxSource>>20)
	}
	x.files, x.isSaved = append(x.files, txtar.File{Name: name, Data: data}), x.isSaved && e.isSaved
	x.gaps = cmp.Or(x.gaps, e.gaps)
	return nil
}

// tidy removes the files that are not needed, and the wrapper.
func (x *extraction) tidy() error {
	if x.isSaved = x.isSaved && len(x.files) > 0; !x.isSaved {
		x.keepNeeded()
	}
	if len(x.files) == 0 {
		return cmp.Or(x.unreadable, errors.New("there are no Go files in it"))
	}
	for _, inner := range x.inner {
		if !slices.ContainsFunc(x.files, func(f txtar.File) bool { return !strings.HasPrefix(f.Name, inner+"/") }) {
			x.wrapper = inner + "/"
		}
	}
	for i := range x.files {
		x.files[i].Name = strings.TrimPrefix(x.files[i].Name, x.wrapper)
	}
	return nil
}

// keepNeeded keeps the Go files that are not redundant, and the other files only if the code may embed them.
func (x *extraction) keepNeeded() {
	files, embeds := map[string][]byte{}, false
	for _, f := range x.files {
		files[f.Name] = f.Data
		embeds = embeds || isSourceFile(f.Name) && bytes.Contains(f.Data, []byte("//go:embed"))
	}
	for _, name := range Redundant(files) {
		delete(files, name)
	}
	x.files = nil
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if embeds || isSourceFile(name) {
			x.files = append(x.files, txtar.File{Name: name, Data: files[name]})
		}
	}
}

// isSourceFile reports whether a file is a Go file, a go.mod or a go.sum, judging by its path.
func isSourceFile(name string) bool {
	base := path.Base(name)
	return !HasClutter(name) && (path.Ext(base) == ".go" || base == "go.mod" || base == "go.sum")
}

// HasClutter reports whether any element of a path is clutter.
func HasClutter(name string) bool {
	return slices.ContainsFunc(strings.Split(EntryName(name), "/"), IsClutter)
}
