package grade

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"tabraft/raft/lab/tool/submission"
)

// uploads.go: a platform's import replaces the grades that a teacher has corrected since the export. tabraft cannot
// know which of its files were uploaded. But a late submission comes days after the first grading, so the export of
// that grading is then refused. A teacher who only corrects the settings has usually not uploaded yet, and is told.

// uploadsFile, in OutFolder, has the Uploads. It is written when a grading with a platform's export has finished.
const uploadsFile = "uploads.json"

// Uploads describes the files to upload that earlier gradings of a folder have written.
type Uploads struct {
	// Students has the students in those files, by the title of the column.
	Students map[string][]string
	// Submissions has the stamp of each submission at the last grading.
	Submissions []string

	file     string
	finished time.Time // by the file system's clock, like the time of an export
	current  []*Submission
	stamps   []string // of current, before they are graded
}

// ReadUploads returns the Uploads of a folder, which now has the given submissions.
func ReadUploads(dir string, submissions []*Submission) *Uploads {
	u := &Uploads{Students: map[string][]string{}, file: filepath.Join(dir, OutFolder, uploadsFile), current: submissions}
	text, _ := ReadFile(u.file, MaxTable)
	if info, err := os.Stat(u.file); err == nil && json.Unmarshal(text, u) == nil {
		u.finished = info.ModTime()
	}
	for _, s := range submissions {
		u.stamps = append(u.stamps, stampOf(s))
	}
	return u
}

// stampOf returns a hash of the names, sizes and times of a submission's files.
func stampOf(s *Submission) string {
	var files []byte
	for _, part := range s.Parts {
		_ = filepath.WalkDir(part.Path, func(name string, d fs.DirEntry, err error) error { // grading reports errors
			switch {
			case err != nil:
			case d.IsDir() && submission.IsClutter(d.Name()):
				return fs.SkipDir
			case !d.IsDir() && !submission.IsClutter(d.Name()):
				if info, err := os.Stat(name); err == nil {
					below, _ := filepath.Rel(filepath.Dir(part.Path), name)
					files = fmt.Appendln(files, below, info.Size(), info.ModTime().Unix())
				}
			}
			return nil
		})
	}
	return hashOf(files)
}

// Repeated returns how many of the students in a filled table were in an earlier file to upload.
func (u *Uploads) Repeated(f *Filled) (count int) {
	for _, student := range f.Students {
		if _, found := slices.BinarySearch(u.Students[f.Column], student); found && f.IsUpload {
			count++
		}
	}
	return count
}

// Check refuses an export from before the last grading, if a submission has arrived or changed since, and the upload
// would set a grade for the second time.
func (u *Uploads) Check(export string, f *Filled) error {
	info, err := os.Stat(export)
	if err != nil || !info.ModTime().Before(u.finished) || u.Repeated(f) == 0 {
		return err
	}
	for i, s := range u.current {
		if _, isKnown := slices.BinarySearch(u.Submissions, u.stamps[i]); !isKnown {
			return fmt.Errorf("%s is older than the last grading, and the submission of %q is new or has changed. "+
				"A second upload from this export would undo the grades that you have corrected in %s. "+
				"Export the table again, and pass the new file", export, s.Name, f.Platform)
		}
	}
	return nil
}

// Add records that a grading has finished, and has written a filled table.
func (u *Uploads) Add(f *Filled) error {
	if !f.IsUpload {
		return nil
	}
	u.Students[f.Column] = slices.Compact(slices.Sorted(slices.Values(append(u.Students[f.Column], f.Students...))))
	u.Submissions = slices.Sorted(slices.Values(u.stamps))
	text, _ := json.Marshal(u) // never fails for strings
	return writeAtomically(u.file, text)
}
