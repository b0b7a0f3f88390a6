package main

// Tests compile only what they load. This file compiles the rest of a folder, so that its quick check cannot pass on
// code that does not compile.

import (
	"errors"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
)

// compileFolder compiles the Go packages of the setting PKG with their tests: for this computer, and for a browser if
// they have files that only a browser runs.
func (r *testRun) compileFolder() error {
	native, browser, err := r.packagesInFolder()
	if err != nil {
		return err
	}
	for _, module := range slices.Sorted(maps.Keys(native)) {
		err = errors.Join(err, r.in(module).compile(native[module]))
	}
	if len(browser) == 0 || err != nil {
		return err
	}
	js, err := r.forBrowser()
	if err != nil {
		return err
	}
	return js.compile(browser)
}

// packagesInFolder returns the packages to compile for this computer, by module, and those to compile for a browser.
func (r *testRun) packagesInFolder() (native map[string][]string, browser []string, err error) {
	native = map[string][]string{}
	repository := os.DirFS(".")
	err = walkSources(repository, func(name string) error {
		if path.Ext(name) != ".go" || !r.isInFolder(name) {
			return nil
		}
		file := test{module: moduleOf(repository, name), file: name}
		switch {
		case strings.HasPrefix(name, "wasm/pion/"): // these modules are compiled with the packages that import them
		case strings.HasSuffix(name, "_js.go") || strings.HasSuffix(name, "_js_test.go"):
			browser = append(browser, file.pkg())
		default:
			native[file.module] = append(native[file.module], file.pkg())
		}
		return nil
	})
	return native, browser, err
}

// compile compiles packages and their tests without linking them. It skips those whose files are all for other systems.
func (sh *shell) compile(packages []string) error {
	packages = slices.Compact(slices.Sorted(slices.Values(packages)))
	const withFiles = "{{if or .GoFiles .TestGoFiles .XTestGoFiles .InvalidGoFiles}}{{.ImportPath}}{{end}}"
	listed, err := sh.output("go", append([]string{"list", "-e", "-find", "-f", withFiles}, packages...)...)
	if listed == "" || err != nil {
		return err
	}
	if _, err := sh.output("go", append([]string{"list", "-export", "-test"}, strings.Fields(listed)...)...); err != nil {
		return errReported
	}
	return nil
}

// checkPageTypes runs the TypeScript compiler on all pages, because esbuild only removes the types.
func (r *testRun) checkPageTypes() error {
	if !isInstalled("npm") {
		return r.skipMissing("the pages' types", "checking them needs Node (https://nodejs.org)")
	}
	if err := r.build(nodeModules); err != nil {
		return err
	}
	return r.in("www").run("node", "node_modules/typescript/bin/tsc",
		"--incremental", "--tsBuildInfoFile", "../build/pages.tsbuildinfo")
}
