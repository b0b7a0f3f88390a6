package gradebook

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

// feedbackPage is the file name of the feedback page that a student receives.
const feedbackPage = "feedback.html"

// Feedback returns a zip with each student's feedback page, and the names of the students to whom the platform cannot
// deliver a page. page returns the page of the submission at an index, or nil if it gets none.
func Feedback(
	submissions []*Submission, page func(i int) ([]byte, error),
) (archive []byte, undelivered []string, err error) {
	var out bytes.Buffer
	z := zip.NewWriter(&out)
	platforms := (&Download{Submissions: submissions}).Platforms()
	isUploaded := slices.Contains(platforms, Moodle) || slices.Contains(platforms, Canvas)
	for i, s := range submissions {
		content, err := page(i)
		if err != nil {
			return nil, nil, err
		}
		if content == nil {
			continue
		}
		name := FolderOf(s) + ".html"
		switch s.platform {
		case Moodle:
			name = moodleFeedback(s)
		case Canvas:
			if name, content, err = canvasFeedback(s, content); err != nil {
				return nil, nil, err
			}
		default:
			if isUploaded { // the teacher has added this submission, so the platform has no identifier for it
				name = ""
			}
		}
		if name == "" {
			undelivered = append(undelivered, s.Name)
		} else if err := addToZip(z, name, content); err != nil {
			return nil, nil, err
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

// moodleFeedback returns the path in the feedback zip that makes Moodle deliver a page to a submission's authors, or
// "". Moodle identifies them by the number after the first underscore, which is that of the downloaded folder: a
// student's or a team's. Early releases of 4.1 need the last underscore, and later ones accept it.
func moodleFeedback(s *Submission) string {
	if s.ID == "" {
		return ""
	}
	name := s.Name
	if s.anonymous {
		name = strings.TrimSuffix(name, " "+s.ID)
	}
	name = strings.TrimLeft(strings.ReplaceAll(fileName(name), "_", " "), "~")
	return fmt.Sprintf("%s_%s_assignsubmission_file_/%s", name, s.ID, feedbackPage)
}

// canvasFeedback returns the name and content of the file that Canvas attaches to a submission. Canvas uses the user ID
// and the ID of a submitted file, and shows the attachment under that file's name. So if the student submitted an
// archive, the page is wrapped in an archive of the same format. The name is "" if no file was submitted.
func canvasFeedback(s *Submission, page []byte) (name string, content []byte, err error) {
	parts := slices.DeleteFunc(slices.Clone(s.Parts), func(p Part) bool { return p.FileID == "" })
	if len(parts) == 0 {
		return "", nil, nil
	}
	var out bytes.Buffer
	for _, p := range parts {
		switch name := strings.ToLower(p.Name); {
		case strings.HasSuffix(name, ".zip"):
			z := zip.NewWriter(&out)
			err := errors.Join(addToZip(z, feedbackPage, page), z.Close())
			return canvasName(s, p), out.Bytes(), err
		case strings.HasSuffix(name, ".tar.gz"), strings.HasSuffix(name, ".tgz"):
			z := gzip.NewWriter(&out)
			w := tar.NewWriter(z)
			err := w.WriteHeader(&tar.Header{Name: feedbackPage, Size: int64(len(page)), Mode: 0o644, ModTime: time.Now()})
			_, writeErr := w.Write(page)
			err = errors.Join(err, writeErr, w.Close(), z.Close())
			return canvasName(s, p), out.Bytes(), err
		}
	}
	const advice = "<!-- This is the feedback on your submission. Rename the file to " + feedbackPage +
		", and open it. -->\n"
	return canvasName(s, parts[0]), append([]byte(advice), page...), nil
}

// canvasName returns a name in which Canvas finds the IDs of a submission and of one of its files. It takes the first
// two numbers, or the two words after "anon", and ignores a file whose last word begins with "link".
func canvasName(s *Submission, p Part) string {
	person := strings.ReplaceAll(fileName(s.Name), "_", "")
	switch {
	case s.anonymous:
		person = "anon"
	case isNumber(person), person == "anon":
		person = "student"
	}
	return fmt.Sprintf("%s_%s_%s%s", person, s.ID, p.FileID, strings.ReplaceAll("_"+p.Name, "_link", "_Link"))
}
