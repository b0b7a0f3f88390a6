package grade

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// feedback.go: packs the students' pages into one archive, in the form that their platform takes for a bulk upload.

// FeedbackFile is the archive of feedback pages in OutFolder.
const FeedbackFile = "feedback.zip"

// feedbackPage is the file name of the feedback page that a student receives.
const feedbackPage = "feedback.html"

// Feedback returns a zip with each student's feedback page, and the names of the students to whom the platform cannot
// deliver a page. table is the gradebook with the grades filled in, or nil.
func Feedback(
	submissions []*Submission, all []*Scorecard, table *Filled, o Options, page func(any) ([]byte, error),
) (archive []byte, undelivered []string, err error) {
	var out bytes.Buffer
	z := zip.NewWriter(&out)
	for i, m := range all {
		if m.Remedy != "" {
			continue
		}
		content, err := page(o.studentReport(m))
		if err != nil {
			return nil, nil, err
		}
		names := []string{folderOf(submissions[i]) + ".html"}
		switch m.platform {
		case Moodle:
			names = moodleFeedback(m, table)
		case Canvas:
			if names, content, err = canvasFeedback(submissions[i], content); err != nil {
				return nil, nil, err
			}
		}
		if len(names) == 0 {
			undelivered = append(undelivered, m.Name)
		}
		for _, name := range names {
			if err := addToZip(z, name, content); err != nil {
				return nil, nil, err
			}
		}
	}
	err = z.Close()
	return out.Bytes(), undelivered, err
}

func addToZip(z *zip.Writer, name string, content []byte) error {
	w, err := z.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Deflate, Modified: time.Now()})
	if err == nil {
		_, err = w.Write(content)
	}
	return err
}

// moodleFeedback returns the paths in the feedback zip that make Moodle deliver a page to a submission's authors.
// Moodle identifies the recipient by the number after the first underscore. A team's submission has the team's number,
// so the members' numbers are taken from the grading worksheet if there is one.
func moodleFeedback(m *Scorecard, table *Filled) (names []string) {
	numbers := []string{m.ID}
	if table != nil && table.Export == MoodleWorksheet {
		numbers = table.participants[m]
	}
	name := m.Name
	if m.anonymous {
		name = strings.TrimSuffix(name, " "+m.ID)
	}
	name = strings.TrimLeft(strings.ReplaceAll(fileName(name), "_", " "), "~")
	for _, number := range numbers {
		if number != "" {
			names = append(names, fmt.Sprintf("%s_%s_assignsubmission_file_/%s", name, number, feedbackPage))
		}
	}
	return names
}

// canvasFeedback returns the name and content of the file that Canvas attaches to a submission. Canvas uses the user ID
// and the ID of a submitted file, and shows the attachment under that file's name. So if the student submitted an
// archive, the page is wrapped in an archive of the same format.
func canvasFeedback(s *Submission, page []byte) (names []string, content []byte, err error) {
	parts := slices.DeleteFunc(slices.Clone(s.parts), func(p part) bool { return p.fileID == "" })
	if len(parts) == 0 || s.anonymous {
		return nil, nil, nil
	}
	person := strings.Join(strings.FieldsFunc(fileName(s.Name), func(r rune) bool { return r == '_' }), "")
	if isNumber(person) {
		person = "student"
	}
	named := func(p part) []string { return []string{fmt.Sprintf("%s_%s_%s_%s", person, s.ID, p.fileID, p.name)} }
	var out bytes.Buffer
	for _, p := range parts {
		switch name := strings.ToLower(p.name); {
		case strings.HasSuffix(name, ".zip"):
			z := zip.NewWriter(&out)
			err := errors.Join(addToZip(z, feedbackPage, page), z.Close())
			return named(p), out.Bytes(), err
		case strings.HasSuffix(name, ".tar.gz"), strings.HasSuffix(name, ".tgz"):
			z := gzip.NewWriter(&out)
			w := tar.NewWriter(z)
			err := w.WriteHeader(&tar.Header{Name: feedbackPage, Size: int64(len(page)), Mode: 0o644, ModTime: time.Now()})
			_, writeErr := w.Write(page)
			err = errors.Join(err, writeErr, w.Close(), z.Close())
			return named(p), out.Bytes(), err
		}
	}
	const advice = "<!-- This is the feedback on your submission. Rename the file to " + feedbackPage +
		", and open it. -->\n"
	return named(parts[0]), append([]byte(advice), page...), nil
}
