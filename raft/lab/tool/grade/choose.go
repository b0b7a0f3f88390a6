package grade

import (
	"fmt"
	"go/parser"
	"go/token"
	"maps"
	"path"
	"slices"
	"strings"
	"testing/fstest"

	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/tool/internal/gradebook"
	"tabraft/raft/lab/tool/submission"
)

// choose.go: applies submission.Choose to the archives and attempts of a submission, and to the teacher's choice.

// A candidate is a Raft or service found in a submission, which may contain several.
type candidate struct {
	*tree
	submission.Package
	// If several files in the folder declare Make, file is the one that this candidate uses, and excluded lists the
	// rest.
	file     string
	excluded []string
}

// name returns the path of the candidate in the submission.
func (c candidate) name() string { return path.Join(c.prefix, c.Folder, c.file) }

func namesOf(all []candidate) (names []string) {
	for _, c := range all {
		names = append(names, c.name())
	}
	return names
}

// syntaxError returns the first syntax error in the candidate's files, or nil.
func (c candidate) syntaxError() error {
	for _, name := range slices.Sorted(maps.Keys(c.files)) {
		if path.Dir(name) == c.Folder && path.Ext(name) == ".go" {
			if _, err := parser.ParseFile(token.NewFileSet(), path.Base(name), c.files[name].Data, 0); err != nil {
				return err
			}
		}
	}
	return nil
}

// A chooser picks the Raft or service to grade among the contents of one submission.
type chooser struct {
	*contents
	submission *Submission
	dir        string
	service    course.Kind
	copies     map[string]*staged // by the name of the candidate
	packages   []candidate        // of every kind
}

// findPackages lists the Rafts and services of all trees. A folder with several files that declare Make has a Raft for
// each.
func (ch *chooser) findPackages() {
	for _, t := range ch.trees {
		files := t.indexed()
		for _, p := range submission.Packages(files) {
			makers := submission.RaftFiles(files, p.Folder)
			if p.Kind != "" || len(makers) == 1 {
				ch.packages = append(ch.packages, candidate{tree: t, Package: p})
				continue
			}
			for i, file := range makers {
				ch.packages = append(ch.packages, candidate{t, p, file, slices.Delete(slices.Clone(makers), i, i+1)})
			}
		}
	}
}

// candidates returns the submission's packages of a kind.
func (ch *chooser) candidates(kind course.Kind) []candidate {
	return slices.DeleteFunc(slices.Clone(ch.packages), func(c candidate) bool { return c.Kind != kind })
}

// choose returns the candidate to grade. If the teacher must choose, the Selection has a Remedy.
func (ch *chooser) choose(all []candidate) (candidate, Selection) {
	if choice := ch.submission.Choice; choice != "" {
		i := slices.IndexFunc(all, func(c candidate) bool { return samePath(c.name(), choice) })
		if i < 0 {
			return ch.undecided(fmt.Sprintf("%s names %s, where there is nothing to grade", ChoicesFile, choice), all)
		}
		return all[i], Selection{Note: fmt.Sprintf("%s chooses %s", ChoicesFile, all[i].name())}
	}
	choice := ch.submission.ClassChoice
	if choice == "" {
		return ch.chooseVersion(all)
	}
	meant := matchingClassChoice(namesOf(all), choice)
	if len(meant) == 0 {
		why := fmt.Sprintf("%s names %s for the class, where there is nothing to grade", ChoicesFile, choice)
		none, s := ch.undecided(why, all)
		s.Fix = "put the code of this assignment into " + choice
		return none, s
	}
	// Several attempts or copies of a repository may have that folder.
	chosen, s := ch.chooseVersion(slices.DeleteFunc(slices.Clone(all), func(c candidate) bool {
		return !slices.Contains(meant, c.name())
	}))
	s.versions = nil // there can be no second line for the class
	if s.Remedy == "" {
		s.Note = strings.TrimSuffix(fmt.Sprintf("%s chooses %s for the class; %s", ChoicesFile, choice, s.Note), "; ")
	}
	return chosen, s
}

// chooseVersion is like choose, but does not ask the teacher's choices.
func (ch *chooser) chooseVersion(all []candidate) (candidate, Selection) {
	left := slices.DeleteFunc(slices.Clone(all), ch.isSkeleton)
	if len(left) == 0 {
		if s := ch.explainUnread(); s.Remedy != "" {
			return candidate{}, s
		}
		return all[len(all)-1], Selection{Note: "it is still the starter code: every RPC handler is empty"}
	}
	last := ch.attempts[len(ch.attempts)-1]
	if left = slices.DeleteFunc(left, func(c candidate) bool { return c.attempt != last }); len(left) == 0 {
		return ch.undecided(fmt.Sprintf("the last attempt, %s, has nothing to grade, but an earlier one has", last),
			all)
	}
	for _, u := range ch.unreadable {
		if u.attempt == last && u.mayHoldCode {
			return ch.undecided(fmt.Sprintf("%s may hold another version, but cannot be read: %v", u.name, u.why), left)
		}
	}
	if len(left) <= submission.MaxVersions { // each version is copied to disk
		left = submission.Choose(left, ch.version)
	}
	if len(left) > 1 {
		none, s := ch.undecided(fmt.Sprintf("it has %d versions that could count", len(left)), left)
		s.versions = namesOf(left[:min(len(left), submission.MaxVersions)])
		return none, s
	}
	if len(ch.attempts) > 1 {
		return left[0], Selection{Note: fmt.Sprintf("the last of %d attempts counts, %s", len(ch.attempts), last)}
	}
	return left[0], Selection{}
}

// isSkeleton reports whether a candidate can earn no points, because it is still the starter code. A service with a
// second part, such as the rsm, can earn points without any RPC handler.
func (ch *chooser) isSkeleton(c candidate) bool {
	own := fstest.MapFS{}
	for name, file := range c.files {
		if path.Dir(name) == c.Folder && !slices.Contains(c.excluded, path.Base(name)) {
			own[path.Base(name)] = file
		}
	}
	return len(ch.service.Parts()) == 1 && ch.service != course.Shards && submission.IsSkeleton(own, ".")
}

func (ch *chooser) undecided(why string, all []candidate) (candidate, Selection) {
	s := Selection{
		Remedy: fmt.Sprintf("put one of these lines into %s beside the submissions:", ChoicesFile),
		Fix:    "keep only the version that should count",
	}
	var names []string
	for _, c := range all[:min(len(all), submission.MaxVersions)] {
		names = append(names, c.name())
		s.Remedy += "\n" + gradebook.FolderOf(ch.submission) + ": " + c.name()
	}
	s.Problem = why + " (found: " + strings.Join(names, ", ") + ")"
	return candidate{}, s
}

func samePath(a, b string) bool { return submission.EntryName(a) == submission.EntryName(b) }

// version describes a candidate that is not the skeleton.
func (ch *chooser) version(c candidate) submission.Version {
	s, err := ch.copy(c)
	return submission.Version{Package: s.Package,
		Data: fmt.Sprintf("%q %q %v", s.data, slices.Sorted(maps.Values(s.embedded)), err)}
}
