package main

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// reloadScript is the script with which open pages notice a new build.
const reloadScript = "ui/reload.ts"

// versions has the size and the modification time of some files, by their slash-separated paths.
type versions map[string][2]int64

// A watcher keeps the assets that one build of -watch can reuse from earlier ones. A nil watcher keeps nothing.
type watcher struct {
	sources versions // as they were before the current build
	kept    map[string]keptAsset
}

type keptAsset struct {
	file   *siteFile
	inputs versions // empty for a BUILT file, which is read only once
}

// watch builds the site whenever a source changes, until the program is stopped. After an error the site stays as it
// was. The sources' folders must be relative paths, because that is how esbuild names its inputs.
func watch(o options) error {
	o.watcher = &watcher{kept: map[string]keptAsset{}}
	for ; ; time.Sleep(50 * time.Millisecond) {
		now := versionsIn(o.src, o.docs, filepath.Join(o.src, "../vendor"), filepath.Join(o.docs, "../examples"))
		if maps.Equal(now, o.watcher.sources) {
			continue
		}
		o.watcher.sources = now
		began := time.Now()
		if err := run(o); err != nil {
			fmt.Fprintln(os.Stderr, "tabraft: the pages were not rebuilt:", err)
		} else {
			fmt.Printf("tabraft: built the pages in %d ms\n", time.Since(began).Milliseconds())
		}
	}
}

// versionsIn returns the versions of the files in some folders, except the temporary files of editors.
func versionsIn(folders ...string) versions {
	all := versions{}
	for _, folder := range folders {
		_ = filepath.WalkDir(folder, func(name string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() || strings.HasPrefix(entry.Name(), ".") || strings.HasSuffix(name, "~") {
				return nil
			}
			if info, err := entry.Info(); err == nil {
				all[filepath.ToSlash(name)] = [2]int64{info.Size(), info.ModTime().UnixNano()}
			}
			return nil
		})
	}
	return all
}

// reusable returns an asset of an earlier build if none of its inputs has changed, and otherwise nil.
func (w *watcher) reusable(name string) *siteFile {
	if w == nil || name == reloadScript {
		return nil
	}
	for input, version := range w.kept[name].inputs {
		if w.sources[input] != version {
			return nil
		}
	}
	return w.kept[name].file
}

// keepBundles keeps the named bundles, each with the files that it imports according to esbuild's metafile.
func (w *watcher) keepBundles(src string, names []string, files map[string]*siteFile, metafile string) error {
	if w == nil {
		return nil
	}
	var meta struct {
		Inputs map[string]struct{ Imports []struct{ Path string } }
	}
	if err := json.Unmarshal([]byte(metafile), &meta); err != nil {
		return err
	}
	var collect func(inputs versions, file string)
	collect = func(inputs versions, file string) {
		if _, seen := inputs[file]; !seen {
			inputs[file] = w.sources[file]
			for _, imported := range meta.Inputs[file].Imports {
				collect(inputs, imported.Path)
			}
		}
	}
	for _, name := range names {
		w.kept[name] = keptAsset{files[name], versions{}}
		collect(w.kept[name].inputs, filepath.ToSlash(filepath.Join(src, name)))
	}
	return nil
}
