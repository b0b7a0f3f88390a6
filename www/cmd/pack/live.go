//go:build live

package main

import (
	"compress/gzip"
	"path/filepath"
)

// The first `make run` packs with this build, since the first page waits for it. Without the libraries for
// brotli and for the manual, it is compiled sooner. `make run` packs again with all of them while the page
// is served.

func compressors(bool) []compressor { return []compressor{{".gz", gzip.BestSpeed, encodeGzip}} }

// findManual returns pages that say that the manual comes later.
func findManual(folder string) ([]page, error) {
	names, err := filepath.Glob(filepath.Join(folder, "*.md"))
	pages := make([]page, len(names))
	for i, name := range names {
		pages[i] = waitingPage{page: templatePage(chapterAddress(filepath.Base(name)))}
	}
	return pages, err
}
