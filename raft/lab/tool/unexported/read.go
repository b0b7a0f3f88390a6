package unexported

import (
	"io/fs"
	"strings"
)

// These limits keep Read cheap in a folder that has much more than a course's checkout.
const (
	maxFiles    = 1000
	maxFileSize = 1 << 20
)

// Read returns the Go files below a folder, for Find. It leaves out those that it cannot read, because a diagnosis is
// only an addition to a verdict.
func Read(files fs.FS) map[string]string {
	sources := map[string]string{}
	_ = fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
		case len(sources) == maxFiles:
			return fs.SkipAll
		case entry.IsDir() && name != "." && (strings.HasPrefix(entry.Name(), ".") || entry.Name() == "vendor"):
			return fs.SkipDir
		case entry.Type().IsRegular() && strings.HasSuffix(name, ".go"):
			if info, err := entry.Info(); err == nil && info.Size() <= maxFileSize {
				text, _ := fs.ReadFile(files, name)
				sources[name] = string(text)
			}
		}
		return nil
	})
	return sources
}
