package main

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"tabraft/www/dev/internal/atomicfile"
)

// manifestName is the file in the output folder that lists what pack has written there.
const manifestName = ".tabraft-files"

// write replaces the files that an earlier run wrote into the folder. It does not touch other files there, since the
// folder may hold more than this site. The folder may be served meanwhile, so pieces must have the assets before the
// pages, and obsolete files are removed last.
func write(out string, pieces []*siteFile, plain bool) error {
	var written []string
	for _, p := range pieces {
		forms := map[string][]byte{}
		maps.Copy(forms, p.packed)
		if plain || forms[".gz"] == nil { // the server decompresses .gz if a client needs that
			forms[""] = p.raw
		}
		for _, suffix := range []string{"", ".gz", ".br"} { // the server cannot use .br alone
			body, ok := forms[suffix]
			if !ok {
				continue
			}
			written = append(written, p.target+suffix)
			name := filepath.Join(out, filepath.FromSlash(p.target+suffix))
			if _, err := os.Stat(name); p.onDisk && err == nil {
				continue
			}
			if err := atomicfile.Write(name, body); err != nil {
				return err
			}
		}
		p.onDisk = true
	}
	return keepOnly(out, written)
}

// keepOnly removes the files that an earlier run wrote into the folder and this run did not, and records the list of
// this run's files.
func keepOnly(out string, written []string) error {
	list := filepath.Join(out, manifestName)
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
	return atomicfile.Write(list, []byte(strings.Join(written, "\n")+"\n"))
}
