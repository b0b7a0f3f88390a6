package main

import (
	"cmp"
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
)

// A test is a test, an example or a fuzz target of the repository.
type test struct {
	module, file, name string // module is the folder of the test's Go module
	tier               string
}

// pkg returns the path of the test's package relative to its module, such as ./raft/kv.
func (t test) pkg() string {
	return strings.TrimSuffix("./"+path.Dir(strings.TrimPrefix(t.file, t.module+"/")), "/.")
}

const (
	browserModule = "www/e2e"
	deployModule  = "signaling/e2e"
	ticketsModule = "raft/server/example/tickets"
)

// defaultTier returns the tier of a module's tests that declare none, or "" for a module that no tier runs.
func defaultTier(module string) string {
	switch {
	case module == "." || module == browserModule:
		return "fast"
	case module == ticketsModule:
		return "long"
	case module == deployModule || strings.HasPrefix(module, "raft/bench"):
		return "nightly"
	}
	return ""
}

// declaration matches a test function and, if its first statement calls package tier, that call. A regular expression
// is enough for gofmt-formatted code, and TestEveryTestHasATier checks the result against the syntax trees.
var declaration = regexp.MustCompile(`(?m)^func ((?:Test|Example|Fuzz)\w*)\((?:\w+ \*testing\.[TF])?\) +\{` +
	`(?:\s+tier\.(Lab|Long|Browser|Nightly|Manual)\()?`)

// walkSources calls visit with the name of each source file of a repository. Like Go, it skips testdata, and folders
// whose names begin with an underscore.
func walkSources(repository fs.FS, visit func(name string) error) error {
	return fs.WalkDir(repository, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if !entry.IsDir() {
			return visit(name)
		}
		top, _, _ := strings.Cut(name, "/")
		isSource := name == "." || top == "raft" || top == "signaling" || top == "wasm" || top == "www"
		if base := entry.Name(); !isSource || base == "testdata" || base == "node_modules" || base[0] == '_' {
			return fs.SkipDir
		}
		return nil
	})
}

// inventory returns all tests of a repository.
func inventory(repository fs.FS) (tests []test, err error) {
	err = walkSources(repository, func(name string) error {
		if !strings.HasSuffix(name, "_test.go") {
			return nil
		}
		text, err := fs.ReadFile(repository, name)
		module := moduleOf(repository, name)
		for _, match := range declaration.FindAllStringSubmatch(string(text), -1) {
			tests = append(tests, test{module, name, match[1], cmp.Or(strings.ToLower(match[2]), defaultTier(module))})
		}
		return err
	})
	return tests, err
}

func moduleOf(repository fs.FS, file string) string {
	dir := path.Dir(file)
	if _, err := fs.Stat(repository, path.Join(dir, "go.mod")); err == nil || dir == "." {
		return dir
	}
	return moduleOf(repository, dir)
}

// pageTests returns the files with the unit tests of the pages.
func pageTests() (files []string, err error) {
	collect := func(name string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(name, ".test.ts") {
			files = append(files, name)
		}
		return err
	}
	for _, folder := range []string{"www/src", "www/test"} {
		if err := fs.WalkDir(os.DirFS("."), folder, collect); err != nil {
			return nil, err
		}
	}
	return files, nil
}
