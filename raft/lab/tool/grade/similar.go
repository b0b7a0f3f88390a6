package grade

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"tabraft/raft/lab"
	"tabraft/raft/lab/tool/internal/gradebook"
	"tabraft/raft/lab/tool/toolchain"
)

// solutionFolder is the folder in which WriteSimilar puts tabraft's own solution, beside the submissions.
const solutionFolder = "tabraft-solution"

// WriteSimilar lays out the submissions for a plagiarism checker. The folder hand-ins has a folder per student, and one
// with tabraft's own solution. The folder base has the starter code, which the checker should ignore. dir must be empty
// or not exist.
func WriteSimilar(dir string, submissions []*Submission, p *Points) error {
	if old, err := os.ReadDir(dir); err == nil && len(old) > 0 {
		return fmt.Errorf("the folder %s is not empty", dir)
	}
	files := map[string]string{}
	for name, text := range embeddedFiles(lab.Skeleton, "skeleton") {
		files["base/"+name] = text
	}
	if c := p.Course; c != nil && c.BuildError == "" {
		for _, name := range c.Borrowed() {
			text, err := fs.ReadFile(c.files, name)
			if err != nil {
				return err
			}
			files["base/course/"+name] = string(text)
		}
	}
	for _, solution := range solutions(p.Service) {
		for name, text := range flatten(solution) {
			files["hand-ins/"+solutionFolder+"/"+name] = text
		}
	}
	if err := toolchain.WriteFiles(dir, files); err != nil {
		return err
	}
	temp, err := os.MkdirTemp("", "tabraft-similar-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp)
	for i, h := range submissions {
		s, _ := stage(h, filepath.Join(temp, strconv.Itoa(i)), p.Service)
		if s == nil {
			continue // grading reports the reason
		}
		if err := toolchain.WriteFiles(filepath.Join(dir, "hand-ins", gradebook.FolderOf(h)), flatten(s.files)); err != nil {
			return err
		}
	}
	return nil
}

// flatten moves files into one folder, so that MOSS's file pattern matches them.
func flatten(files map[string]string) map[string]string {
	flat := map[string]string{}
	for name, text := range files {
		flat[strings.ReplaceAll(name, "/", "-")] = text
	}
	return flat
}
