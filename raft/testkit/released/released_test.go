package released

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
)

const browserSamples = "www/e2e/testdata/released/*/"

// files has the paths of each kind's samples, in which * stands for the commit.
var files = map[Kind][]string{
	Room:      {browserSamples + "room-link.txt", browserSamples + "origin-room.json.gz", browserSamples + "peer"},
	IndexedDB: {browserSamples + "origin-indexeddb.json.gz"},
	Lab:       {browserSamples + "origin-lab.json.gz", browserSamples + "myraft.txtar"},
	Links:     {browserSamples + "links.json"},
	Class: {
		browserSamples + "class-link.txt", browserSamples + "class-file.json",
		browserSamples + "origin-teacher.json.gz", browserSamples + "origin-student.json.gz",
	},
	Game: {browserSamples + "origin-game.json.gz", browserSamples + "game-link.txt"},
	SharedComputer: {
		browserSamples + "origin-shared-arrived.json.gz", browserSamples + "origin-shared-left.json.gz",
		browserSamples + "origin-shared-teacher.json.gz",
	},
	LabFolder: {"www/internal/lab/testdata/new-*.txtar"},
	Server:    {"raft/server/testdata/*/backup", "raft/server/testdata/*/server-1"},
	Tickets:   {"raft/server/example/testdata/*/tickets.tar.gz"},
}

// A sample that the list does not name would never be opened.
func TestListNamesExactlyTheStoredSamples(t *testing.T) {
	root := doctest.Root(t)
	for kind, patterns := range files {
		for _, pattern := range patterns {
			stored, err := filepath.Glob(filepath.Join(root, pattern))
			must.Succeed(t, err)
			var listed []string
			for _, r := range With(kind) {
				listed = append(listed, filepath.Join(root, strings.Replace(pattern, "*", r.Commit, 1)))
			}
			for _, path := range listed {
				if !slices.Contains(stored, path) {
					t.Errorf("%s is missing", path)
				}
			}
			for _, path := range stored {
				if !slices.Contains(listed, path) {
					t.Errorf("the list does not name %s", path)
				}
			}
		}
	}
}
