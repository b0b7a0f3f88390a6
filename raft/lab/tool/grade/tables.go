package grade

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// tables.go: teachers type into the tables that a grading has written. So a table is replaced or deleted only if
// tabraft has written exactly that content, and for the same assignment. Any other one is renamed, and so is a
// TableFile with a grade that its successor changes or lacks.

// writtenFile, in OutFolder, has the hash of each table as tabraft has last written it. Under the table's name with
// assignmentSuffix, it has the table's Assignment.
const (
	writtenFile      = "tables.json"
	assignmentSuffix = "/assignment"
)

// An Assignment identifies what the grades in a table are for.
type Assignment string

// AssignmentOf returns the Assignment of a grading. column is the title of a gradebook's column, or "" for TableFile.
// Other points for the same tests only correct an assignment.
func AssignmentOf(p *Points, submissions []*Submission, column string) Assignment {
	folder := ""
	if len(submissions) > 0 {
		folder = submissions[0].ClassChoice
	}
	tests := slices.Sorted(maps.Keys(p.ByTest))
	return Assignment(hashOf(fmt.Appendf(nil, "%q %q %q %q", p.Service, tests, folder, column)))
}

// Tables writes the tables of the folder of submissions that it names: TableFile, and the gradebooks in OutFolder.
type Tables string

func (dir Tables) path(names ...string) string {
	return filepath.Join(string(dir), filepath.Join(names...))
}

// Write writes a table, and first renames an earlier one that Remove would keep.
func (dir Tables) Write(file string, content []byte, of Assignment) error {
	if old, err := ReadFile(file, MaxTable); err != nil || !bytes.Equal(old, content) {
		losesGrades := file == dir.path(TableFile) && !hasGradesOf(content, old)
		if err := dir.remove(file, of, losesGrades); err != nil {
			return err
		}
	}
	written := dir.written()
	written[dir.nameOf(file)] = hashOf(content)
	written[dir.nameOf(file)+assignmentSuffix] = string(of)
	text, _ := json.Marshal(written) // never fails for strings
	if err := os.MkdirAll(dir.path(OutFolder), 0o755); err != nil {
		return err
	}
	if err := writeAtomically(dir.path(OutFolder, writtenFile), text); err != nil {
		return err
	}
	return writeAtomically(file, content)
}

// Remove deletes a table, or renames it if it may have been edited, or may be of another assignment than next.
func (dir Tables) Remove(file string, next Assignment) error { return dir.remove(file, next, false) }

func (dir Tables) remove(file string, next Assignment, mustKeep bool) error {
	content, err := ReadFile(file, MaxTable)
	written := dir.written()
	hash, of := written[dir.nameOf(file)], Assignment(written[dir.nameOf(file)+assignmentSuffix])
	isUnchanged := hashOf(content) == hash || dir.matchesOverview(content)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case isUnchanged && of == next && !mustKeep:
		err = os.Remove(file)
	case isUnchanged:
		err = os.Rename(file, unusedName(file, "previous"))
	case hash == "":
		err = os.Rename(file, unusedName(file, "earlier"))
	default:
		err = os.Rename(file, unusedName(file, "edited"))
	}
	if err != nil {
		return fmt.Errorf("%w; if a spreadsheet has the file open, close it and run the same command again", err)
	}
	return nil
}

// hasGradesOf reports whether one TableFile has every grade of another.
func hasGradesOf(table, other []byte) bool {
	grades := gradesIn(table)
	for grade := range gradesIn(other) {
		if !grades[grade] {
			return false
		}
	}
	return true
}

// gradesIn returns the name, the points and the id of each graded student in a TableFile.
func gradesIn(table []byte) map[[3]string]bool {
	rows, _ := csv.NewReader(bytes.NewReader(table)).ReadAll() // a table that tabraft has not written is kept anyway
	grades := map[[3]string]bool{}
	for i, row := range rows {
		if i > 0 && len(row) > 2 && row[1] != "" {
			grades[[3]string{row[0], row[1], row[len(row)-2]}] = true
		}
	}
	return grades
}

// nameOf returns the key of a table in writtenFile, which stays valid if the folder is moved.
func (dir Tables) nameOf(file string) string {
	if file == dir.path(TableFile) {
		return TableFile
	}
	return OutFolder + "/" + filepath.Base(file)
}

// written returns the content of writtenFile. If that cannot be read, the result is empty, and all tables are kept.
func (dir Tables) written() map[string]string {
	var hashes map[string]string
	text, _ := ReadFile(dir.path(OutFolder, writtenFile), MaxSettings)
	if json.Unmarshal(text, &hashes) != nil || hashes == nil {
		return map[string]string{}
	}
	return hashes
}

// matchesOverview reports whether a table is the TableFile of the saved overview. Older versions have no writtenFile.
func (dir Tables) matchesOverview(content []byte) bool {
	var overview Report
	text, _ := ReadFile(dir.path(OutFolder, "marks.json"), MaxTable)
	if json.Unmarshal(text, &overview) != nil || len(overview.Rows) != len(overview.People) {
		return false
	}
	table, err := overview.table()
	return err == nil && bytes.Equal(table, content)
}

// unusedName returns a name such as marks-edited-1.csv.
func unusedName(file, label string) string {
	extension := filepath.Ext(file)
	for n := 1; ; n++ {
		name := fmt.Sprintf("%s-%s-%d%s", strings.TrimSuffix(file, extension), label, n, extension)
		if _, err := os.Lstat(name); err != nil {
			return name
		}
	}
}

var keptName = regexp.MustCompile(`^(.*)-(edited|earlier|previous)-\d+(\.\w+)?$`)

// Kept returns the renamed tables that still exist: those that were edited, those of which tabraft had no record, and
// those with previous grades.
func (dir Tables) Kept() (edited, earlier, previous []string) {
	for _, folder := range []string{".", OutFolder} {
		entries, _ := os.ReadDir(dir.path(folder))
		for _, e := range entries {
			switch m := keptName.FindStringSubmatch(e.Name()); {
			case m == nil || e.IsDir():
			case folder == "." && m[1]+m[3] != TableFile: // a student's file
			case m[2] == "edited":
				edited = append(edited, dir.path(folder, e.Name()))
			case m[2] == "previous":
				previous = append(previous, dir.path(folder, e.Name()))
			default:
				earlier = append(earlier, dir.path(folder, e.Name()))
			}
		}
	}
	return edited, earlier, previous
}

// Gradebooks returns the gradebooks that runs have written into OutFolder, and that still exist.
func (dir Tables) Gradebooks() (files []string) {
	written := dir.written()
	entries, _ := os.ReadDir(dir.path(OutFolder))
	for _, e := range entries {
		if file := dir.path(OutFolder, e.Name()); written[dir.nameOf(file)] != "" {
			files = append(files, file)
		}
	}
	return files
}
