package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// maxWazeroCache is the size to which the cache is trimmed, in bytes. A program takes about 40 MB there.
const maxWazeroCache = 2 << 30

// withWazeroCache runs tests whose graders share the native code that wazero compiles, which takes most of the time of
// a short grading. The cache lies outside the checkout, so that it also serves a fresh clone.
func withWazeroCache(tests func(*testRun) error) func(*testRun) error {
	return func(r *testRun) error {
		caches, err := os.UserCacheDir()
		if err != nil {
			return err
		}
		cache := filepath.Join(caches, "tabraft-tests", "wazero")
		r.shell = r.with("TABRAFT_TEST_WAZERO_CACHE=" + cache)
		return errors.Join(tests(r), trim(cache, maxWazeroCache))
	}
}

// trim deletes the oldest files below a folder, until the others have at most limit bytes. Another tier may be adding
// or deleting files meanwhile.
func trim(folder string, limit int64) error {
	type file struct {
		path string
		fs.FileInfo
	}
	var files []file
	paths, err := filepath.Glob(filepath.Join(folder, "*", "*")) // wazero has a folder for each of its versions
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil {
			files = append(files, file{path, info})
		}
	}
	slices.SortFunc(files, func(a, b file) int { return b.ModTime().Compare(a.ModTime()) })
	var total int64
	for _, f := range files {
		total += f.Size()
		if total > limit {
			err = errors.Join(err, os.RemoveAll(f.path))
		}
	}
	return err
}
