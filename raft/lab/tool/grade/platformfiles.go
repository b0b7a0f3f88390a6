package grade

import (
	gobuild "go/build"
	"io"
	"path"
	"regexp"
	"strings"
)

// platformfiles.go: Go files for one operating system, such as log_linux.go. The sandbox's system is wasip1, which
// nobody writes for, so a package is compiled with the files that it has on Linux.

const linux = "linux/amd64"

// constraintLine matches a build constraint.
var constraintLine = regexp.MustCompile(`(?m)^//(go:build| \+build) .*`)

// selectPlatformFiles resolves the file names and build constraints that depend on the platform, so that the same
// files are compiled on every grading computer. A package with a portable fallback (//go:build !linux) uses the
// fallback, because its Linux file probably needs system calls. The result maps the new path of each renamed file to
// its original path.
func selectPlatformFiles(files map[string]string) (renamed map[string]string) {
	specific, hasFallback := map[string]string{}, map[string]bool{}
	for name, text := range files {
		if path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") {
			continue
		}
		onLinux := compilesOn(linux, name, text)
		for _, other := range []string{target, "darwin/arm64", "windows/amd64"} {
			if compilesOn(other, name, text) != onLinux {
				specific[name] = text
			}
		}
		if !onLinux && compilesOn(target, name, text) {
			hasFallback[path.Dir(name)] = true
		}
	}
	renamed = map[string]string{}
	for name, text := range specific {
		delete(files, name)
		platform := linux
		if hasFallback[path.Dir(name)] {
			platform = target
		}
		if !compilesOn(platform, name, text) {
			continue
		}
		portable := name
		if !compilesOn(linux, name, "package p") || !compilesOn(target, name, "package p") {
			stem, rest, _ := strings.Cut(path.Base(name), ".")
			portable = path.Join(path.Dir(name), stem+"_any."+rest)
			renamed[portable] = name
		}
		files[portable] = constraintLine.ReplaceAllString(text, "//")
	}
	return renamed
}

// compilesOn reports whether a file's name and build constraint allow a GOOS/GOARCH pair.
func compilesOn(platform, name, text string) bool {
	context := gobuild.Default
	context.GOOS, context.GOARCH, _ = strings.Cut(platform, "/")
	context.CgoEnabled = false
	context.OpenFile = func(string) (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil }
	ok, _ := context.MatchFile(".", path.Base(name)) // the compiler reports a malformed constraint
	return ok
}
