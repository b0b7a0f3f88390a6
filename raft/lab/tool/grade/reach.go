package grade

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"slices"
	"strconv"
	"strings"

	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/submission"
)

// reach.go: a submission is linked into one program with the lab's tests and solutions. Code that reaches them could
// report its own results, or hand in tabraft's work, so it gets no grade.

// givenPackages stand in for the packages that the course gives to its students.
var givenPackages = []string{
	"tabraft/raft/lab/labgob",
	"tabraft/raft/lab/labrpc",
	"tabraft/raft/lab/raftapi",
	"tabraft/raft/lab/tester",
	"tabraft/raft/lab/service/kvtest",
	"tabraft/raft/lab/service/rpc",
	"tabraft/raft/lab/service/shardkv1/shardcfg",
	"tabraft/raft/lab/service/shardkv1/shardgrp/shardrpc",
}

// foundations are the solutions on which a later lab builds, with the service that each solves.
var foundations = map[string]course.Kind{
	"tabraft/raft/lab/service/kvsrv1":      course.KVSrv1,
	"tabraft/raft/lab/textbook":            "",
	"tabraft/raft/lab/service/kvraft1/rsm": course.KVRaft1,
}

// mayImport reports whether a submission for a service, or for the Raft, may import a package.
func mayImport(path string, graded course.Kind) bool {
	if solved, isFoundation := foundations[path]; isFoundation {
		return labOf(solved).afterRaft < labOf(graded).afterRaft
	}
	return !submission.IsOfLab(path) || slices.Contains(givenPackages, path)
}

// checkReach leaves the grade empty and returns false if one of the files reaches the grader's own code. It adds a note
// if one imports unsafe. The files are keyed by their paths in the submission.
//
// Of the files that a build constraint excludes, it skips only those marked "ignore", so that it cannot disagree with the
// compiler about any other tag.
func (s *Selection) checkReach(files map[string]string, graded course.Kind) bool {
	var unsafe []string
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if strings.HasPrefix(files[name], "//go:build ignore\n") {
			continue
		}
		// A file with syntax errors is never linked.
		tree, _ := parser.ParseFile(token.NewFileSet(), "", files[name], parser.ParseComments|parser.SkipObjectResolution)
		if how := reachOf(tree, graded); how != "" {
			s.Problem = fmt.Sprintf("%s %s, which belongs to the grader", name, how)
			s.setFix("remove that from " + name)
			return false
		}
		if slices.Contains(importsOf(tree), "unsafe") {
			unsafe = append(unsafe, name)
		}
	}
	if len(unsafe) > 0 {
		s.addNote(strings.Join(unsafe, ", ") + " imports unsafe, with which code can change the memory of its tests")
	}
	return true
}

// reachOf says how a file reaches the grader's code, or returns "".
func reachOf(tree *ast.File, graded course.Kind) string {
	for _, path := range importsOf(tree) {
		if !mayImport(path, graded) {
			return "imports " + path
		}
	}
	for _, group := range tree.Comments {
		for _, comment := range group.List {
			words := strings.Fields(comment.Text)
			if len(words) < 3 || !strings.HasPrefix(words[0], "//go:linkname") {
				continue
			}
			// The package main is the test program, because a student's package of that name is renamed.
			if symbol := words[2]; submission.IsOfLab(symbol) || strings.HasPrefix(symbol, "main.") {
				return "has a go:linkname to " + symbol
			}
		}
	}
	return ""
}

func importsOf(tree *ast.File) (paths []string) {
	for _, i := range tree.Imports {
		path, _ := strconv.Unquote(i.Path.Value) // a malformed path does not compile
		paths = append(paths, path)
	}
	return paths
}

// checkLibrary leaves the grade empty and returns false if a file of the submission would be written among the lab's
// own packages.
func (s *Selection) checkLibrary(copied *staged) bool {
	for _, name := range slices.Sorted(maps.Keys(copied.files)) {
		if strings.HasPrefix(strings.ToLower(name), builder.LibraryFolder+"/") {
			s.Problem = fmt.Sprintf("it uses %s, whose folder belongs to the grader", copied.submittedPath(name))
			s.setFix("move that package out of the folder " + builder.LibraryFolder)
			return false
		}
	}
	return true
}
