package grade

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"tabraft/raft/lab/course"
	"tabraft/raft/lab/kit"
	"tabraft/raft/lab/student"
)

// source.go: chooses what counts of a submission. Only Go files are read, and no links
// are followed: they could lead to the hand-ins of others.

// staged is the Raft that counts, or the service.
type staged struct {
	at    string            // its folder, in a copy
	note  string            // says which attempt it is, if there are several
	key   string            // a hash of its files
	files map[string]string // the student's own files
	data  map[string]string // other files that they name, for the working directory
}

// attempt is one of the Rafts of a person.
type attempt struct {
	name string // as the person sees it
	at   string // in the copy
	when time.Time
}

const (
	// maxFiles bounds the Go files that are read of a person.
	maxFiles = 20_000
	// maxBytes bounds their size together, and that of an archive.
	maxBytes = 64 << 20
)

// stage copies a person's files to dir, which it empties first, and chooses the Raft that counts: the
// newest one. If service is not empty, it chooses a service of this kind.
func stage(h *Submission, dir string, service course.Kind) (*staged, error) {
	if err := os.RemoveAll(dir); err != nil {
		return nil, err
	}
	c := &copying{to: dir}
	for _, p := range h.parts {
		if err := c.add(p.at, p.name, p.when); err != nil {
			return nil, err
		}
	}
	all, err := c.attempts(service)
	if err != nil {
		return nil, err
	}
	what := "Rafts"
	if service != "" {
		what = "services"
	}
	last := all[len(all)-1]
	s := &staged{at: last.at}
	if len(all) > 1 {
		if before := all[len(all)-2]; before.when.Equal(last.when) {
			return nil, fmt.Errorf("there are %d %s of the same time, %s and %s: keep the one that counts",
				len(all), what, before.name, last.name)
		}
		s.note = fmt.Sprintf("the last of %d %s counts: %s, of %s",
			len(all), what, last.name, last.when.Format("2 January 15:04"))
	}
	if s.files, err = kit.Files(s.at); err != nil {
		return nil, err
	}
	sum := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(s.files)) {
		fmt.Fprintf(sum, "%q %q\n", name, s.files[name])
	}
	s.key = hex.EncodeToString(sum.Sum(nil)[:12])
	return s, nil
}

// copying copies the Go files of a person.
type copying struct {
	to    string
	packs int // archives so far
	files int
	bytes int64
	from  []attempt // the folders in to, each with what it was made from
	bad   error     // the archives that cannot be read
}

// add copies a file or folder that the person has named so.
func (c *copying) add(at, name string, when time.Time) error {
	info, err := os.Lstat(at)
	switch {
	case err != nil:
		return err
	case info.Mode().IsRegular():
		return c.file(at, name, when)
	case !info.IsDir():
		return nil
	}
	return filepath.WalkDir(at, func(inside string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case inside != at && (strings.HasPrefix(d.Name(), ".") || d.Name() == "__MACOSX"):
			if d.IsDir() {
				return fs.SkipDir
			}
			return nil
		case !d.Type().IsRegular():
			return nil
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		below, err := filepath.Rel(at, inside)
		if err != nil {
			return err
		}
		return c.file(inside, filepath.ToSlash(below), info.ModTime())
	})
}

// file copies a Go file, or the Go files in an archive.
func (c *copying) file(at, name string, when time.Time) error {
	info, err := os.Stat(at)
	if err != nil {
		return err
	}
	base := path.Base(name)
	if !isArchive(base) {
		if path.Ext(base) != ".go" && base != "go.mod" && base != "go.sum" {
			return nil
		}
		text, err := c.read(at, info.Size())
		if err != nil {
			return err
		}
		return c.write(filepath.Join("files", filepath.FromSlash(name)), text, when)
	}
	packed, err := c.read(at, info.Size())
	if err != nil {
		return err
	}
	files, err := student.Unpack(packed)
	if err != nil { // another file may be the Raft
		c.bad = errors.Join(c.bad, fmt.Errorf("%s: %w", name, err))
		return nil
	}
	c.packs++
	folder := fmt.Sprintf("archive %d", c.packs)
	c.from = append(c.from, attempt{name: name, at: folder, when: when})
	return fs.WalkDir(files, ".", func(inside string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := fs.ReadFile(files, inside)
		if err != nil {
			return err
		}
		return c.write(filepath.Join(folder, filepath.FromSlash(inside)), text, when)
	})
}

func (c *copying) read(at string, size int64) ([]byte, error) {
	c.files++
	if c.bytes += size; c.bytes > maxBytes || c.files > maxFiles {
		return nil, fmt.Errorf("it has more than %d MiB or %d files of Go", maxBytes>>20, maxFiles)
	}
	return os.ReadFile(at)
}

func (c *copying) write(name string, text []byte, when time.Time) error {
	name = filepath.Join(c.to, name)
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(name, text, 0o644); err != nil {
		return err
	}
	return os.Chtimes(name, when, when)
}

// attempts returns the Rafts in the copy, or the services of a kind, the newest last.
func (c *copying) attempts(service course.Kind) ([]attempt, error) {
	var all []attempt
	for _, from := range append(c.from, attempt{at: "files"}) {
		top := filepath.Join(c.to, from.at)
		if _, err := os.Stat(top); err != nil {
			continue
		}
		found, _ := student.Rafts(os.DirFS(top))
		if service != "" {
			found = student.Services(os.DirFS(top), service)
		}
		for _, folder := range found {
			a := attempt{name: path.Join(from.name, folder), at: filepath.Join(top, filepath.FromSlash(folder))}
			files, err := os.ReadDir(a.at)
			if err != nil {
				return nil, err
			}
			for _, f := range files {
				if info, err := f.Info(); err == nil && info.ModTime().After(a.when) {
					a.when = info.ModTime()
				}
			}
			all = append(all, a)
		}
	}
	if len(all) == 0 && service != "" {
		return nil, cmp.Or(c.bad, fmt.Errorf("there is no package like the course's %s", service))
	}
	if len(all) == 0 {
		return nil, cmp.Or(c.bad, student.ErrNoRaft)
	}
	slices.SortStableFunc(all, func(a, b attempt) int { return a.when.Compare(b.when) })
	return all, nil
}
