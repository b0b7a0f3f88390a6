package grade

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// unused.go: lists the submitted files that are not graded.

// courseNames matches the files and folders that every checkout has. They are not listed as unused, because they would
// hide the names that matter.
var courseNames = regexp.MustCompile(`^(Makefile|(config|persister|test|\w+_test|server|proxy)\.go|` +
	`labrpc|labgob|raftapi|tester1?|tabraft|main|mr|mrapps|models1?|porcupine|linearizability|kvtest1|` +
	`kvsrv1?|kvraft1?|shardkv1?|shardctrler|shardmaster|shardcfg)$`)

// unused returns the submitted files that do not belong to the chosen Raft. Other Rafts are listed first.
func (ch *chooser) unused(chosen candidate, s *staged, all []candidate) (names []string) {
	used := map[string]bool{}
	for name := range s.embedded {
		used[name] = true
	}
	for name := range chosen.files {
		base := path.Base(name)
		used[path.Join(chosen.prefix, name)] = base == "go.mod" || base == "go.sum"
	}
	for name := range s.files {
		name = s.submittedPath(name)
		used[path.Join(chosen.prefix, cmp.Or(s.renamed[name], name))] = true
	}
	for name := range s.data {
		used[path.Join(chosen.prefix, chosen.Folder, name)] = true
	}
	var first []string
	for _, name := range collapse(ch.names, used) {
		i := slices.IndexFunc(ch.unreadable, func(u unreadable) bool { return u.name == name })
		switch {
		case i >= 0:
			first = append(first, fmt.Sprintf("%s (%v)", name, ch.unreadable[i].why))
		case slices.ContainsFunc(all, func(c candidate) bool { return strings.HasPrefix(c.name()+"/", name+"/") }):
			first = append(first, name)
		case !courseNames.MatchString(path.Base(name)):
			names = append(names, name)
		}
	}
	if names = append(first, names...); len(names) > MaxUnused {
		names = append(names[:MaxUnused], fmt.Sprintf("%d more", len(names)-MaxUnused))
	}
	return names
}

// MaxUnused bounds Selection.Unused.
const MaxUnused = 200

// collapse returns the names that are not in used. A folder without any used file is listed once, instead of its files.
func collapse(names []string, used map[string]bool) []string {
	open := map[string]bool{}
	for name, is := range used {
		for dir := path.Dir(name); is && dir != "." && !strings.HasPrefix(path.Base(name), "go."); dir = path.Dir(dir) {
			open[dir] = true
		}
	}
	top := map[string]bool{}
	for _, name := range names {
		if used[name] {
			continue
		}
		for dir := path.Dir(name); dir != "." && !open[dir] && used != nil; dir = path.Dir(dir) {
			name = dir
		}
		if len(top) < 10*MaxUnused {
			top[name] = true
		}
	}
	return slices.Sorted(maps.Keys(top))
}

// omitCommon finds the unused files that more than half of the submissions have, such as a README.md, removes them from
// each scorecard's NotablyUnused, and returns their names.
func omitCommon(all []*Scorecard) (common []string) {
	const minSubmissions = 3
	count := map[string]int{}
	for _, m := range all {
		own := map[string]bool{}
		for _, name := range m.Unused {
			own[path.Base(name)] = true
		}
		for name := range own {
			if count[name]++; count[name] == max(minSubmissions, len(all)/2+1) {
				common = append(common, name)
			}
		}
	}
	slices.Sort(common)
	for _, m := range all {
		m.common = common
	}
	return common
}

// NotablyUnused returns Unused without the files that Compare has found in most submissions.
func (s *Selection) NotablyUnused() []string {
	isCommon := func(name string) bool { return slices.Contains(s.common, path.Base(name)) }
	return slices.DeleteFunc(slices.Clone(s.Unused), isCommon)
}
