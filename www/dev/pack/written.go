package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"tabraft/www/internal/site"
)

// keepOnly removes the files that an earlier run wrote into the folder and this run did not, and records the list of
// this run's files.
func keepOnly(out string, written []string) error {
	list := filepath.Join(out, site.Written)
	old, err := os.ReadFile(list)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for name := range strings.Lines(string(old)) {
		name = strings.TrimSpace(name)
		if !filepath.IsLocal(name) || slices.Contains(written, name) {
			continue
		}
		if err := os.Remove(filepath.Join(out, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	slices.Sort(written)
	return os.WriteFile(list, []byte(strings.Join(written, "\n")+"\n"), 0o644)
}
