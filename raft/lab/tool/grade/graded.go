package grade

import (
	"io/fs"
	"iter"
	"os"
	"path"
	"path/filepath"
)

// graded.go: recognizes a folder of submissions by its results.

// OverviewAbove returns the page with the grades of the graded folder that a path is in, or "" if it is in none. The
// path is absolute. It may lead through symbolic links, and into an archive.
func OverviewAbove(at string) string {
	for dir := range ancestors(at) {
		target, err := filepath.EvalSymlinks(dir)
		if err != nil {
			continue // it is inside an archive
		}
		for dir := range ancestors(target) {
			if page := overviewIn(dir); page != "" {
				return page
			}
		}
	}
	return ""
}

// ancestors yields a path, and then each folder above it.
func ancestors(at string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for yield(at) && at != filepath.Dir(at) {
			at = filepath.Dir(at)
		}
	}
}

// overviewIn returns the page with the grades that are in a folder, or "". The teacher may have moved the table, or
// renamed the results of an earlier assignment to something like marks-3A.
func overviewIn(dir string) string {
	files := os.DirFS(dir)
	exists := func(name string) bool {
		_, err := fs.Stat(files, name)
		return err == nil
	}
	pages, _ := fs.Glob(files, OutFolder+"*/index.html") // the pattern is valid
	for _, page := range pages {
		if results := path.Dir(page); exists(results+".csv") || exists(results+"/marks.json") {
			return filepath.Join(dir, filepath.FromSlash(page))
		}
	}
	return ""
}
