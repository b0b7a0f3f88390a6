package grade

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"tabraft/raft/lab"
	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/harness/toolchain"
)

// WriteSimilar lays out the submissions for a plagiarism checker: a folder per student, and the folder base with the
// skeleton and the textbook Raft, which everybody has. dir must be empty or not exist.
func WriteSimilar(dir string, submissions []*Submission, service course.Kind) error {
	if old, err := os.ReadDir(dir); err == nil && len(old) > 0 {
		return fmt.Errorf("the folder %s is not empty", dir)
	}
	base := map[string]string{}
	for name, files := range map[string]fs.FS{"skeleton": lab.Skeleton, "textbook": lab.Textbook} {
		err := fs.WalkDir(files, ".", func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			text, err := fs.ReadFile(files, path)
			base[name+"/"+filepath.Base(path)] = string(text)
			return err
		})
		if err != nil {
			return err
		}
	}
	if err := toolchain.WriteFiles(filepath.Join(dir, "base"), base); err != nil {
		return err
	}
	temp, err := os.MkdirTemp("", "tabraft-similar-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp)
	for i, h := range submissions {
		s, _ := stage(h, filepath.Join(temp, strconv.Itoa(i)), service)
		if s == nil {
			continue // grading reports the reason
		}
		if err := toolchain.WriteFiles(filepath.Join(dir, "hand-ins", folderOf(h)), s.files); err != nil {
			return err
		}
	}
	return nil
}
