package builder

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"tabraft/raft/input"
	"tabraft/raft/lab/tool/submission"
)

// A Location is a package on disk, in an archive or in a link.
type Location struct {
	submission.Found
	origin
}

// An origin is a folder, an archive or a link whose files have been opened.
type origin struct {
	top      string // the absolute path of the folder or the archive, or the link
	isPacked bool
	disk     *disk // reads a folder's files
}

// A Reading is the files that a user's argument names, each as it was when it was first read.
type Reading struct {
	origin
	files  fs.FS
	folder string
	err    error
}

// ReadOnce opens an argument like that of Locate. All packages that come from the result are built from the same text,
// whatever is saved meanwhile.
func ReadOnce(at string) Reading { return read(at, &disk{saved: map[string]*content{}}) }

func read(at string, from *disk) (r Reading) {
	r.origin, r.files, r.folder, r.err = open(at, from)
	return r
}

// Changed returns the names of the Go files that differ from what was read.
func (r Reading) Changed() (names []string) {
	for name := range r.disk.edits(r.top) {
		names = append(names, path.Base(name))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Locate returns the Raft or the service that a user's argument means: see submission.Find. The argument is a folder,
// one of its Go files, an archive or a link. A folder in an archive or a link is named like one on disk:
// myraft.txtar/kvraft.
func Locate(at string) (Location, error) { return read(at, nil).Locate() }

// Locate is like the function Locate.
func (r Reading) Locate() (Location, error) {
	if r.err != nil {
		return Location{}, r.err
	}
	o, folder := r.origin, r.folder
	found, err := submission.Find(r.files, folder)
	if ambiguous := (*submission.AmbiguousError)(nil); errors.As(err, &ambiguous) && !o.isPacked {
		var paths []string
		for _, raft := range ambiguous.Rafts {
			paths = append(paths, o.Path(raft))
		}
		return Location{}, fmt.Errorf("there is no Raft in %s itself. Name the folder of the one that you mean: %s",
			o.Path(folder), strings.Join(paths, ", "))
	} else if err != nil {
		return Location{}, fmt.Errorf("%s: %w", o.describe("."), err)
	}
	return Location{found, o}, nil
}

// Named is like Locate, but returns the named folder itself, whatever it holds.
func Named(at string) (Location, error) { return read(at, nil).Named() }

// Named is like the function Named.
func (r Reading) Named() (Location, error) {
	if r.err != nil {
		return Location{}, r.err
	}
	return Location{submission.Found{Package: submission.At(r.files, r.folder)}, r.origin}, nil
}

// open returns the files around a user's argument, and the folder among them that it names.
func open(at string, from *disk) (o origin, files fs.FS, folder string, err error) {
	// A shell does not expand the tilde in -from=~/src.
	if rest, ok := strings.CutPrefix(at, "~"); ok && (rest == "" || os.IsPathSeparator(rest[0])) {
		if home, err := os.UserHomeDir(); err == nil {
			at = filepath.Join(home, rest)
		}
	}
	info, err := os.Stat(at)
	if err != nil && isLink(at) {
		inside := folderAfterLink.FindString(at)
		o = origin{top: strings.TrimSuffix(at, inside), isPacked: true}
		return o.unpack([]byte(o.top), strings.TrimPrefix(inside, "/"))
	}
	absolute, noDir := filepath.Abs(at)
	switch {
	case noDir != nil:
		return o, nil, "", noDir
	case err == nil && info.IsDir():
		return openFolder(absolute, from)
	case err == nil && filepath.Ext(at) == ".go":
		return openFolder(filepath.Dir(absolute), from)
	}
	archive, inside := inArchive(absolute)
	if archive == "" {
		return o, nil, "", err
	}
	if info, err := os.Stat(archive); err == nil && info.Size() > submission.MaxArchive {
		return o, nil, "", fmt.Errorf("%s is longer than %d MiB; unpack it, and name the folder",
			archive, submission.MaxArchive>>20)
	}
	content, err := os.ReadFile(archive)
	if err != nil {
		return o, nil, "", err
	}
	return origin{top: archive, isPacked: true}.unpack(content, inside)
}

func isLink(at string) bool { return input.FindLink(at, "work").Field("work") != "" }

// folderAfterLink matches a folder that was appended to a link, whose own fields have no slash.
var folderAfterLink = regexp.MustCompile(`/[\w/.-]*$`)

// inArchive splits a path such as myraft.txtar/kvraft into the file and the folder inside it. It returns empty strings
// if the path does not lead to a file.
func inArchive(at string) (archive, folder string) {
	for file := at; file != filepath.Dir(file); file = filepath.Dir(file) {
		if info, err := os.Stat(file); err == nil && info.IsDir() {
			break
		} else if err == nil {
			return file, strings.TrimPrefix(filepath.ToSlash(at[len(file):]), "/")
		}
	}
	return "", ""
}

func (o origin) unpack(content []byte, inside string) (origin, fs.FS, string, error) {
	files, folder, err := submission.Open(content, inside)
	if err != nil {
		err = fmt.Errorf("%s: %w", o.describe("."), err)
	}
	return o, files, folder, err
}

// openFolder opens the whole disk around a folder, because the folder's checkout may begin anywhere above it. If the
// folder lacks a package that it imports, and is a symbolic link into a checkout, it opens the link's target instead.
func openFolder(dir string, from *disk) (o origin, files fs.FS, folder string, err error) {
	o, files, folder = diskAround(dir, from)
	target, err := filepath.EvalSymlinks(dir)
	if err != nil || target == dir || submission.At(files, folder).IsComplete() {
		return o, files, folder, nil
	}
	if o, files, folder := diskAround(target, from); submission.At(files, folder).Root != folder {
		return o, files, folder, nil
	}
	return o, files, folder, nil
}

func diskAround(dir string, from *disk) (o origin, files fs.FS, folder string) {
	// An fs.FS accepts only paths in UTF-8, so it begins below a folder with a name in another encoding.
	for o.top, folder = dir, "."; o.top != filepath.Dir(o.top) && fs.ValidPath(filepath.Base(o.top)); {
		o.top, folder = filepath.Dir(o.top), path.Join(filepath.Base(o.top), folder)
	}
	o.disk = from
	return o, from.below(o.top), folder
}

// Path returns the argument for Locate that names one of the opened folders.
func (o origin) Path(folder string) string {
	if isLink(o.top) {
		return strings.TrimSuffix(o.top+"/"+folder, "/.")
	}
	return filepath.Join(o.top, filepath.FromSlash(folder))
}

// describe is like Path, for a message, for which a link is too long.
func (o origin) describe(folder string) string {
	if isLink(o.top) {
		return "the link"
	}
	return o.Path(folder)
}

// Dir returns the package's folder on disk, or "" if it is in an archive or a link.
func (l Location) Dir() string {
	if l.isPacked {
		return ""
	}
	return l.Path(l.Folder)
}

// Name returns the name of the package's folder or archive.
func (l Location) Name() string {
	if isLink(l.top) {
		return submission.Module
	}
	return filepath.Base(l.Path(l.Folder))
}
