package grade

import (
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// submissions.go: finds the people in a folder that was downloaded from a learning platform, and what each of them
// submitted. platforms.go knows how the platforms name things.

// Identity says whose a submission is.
type Identity struct {
	// Name is the name of the person or team, as the folder or file says it. ID is the platform's number for the person
	// or for the submission, if it is known.
	Name string `json:"name"`
	ID   string `json:"id,omitempty"`
	// Late is set if the platform marked it so.
	Late bool `json:"late,omitempty"`
	// Team has the names of all members if several people submitted together, and the platform says who.
	Team []string `json:"team,omitempty"`

	platform  Platform
	anonymous bool       // Name is a word such as Participant, followed by ID
	logins    [][]string // for each member, the logins, e-mail addresses and student numbers that are known
	otherIDs  []string   // other ways to read ID from the names of the files
}

// A Submission is what one person or team has submitted.
type Submission struct {
	Identity
	// Choice is the path of the Raft that counts, if the teacher has named one: see ReadChoices.
	Choice string

	parts  []part
	folder string // in OutFolder, if it differs from the name and the ID
}

// A part is a file or folder of a submission. Some platforms put each file beside those of other people.
type part struct {
	at      string // where it is
	name    string // as the person named it
	attempt string // when it was submitted, if the platform keeps several attempts; it sorts by time
	fileID  string // Canvas's number for it
	receipt bool   // the platform wrote it
}

// A Download is what a folder holds.
type Download struct {
	// Submissions are sorted by name.
	Submissions []*Submission
	// Skipped has the files and folders that belong to nobody, relative to the folder.
	Skipped []string
}

// Platforms returns the forms in which the submissions came.
func (d *Download) Platforms() (all []Platform) {
	for _, s := range d.Submissions {
		if !slices.Contains(all, s.platform) {
			all = append(all, s.platform)
		}
	}
	return all
}

// Find returns the submissions in a folder. own has the paths of the teacher's files and folders, which may be there
// too.
func Find(dir string, own ...string) (*Download, error) {
	if info, err := os.Stat(dir); err == nil && !info.IsDir() {
		return nil, fmt.Errorf("%s is a file: unpack the download, and name its folder", dir)
	}
	f := &finder{top: dir}
	for _, name := range append(own, filepath.Join(dir, OutFolder), filepath.Join(dir, MarksFile)) {
		if info, err := os.Stat(name); err == nil {
			f.own = append(f.own, info)
		}
	}
	d, err := f.read(dir, 0)
	if err != nil {
		return nil, err
	}
	if len(d.Submissions) == 0 {
		return nil, fmt.Errorf("%s has no submissions: a folder, a .zip, a .tar.gz or a .txtar for each person", dir)
	}
	d.Submissions = merged(d.Submissions)
	nameAnonymous(d.Submissions)
	nameRepositories(d.Submissions)
	slices.SortFunc(d.Submissions, func(a, b *Submission) int {
		return cmp.Or(strings.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name)),
			strings.Compare(a.ID, b.ID), strings.Compare(a.Name, b.Name))
	})
	separateFolders(d.Submissions)
	return d, nil
}

// maxWrappers bounds the number of folders around the submissions.
const maxWrappers = 4

type finder struct {
	top string
	own []fs.FileInfo
}

// read returns a submission for each entry of a folder. It looks inside the entries that hold several people's work,
// because downloads often have a folder around them.
func (f *finder) read(dir string, depth int) (*Download, error) {
	d, err := f.list(dir)
	if err != nil || depth == maxWrappers {
		return d, err
	}
	alone := len(merged(d.Submissions)) == 1
	var kept, wrappers []*Submission
	for _, s := range d.Submissions {
		if s.platform != Folders || len(s.parts) == 0 || !isFolder(s.parts[0].at) || holdsCode(s.parts[0].at) {
			kept = append(kept, s)
			continue
		}
		inside, err := f.read(s.parts[0].at, depth+1)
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
	d.Submissions = slices.DeleteFunc(kept, func(s *Submission) bool { // the archive from which a wrapper was unpacked
		packed := s.platform == Folders && filepath.Dir(s.parts[0].at) == filepath.Clean(dir) &&
			slices.ContainsFunc(wrappers, func(w *Submission) bool { return w.Name == s.Name })
		if packed {
			d.Skipped = append(d.Skipped, f.relative(s.parts[0].at))
		}
		return packed
	})
	return d, nil
}

// list returns a submission for each entry of a folder that can be one.
func (f *finder) list(dir string) (*Download, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool {
		info, err := os.Stat(filepath.Join(dir, e.Name()))
		return clutter(e.Name()) || e.Name() == gradescopeMetadata ||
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
		switch {
		case s != nil:
		case e.IsDir() && madeByTabraft(os.DirFS(at), "."):
			d.Skipped = append(d.Skipped, f.relative(at))
			continue
		case e.IsDir():
			s = &Submission{Identity: Identity{Name: e.Name(), platform: Folders}, parts: []part{{name: e.Name()}}}
		case stem(e.Name()) != e.Name() || e.Type()&fs.ModeSymlink != 0:
			s = &Submission{Identity: Identity{Name: stem(e.Name()), platform: Folders}, parts: []part{{name: e.Name()}}}
		default:
			loose = append(loose, e.Name())
			continue
		}
		s.parts[0].at = at
		d.Submissions = append(d.Submissions, s)
	}
	for _, name := range slices.Sorted(maps.Keys(named)) { // the platform lists them, but their folders are missing
		named[name].parts = nil
		d.Submissions = append(d.Submissions, named[name])
	}
	for _, name := range loose { // anna.pdf belongs to anna.zip
		at, person := filepath.Join(dir, name), strings.TrimSuffix(name, filepath.Ext(name))
		if i := slices.IndexFunc(d.Submissions, func(s *Submission) bool { return s.Name == person }); i >= 0 {
			d.Submissions[i].parts = append(d.Submissions[i].parts, part{at: at, name: name})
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

// merged returns one submission for each person, with all parts.
func merged(entries []*Submission) (all []*Submission) {
	people := map[[3]string]*Submission{}
	for _, s := range entries {
		key := [3]string{string(s.platform), norm.NFC.String(s.Name), s.ID}
		if people[key] == nil {
			people[key] = &Submission{Identity: s.Identity}
			all = append(all, people[key])
		}
		one := people[key]
		one.parts, one.Late = append(one.parts, s.parts...), one.Late || s.Late
		if len(s.otherIDs) == 0 { // the name of this file leaves no doubt
			one.otherIDs = nil
		}
	}
	return all
}

// folderOf returns the name of a person's folder in OutFolder. It is safe on every system.
func folderOf(s *Submission) string {
	if s.folder != "" {
		return s.folder
	}
	name := s.Name
	if !s.anonymous {
		name += " " + s.ID
	}
	return cmp.Or(fileName(name), "_")
}

// fileName returns a text as the name of a file.
func fileName(text string) string {
	name := strings.Map(func(r rune) rune {
		if r < ' ' || strings.ContainsRune(`<>:"/\|?*`, r) {
			return '_'
		}
		return r
	}, text)
	return strings.Trim(strings.ToValidUTF8(name[:min(len(name), 100)], ""), " .")
}

// separateFolders gives each person a folder of their own, also on systems that ignore case.
func separateFolders(all []*Submission) {
	taken := map[string]bool{StudentsFolder: true, "con": true, "prn": true, "aux": true, "nul": true}
	for _, name := range outFiles {
		taken[name] = true
	}
	for _, s := range all {
		base := folderOf(s)
		for n := 2; taken[strings.ToLower(norm.NFC.String(folderOf(s)))]; n++ {
			s.folder = fmt.Sprintf("%s (%d)", base, n)
		}
		taken[strings.ToLower(norm.NFC.String(folderOf(s)))] = true
	}
}

func isFolder(at string) bool {
	info, err := os.Lstat(at)
	return err == nil && info.IsDir()
}

// holdsCode reports whether a folder is one person's: it has a file or folder of a checkout.
func holdsCode(dir string) bool {
	entries, _ := os.ReadDir(dir)
	named, _ := recognize(dir, entries)
	goFiles, rafts := 0, 0
	for _, e := range entries {
		if slices.Contains([]string{"go.mod", "src", "raft", "raft1", "labrpc", "Makefile", ".git"}, e.Name()) {
			return true
		}
		if named[e.Name()] == nil && filepath.Ext(e.Name()) == ".go" && !clutter(e.Name()) {
			goFiles++
			if text, _ := readFile(filepath.Join(dir, e.Name()), maxSmallFile); declaresMake.Match(text) {
				rafts++
			}
		}
	}
	return goFiles > 0 && (rafts < goFiles || rafts < 3) // many whole Rafts are a class of single files
}

// madeByTabraft reports whether -similar or -gradescope has written a folder.
func madeByTabraft(files fs.FS, folder string) bool {
	has := func(name string) bool {
		_, err := fs.Stat(files, path.Join(folder, name))
		return err == nil
	}
	return has("base/skeleton") && has("base/textbook") || has("run_autograder") && has("setup.sh") && has("tabraft")
}

// clutter reports whether systems and tools add files of this name by themselves.
func clutter(name string) bool {
	return strings.HasPrefix(name, ".") || strings.HasPrefix(name, "~$") ||
		slices.Contains([]string{"__MACOSX", "Thumbs.db", "desktop.ini"}, name)
}

// archives are the extensions of submissions in one file. Some cannot be read, and the grade's note says so.
var archives = []string{
	".tar.gz", ".tar.xz", ".tar.bz2", ".tar.zst", ".tgz", ".tar", ".gz", ".zip", ".txtar", ".rar", ".7z", ".bundle",
}

func isArchive(name string) bool {
	return stem(name) != name && !strings.EqualFold(filepath.Ext(name), ".go")
}

// stem returns a name without the extension of an archive or a Go file.
func stem(name string) string {
	for _, ending := range append(archives, ".go") {
		if len(name) > len(ending) && strings.EqualFold(name[len(name)-len(ending):], ending) {
			return name[:len(name)-len(ending)]
		}
	}
	return name
}
