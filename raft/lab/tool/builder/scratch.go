package builder

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// scratch.go: a working directory for the runs that a student has not asked for. Many students' code writes a debug
// log, which must remain that of the failed run. The code may also need a folder for it, or read a file with settings.

// The limits of a scratch folder: the files and folders that are examined, and the bytes of one file and of all.
const (
	maxScratchEntries = 2000
	maxScratchFile    = 1 << 20
	maxScratchBytes   = 16 << 20
)

// A scratch is a temporary copy of some folders and of their small files, without Go files and hidden folders.
type scratch struct {
	top            string // has the copy of each absolute path below it, so that no relative path leads outside
	entries, bytes int
}

// moveToScratch makes a command run in a copy of its working directory and of the rest of that checkout, and gives it
// a temporary folder of its own. remove deletes both.
func moveToScratch(c *exec.Cmd) (remove func(), err error) {
	dir, err := filepath.Abs(c.Dir)
	if err != nil {
		return nil, err
	}
	if c.Path, err = filepath.Abs(c.Path); err != nil {
		return nil, err
	}
	top, err := os.MkdirTemp("", "tabraft-scratch-")
	if err != nil {
		return nil, err
	}
	s, remove := &scratch{top: top}, func() { os.RemoveAll(top) }
	for _, folder := range []string{s.copyOf(dir), s.temp()} {
		if err := os.MkdirAll(folder, 0o700); err != nil {
			remove()
			return nil, err
		}
	}
	s.copyTree(dir, "")
	if root := checkoutAround(dir); root != dir {
		s.copyTree(root, dir)
	}
	c.Dir = s.copyOf(dir)
	c.Env = append(c.Environ(), "TMPDIR="+s.temp(), "TMP="+s.temp()) // Windows reads the second
	return remove, nil
}

// copyOf returns the place of an absolute path in the copy.
func (s *scratch) copyOf(at string) string {
	return filepath.Join(s.top, "disk", strings.TrimPrefix(at, filepath.VolumeName(at)))
}

// temp returns the folder that takes the place of the system's temporary folder.
func (s *scratch) temp() string { return filepath.Join(s.top, "temp") }

// copyTree copies a folder without one of its subfolders, the upper levels first. It leaves out what it cannot copy,
// because the code rarely needs any of it.
func (s *scratch) copyTree(root, except string) {
	for todo := []string{root}; len(todo) > 0; todo = todo[1:] {
		entries, _ := os.ReadDir(todo[0])
		for _, entry := range entries {
			at := filepath.Join(todo[0], entry.Name())
			if at == except || at == s.top || entry.Name()[0] == '.' && entry.IsDir() || filepath.Ext(at) == ".go" {
				continue
			}
			if s.entries++; s.entries > maxScratchEntries {
				return
			}
			info, err := os.Stat(at)
			switch {
			case err != nil:
			case info.IsDir():
				if os.MkdirAll(s.copyOf(at), 0o700) == nil && entry.Type()&fs.ModeSymlink == 0 {
					todo = append(todo, at)
				}
			case info.Mode().IsRegular() && info.Size() <= maxScratchFile && s.bytes < maxScratchBytes:
				if data, err := os.ReadFile(at); err == nil && os.WriteFile(s.copyOf(at), data, 0o600) == nil {
					s.bytes += len(data)
				}
			}
		}
	}
}

// checkoutAround returns the top of the repository or else of the module that has a folder, or else that folder.
func checkoutAround(dir string) string {
	for _, marker := range []string{".git", "go.mod"} {
		for at := dir; at != filepath.Dir(at); at = filepath.Dir(at) {
			if _, err := os.Stat(filepath.Join(at, marker)); err == nil && !isTabraft(at) {
				return at
			}
		}
	}
	return dir
}

// isTabraft reports whether a folder is the top of tabraft's own repository. That is no student's checkout, and copying
// it would take longer than most runs.
func isTabraft(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "raft", "lab", "tool", "builder", "scratch.go"))
	return err == nil
}
