package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"github.com/evanw/esbuild/pkg/api"

	"tabraft/raft/lab/tool/gowasm"
)

// hashDigits is how many hex digits of its SHA-256 an asset's file name contains: 48 bits.
const hashDigits = 12

// assets holds the files that pages refer to, keyed by the names that the pages use.
type assets struct {
	names   []string // in the order of first use
	pieces  map[string]*siteFile
	watcher *watcher // nil without -watch
}

func (a *assets) find(name string) (*siteFile, error) {
	if p := a.pieces[name]; p != nil {
		return p, nil
	}
	return nil, fmt.Errorf("no asset %q", name) // impossible: readAssets has seen all names
}

func (a *assets) all() []*siteFile {
	pieces := make([]*siteFile, len(a.names))
	for i, name := range a.names {
		pieces[i] = a.pieces[name]
	}
	return pieces
}

// isOutsideSrc reports whether a file is outside www/src, like the source files that the manual links to.
func isOutsideSrc(name string) bool { return strings.HasPrefix(name, "../") }

func (a *assets) add(name string, raw []byte) {
	ext := path.Ext(name)
	switch {
	case ext == ".ts" && !isOutsideSrc(name):
		ext = ".js"
	case ext != ".png" && isOutsideSrc(name):
		ext = ".txt" // so that browsers show the text
	}
	base := strings.TrimSuffix(path.Base(name), path.Ext(name))
	if name == reloadScript { // each build gives it a new name
		raw = fmt.Appendln(raw, "//", time.Now().UnixNano())
	}
	sum := sha256.Sum256(raw)
	target := "assets/" + base + "-" + hex.EncodeToString(sum[:])[:hashDigits] + ext
	switch {
	case strings.HasSuffix(name, ".service.ts"):
		// A service worker controls the pages in its own folder. Browsers identify a service worker by its URL, so the
		// name has no hash.
		target = path.Join(path.Dir(name), base+ext)
	case name == moduleSource:
		target = "tabraft.js"
	}
	a.pieces[name] = &siteFile{source: base + ext, raw: raw, target: target}
}

// WebAssembly programs of more than largeProgram bytes have their large functions split (package gowasm). A smaller
// program, such as tab.wasm, gives a browser little to optimize, so splitting would only make the program 3 % larger.
const largeProgram = 16 << 20

// readAssets reads or bundles all files that the pages and the module refer to.
func readAssets(o options, pages []page) (*assets, error) {
	a := &assets{pieces: make(map[string]*siteFile), watcher: o.watcher}
	note := func(name string) (*siteFile, error) {
		if a.pieces[name] == nil {
			a.names = append(a.names, name)
			a.pieces[name] = &siteFile{}
		}
		return a.pieces[name], nil
	}
	for _, p := range pages {
		if _, err := p.render(templateContext{src: o.src, later: o.later, asset: note}); err != nil {
			return nil, err
		}
	}
	for _, name := range append(moduleWorker, moduleProgram) {
		_, _ = note(name)
	}
	if o.watcher != nil {
		_, _ = note(reloadScript)
	}
	built := make(map[string]string)
	for _, name := range o.built {
		built[filepath.Base(name)] = name
	}
	var bundled []string
	for _, name := range a.names {
		if kept := o.watcher.reusable(name); kept != nil {
			a.pieces[name] = kept
			continue
		}
		if ext := path.Ext(name); built[name] == "" && !isOutsideSrc(name) && (ext == ".ts" || ext == ".css") {
			bundled = append(bundled, name)
			continue
		}
		file := built[name]
		if file == "" {
			file = filepath.Join(o.src, filepath.FromSlash(name))
		}
		raw, err := os.ReadFile(file)
		if err != nil {
			return nil, fmt.Errorf("a page names the asset %q: %w "+
				"(if it is a built file, add it to pageFiles in www/dev/programs.go)", name, err)
		}
		if bytes.HasPrefix(raw, []byte(gowasm.Magic)) {
			if raw, err = gowasm.ForBrowser(raw, len(raw) > largeProgram); err != nil {
				return nil, fmt.Errorf("%s: %w", file, err)
			}
		}
		a.add(name, raw)
		if o.watcher != nil && built[name] != "" {
			o.watcher.kept[name] = keptAsset{file: a.pieces[name]}
		}
	}
	return a, a.bundle(o.src, bundled, api.BuildOptions{Format: api.FormatIIFE})
}

// bundle uses esbuild to join each TypeScript or CSS file with its imports.
func (a *assets) bundle(src string, names []string, options api.BuildOptions) error {
	if len(names) == 0 {
		return nil
	}
	const out = "bundle" // esbuild needs an output folder, but nothing is written there
	entries := make([]api.EntryPoint, len(names))
	for i, name := range names {
		entries[i] = api.EntryPoint{InputPath: filepath.Join(src, filepath.FromSlash(name)), OutputPath: fmt.Sprint(i)}
	}
	options.EntryPointsAdvanced, options.Outdir, options.Bundle = entries, out, true
	// Ignore "sideEffects" in package.json: the npm package has no side effects, but the pages do.
	options.IgnoreAnnotations = true
	options.Charset, options.Target, options.LogLevel = api.CharsetUTF8, api.ES2022, api.LogLevelWarning
	minify := a.watcher == nil
	options.MinifyWhitespace, options.MinifyIdentifiers, options.MinifySyntax = minify, minify, minify
	options.Metafile = a.watcher != nil
	result := api.Build(options)
	if len(result.Errors) > 0 {
		return errors.New("esbuild found errors")
	}
	for _, f := range result.OutputFiles {
		var i int
		if _, err := fmt.Sscanf(filepath.Base(f.Path), "%d.", &i); err != nil {
			return fmt.Errorf("esbuild made %s: %w", f.Path, err)
		}
		a.add(names[i], f.Contents)
	}
	return a.watcher.keepBundles(src, names, a.pieces, result.Metafile)
}
