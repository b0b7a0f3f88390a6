// Package doctest gives tests the code blocks of the documentation, so that the tests run what readers copy.
//
// The opening fence of each block names the test that runs it, or the reason why none can. Sample output needs neither:
//
//	```sh test=TestLabGuide
//	```sh untested="needs a published release"
//	```text
//
// This package is no API for other modules.
package doctest

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
)

// Block is a fenced code block.
type Block struct {
	File     string // relative to the repository, with slashes
	Language string
	Test     string // the test that runs the block
	Untested string // the reason why no test runs the block
	Code     string
}

// Root returns the repository's top folder.
func Root(t testing.TB) string {
	t.Helper()
	dir, err := os.Getwd()
	must.Succeed(t, err)
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "www", "docs")); err == nil {
			return dir
		}
	}
	t.Fatal("the test does not run inside the repository")
	return ""
}

// Files returns the names of the top-level documents and of the manual's pages, in lexical order.
func Files(t testing.TB) []string {
	t.Helper()
	root := os.DirFS(Root(t))
	var files []string
	for _, pattern := range []string{"*.md", "www/docs/*.md", "www/docs/*/*.md"} {
		found, err := fs.Glob(root, pattern)
		must.Succeed(t, err)
		files = append(files, found...)
	}
	return files
}

// Read returns a file of the repository, with Unix line endings.
func Read(t testing.TB, file string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(Root(t), file))
	must.Succeed(t, err)
	return strings.ReplaceAll(string(text), "\r\n", "\n")
}

var fenced = regexp.MustCompile("(?ms)^```(\\w*)(?: test=(\\w+)| untested=\"([^\"]+)\")?[^\n]*\n(.*?)^```$")

// All returns every block, in the order of Files.
func All(t testing.TB) (blocks []Block) {
	t.Helper()
	for _, file := range Files(t) {
		for _, m := range fenced.FindAllStringSubmatch(Read(t, file), -1) {
			blocks = append(blocks, Block{file, m[1], m[2], m[3], m[4]})
		}
	}
	return blocks
}

// Blocks returns the code of the blocks that name the running test. There must be at least one.
func Blocks(t testing.TB) (code []string) {
	t.Helper()
	name, _, _ := strings.Cut(t.Name(), "/")
	for _, b := range All(t) {
		if b.Test == name {
			code = append(code, b.Code)
		}
	}
	if len(code) == 0 {
		t.Fatalf("no code block is marked test=%s", name)
	}
	return code
}

// Lines returns the lines of Blocks.
func Lines(t testing.TB) []string {
	t.Helper()
	return strings.Split(strings.TrimSpace(strings.Join(Blocks(t), "")), "\n")
}

// Find returns the code of the only block that contains a text, whichever test the block names.
func Find(t testing.TB, text string) string {
	t.Helper()
	var found []string
	for _, b := range All(t) {
		if strings.Contains(b.Code, text) {
			found = append(found, b.Code)
		}
	}
	if len(found) != 1 {
		t.Fatalf("%d code blocks contain %q, want 1", len(found), text)
	}
	return found[0]
}
