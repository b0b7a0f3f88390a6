// Package lab is the Raft lab of MIT 6.824 and Princeton COS-418: bring your own
// Raft, have it graded in seconds, then run it across tabs, or a database on it.
//
//	labrpc, labgob, tester, raftapi   what a student's Raft imports
//	skeleton                          the package to begin with
//	course                            the courses' years, and the kinds of their labs
//	suite                             the 28 tests, in virtual time; suite/rules finds the rule that was broken,
//	                                  and suite/golang makes that time behave like a computer's
//	checkout                          runs a course's own tests in that time, and feeds the same rules
//	textbook                          the plainest correct Raft in the course's style
//	gaps                              the textbook with nine gaps, to fill in the page, and a service with six;
//	                                  gaps/rows tests the answers
//	reference                         tabraft's own core behind the course's interface
//	broken                            Rafts with one bug each, all of which the suite must catch;
//	                                  broken/services has key/value services
//	room                              a student's Raft as one server among others elsewhere
//	turns                             notices endless loops in a program with one thread
//	service                           key/value services on the textbook, in the form of each year
//	history                           what the clients of a service were answered, and whether it fits together
//	database                          the courses' tests of services
//	exam                              questions about a run of a student's own Raft
//	tells                             how much students see of a result
//	runner                            the program around a student's package
//	student                           what a student's Raft consists of: course checkouts, one-file form, errors in plain words
//	kit                               makes a student's module, and builds that program
//	grade                             marks a folder of hand-ins
package lab

import (
	"embed"
	"errors"
	"io/fs"
	"path"
	"reflect"
	"strings"

	"tabraft/raft/linearizability"
)

// library has the lab's packages that are copied into a student's module.
//
//go:embed harness/course harness/gapcases labgob labrpc raftapi suite harness/disclosure tester harness/loopcheck harness/runner harness/room harness/exam harness/kvsuite harness/toolchain harness/rules
//go:embed service/rpc service/kvtest service/shardkv1/shardcfg service/shardkv1/shardgrp/shardrpc
var library embed.FS

// probe has the package that is linked into a course's own tests, beside the library.
//
//go:embed harness/probe
var probe embed.FS

// Textbook has the files of the textbook's Raft, in the folder textbook. The gaps are in it.
//
//go:embed textbook/apply.go textbook/election.go textbook/follower.go textbook/leader.go textbook/log.go
//go:embed textbook/persist.go textbook/raft.go textbook/snapshot.go
var Textbook embed.FS

// Skeleton has the files of a student's package. They are in the folder skeleton.
//
//go:embed skeleton/raft.go skeleton/util.go skeleton/persister.go skeleton/raft_test.go
var Skeleton embed.FS

// Text returns a file of Textbook or Skeleton. In a student's module our module is called
// tabraft, but a release has the path of its repository, also in these files.
func Text(files embed.FS, name string) (string, error) {
	type here struct{}
	module := strings.TrimSuffix(reflect.TypeFor[here]().PkgPath(), "raft/lab")
	text, err := files.ReadFile(name)
	return strings.ReplaceAll(string(text), `"`+module, `"tabraft/`), err
}

// Library returns the source files that a student's module needs to build without this repository, by their paths in
// the module tabraft. withProbe adds the package that is linked into a course's own tests.
func Library(withProbe bool) (map[string]string, error) {
	files := map[string]string{}
	add := func(folder string, from embed.FS) error {
		return fs.WalkDir(from, ".", func(name string, _ fs.DirEntry, err error) error {
			isTest := strings.HasSuffix(name, "_test.go") || strings.Contains(name, "/testdata/")
			if err == nil && path.Ext(name) == ".go" && !isTest {
				files[folder+name], err = Text(from, name)
			}
			return err
		})
	}
	err := errors.Join(add("raft/lab/", library), add("raft/linearizability/", linearizability.Source))
	if withProbe {
		err = errors.Join(err, add("raft/lab/", probe))
	}
	return files, err
}
