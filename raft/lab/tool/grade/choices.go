package grade

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"tabraft/raft/input"
)

// ChoicesFile is the file beside the submissions in which the teacher chooses among a student's Rafts: see ReadChoices.
const ChoicesFile = "choices.txt"

// ReadChoices reads ChoicesFile, and sets the Choice of submissions. Each line has a student, a colon, and a path:
//
//	Jane Doe 1201: lab3.zip/src/raft
func ReadChoices(file []byte, all []*Submission) error {
	text, err := input.Text(file)
	if err != nil {
		return err
	}
	for i, line := range strings.Split(text, "\n") {
		if line = strings.TrimSpace(line); line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		who, choice, ok := strings.Cut(line, ":")
		is := func(name string) bool { return slices.Equal(words(name), words(who)) }
		var matches []*Submission
		for _, s := range all {
			if folderOf(s) == strings.TrimSpace(who) {
				matches = []*Submission{s}
				break
			}
			if is(folderOf(s)) || is(s.Name) {
				matches = append(matches, s)
			}
		}
		switch {
		case !ok:
			err = errors.New("expected a student, a colon and a path, as -plan prints them")
		case len(matches) != 1:
			err = fmt.Errorf("%d submissions have this name; copy the line that -plan prints", len(matches))
		case matches[0].Choice != "":
			err = errors.New("an earlier line already chooses for this student")
		}
		if err != nil {
			return fmt.Errorf("line %d, %q: %w", i+1, line, err)
		}
		matches[0].Choice = cmp.Or(strings.TrimSpace(choice), ".")
	}
	return nil
}
