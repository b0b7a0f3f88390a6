package submission

import (
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"tabraft/raft/input/textfile"
	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/tool/gofiles"
)

// An index answers questions about the folders of a submission, and reads each folder only once.
type index struct {
	files   fs.FS
	folders map[string]*folderFacts
}

// folderFacts describes the Go files of one folder.
type folderFacts struct {
	hasGo, hasRaft bool
	kind           course.Kind
	// isShardPart is set for the controller and the groups of a sharded service, which are not services of their own.
	isShardPart bool
	imports     []string // of the compiled files that belong to the student, apart from tests
}

func newIndex(files fs.FS) *index { return &index{files, map[string]*folderFacts{}} }

func (x *index) facts(folder string) *folderFacts {
	if known := x.folders[folder]; known != nil {
		return known
	}
	saved, _ := readGoFiles(x.files, folder) // errors are reported when the package is imported
	facts := &folderFacts{hasGo: len(saved) > 0, hasRaft: len(raftFiles(saved, folder)) > 0}
	found, _ := read(x.files, folder)
	facts.kind = kindOf(found)
	has := entryPointsOf(found)
	facts.isShardPart = facts.kind == course.Shards && (has["StartServerShardGrp"] != nil || !makesShardClerk(has))
	for _, f := range found {
		if f.isTest() || f.isTester() {
			continue
		}
		for _, i := range f.tree.Imports {
			if !slices.Contains(facts.imports, pathOf(i)) {
				facts.imports = append(facts.imports, pathOf(i))
			}
		}
	}
	x.folders[folder] = facts
	return facts
}

func (x *index) hasGo(folder string) bool         { return x.facts(folder).hasGo }
func (x *index) hasRaft(folder string) bool       { return x.facts(folder).hasRaft }
func (x *index) kindOf(folder string) course.Kind { return x.facts(folder).kind }
func (x *index) importsOf(folder string) []string { return x.facts(folder).imports }

// entryPointName matches the declaration of one of the entryPoints.
var entryPointName = regexp.MustCompile(`func\s+(` + strings.Join(entryPoints, "|") + `)\s*\(`)

// mayHavePackage reports whether a folder could have a Raft or a service. It is much faster than parsing the files.
func (x *index) mayHavePackage(folder string) bool {
	saved, _ := readGoFiles(x.files, folder)
	for name, content := range saved {
		if text, err := textfile.Read(content); !gofiles.IsTest(name) && (err != nil || entryPointName.MatchString(text)) {
			return true
		}
	}
	return false
}

// nearest returns the nearest folder that is or encloses the given one, and that has an entry with the given name.
func (x *index) nearest(folder, name string) (at string, found bool) {
	for at = folder; ; at = path.Dir(at) {
		if _, err := fs.Stat(x.files, path.Join(at, name)); err == nil || at == "." {
			return at, err == nil
		}
	}
}

// subfolders returns the folders in a folder, apart from hidden ones.
func (x *index) subfolders(folder string) (found []string) {
	entries, _ := fs.ReadDir(x.files, folder)
	for _, entry := range entries {
		if entry.IsDir() && !strings.HasPrefix(entry.Name(), ".") {
			found = append(found, path.Join(folder, entry.Name()))
		}
	}
	return found
}

// testedParts lists the packages that a service's tests need, although the service may not import them.
var testedParts = map[course.Kind][]string{course.KVSrv1: {"lock"}, course.Shards: {"shardgrp", "shardctrler"}}

// partsInside returns the relative import paths of a service's testedParts. A module of `lab new -from` has those
// packages one level deeper.
func (x *index) partsInside(service string) (paths []string) {
	for _, name := range testedParts[x.kindOf(service)] {
		for _, above := range append([]string{service}, x.subfolders(service)...) {
			if part := path.Join(above, name); x.kindOf(part) != "" {
				paths = append(paths, "./"+relative(part, service))
				break
			}
		}
	}
	return paths
}
