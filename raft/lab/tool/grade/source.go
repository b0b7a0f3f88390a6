package grade

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"tabraft/raft/input/textfile"
	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/tool/internal/defect"
	"tabraft/raft/lab/tool/submission"
)

// source.go: decides what is graded in a submission, or why nothing is.

// A Selection says which part of a submission is graded, or why none is.
type Selection struct {
	// Source is the path of the Raft or service in the submission, and Note explains the choice.
	Source string `json:"source,omitempty"`
	Note   string `json:"note,omitempty"`
	// Unused lists the submitted files and folders that are ignored.
	Unused []string `json:"unused,omitempty"`
	// Borrowed lists the files of the teacher's course that are compiled in because the student has not submitted them.
	Borrowed []string `json:"borrowed,omitempty"`
	// Problem is the reason why the submission cannot be tested.
	Problem string `json:"why,omitempty"`
	// Remedy is set if the grade is left empty (see Points.decide), and tells the teacher how to get a grade. Fix is also
	// set if a change to the submission would help, and names that change for the student.
	Remedy string `json:"decide,omitempty"`
	Fix    string `json:"fix,omitempty"`
	// Copied tells the teacher, and never the student, what the code resembles. See Compare.
	Copied string `json:"copied,omitempty"`

	proof  proof       // the reason why Problem means 0 points
	code   fingerprint // nil if the submission is still the starter code
	common []string    // the unused files that most submissions have: see omitCommon
	// found has the paths of all its Rafts or services of the graded kind, and versions those among which the teacher
	// has yet to choose. See ClassChoices.
	found, versions []string
}

// setFix leaves the grade empty until the teacher or the student has changed the submission.
func (s *Selection) setFix(fix string) { s.Remedy, s.Fix = fix+", and grade again", fix }

func (s *Selection) addNote(note string) { s.Note = strings.TrimPrefix(s.Note+"; "+note, "; ") }

// Select returns the Selection of a submission without grading it.
func Select(s *Submission, p *Points) (Selection, error) {
	temp, err := os.MkdirTemp("", "tabraft-plan-")
	if err != nil {
		return Selection{}, err
	}
	defer os.RemoveAll(temp)
	var m Scorecard
	_, m.Selection, err = p.stage(s, temp)
	p.decide(&m)
	return m.Selection, err
}

// stage is like the function stage, and also checks that the copy has what the tests need.
func (p *Points) stage(s *Submission, dir string) (copied *staged, selection Selection, err error) {
	copied, selection = stage(s, dir, p.Service)
	if copied == nil || p.lacksPackage(copied, &selection) {
		return nil, selection, nil
	}
	if !selection.checkLibrary(copied) || !selection.checkReach(p.Course.compiledFiles(copied), p.Service) {
		return nil, selection, nil
	}
	copied, err = p.Course.addCourseFiles(copied, &selection)
	return copied, selection, err
}

// stage chooses the Raft to grade, or the service of the given kind, and copies it to a folder below dir. The first
// result is nil if there is nothing to test.
func stage(s *Submission, dir string, service course.Kind) (*staged, Selection) {
	if len(s.Parts) == 0 {
		return nil, Selection{Problem: "its folder is missing from the download", Remedy: "download the submissions again"}
	}
	c, err := readContents(s)
	if err != nil {
		selection := Selection{Problem: "it cannot be read: " + err.Error()}
		selection.setFix("fix the submission")
		return nil, selection
	}
	ch := &chooser{contents: c, submission: s, dir: dir, service: service, copies: map[string]*staged{}}
	ch.findPackages()
	all := ch.candidates(service)
	other, hasOtherForm := ch.inOtherForm()
	if hasOtherForm && !slices.ContainsFunc(all, candidate.isBegun) {
		return nil, ch.explainOtherForm(other)
	}
	if len(all) == 0 {
		return nil, ch.explainMissing()
	}
	chosen, selection := ch.choose(all)
	selection.found = namesOf(all)
	if selection.Remedy != "" {
		return nil, selection
	}
	selection.Source = chosen.name()
	if hasOtherForm {
		selection.addNote(fmt.Sprintf("%s, which is this lab in the form %s, does not count", other.name(), other.Kind))
	}
	if ch.isMixed(chosen) {
		selection.Problem = "the files of a Raft and of a service are in one folder"
		selection.setFix("put each package into its own folder, and pack them as one archive")
		return nil, selection
	}
	copied, err := ch.copy(chosen)
	if err != nil {
		selection.setCopyError(err, chosen)
		return nil, selection
	}
	if one, other, name := copied.collision(); name != "" {
		selection.Problem = fmt.Sprintf("%s and %s both declare %s, so one may be a copy of the other", one, other,
			name)
		selection.setFix("delete the copies that should not count")
		return nil, selection
	}
	selection.Unused, copied.leftOut = ch.unused(chosen, copied, all), ch.leftOut(chosen, copied)
	if !ch.isSkeleton(chosen) {
		selection.code = fingerprintOf(copied.files)
	}
	return copied, selection
}

// setCopyError records why a candidate could not be copied.
func (s *Selection) setCopyError(err error, c candidate) {
	s.Problem = err.Error()
	switch syntax, embed := c.syntaxError(), (*embedError)(nil); {
	case errors.Is(err, submission.ErrNoRaft) && syntax != nil && !defect.IsNewerSyntax(syntax.Error()):
		s.Problem, s.proof = "the package does not compile: "+syntax.Error(), hasDefect
	case errors.As(err, &embed):
		s.setFix("make that file smaller or remove it")
	case errors.Is(err, errNotCopied):
		s.setFix("fix its file names")
	case errors.Is(err, textfile.ErrEncoding), errors.Is(err, textfile.ErrNotText):
		s.setFix("save that file as UTF-8 text")
	default:
		s.setFix("fix the submission")
	}
}
