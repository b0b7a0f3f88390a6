package main

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/evanw/esbuild/pkg/api"
)

// reloadScript is the script with which open pages notice a new build.
const reloadScript = "ui/reload.ts"

// A watcher keeps what one build of -watch can reuse from the previous one.
type watcher struct {
	built    map[string]*siteFile       // the BUILT files, which are large and are read only once
	bundlers map[api.Format]keptBundler // esbuild's parsed sources
}

type keptBundler struct {
	api.BuildContext
	settings string
}

// watch builds the site whenever a source changes, until the program is stopped. After an error the site stays as it
// was.
func watch(o options) error {
	o.watcher = &watcher{map[string]*siteFile{}, map[api.Format]keptBundler{}}
	for last := ""; ; time.Sleep(50 * time.Millisecond) {
		now := fingerprint(o.src, o.docs, filepath.Join(o.src, "../vendor"), filepath.Join(o.docs, "../examples"))
		if now == last {
			continue
		}
		last = now
		began := time.Now()
		if err := run(o); err != nil {
			fmt.Fprintln(os.Stderr, "tabraft: the pages were not rebuilt:", err)
		} else {
			fmt.Printf("tabraft: built the pages in %d ms\n", time.Since(began).Milliseconds())
		}
	}
}

// fingerprint returns the names, sizes and modification times of the files in some folders, except those of editors.
func fingerprint(folders ...string) string {
	var all strings.Builder
	for _, folder := range folders {
		_ = filepath.WalkDir(folder, func(name string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() || strings.HasPrefix(entry.Name(), ".") || strings.HasSuffix(name, "~") {
				return nil
			}
			if info, err := entry.Info(); err == nil {
				fmt.Fprintln(&all, name, info.Size(), info.ModTime().UnixNano())
			}
			return nil
		})
	}
	return all.String()
}

// bundle is like api.Build, but parses only the files that have changed.
func (w *watcher) bundle(options api.BuildOptions) api.BuildResult {
	kept, settings := w.bundlers[options.Format], fmt.Sprint(options.EntryPointsAdvanced, options.Define)
	if kept.settings != settings {
		fresh, err := api.Context(options)
		if err != nil {
			return api.BuildResult{Errors: err.Errors}
		}
		if kept.BuildContext != nil {
			kept.Dispose()
		}
		kept = keptBundler{fresh, settings}
		w.bundlers[options.Format] = kept
	}
	return kept.Rebuild()
}
