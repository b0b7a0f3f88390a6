package gradebook

import (
	"cmp"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"tabraft/raft/lab/tool/submission"

	"golang.org/x/text/unicode/norm"
)

// submissions.go: finds the students and their files in a folder that was downloaded from a learning platform.

// Identity identifies the author of a submission.
type Identity struct {
	// Name is the student's or team's name, taken from the file name. ID is the platform's number for the student or
	// the submission, if known.
	Name string `json:"name"`
	ID   string `json:"id,omitempty"`
	// Late is set if the platform flagged the submission as late.
	Late bool `json:"late,omitempty"`
	// Team lists the members of a team, if the platform names them.
	Team []string `json:"team,omitempty"`

	platform  Platform
	anonymous bool       // Name is a word such as Participant, followed by ID
	logins    [][]string // for each member, the logins, e-mail addresses and student numbers that are known
	otherIDs  []string   // alternative values of ID, if the file names are ambiguous
}

// A Submission has the files of one student or team.
type Submission struct {
	Identity
	// Choice is the path of the Raft to grade, if the teacher has chosen it: see grade.ReadChoices.
	Choice string

	ClassChoice string // the path that the teacher has chosen for everybody without a Choice

	Parts  []Part
	folder string // overrides the result of FolderOf after a name collision
}

// A Part is one file or folder of a submission. Canvas and Blackboard put all students' files into one folder.
type Part struct {
	Path      string // its path on disk
	Name      string // the name that the student gave it
	Attempt   string // a sortable timestamp, if the platform keeps several attempts
	FileID    string // Canvas's file number
	IsReceipt bool   // it is Blackboard's receipt, not a student's file
}

// A Download is the content of a folder of submissions.
type Download struct {
	// Submissions are sorted by name.
	Submissions []*Submission
	// Skipped lists the files and folders that belong to no student, relative to the download's folder.
	Skipped []string
}

// Platforms returns the platforms whose naming schemes occur in the download.
func (d *Download) Platforms() (all []Platform) {
	for _, s := range d.Submissions {
		if !slices.Contains(all, s.platform) {
			all = append(all, s.platform)
		}
	}
	return all
}

// Find returns the submissions in a folder, skipping the paths in own, which are the teacher's files. FolderOf gives no
// submission one of the reserved names, which must be in lower case.
func Find(dir string, own, reserved []string) (*Download, error) {
	if info, err := os.Stat(dir); err == nil && !info.IsDir() {
		return nil, fmt.Errorf("%s is a file: unpack the download, and name its folder", dir)
	}
	f := &finder{top: dir}
	for _, name := range own {
		if info, err := os.Stat(name); err == nil {
			f.own = append(f.own, info)
		}
	}
	d, err := f.read(dir, 0)
	if err != nil {
		return nil, err
	}
	if len(d.Submissions) == 0 {
		return nil, fmt.Errorf("%s has no submissions: expected a folder, a .zip, a .tar.gz or a .txtar per student", dir)
	}
	d.Submissions = merged(d.Submissions)
	nameAnonymous(d.Submissions)
	deriveLogins(d.Submissions)
	slices.SortFunc(d.Submissions, func(a, b *Submission) int {
		return cmp.Or(strings.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name)),
			strings.Compare(a.ID, b.ID), strings.Compare(a.Name, b.Name))
	})
	separateFolders(d.Submissions, reserved)
	return d, nil
}

// maxSmallFile limits a file that is read only to learn whose it is, in bytes.
const maxSmallFile = 1 << 20

// maxWrappers limits how many enclosing folders Find descends through.
const maxWrappers = 4

// A finder searches the download in top for submissions. It skips the teacher's files, which are listed in own.
type finder struct {
	top string
	own []fs.FileInfo
}

// read returns a submission for each entry of a folder. It descends into entries that contain several students' work,
// because downloads often have an enclosing folder.
func (f *finder) read(dir string, depth int) (*Download, error) {
	d, err := f.list(dir)
	if err != nil || depth == maxWrappers {
		return d, err
	}
	alone := len(merged(d.Submissions)) == 1
	var kept, wrappers []*Submission
	for _, s := range d.Submissions {
		if s.platform != Folders || len(s.Parts) == 0 || !IsFolder(s.Parts[0].Path) || holdsCode(s.Parts[0].Path) {
			kept = append(kept, s)
			continue
		}
		inside, err := f.read(s.Parts[0].Path, depth+1)
		if err != nil {
			return nil, err
		}
		ofPlatform := slices.ContainsFunc(inside.Platforms(), func(p Platform) bool { return p != Folders })
		if !ofPlatform && (!alone || len(merged(inside.Submissions)) < 2) {
			kept = append(kept, s)
			continue
		}
		wrappers, kept = append(wrappers, s), append(kept, inside.Submissions...)
		d.Skipped = append(d.Skipped, inside.Skipped...)
	}
	d.Submissions = slices.DeleteFunc(kept, func(s *Submission) bool { // drop archives already unpacked as a folder
		packed := s.platform == Folders && filepath.Dir(s.Parts[0].Path) == filepath.Clean(dir) &&
			slices.ContainsFunc(wrappers, func(w *Submission) bool { return w.Name == s.Name })
		if packed {
			d.Skipped = append(d.Skipped, f.relative(s.Parts[0].Path))
		}
		return packed
	})
	return d, nil
}

// list returns a submission for each entry of a folder that looks like a student's work, without descending.
func (f *finder) list(dir string) (*Download, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool {
		info, err := os.Stat(filepath.Join(dir, e.Name()))
		return submission.IsClutter(e.Name()) || e.Name() == gradescopeMetadata ||
			err == nil && slices.ContainsFunc(f.own, func(own fs.FileInfo) bool { return os.SameFile(own, info) })
	})
	named, err := recognize(dir, entries)
	if err != nil {
		return nil, err
	}
	d := &Download{}
	var loose []string
	for _, e := range entries {
		at, s := filepath.Join(dir, e.Name()), named[e.Name()]
		delete(named, e.Name())
		mayBeSubmission := e.IsDir() || e.Type().IsRegular() && submission.Stem(e.Name()) != e.Name()
		switch {
		case s != nil:
		case e.IsDir() && MadeByTabraft(os.DirFS(at), "."), mayBeSubmission && isResults(at):
			d.Skipped = append(d.Skipped, f.relative(at))
			continue
		case e.IsDir():
			s = &Submission{Identity: Identity{Name: e.Name(), platform: Folders}, Parts: []Part{{Name: e.Name()}}}
		case submission.Stem(e.Name()) != e.Name() || e.Type()&fs.ModeSymlink != 0:
			s = newSubmission(Folders, submission.Stem(e.Name()), "", Part{Name: e.Name()})
		default:
			loose = append(loose, e.Name())
			continue
		}
		s.Parts[0].Path = at
		d.Submissions = append(d.Submissions, s)
	}
	// The platform lists the remaining submissions, but their folders are missing.
	for _, name := range slices.Sorted(maps.Keys(named)) {
		named[name].Parts = nil
		d.Submissions = append(d.Submissions, named[name])
	}
	for _, name := range loose { // attach a file such as anna.pdf to the submission anna.zip
		at, person := filepath.Join(dir, name), strings.TrimSuffix(name, filepath.Ext(name))
		if i := slices.IndexFunc(d.Submissions, func(s *Submission) bool { return s.Name == person }); i >= 0 {
			d.Submissions[i].Parts = append(d.Submissions[i].Parts, Part{Path: at, Name: name})
		} else {
			d.Skipped = append(d.Skipped, f.relative(at))
		}
	}
	return d, nil
}

func (f *finder) relative(at string) string {
	name, err := filepath.Rel(f.top, at)
	if err != nil {
		return at
	}
	return filepath.ToSlash(name)
}

// merged combines the entries of each student into one submission.
func merged(entries []*Submission) (all []*Submission) {
	people := map[[3]string]*Submission{}
	for _, s := range entries {
		key := [3]string{string(s.platform), norm.NFC.String(s.Name), s.ID}
		if people[key] == nil {
			people[key] = &Submission{Identity: s.Identity}
			all = append(all, people[key])
		}
		one := people[key]
		one.Parts, one.Late = append(one.Parts, s.Parts...), one.Late || s.Late
		if len(s.otherIDs) == 0 { // this file's name is unambiguous
			one.otherIDs = nil
		}
	}
	return all
}

// FolderOf returns the name of the folder for a student's results. It is safe on every system.
func FolderOf(s *Submission) string {
	if s.folder != "" {
		return s.folder
	}
	name := s.Name
	if !s.anonymous {
		name += " " + s.ID
	}
	return cmp.Or(fileName(name), "_")
}

// fileName converts a text to a file name that is valid on all systems.
func fileName(text string) string {
	name := strings.Map(func(r rune) rune {
		if r < ' ' || strings.ContainsRune(`<>:"/\|?*`, r) {
			return '_'
		}
		return r
	}, text)
	return strings.Trim(strings.ToValidUTF8(name[:min(len(name), 100)], ""), " .")
}

// separateFolders gives each student a folder of their own, also on systems that ignore case.
func separateFolders(all []*Submission, reserved []string) {
	taken := map[string]bool{"con": true, "prn": true, "aux": true, "nul": true}
	for _, name := range reserved {
		taken[name] = true
	}
	for _, s := range all {
		base := FolderOf(s)
		for n := 2; taken[strings.ToLower(norm.NFC.String(FolderOf(s)))]; n++ {
			s.folder = fmt.Sprintf("%s (%d)", base, n)
		}
		taken[strings.ToLower(norm.NFC.String(FolderOf(s)))] = true
	}
}

// IsFolder reports whether a path is a folder, and not a link to one.
func IsFolder(at string) bool {
	info, err := os.Lstat(at)
	return err == nil && info.IsDir()
}

// DeclaresMake matches the source of a Raft.
var DeclaresMake = regexp.MustCompile(`(?m)^func Make\(`)

// holdsCode reports whether a folder is one student's code, as opposed to a folder of submissions.
func holdsCode(dir string) bool {
	entries, _ := os.ReadDir(dir)
	named, _ := recognize(dir, entries)
	goFiles, rafts := 0, 0
	for _, e := range entries {
		if slices.Contains([]string{"go.mod", "src", "raft", "raft1", "labrpc", "Makefile", ".git"}, e.Name()) {
			return true
		}
		if named[e.Name()] == nil && filepath.Ext(e.Name()) == ".go" && !submission.IsClutter(e.Name()) {
			goFiles++
			if text, _ := ReadFile(filepath.Join(dir, e.Name()), maxSmallFile); DeclaresMake.Match(text) {
				rafts++
			}
		}
	}
	// If there are at least three Go files and each is a complete Raft, they are the submissions of different students.
	return goFiles > 0 && (rafts < goFiles || rafts < 3)
}

// MadeByTabraft reports whether -similar or -gradescope has written a folder.
func MadeByTabraft(files fs.FS, folder string) bool {
	has := func(name string) bool {
		_, err := fs.Stat(files, path.Join(folder, name))
		return err == nil
	}
	return has("base/skeleton") && (has("hand-ins") || has("base/textbook")) ||
		has("run_autograder") && has("setup.sh") && has("tabraft")
}

// ReadFile reads a file of at most limit bytes.
func ReadFile(name string, limit int64) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	all, err := io.ReadAll(io.LimitReader(f, limit+1))
	if err == nil && int64(len(all)) > limit {
		return nil, fmt.Errorf("%s is larger than %d MiB", name, limit>>20)
	}
	return all, err
}
