package builder

import (
	"bytes"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"tabraft/raft/lab/tool/submission"
)

// A disk reads each file and folder at most once, and returns the same content from then on. A student may save a fix
// while the tests run, and the builds that explain a failure must still have the code that failed. A nil disk
// remembers nothing.
type disk struct {
	mu    sync.Mutex
	saved map[string]*content // by absolute path
}

// A content is what a disk has found at a path.
type content struct {
	info    fs.FileInfo
	data    []byte
	entries []fs.DirEntry
	err     error
}

// below returns the files below a folder.
func (d *disk) below(folder string) fs.FS {
	if d == nil {
		return os.DirFS(folder)
	}
	return diskFS{d, folder}
}

type diskFS struct {
	disk   *disk
	folder string
}

func (f diskFS) Open(name string) (fs.File, error) {
	files, at := os.DirFS(f.folder), filepath.Join(f.folder, filepath.FromSlash(name))
	if !fs.ValidPath(name) {
		return files.Open(name)
	}
	f.disk.mu.Lock()
	defer f.disk.mu.Unlock()
	c := f.disk.saved[at]
	if c == nil {
		c = &content{}
		switch c.info, c.err = fs.Stat(files, name); {
		case c.err != nil:
		case c.info.IsDir():
			c.entries, _ = fs.ReadDir(files, name) // a folder above the checkout may be closed to listing
		case c.info.Mode().IsRegular() && c.info.Size() <= submission.MaxFile:
			c.data, c.err = fs.ReadFile(files, name)
		default: // it is no source file
			return files.Open(name)
		}
		f.disk.saved[at] = c
	}
	if c.err != nil {
		return nil, c.err
	}
	return &openContent{bytes.NewReader(c.data), c.info, slices.Clone(c.entries)}, nil
}

type openContent struct {
	*bytes.Reader
	info    fs.FileInfo
	entries []fs.DirEntry // those that ReadDir has not returned yet
}

func (f *openContent) Stat() (fs.FileInfo, error) { return f.info, nil }
func (f *openContent) Close() error               { return nil }

func (f *openContent) ReadDir(n int) ([]fs.DirEntry, error) {
	if n > 0 && len(f.entries) == 0 {
		return nil, io.EOF
	}
	if n <= 0 || n > len(f.entries) {
		n = len(f.entries)
	}
	entries := f.entries[:n:n]
	f.entries = f.entries[n:]
	return entries, nil
}

// edits returns the Go files below a folder that have been changed, deleted or added since the disk read their
// package. The keys are slash-separated paths in that folder. The values are the earlier texts, or "" for a new file.
func (d *disk) edits(folder string) map[string]string {
	earlier := map[string]string{}
	if d == nil {
		return earlier
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	packages := map[string]string{} // from an absolute path to that in the folder
	for at, c := range d.saved {
		name, err := filepath.Rel(folder, at)
		if err != nil || !filepath.IsLocal(name) || !isGoFile(at) || c.err != nil || c.info.IsDir() {
			continue
		}
		packages[filepath.Dir(at)] = filepath.Dir(name)
		if now, err := os.ReadFile(at); err != nil || !bytes.Equal(now, c.data) {
			earlier[filepath.ToSlash(name)] = string(c.data)
		}
	}
	for at, name := range packages {
		before := d.saved[at]
		now, _ := os.ReadDir(at) // the files of a deleted folder are listed already
		for _, entry := range now {
			isSame := func(old fs.DirEntry) bool { return old.Name() == entry.Name() }
			if before != nil && isGoFile(entry.Name()) && !slices.ContainsFunc(before.entries, isSame) {
				earlier[filepath.ToSlash(filepath.Join(name, entry.Name()))] = ""
			}
		}
	}
	return earlier
}

// isGoFile reports whether the go command would look at a file, which it does not for an editor's hidden ones.
func isGoFile(at string) bool {
	name := filepath.Base(at)
	return filepath.Ext(name) == ".go" && !strings.ContainsAny(name[:1], "._")
}
