package builder

import (
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"tabraft/raft/lab/tool/submission"
)

var (
	embedLine    = regexp.MustCompile(`(?m)^[ \t]*//go:embed[ \t](.*)`)
	embedPattern = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|` + "`[^`]*`" + `|\S+`)
)

// Embedded returns the files that the go:embed directives of a source file name, by their paths relative to its folder.
// It omits unreadable files, which the compiler then reports.
func Embedded(files fs.FS, folder, source string) map[string]string {
	found := map[string]string{}
	inside, err := submission.Sub(files, folder)
	if err != nil || !strings.Contains(source, "//go:embed") { // embedLine is slow
		return found
	}
	add := func(name string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() && !isBuildInput(name) {
			if text, err := fs.ReadFile(inside, name); err == nil {
				found[name] = string(text)
			}
		}
		return nil
	}
	for _, line := range embedLine.FindAllStringSubmatch(source, -1) {
		for _, pattern := range embedPattern.FindAllString(line[1], -1) {
			if unquoted, err := strconv.Unquote(pattern); err == nil {
				pattern = unquoted
			}
			if pattern = strings.TrimPrefix(pattern, "all:"); !fs.ValidPath(pattern) {
				continue
			}
			names, _ := fs.Glob(inside, pattern)
			for _, name := range names {
				_ = fs.WalkDir(inside, name, add) // add returns no error
			}
		}
	}
	return found
}

// isBuildInput reports whether the go command would compile or obey a file. Through go:embed, such a file would enter
// the program without the checks that its sources get.
func isBuildInput(name string) bool {
	return slices.Contains([]string{".go", ".s", ".syso"}, path.Ext(name)) ||
		slices.Contains([]string{"go.mod", "go.work"}, strings.ToLower(path.Base(name)))
}

// embeddedBy returns the files that the go:embed directives of a submission.Work refer to, keyed by their paths in the
// Work.
func embeddedBy(work *submission.Work, files fs.FS) map[string]string {
	all := map[string]string{}
	for name, source := range work.Files {
		for inside, text := range Embedded(files, work.Folders[path.Dir(name)], source) {
			all[path.Join(path.Dir(name), inside)] = text
		}
	}
	return all
}
