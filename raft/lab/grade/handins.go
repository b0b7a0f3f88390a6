package grade

import (
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"tabraft/raft/input"
)

// handins.go: finds the people in a folder that was downloaded from a learning platform, and what
// each of them handed in.

// A Submission is what one person has handed in.
type Submission struct {
	// Name is the person's name, as the folder or file says it. ID is the platform's number for the
	// person or for the hand-in, if it is known.
	Name, ID string
	// Team has the names of all if several people handed in together, and the platform says who.
	Team []string
	// Late is set if the platform marked it so.
	Late bool
	// parts are the files and folders. Some platforms put each file beside those of other people.
	parts []part
}

// part is a file or folder of a hand-in.
type part struct {
	at   string // where it is
	name string // as the person named it
	when time.Time
}

// forms are the names that platforms give to hand-ins. The groups are the name, the mark of a late
// one, the number, and the name of the file.
var forms = []*regexp.Regexp{
	// Moodle: Full Name_123456_assignsubmission_file_, a folder, or a file with its name behind. People
	// without a team have no number.
	regexp.MustCompile(`^(?P<name>.+?)(?:_(?P<id>\d+))?_assignsubmission_[a-z]+_?(?P<file>.*)$`),
	// Blackboard: Lab 3_janedoe_attempt_2026-03-01-23-10-05_raft.zip
	regexp.MustCompile(`^.*_(?P<name>(?P<id>[^_]+))_attempt_(?P<attempt>\d{4}(?:-\d\d){5})(?:_(?P<file>.+)|\.txt)$`),
	// Canvas: LATE_anon_aB3dE_456_raft.zip, if nobody shall see the names
	regexp.MustCompile(`^(?P<late>LATE_)?(?P<name>anon_(?P<id>[0-9A-Za-z]+))_\d+_(?P<file>.+)$`),
	// Canvas: lastnamefirstname_LATE_123_456_raft.zip
	regexp.MustCompile(`^(?P<name>[^_]+)(?P<late>_LATE)?_(?P<id>\d+)_\d+_(?P<file>.+)$`),
}

// Find returns the hand-ins in a folder, by name. It skips files that belong to no person.
func Find(dir string) ([]*Submission, error) {
	dir, entries, err := people(dir)
	if err != nil {
		return nil, err
	}
	teams, err := submitters(dir)
	if err != nil {
		return nil, err
	}
	signedIn := receipts(dir, entries)
	found := map[string]*Submission{}
	for _, e := range entries {
		info, err := e.Info()
		if err != nil {
			return nil, err
		}
		h, p := recognise(e.Name(), signedIn)
		if !e.IsDir() && (p.name == "" || h.ID == "" && !isArchive(e.Name()) && filepath.Ext(e.Name()) != ".go") {
			continue // a receipt, a list of marks, or points.txt
		}
		if team := teams[e.Name()]; len(team) > 0 {
			h.Name, h.ID = strings.Join(team, ", "), e.Name()
			if len(team) > 1 {
				h.Team = team
			}
		}
		key := h.Name + "\n" + h.ID
		if found[key] == nil {
			found[key] = h
		}
		h, p.at = found[key], filepath.Join(dir, e.Name())
		if p.when.IsZero() {
			p.when = info.ModTime()
		}
		h.parts = append(h.parts, p)
	}
	if len(found) == 0 {
		return nil, fmt.Errorf("%s has no hand-ins: a folder, a .zip, a .tar.gz or a .txtar for each person", dir)
	}
	return slices.SortedFunc(maps.Values(found), func(a, b *Submission) int {
		return cmp.Or(strings.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name)), strings.Compare(a.ID, b.ID))
	}), nil
}

// recognise returns whose file or folder it is, by its name, and the name that the person gave to it. That is empty for
// Blackboard's receipts. signedIn has the names of Blackboard's people.
func recognise(name string, signedIn map[string]string) (*Submission, part) {
	for _, form := range forms {
		m := form.FindStringSubmatch(name)
		if m == nil {
			continue
		}
		group := func(name string) string {
			if i := form.SubexpIndex(name); i >= 0 {
				return m[i]
			}
			return ""
		}
		h, file := &Submission{Name: group("name"), ID: group("id"), Late: group("late") != ""}, group("file")
		attempt := group("attempt")
		if attempt == "" {
			return h, part{name: cmp.Or(file, name)}
		}
		for id, person := range signedIn {
			if strings.Contains(name, "_"+id+"_attempt_") && len(id) >= len(h.ID) {
				h.Name, h.ID = person, id
			}
		}
		when, _ := time.ParseInLocation("2006-01-02-15-04-05", attempt, time.Local)
		if file != "" {
			file = attempt + "/" + file // all of an attempt stay together
		}
		return h, part{name: file, when: when}
	}
	return &Submission{Name: stem(name)}, part{name: name}
}

// receipt is the first line of the text that Blackboard writes beside each attempt: "Name: Jane Doe (jdoe)".
var receipt = regexp.MustCompile(`^[^:]+:\s*(.+) \((.+)\)\s*(?:\n|$)`)

// receipts returns the names of Blackboard's people by the names with which they sign in.
func receipts(dir string, entries []os.DirEntry) map[string]string {
	names := map[string]string{}
	for _, e := range entries {
		info, err := e.Info()
		isReceipt := strings.Contains(e.Name(), "_attempt_") && filepath.Ext(e.Name()) == ".txt"
		if err != nil || !isReceipt || info.Size() > maxReceipt {
			continue
		}
		file, _ := os.ReadFile(filepath.Join(dir, e.Name())) // without its text a person has the name to sign in
		text, _ := input.Text(file)
		if m := receipt.FindStringSubmatch(text); m != nil {
			names[m[2]] = m[1]
		}
	}
	return names
}

// maxReceipt bounds the size of a receipt, in bytes. It has the comment of the person, too.
const maxReceipt = 1 << 20

// people returns the folder that has an entry for each person, and these entries. Unpacked downloads
// often have one folder more.
func people(dir string) (string, []os.DirEntry, error) {
	for {
		entries, err := os.ReadDir(dir)
		if err != nil {
			return "", nil, err
		}
		entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool { return ignored(e.Name()) || e.Type()&fs.ModeSymlink != 0 })
		if len(entries) != 1 || !entries[0].IsDir() || holdsCode(filepath.Join(dir, entries[0].Name())) {
			return dir, entries, nil
		}
		dir = filepath.Join(dir, entries[0].Name())
	}
}

// holdsCode reports whether a folder is one person's: it has a file or folder of a checkout.
func holdsCode(dir string) bool {
	for _, sign := range []string{"go.mod", "src", "Makefile", ".git", "*.go"} {
		if found, _ := filepath.Glob(filepath.Join(dir, sign)); len(found) > 0 {
			return true
		}
	}
	return false
}

// ignored reports whether a name in the folder is no person's: what systems add, and what Marks
// writes.
func ignored(name string) bool {
	return strings.HasPrefix(name, ".") || name == "__MACOSX" || name == OutFolder || name == MarksFile
}

// archives are the endings of hand-ins in one file. Some cannot be read, and the marks say so.
var archives = []string{".tar.gz", ".tar.xz", ".tar.bz2", ".tgz", ".tar", ".gz", ".zip", ".txtar", ".rar", ".7z"}

func isArchive(name string) bool { return stem(name) != name && !strings.HasSuffix(name, ".go") }

// stem returns a name without the ending of an archive or a Go file.
func stem(name string) string {
	for _, ending := range append(archives, ".go") {
		if len(name) > len(ending) && strings.EqualFold(name[len(name)-len(ending):], ending) {
			return name[:len(name)-len(ending)]
		}
	}
	return name
}

// submitters returns the names of the people by folder, if the folder is Gradescope's:
// submission_metadata.yml has them.
func submitters(dir string) (map[string][]string, error) {
	text, err := os.ReadFile(filepath.Join(dir, "submission_metadata.yml"))
	if err != nil {
		return nil, nil // it is not Gradescope's
	}
	var all map[string]struct {
		Submitters []struct {
			Name string `yaml:":name"`
		} `yaml:":submitters"`
	}
	if err := yaml.Unmarshal(text, &all); err != nil {
		return nil, fmt.Errorf("submission_metadata.yml: %w", err)
	}
	names := map[string][]string{}
	for folder, one := range all {
		for _, s := range one.Submitters {
			names[folder] = append(names[folder], s.Name)
		}
	}
	return names, nil
}
