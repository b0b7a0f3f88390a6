package submission

import (
	"cmp"
	"io/fs"
	"path"
	"slices"

	"tabraft/raft/lab/harness/course"
)

// ImportForPage is like Import, but uses the layout of the lab's page: the Raft at the top, and its service in the
// folder kvraft, kvraft1 or shardkv1. folder may be that of the Raft or of the service. A service that is still the
// course's skeleton is omitted.
func ImportForPage(checkout fs.FS, folder string) (*Work, error) {
	t := newImporter(checkout, folder, Module)
	if raft := t.raftBelow(folder); raft != "" {
		t.service, t.main, t.folder = folder, raft, raft
		return t.run()
	}
	for _, kind := range []course.Kind{course.Shards, course.KVRaft1, course.KVRaft} {
		at := path.Join(path.Dir(folder), string(kind))
		server := at
		if kind == course.Shards {
			server = path.Join(at, "shardgrp")
		}
		if t.service == "" && t.raftBelow(at) == folder && implemented(checkout, server) {
			t.service = at
		}
	}
	return t.run()
}

// raftBelow returns the folder of the Raft that a replicated service imports, or "".
func (t *importer) raftBelow(service string) string {
	kinds := []course.Kind{course.KVRaft, course.KVRaft1, course.Shards}
	if !slices.Contains(kinds, ServiceIn(t.from, service)) {
		return ""
	}
	resolve := func(importPath, folder string) (string, bool) {
		from := *t
		from.folder = folder // resolve relative imports against the importing folder
		return from.find(importPath)
	}
	return cmp.Or(searchImports(t.from, service, resolve, hasMake(t.from)),
		searchImports(t.from, path.Join(service, "rsm"), resolve, hasMake(t.from)))
}

// implemented reports whether a service has a nonempty RPC handler, which the course's skeleton does not.
func implemented(files fs.FS, folder string) bool {
	found, _ := read(files, folder)
	return slices.ContainsFunc(found, func(f *file) bool { return !f.isTest() && f.hasHandler() })
}
