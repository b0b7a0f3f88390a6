// Package gofiles decides which files of a student's packages are compiled, by the rules of go build. The commands, the
// grader, and the page's compiler and editor all ask it. It imports only the standard library, because it is also
// copied into the page's compiler.
//
// This package is no API for other modules.
package gofiles

import (
	"go/build"
	"io"
	"path"
	"runtime"
	"slices"
	"strings"
)

// A Platform is a GOOS and a GOARCH, such as linux/amd64.
type Platform string

// The platforms for which the lab builds. Host is that of the running program.
const (
	Host             = Platform(runtime.GOOS + "/" + runtime.GOARCH)
	Page    Platform = "js/wasm"
	Sandbox Platform = "wasip1/wasm"
	Linux   Platform = "linux/amd64"
)

// Select returns the paths of the files that are compiled for the platform, given their texts by path. It includes test
// files, as go test does.
//
// Nobody writes a Raft for WebAssembly, so there a package gets the files that it has on Linux. The exception is a
// package with a portable fallback (//go:build !linux), whose Linux files probably need system calls.
func (p Platform) Select(files map[string]string) map[string]bool {
	selected, hasFallback := map[string]bool{}, map[string]bool{}
	system, isWasm := strings.CutSuffix(string(p), "/wasm")
	for name, text := range files {
		if isWasm && !IsTest(name) && p.Matches(name, text) && !Linux.Matches(name, text) {
			hasFallback[path.Dir(name)] = true
		}
	}
	for name, text := range files {
		asLinux := isWasm && !hasFallback[path.Dir(name)]
		if asLinux && Linux.Matches(name, text, system) || !asLinux && p.Matches(name, text) {
			selected[name] = true
		}
	}
	return selected
}

// Matches reports whether the name and the build constraint of one Go file allow the platform, with additional build
// tags. A malformed file matches, so that the compiler explains the error.
func (p Platform) Matches(name, text string, tags ...string) bool {
	context := build.Default
	context.GOOS, context.GOARCH, _ = strings.Cut(string(p), "/")
	context.CgoEnabled, context.BuildTags, context.ToolTags = false, tags, nil
	context.OpenFile = func(string) (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil }
	ok, err := context.MatchFile(".", path.Base(name))
	return path.Ext(name) == ".go" && (ok || err != nil)
}

// IsPlatformSpecific reports whether a file is compiled on some common platforms, but not on all.
func IsPlatformSpecific(name, text string) bool {
	onLinux := Linux.Matches(name, text)
	common := []Platform{Host, Page, Sandbox, "darwin/arm64", "windows/amd64"}
	return slices.ContainsFunc(common, func(p Platform) bool { return p.Matches(name, text) != onLinux })
}

// IsTest reports whether only go test compiles a file.
func IsTest(name string) bool { return strings.HasSuffix(name, "_test.go") }
