//go:build live

package main

import (
	"compress/gzip"
	"io/fs"
	"os"
)

// The first `make run` packs with this build, since the first page waits for it. Without the libraries for
// brotli and for the manual, it is compiled sooner. `make run` packs again with all of them while the page
// is served.

func compressors(bool) []compressor { return []compressor{{".gz", gzip.BestSpeed, encodeGzip}} }

// findManual returns pages that say that the manual comes later.
func findManual(folder string) ([]page, error) {
	names, err := fs.Glob(os.DirFS(folder), "*/*.md")
	var pages []page
	for _, name := range append(names, "README.md") {
		pages = append(pages, waitingPage{page: templatePage(chapterAddress(name))})
	}
	return pages, err
}
