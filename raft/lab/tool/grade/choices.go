package grade

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"tabraft/raft/input/textfile"
	"tabraft/raft/lab/tool/internal/gradebook"
	"tabraft/raft/lab/tool/submission"
)

// ChoicesFile is the file beside the submissions in which the teacher chooses among a student's Rafts: see ReadChoices.
const ChoicesFile = "choices.txt"

// everybody stands for the whole class in ChoicesFile.
const everybody = "*"

// ReadChoices reads ChoicesFile, and sets the Choice of submissions. Each line has a student, a colon, and a path. One
// line may choose for all students who have no line of their own:
//
//	*: assignment4/src/raft
//	Jane Doe 1201: lab3.zip/src/raft
func ReadChoices(file []byte, all []*Submission) error {
	classChoice, err := parseChoices(file, func(who, choice string) error {
		switch matches := submissionsOf(who, all); {
		case len(matches) != 1:
			return fmt.Errorf("%d submissions have this name; copy the line that -plan prints", len(matches))
		case matches[0].Choice != "":
			return errors.New("an earlier line already chooses for this student")
		default:
			matches[0].Choice = choice
			return nil
		}
	})
	for _, s := range all {
		s.ClassChoice = classChoice
	}
	return err
}

// ClassChoice returns the path that ChoicesFile chooses for the class, or "". An autograder follows only that line,
// because it does not know the students' names. ignored has the students with lines of their own.
func ClassChoice(file []byte) (choice string, ignored []string, err error) {
	choice, err = parseChoices(file, func(who, _ string) error {
		ignored = append(ignored, who)
		return nil
	})
	return choice, ignored, err
}

// parseChoices returns the choice for the class, and calls forStudent with each other line.
func parseChoices(file []byte, forStudent func(who, choice string) error) (classChoice string, err error) {
	text, err := textfile.Read(file)
	if err != nil {
		return "", err
	}
	for i, line := range strings.Split(text, "\n") {
		if line = strings.TrimSpace(line); line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		who, choice, ok := strings.Cut(line, ":")
		who, choice = strings.TrimSpace(who), cmp.Or(strings.TrimSpace(choice), ".")
		switch {
		case !ok:
			err = errors.New("expected a student, a colon and a path, as -plan prints them")
		case who != everybody:
			err = forStudent(who, choice)
		case classChoice != "":
			err = errors.New("an earlier line already chooses for the class")
		default:
			classChoice = choice
		}
		if err != nil {
			return "", fmt.Errorf("line %d, %q: %w", i+1, line, err)
		}
	}
	return classChoice, nil
}

// submissionsOf returns the submissions that a name in ChoicesFile can mean.
func submissionsOf(who string, all []*Submission) (matches []*Submission) {
	is := func(name string) bool { return gradebook.SameName(name, who) }
	for _, s := range all {
		if gradebook.FolderOf(s) == who {
			return []*Submission{s}
		}
		if is(gradebook.FolderOf(s)) || is(s.Name) {
			matches = append(matches, s)
		}
	}
	return matches
}

// matchingClassChoice returns the paths that a line for the class means. That is the path itself if the student has it,
// and otherwise all that end in it, because a repository may lie in an archive or a folder with the student's name.
func matchingClassChoice(paths []string, choice string) []string {
	if i := slices.IndexFunc(paths, func(name string) bool { return samePath(name, choice) }); i >= 0 {
		return paths[i : i+1]
	}
	return slices.DeleteFunc(slices.Clone(paths), func(name string) bool {
		return !strings.HasSuffix(submission.EntryName(name), "/"+submission.EntryName(choice))
	})
}

// ClassChoices returns the lines for the whole class that the plan suggests. Each decides for several students who have
// no grade, and names a folder that most students have.
func ClassChoices(all []*Scorecard) (lines []string) {
	decides := map[string]int{}
	for _, m := range all {
		for _, name := range m.versions {
			decides[shortestChoice(m.found, name)]++
		}
	}
	for _, choice := range slices.Sorted(maps.Keys(decides)) {
		haveIt := 0
		for _, m := range all {
			haveIt += min(1, len(matchingClassChoice(m.found, choice)))
		}
		if decides[choice] > 1 && haveIt > len(all)/2 {
			lines = append(lines, everybody+": "+choice)
		}
	}
	return lines
}

// shortestChoice returns the shortest end of a path that means none of the other paths.
func shortestChoice(paths []string, name string) string {
	shortest := name
	for rest, more := name, true; more; _, rest, more = strings.Cut(rest, "/") {
		if slices.Equal(matchingClassChoice(paths, rest), []string{name}) {
			shortest = rest
		}
	}
	return shortest
}
