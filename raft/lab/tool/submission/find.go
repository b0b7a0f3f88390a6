package submission

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"tabraft/raft/input/textfile"
	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/tool/gofiles"
)

// ErrNoRaft means that no file has the function Make.
var ErrNoRaft = errors.New("there is no package with a function Make, which starts a server of Raft")

// maxFolders is the maximum number of folders that Find reads.
const maxFolders = 1000

// An AmbiguousError means that a person must say which Raft is meant.
type AmbiguousError struct {
	// Rafts has their folders.
	Rafts []string
}

func (e *AmbiguousError) Error() string {
	return fmt.Sprintf("it has %d Rafts, %s; in a command, add one of them to the archive's path, "+
		"or else pack one of them alone", len(e.Rafts), strings.Join(e.Rafts, ", "))
}

// A Found is the package that a user means by naming a folder.
type Found struct {
	Package
	// Named is that folder.
	Named string
}

// Find returns the package that a user means by naming a folder: the Raft or the service in it, or else the only Raft
// below it. If there is no Raft at all, it returns the folder itself, whose import then reports that.
func Find(files fs.FS, named string) (Found, error) {
	x := newIndex(files)
	found := Found{x.packageAt(x.serviceAround(named)), named}
	own, _ := read(files, named) // an error is reported later, when the package is imported
	if found.Kind != "" || slices.ContainsFunc(own, (*file).declaresMake) {
		return found, nil
	}
	rafts := chooseRafts(x.packagesBelow(named, maxFolders))
	// A folder with Go files may be a Raft that lacks its Make, so a copy below it is not tested in its place. The top
	// of an archive was not named by anybody.
	if len(rafts) == 1 && (rafts[0].Folder == named || len(own) == 0 || named == ".") {
		found.Package = rafts[0]
		return found, nil
	}
	if len(rafts) == 0 && found.Root != named && !x.hasRaft(found.Root) { // perhaps another package of the checkout
		rafts = chooseRafts(x.packagesBelow(found.Root, maxFolders))
	}
	if len(rafts) == 0 {
		return found, nil
	}
	ambiguous := &AmbiguousError{}
	for _, p := range rafts {
		ambiguous.Rafts = append(ambiguous.Rafts, p.Folder)
	}
	slices.Sort(ambiguous.Rafts)
	return found, ambiguous
}

// serviceAround returns the service whose tests cover a lock, a shard controller or a shard group. It returns any other
// folder as it is.
func (x *index) serviceAround(folder string) string {
	kind := course.KVSrv1
	if x.facts(folder).isShardPart {
		kind = course.Shards
	} else if x.kindOf(folder) != course.Lock {
		return folder
	}
	for _, above := range []string{path.Dir(folder), path.Dir(path.Dir(folder))} {
		if x.kindOf(above) == kind {
			return above
		}
	}
	return folder
}

// chooseRafts returns the Rafts among the packages that could be meant: see Choose.
func chooseRafts(all []Package) []Package {
	all = slices.DeleteFunc(all, func(p Package) bool { return p.Kind != "" })
	// Of exact copies the first remains. That should be the course's folder, which services import.
	if i := slices.IndexFunc(all, func(p Package) bool { return courseFolder.MatchString(p.Folder) }); i > 0 {
		all[0], all[i] = all[i], all[0]
	}
	return Choose(all, func(p Package) Version { return Version{Package: p, IsSkeleton: p.IsStarter()} })
}

// PathTo returns the path from the named folder to one of the Others.
func (f Found) PathTo(other Package) string { return relative(other.Folder, f.Named) }

// Others returns the other parts of the student's work in the named folder: each service that the student has begun,
// and the Raft below a named service. A package that a service has in its own folder belongs to that service.
func (f Found) Others() []Package {
	all := newIndex(f.Files).packagesBelow(f.Named, maxFolders)
	return slices.DeleteFunc(slices.Clone(all), func(p Package) bool {
		if p.Kind == "" {
			return p.Folder != f.Raft
		}
		owns := func(service Package) bool {
			return service.Kind != "" && service.Uses(p.Folder) && isInside(p.Folder, service.Folder)
		}
		return p.Folder == f.Folder || slices.ContainsFunc(all, owns) || owns(f.Package) || p.IsStarter()
	})
}

var courseFolder = regexp.MustCompile(`(^|/)src/raft1?$|^raft1?$`)

// makeLine matches the declaration of Make, also after a syntax error.
var makeLine = regexp.MustCompile(`(?m)^func Make\(`)

// RaftFiles returns the names of the files in a folder that declare a Raft's Make. A file with a syntax error or a bad
// encoding counts, so that its error is reported.
func RaftFiles(files fs.FS, folder string) []string {
	saved, _ := readGoFiles(files, folder)
	return raftFiles(saved, folder)
}

func raftFiles(saved map[string][]byte, folder string) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(saved)) {
		text, err := textfile.Read(saved[name])
		if err != nil {
			text = string(saved[name])
		}
		if !strings.Contains(text, "Make") || gofiles.IsTest(name) || !gofiles.Linux.Matches(name, text) {
			continue
		}
		if f := parse(name, text); f.isRaft() || folder == "." && f.declaresMake() ||
			!f.declaresMake() && makeLine.MatchString(text) && strings.Contains(text, "labrpc") {
			names = append(names, name)
		}
	}
	return names
}

// A Version is one of the Rafts or services in a submission.
type Version struct {
	Package
	IsSkeleton bool
	// Data identifies the other files that its code reads, if the caller has them.
	Data string
}

// MaxVersions is the number of different versions after which Choose stops comparing.
const MaxVersions = 12

// Choose returns the versions that could count. It omits exact copies, and the skeleton unless there is nothing else.
// If several remain, a person must choose. Names and modification times prove nothing: students work in "lab - Copy",
// and Git and archivers overwrite times.
func Choose[T any](all []T, describe func(T) Version) (left []T) {
	if len(all) < 2 {
		return all
	}
	seen := map[string]bool{}
	for i, each := range all {
		if len(left) == MaxVersions {
			return append(left, all[i:]...)
		}
		v := describe(each)
		if code := v.code(); !v.IsSkeleton && (code == "" || !seen[code]) {
			left, seen[code] = append(left, each), true
		}
	}
	if len(left) == 0 {
		return all[:1]
	}
	return left
}

// code returns the student's own code with the packages that it imports, as one text, or "" if it cannot be read.
func (v Version) code() string {
	w, err := v.Import(Module)
	if err != nil {
		return ""
	}
	return fmt.Sprintf("%q %q", w.Sources(), v.Data)
}

// declaresMake reports whether the file has the student's function Make.
func (f *file) declaresMake() bool { return f.declares("Make") && !f.isTest() }

// isRaft reports whether the file declares Make, and also declares the type Raft or imports a package labrpc.
func (f *file) isRaft() bool {
	return f.declaresMake() && (f.declares("Raft") || f.imports(func(at string) bool { return path.Base(at) == "labrpc" }))
}
