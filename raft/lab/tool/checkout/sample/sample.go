// Package sample provides the checkout of a small invented course, for tests. This repository must not contain the code
// of any real course.
//
// This package is no API for other modules.
package sample

import (
	_ "embed"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"tabraft/raft/lab/tool/mutants"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
)

//go:embed course.txtar
var course []byte

//go:embed processes.txtar
var processes []byte

// Files are the files of a checkout, by path.
type Files map[string]string

// Checkout returns the sample course, with the textbook Raft in src/raft and the unsharded key/value service in
// src/kvraft. root is the folder of the module tabraft. bug names a mutant of package mutants, or is empty.
func Checkout(t *testing.T, root, bug string) Files {
	t.Helper()
	raft, err := mutants.TextbookFiles(root)
	must.Succeed(t, err)
	if bug != "" {
		all := mutants.All()
		raft, err = all[slices.IndexFunc(all, func(b mutants.Mutant) bool { return b.Name == bug })].Patch(raft)
		must.Succeed(t, err)
	}
	imports := strings.NewReplacer("package textbook", "package raft", "tabraft/raft/lab/textbook", "example.edu/ds/raft",
		"tabraft/raft/lab/", "example.edu/ds/")
	files := Files{}
	for name, text := range raft {
		files["src/raft/"+name] = imports.Replace(text)
	}
	for _, name := range []string{"client.go", "common.go", "server.go"} {
		text, err := os.ReadFile(filepath.Join(root, "raft", "lab", "service", "kvraft", name))
		must.Succeed(t, err)
		files["src/kvraft/"+name] = imports.Replace(string(text))
	}
	for _, f := range txtar.Parse(course).Files {
		files[f.Name] = string(f.Data)
	}
	return files
}

// WithProcesses gives the course a tester that starts each server of the Raft as a process, like that of 2026.
func (f Files) WithProcesses() Files {
	f["src/tester1/persister.go"] = strings.Replace(f["src/raft/persister.go"], "package raft", "package tester", 1)
	for _, file := range txtar.Parse(processes).Files {
		f[file.Name] = string(file.Data)
	}
	return f
}

// Replace applies pairs of old and new text to all files. It fails the test if an old text occurs in no file.
func (f Files) Replace(t *testing.T, pairs ...string) Files {
	t.Helper()
	for pair := range slices.Chunk(pairs, 2) {
		found := false
		for name, text := range f {
			f[name] = strings.ReplaceAll(text, pair[0], pair[1])
			found = found || f[name] != text
		}
		if !found {
			t.Fatalf("no file has %q", pair[0])
		}
	}
	return f
}

// Write writes the files into a new temporary folder, and returns it.
func (f Files) Write(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	must.Succeed(t, toolchain.WriteFiles(dir, f))
	return dir
}
