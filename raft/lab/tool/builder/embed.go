package builder

import (
	"io/fs"
	"path"
	"regexp"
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
		if err == nil && d.Type().IsRegular() && path.Ext(name) != ".go" {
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
