package gradebook

import (
	"archive/tar"
	"archive/zip"
	"compress/gzip"
	"io"
	"io/fs"
	"iter"
	"os"
	"path"
	"strings"

	"tabraft/raft/lab/tool/submission"
)

// results.go: recognizes the results of an earlier grading, which a teacher has renamed or packed to keep them.

// maxPackedResults limits how much of a tar archive is read to list its files, in bytes.
const maxPackedResults = 1 << 30

// isResults reports whether a folder or an archive has the results of a grading, and nothing that could be code.
func isResults(at string) bool {
	overviewFiles := map[string]int{} // by folder
	isComplete := false
	for name := range fileNames(at) {
		switch base := path.Base(name); {
		case base == "marks.json", base == "junit.xml", base == "index.html":
			overviewFiles[path.Dir(name)]++
			isComplete = isComplete || overviewFiles[path.Dir(name)] == 3
		case submission.Stem(base) != base && !strings.HasSuffix(base, "feedback.zip"):
			return false
		}
	}
	return isComplete
}

// fileNames yields the paths in a folder, a zip or a compressed tar archive, as far as they can be read.
func fileNames(at string) iter.Seq[string] {
	return func(yield func(string) bool) {
		if IsFolder(at) {
			yieldFolder(at, yield)
		} else if archive, err := zip.OpenReader(at); err == nil {
			defer archive.Close()
			for _, file := range archive.File {
				name := strings.ReplaceAll(file.Name, `\`, "/")
				if !strings.HasSuffix(name, "/") && !yield(name) {
					return
				}
			}
		} else {
			yieldTar(at, yield)
		}
	}
}

func yieldFolder(at string, yield func(string) bool) {
	fs.WalkDir(os.DirFS(at), ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
		case name != "." && d.IsDir() && submission.IsClutter(d.Name()):
			return fs.SkipDir
		case !d.IsDir() && !yield(name):
			return fs.SkipAll
		}
		return nil
	})
}

func yieldTar(at string, yield func(string) bool) {
	file, err := os.Open(at)
	if err != nil {
		return
	}
	defer file.Close()
	unpacked, err := gzip.NewReader(file)
	if err != nil {
		return
	}
	archive := tar.NewReader(io.LimitReader(unpacked, maxPackedResults))
	for {
		header, err := archive.Next()
		if err != nil || header.Typeflag != tar.TypeDir && !yield(header.Name) {
			return
		}
	}
}
