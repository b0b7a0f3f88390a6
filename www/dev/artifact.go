package main

import (
	"fmt"
	"hash/crc64"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// An artifact is a set of files that one step builds. A stamp in build/stamps records a digest of its inputs, so it is
// rebuilt only if an input's content, the settings or the Go version has changed.
type artifact struct {
	name     string
	doing    string      // a progress message, printed before the step
	needs    []*artifact // built first; their outputs are inputs
	inputs   []string    // files and folders besides Go's sources; test files are ignored
	settings []string    // anything else that the result depends on
	outputs  []string
	step     func(*shell) error

	// The Go packages that the step compiles for this computer, and for the browser. Their sources and those of their
	// dependencies are inputs.
	packages, wasmPackages []string
}

// build builds the artifacts that are not up to date, in order.
func (sh *shell) build(artifacts ...*artifact) error {
	for _, a := range artifacts {
		if err := sh.build(a.needs...); err != nil {
			return err
		}
		digest, err := sh.digest(a)
		if err != nil {
			return err
		}
		if a.builtFrom(digest) {
			continue
		}
		// An interrupted step must not leave a stamp that describes other outputs.
		if err := writeFile(a.stamp(), ""); err != nil {
			return err
		}
		sh.say("%s", a.doing)
		if err := a.step(sh); err != nil {
			return err
		}
		if err := writeFile(a.stamp(), digest); err != nil {
			return err
		}
	}
	return nil
}

// upToDate reports whether build would do nothing.
func (sh *shell) upToDate(a *artifact) bool {
	if !exists(a.stamp()) || slices.ContainsFunc(a.needs, func(need *artifact) bool { return !sh.upToDate(need) }) {
		return false
	}
	digest, err := sh.digest(a)
	return err == nil && a.builtFrom(digest)
}

func (a *artifact) stamp() string { return filepath.Join("build", "stamps", a.name) }

func (a *artifact) builtFrom(digest string) bool {
	stamp, _ := os.ReadFile(a.stamp())
	return string(stamp) == digest && !slices.ContainsFunc(a.outputs, func(file string) bool { return !exists(file) })
}

func (sh *shell) digest(a *artifact) (string, error) {
	sources, err := sh.goSourcesOf(a)
	if err != nil {
		return "", err
	}
	sum := crc64.New(crc64.MakeTable(crc64.ECMA))
	fmt.Fprintf(sum, "%q %q %q", sh.goVersion, goFlags, a.settings)
	for _, input := range slices.Concat(sources, a.inputs, outputsOf(a.needs)) {
		err := filepath.WalkDir(input, func(path string, entry fs.DirEntry, err error) error {
			path = filepath.ToSlash(path)
			switch {
			case err != nil:
				return err
			case !entry.Type().IsRegular() || strings.HasSuffix(path, "_test.go") || strings.HasSuffix(path, ".test.ts"):
				return nil
			}
			content, err := os.ReadFile(path)
			fmt.Fprintf(sum, "%q %d", path, len(content))
			sum.Write(content)
			return err
		})
		if err != nil {
			return "", err
		}
	}
	return fmt.Sprintf("%x\n", sum.Sum(nil)), nil
}

func outputsOf(artifacts []*artifact) (files []string) {
	for _, a := range artifacts {
		files = append(files, a.outputs...)
	}
	return files
}
