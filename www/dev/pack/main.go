// Command pack builds the site: the pages, their assets, and the manual.
//
//	go run ./www/dev/pack [-fast | -watch] [-plain] [-signal ADDRESS] [-out DIR] BUILT...
//	go run ./www/dev/pack -package -out DIR BUILT...
//
// A page is a folder below www/src with an index.html, and has the folder's address:
// www/src/lab/index.html is served at /lab/. It is a template, in which
//
//	{{asset "lab/lab.ts"}}  is the relative address of a file
//	{{made "tab.wasm"}}     is the same, or nothing while the file is still being built: waiting.go
//	{{size "tab.wasm"}}     is its size in bytes, uncompressed
//	{{root}}                is the relative address of the top of the site
//	{{template "head" "A title"}}  is what all pages have in their heads: www/src/head.html
//
// A file is named by its path below www/src. A BUILT file is named by its base name. TypeScript and
// CSS are bundled with their imports. Each file becomes assets/NAME-HASH.EXT, where HASH is the
// start of the SHA-256 of its content. Only a service worker, NAME.service.ts, stays in its folder.
//
// www/src/client/tabraft.module.ts is the JavaScript library for other people's pages (see module.go). -package writes
// only this library and its WebAssembly program, for npm.
//
// The manual is built from www/docs (see docs.go), and the library's example pages from www/examples (see examples.go).
//
// The program `tabraft` embeds the result (www/dist), so a file that compresses well is written only in its .br and .gz
// forms. With -plain, which `make site` uses, the uncompressed files are written too, for static file servers.
//
// The same input gives the same output, byte for byte. Compressed forms are kept in build/pack
// under the hash of their input, because brotli at its best level takes some 15 s for the wasm.
// -fast uses a quick level, and -watch, which `make dev` uses, does not compress: see watch.go.
//
// # Adding a page
//
// A page is a folder in www/src with an index.html, which is a template that starts with <tabraft-header>. Add it to
// TestPagesAreReadable. It may import only the shared folders (www/eslint.imports.js). Package raft/testkit/tstypes
// generates the types of the JSON that it gets from Go.
//
// A page of the manual is a Markdown file listed in www/docs/README.md. Each code block names its test
// (raft/testkit/doctest/doctest.go), and `go test ./www/docs` checks the links. `make screenshot` renews all pictures.
package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"

	"tabraft/signaling/client"
)

// options are the options of the command line.
type options struct {
	src    string            // folder of the pages
	docs   string            // folder of the manual
	out    string            // folder to write
	cache  string            // folder that keeps compressed forms between runs
	signal string            // URL of the signaling WebSocket, absolute or relative to the site's root; may be empty
	fast   bool              // compress quickly rather than well
	npm    bool              // write the files of the npm package instead of the site
	plain  bool              // write uncompressed files, too
	built  []string          // files that other programs built, such as tab.wasm
	later  []string          // names of built files that are not finished yet
	unmade map[string]string // built files that cannot be made, with the reason

	watcher *watcher // nil without -watch
}

// gcPercent is lower than Go's default, which would let the encoders' large buffers double the heap. They contain no
// pointers, so the further collections cost little.
const gcPercent = 25

func main() {
	debug.SetGCPercent(gcPercent)
	var o options
	flag.StringVar(&o.src, "src", "www/src", "folder of the pages")
	flag.StringVar(&o.docs, "docs", "www/docs", "folder of the manual")
	flag.StringVar(&o.out, "out", "www/dist", "folder to write")
	flag.StringVar(&o.cache, "cache", "build/pack", "folder that keeps compressed forms between runs")
	flag.StringVar(&o.signal, "signal", "signal", "where the pages find signaling: a place in the site, or the "+
		"`address` of a tabraft serve or of an MQTT broker elsewhere; empty for none")
	flag.BoolVar(&o.fast, "fast", false, "compress quickly rather than well")
	flag.BoolVar(&o.plain, "plain", false, "write uncompressed files, too, for a plain file server")
	flag.BoolVar(&o.npm, "package", false, "write the files of the npm package instead of the site")
	later := flag.String("later", "", "BUILT `files` that are still being built; separate several by spaces")
	watching := flag.Bool("watch", false, "build again whenever a source changes, and make open pages reload")
	flag.Parse()
	for name := range strings.FieldsSeq(*later) {
		o.later = append(o.later, filepath.Base(name))
	}
	for _, name := range flag.Args() {
		if !slices.Contains(o.later, filepath.Base(name)) {
			o.built = append(o.built, name)
		}
	}
	o.leaveOutUnmade()
	if strings.Contains(o.signal, "://") {
		var err error
		if o.signal, err = client.SignalURL(o.signal); err != nil {
			fmt.Fprintln(os.Stderr, "pack: -signal:", err)
			os.Exit(2)
		}
	}
	make := run
	if o.npm {
		make = runPackage
	} else if *watching {
		make = watch
	}
	if err := make(o); err != nil {
		fmt.Fprintln(os.Stderr, "pack:", err)
		os.Exit(1)
	}
}

func run(o options) error {
	pages, err := findPages(o.src)
	if err != nil {
		return err
	}
	manual, err := findManual(o.docs)
	if err != nil {
		return err
	}
	pages, err = o.withWaitingPages(append(pages, manual...))
	if err != nil {
		return err
	}
	files, err := readAssets(o, pages)
	if err != nil {
		return err
	}
	if err := files.addModule(o.src, o.signal); err != nil {
		return err
	}
	shown, err := examples(filepath.Join(o.docs, "../examples"))
	if err != nil {
		return err
	}
	pieces := append(files.all(), shown...)
	for _, p := range pages {
		body, err := p.render(templateContext{src: o.src, signal: o.signal, later: o.later, asset: files.find,
			watching: o.watcher != nil})
		if err != nil {
			return err
		}
		target := p.address()
		if filepath.Ext(target) == "" {
			target += "index.html"
		}
		pieces = append(pieces, &siteFile{source: p.address(), target: target, raw: body})
	}
	if o.watcher != nil {
		return write(o.out, pieces, true)
	}
	if err := compressAll(pieces, o.cache, o.fast); err != nil {
		return err
	}
	if err := prune(o.cache, pieces); err != nil {
		return err
	}
	if err := write(o.out, pieces, o.plain); err != nil {
		return err
	}
	if !o.fast {
		fmt.Print(sizes(pieces))
	}
	return nil
}

// siteFile is one file of the site in all its forms.
type siteFile struct {
	source string // its name in the table of sizes
	target string // path below the output folder, "assets/tab-0123456789ab.wasm"
	raw    []byte
	packed map[string][]byte // compressed forms, keyed by suffix; only those that are smaller than raw
	onDisk bool              // an earlier build of -watch has written the file
}
