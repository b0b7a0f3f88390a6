package submission

import (
	"cmp"
	"io/fs"
	"path"
	"slices"

	"tabraft/raft/lab/harness/course"
)

// ImportForPage is like TakeOver, for the lab's page. There the Raft is at the top, and the service on it has the
// folder kvraft, kvraft1 or shardkv1. folder is that of the Raft or of the service. A service that is only the course's
// skeleton is left out.
func ImportForPage(checkout fs.FS, folder string) (*Work, error) {
	t := newTaking(checkout, folder, Module)
	if raft := t.raftBelow(folder); raft != "" {
		t.service, t.main, t.folder = folder, raft, raft
		return t.takeOver()
	}
	for _, kind := range []course.Kind{course.Shards, course.KVRaft1, course.KVRaft} {
		at := path.Join(path.Dir(folder), string(kind))
		server := at
		if kind == course.Shards {
			server = path.Join(at, "shardgrp")
		}
		if t.service == "" && t.raftBelow(at) == folder && written(checkout, server) {
			t.service = at
		}
	}
	return t.takeOver()
}

// raftBelow returns the folder of the Raft that a replicated service imports, or "".
func (t *taking) raftBelow(service string) string {
	kinds := []course.Kind{course.KVRaft, course.KVRaft1, course.Shards}
	if !slices.Contains(kinds, ServiceIn(t.from, service)) {
		return ""
	}
	from, seen := *t, map[string]bool{}
	var search func(folder string) string
	search = func(folder string) string {
		if seen[folder] {
			return ""
		}
		seen[folder] = true
		found, _ := read(t.from, folder)
		for _, f := range found {
			for _, i := range f.tree.Imports {
				from.folder = folder // relative imports begin here
				at, ok := from.find(pathOf(i))
				if !ok || f.test() {
					continue
				}
				if inside, _ := read(t.from, at); slices.ContainsFunc(inside, (*file).makes) {
					return at
				}
				if raft := search(at); raft != "" {
					return raft
				}
			}
		}
		return ""
	}
	return cmp.Or(search(service), search(path.Join(service, "rsm")))
}

// written reports whether a service carries out any request. The course's skeleton does not.
func written(files fs.FS, folder string) bool {
	found, _ := read(files, folder)
	return slices.ContainsFunc(found, func(f *file) bool { return !f.test() && f.answers() })
}
