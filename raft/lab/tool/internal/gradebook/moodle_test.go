package gradebook

import (
	"archive/zip"
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
)

// The files in testdata/moodle-4.5 are exports of Moodle 4.5.5 with generated students, and the names in the archives
// of their submissions.

func moodleFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile("testdata/moodle-4.5/" + name)
	must.Succeed(t, err)
	return string(text)
}

// moodleClass grades the download of an assignment. Each submission gets its folder's number as points, out of 40.
func moodleClass(t *testing.T, assignment string) (submissions []*Submission, all []*Grade) {
	t.Helper()
	dir, download := t.TempDir(), files{}
	for name := range strings.Lines(moodleFile(t, assignment+"-zip-listing.txt")) {
		download[strings.TrimSpace(name)] = ""
	}
	must.Succeed(t, toolchain.WriteFiles(dir, download))
	submissions = found(t, dir)
	for _, s := range submissions {
		points, err := strconv.ParseFloat(strings.Split(s.Parts[0].Path[len(dir):], "_")[1], 64)
		must.Succeed(t, err)
		all = append(all, &Grade{Identity: s.Identity, Points: points, MaxPoints: 40})
	}
	return submissions, all
}

// records returns the rows of a table as maps from the titles to the cells.
func records(t *testing.T, table string) (all []map[string]string) {
	t.Helper()
	rows, err := csv.NewReader(strings.NewReader(strings.TrimPrefix(table, "\ufeff"))).ReadAll()
	must.Succeed(t, err)
	for _, row := range rows[1:] {
		all = append(all, map[string]string{})
		for i, title := range rows[0] {
			all[len(all)-1][title] = row[i]
		}
	}
	return all
}

// Moodle's import of feedback reads the number after the first underscore: a group's in a team assignment, and
// otherwise a participant's. Its import of grades needs three columns.
func TestEveryoneWhoSubmittedInMoodleGetsTheirGradeAndFeedback(t *testing.T) {
	groups := map[string]string{"Team Red": "1", "Team Blue": "2", "Gruppe Grün": "3"}
	for assignment, students := range map[string]int{"solo": 7, "blind": 7, "teams": 6} {
		submissions, all := moodleClass(t, assignment)
		worksheet := moodleFile(t, assignment+"-worksheet.csv")
		filled, err := FillTable([]byte(worksheet), TableOptions{}, all)
		must.Succeed(t, err)
		grades := map[string]string{}
		for _, row := range records(t, string(filled.Table)) {
			if row["Last modified (grade)"] != "" {
				grades[row["Identifier"]] = row["Grade"]
			}
		}
		archive, undelivered, err := Feedback(submissions, func(i int) ([]byte, error) { return json.Marshal(all[i]) })
		must.Succeed(t, err)
		pages := map[string]string{}
		z, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
		must.Succeed(t, err)
		for _, f := range z.File {
			page, err := fs.ReadFile(z, f.Name)
			must.Succeed(t, err)
			pages[strings.Split(f.Name, "_")[1]] += string(page)
		}
		if len(grades) != students || len(pages) != len(all) || len(undelivered) > 0 {
			t.Errorf("%s: the grades %v, %d pages, and by hand %q", assignment, grades, len(pages), undelivered)
		}
		for _, row := range records(t, worksheet) {
			number := strings.TrimPrefix(row["Identifier"], "Participant ")
			if assignment == "teams" {
				number = groups[row["Group"]]
			}
			isRight := grades[row["Identifier"]] == number &&
				strings.Contains(pages[number], fmt.Sprintf(`"Points":%s,`, number))
			if strings.HasPrefix(row["Status"], "Submitted") && !isRight {
				t.Errorf("%s: %v gets %q and the page %s", assignment, row, grades[row["Identifier"]], pages[number])
			}
		}
	}
}

func TestTeamGetsItsGradeAlthoughMoodleEscapesTheNameOfItsFolder(t *testing.T) {
	teams := [][2]string{{"Smith & Jones", "Smith amp; Jones"}, {"R&D & Co", "Ramp;D amp; Co"}, {"A -> B", "A -gt; B"},
		{"1 < 2", "1 lt; 2"}, {"Camp; Fire", "Camp; Fire"}, {"O'Neil", "ONeil"}}
	dir, download := t.TempDir(), files{}
	worksheet := "Identifier,Full name,Group,Grade,Maximum grade,Last modified (grade)\n"
	for i, team := range teams {
		download[fmt.Sprintf("%s_%d_assignsubmission_file/a.pdf", team[1], i+1)] = ""
		worksheet += fmt.Sprintf("Participant %d,Student %c,%s,,40.00,-\n", 20+i, 'A'+i, team[0])
	}
	must.Succeed(t, toolchain.WriteFiles(dir, download))
	var all []*Grade
	for _, s := range found(t, dir) {
		points, err := strconv.ParseFloat(s.ID, 64)
		must.Succeed(t, err)
		all = append(all, &Grade{Identity: s.Identity, Points: points, MaxPoints: 40})
	}
	filled, err := FillTable([]byte(worksheet), TableOptions{}, all)
	must.Succeed(t, err)
	var got []string
	for _, row := range records(t, string(filled.Table)) {
		got = append(got, row["Grade"])
	}
	if want := []string{"1", "2", "3", "4", "5", "6"}; !slices.Equal(got, want) {
		t.Errorf("got the grades %q, want %q; without a row: %q", got, want, filled.Unknown)
	}
}

func TestMoodlesGradebookGetsAllGradesButThoseOfNamesakes(t *testing.T) {
	_, all := moodleClass(t, "solo")
	const column = "Assignment: Lab 3 book (Real)"
	filled, err := FillTable([]byte(moodleFile(t, "gradebook.csv")), TableOptions{Column: "Lab 3 book", Max: 40}, all)
	must.Succeed(t, err)
	var got []string
	for _, row := range records(t, string(filled.Table)) {
		got = append(got, row["Email address"][:2]+"="+row[column])
	}
	if want := []string{"s5=6", "s0=4", "s3=1", "s4=5", "s7=3"}; !slices.Equal(got, want) || len(filled.Doubts) != 2 {
		t.Errorf("got %q and the doubts %q, want %q", got, filled.Doubts, want)
	}
}

// With several markers, Moodle 5.3 imports each marker's column too.
func TestUploadRevertsNoMarkersMarks(t *testing.T) {
	const worksheet = "Identifier,Full name,Marker 1,Marker 2,Grade,Maximum grade,Last modified (grade)\n" +
		"Participant 7,Jane Doe,12.00,,,40.00,-\n"
	filled, err := FillTable([]byte(worksheet), TableOptions{}, marks(t, "Jane Doe, , 50"))
	if err != nil || filled.Written != 1 || strings.Contains(string(filled.Table), "Marker") {
		t.Errorf("%+v, %v", filled, err)
	}
}
