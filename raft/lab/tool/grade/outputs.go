package grade

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"tabraft/raft/lab/tool/internal/gradebook"
)

// outputs.go: checks that the results replace nothing, and hide no submission.

// outFiles are the files in OutFolder.
var outFiles = []string{
	"index.html", "junit.xml", "marks.json", ExamFile, ExamSecretFile, FeedbackFile, writtenFile, uploadsFile,
}

// tableStart is the beginning of TableFile. Before the first grading, any other file of that name is the teacher's.
const tableStart = "name,points,of,"

// CheckOutputs returns an error if writing the results into dir would overwrite an input, or a file that tabraft did
// not write.
func CheckOutputs(dir string, inputs ...string) error {
	table, folder := filepath.Join(dir, TableFile), filepath.Join(dir, OutFolder)
	old, err := ReadFile(table, MaxTable)
	isForeign := len(old) > 0 && !strings.HasPrefix(strings.TrimPrefix(string(old), byteOrderMark), tableStart)
	if err == nil && isForeign && !gradebook.IsFolder(folder) {
		return fmt.Errorf("%s would be replaced, but tabraft did not write it: move or rename it", table)
	}
	if holdsSubmission(folder) {
		return fmt.Errorf("the grades go into %s, but that folder holds a submission: rename it", folder)
	}
	outputs := []string{table}
	for _, name := range outFiles {
		outputs = append(outputs, filepath.Join(folder, name))
	}
	for _, input := range inputs {
		if slices.ContainsFunc(outputs, func(output string) bool { return SameFile(input, output) }) {
			return fmt.Errorf("%s would be replaced by the grades: move or rename it", input)
		}
	}
	return nil
}

// holdsSubmission reports whether the folder for the results is a student's. The teacher may keep code there too, but
// only in a folder that tabraft has made.
func holdsSubmission(folder string) (found bool) {
	files := os.DirFS(folder)
	fs.WalkDir(files, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return nil
		}
		if name == ".git" || name == "src/raft" || path.Ext(name) == ".go" {
			found = true
			return fs.SkipAll
		}
		if name == "." || !d.IsDir() {
			return nil
		}
		if _, err := fs.Stat(files, path.Join(name, "marks.json")); err == nil || gradebook.MadeByTabraft(files, name) {
			return fs.SkipDir
		}
		return nil
	})
	return found
}

// ForeignFiles returns the entries of OutFolder, other than inputs, if no grading has written there yet. They may be
// the submission of a student who has that folder's name.
func ForeignFiles(dir string, inputs ...string) (names []string) {
	folder := filepath.Join(dir, OutFolder)
	entries, _ := os.ReadDir(folder)
	saved, _ := fs.Glob(os.DirFS(folder), "*/marks.json")
	for _, e := range entries {
		if len(saved) > 0 || slices.Contains(outFiles, e.Name()) {
			return nil
		}
		isInput := func(input string) bool { return SameFile(input, filepath.Join(folder, e.Name())) }
		if !slices.ContainsFunc(inputs, isInput) {
			names = append(names, e.Name())
		}
	}
	return names
}

// SameFile reports whether two paths lead to one file.
func SameFile(a, b string) bool {
	one, err := os.Stat(a)
	other, otherErr := os.Stat(b)
	return err == nil && otherErr == nil && os.SameFile(one, other)
}
