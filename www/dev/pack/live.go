//go:build live

package main

import (
	"compress/gzip"
	"io/fs"
	"os"
)

// With the build tag live, pack leaves out the libraries for brotli and for the manual, so it compiles faster. The
// first `make run` uses this build to serve the first page early, and then packs again with the full build.

func compressors(bool) []compressor { return []compressor{{".gz", gzip.BestSpeed, encodeGzip}} }

// findManual returns placeholder pages, which say that the manual is still being built.
func findManual(folder string) ([]page, error) {
	names, err := fs.Glob(os.DirFS(folder), "*/*.md")
	var pages []page
	for _, name := range append(names, "README.md") {
		pages = append(pages, waitingPage{page: templatePage(chapterAddress(name))})
	}
	return pages, err
}

// manualSection returns nothing, because only the lab's page uses it, which the full build packs.
func (templateContext) manualSection(_, _ string) string { return "" }
