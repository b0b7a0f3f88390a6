// Package defect proves that a student's code is broken, whichever tests are used.
//
// The lab changes a submission in order to test it: it replaces the course's packages with its own, generates a main
// function, and may replace the Raft. So a failed build does not show whose fault it is. This package type-checks the
// files as they were submitted, with the student's own copies of the course's packages, and with the lab's only for
// those that are missing. It uses go/types rather than the go command, which compiles nothing as long as one module is
// missing, and since 2025 the course's tester requires a module.
//
// In doubt there is no defect. In particular, these are none:
//
//   - an error in one of the course's files, which a grader replaces;
//   - a name that the lab's version of a course's package lacks, or that only a test file declares;
//   - anything that depends on a package that is not here, or on the operating system;
//   - a function of the course's interface with another signature, because courses differ.
//
// Code that was written for a newer Go is checked like any other, so ask Defect.MayBeNewer and Defect.MayBeValidIn
// before taking points.
package defect

import (
	"fmt"
	"go/types"
	"go/version"
	"path"
	"runtime"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/tool/submission"
)

// A Defect is a compile error in the student's own files, or a function of the course's interface that they lack.
type Defect struct {
	// Compiles is set if the defect is a missing function.
	Compiles bool
	// Text describes the defect in one line. For a compile error, Message is the part after the position.
	Text, Message string
	// MayBeNewer is set if the error may be about a feature or a library of a newer Go. It is then no proof.
	MayBeNewer bool
	// Installation is the one that Find was given.
	Installation Installation
}

// MayBeValidIn reports whether the code may be valid in a version of Go, such as 1.28.0, because Find does not know
// that version. The defect is then no proof. compilerErrors is the output of the failed build.
func (d *Defect) MayBeValidIn(goVersion, compilerErrors string) bool {
	if d.Compiles {
		return false
	}
	if strings.Contains(compilerErrors, d.Message) { // the installed compiler agrees
		return !d.Installation.Knows(goVersion)
	}
	return version.Compare(version.Lang("go"+goVersion), d.Installation.language()) > 0
}

// An Installation is a copy of Go, whose standard library Find reads.
type Installation struct {
	Root    string `json:"GOROOT"`
	Release string `json:"GOVERSION"`
}

// Knows reports whether the installation has the language and the library of a version, such as 1.27.4.
func (in Installation) Knows(goVersion string) bool {
	return version.Compare(version.Lang("go"+goVersion), languageOf(in.Release)) <= 0
}

// language returns the newest version of Go that both the installation and this program's go/types know.
func (in Installation) language() string {
	return slices.MinFunc([]string{languageOf(in.Release), languageOf(runtime.Version())}, version.Compare)
}

// languageOf returns go1.27 for go1.27.4.
func languageOf(release string) string {
	release, _, _ = strings.Cut(release, " ") // experiments may follow
	return version.Lang(release)
}

// Find returns the first defect of a Raft or a service, or nil. supplied has the texts of files that stand in for
// omitted ones, by the folder of the submission to which they belong. If onTextbook is set, a service need not have a
// Raft. Nothing that depends on an absent one is a defect, because a course's Raft may offer more than the textbook's.
func Find(in Installation, p submission.Package, supplied map[string][]string, onTextbook bool) *Defect {
	c := newChecker(in.Root, p, supplied)
	c.language = in.language()
	if onTextbook {
		c.absentRaft, _ = p.AbsentRaft()
	}
	folders := []string{p.Folder}
	for _, d := range p.Dependencies {
		if d.Folder != "" && d.Folder != c.absentRaft.Folder {
			folders = append(folders, d.Folder)
		}
	}
	for _, folder := range folders {
		c.own(folder)
	}
	if c.defect != nil {
		c.defect.Installation = in
		return c.defect
	}
	for _, folder := range folders {
		if name := missingFunction(c.own(folder), interfaces[roleOf(p, folder)]); name != "" {
			return &Defect{Compiles: true, Text: "it lacks " + name + ", which the course's tests call"}
		}
	}
	return nil
}

// A constructor is a function that the course's tests of all years call, with the methods that they call on its result.
type constructor struct{ name, methods string }

const raftRole = "raft"

// interfaces has the constructors of each package, by its role.
var interfaces = map[string][]constructor{
	raftRole:                   {{"Make", "Start GetState"}},
	string(course.KVSrv):       {{"StartKVServer", ""}, {"MakeClerk", "Get Put Append"}},
	string(course.KVRaft):      {{"StartKVServer", ""}, {"MakeClerk", "Get Put Append"}},
	string(course.ShardCtrler): {{"StartServer", ""}, {"MakeClerk", "Query Join Leave Move"}},
	string(course.ShardKV):     {{"StartServer", ""}, {"MakeClerk", "Get Put Append"}},
	string(course.KVSrv1):      {{"MakeClerk", "Get Put"}},
	string(course.Lock):        {{"MakeLock", "Acquire Release"}},
	string(course.RSM):         {{"MakeRSM", "Submit"}},
	string(course.KVRaft1):     {{"MakeClerk", "Get Put"}},
	string(course.Shards):      {{"MakeClerk", "Get Put"}},
	"shardkv1/shardgrp":        {{"StartServerShardGrp", ""}},
	"shardkv1/shardctrler":     {{"MakeShardCtrler", "InitController InitConfig ChangeConfigTo Query"}},
}

// roleOf returns the key in interfaces for one of the folders that a package needs. A service's other packages, such as
// its Raft, may have none.
func roleOf(p submission.Package, folder string) string {
	switch kind, name := submission.ServiceIn(p.Files, folder), path.Base(folder); {
	case folder == p.Folder && p.Kind == "":
		return raftRole
	case folder == p.Folder:
		return string(p.Kind)
	case p.Kind == course.Shards:
		return "shardkv1/" + name
	case kind != "" && slices.Contains(p.Kind.Parts(), kind):
		return string(kind)
	}
	return ""
}

// missingFunction names the first of the constructors or their methods that a package lacks, or returns "".
func missingFunction(p *types.Package, constructors []constructor) string {
	if p == nil {
		return ""
	}
	for _, c := range constructors {
		object := p.Scope().Lookup(c.name)
		if object == nil {
			return fmt.Sprintf("the function %s.%s", p.Name(), c.name)
		}
		fn, ok := object.Type().(*types.Signature)
		if !ok || fn.Results().Len() == 0 || !hasKnownMethods(fn.Results().At(0).Type()) {
			continue
		}
		result := fn.Results().At(0).Type()
		for method := range strings.FieldsSeq(c.methods) {
			if found, _, _ := types.LookupFieldOrMethod(result, true, p, method); found == nil {
				return fmt.Sprintf("the method %s of %s", method, types.TypeString(result, (*types.Package).Name))
			}
		}
	}
	return ""
}

// hasKnownMethods reports whether a type is a struct or a pointer to one, all of whose embedded types are known. A
// value in an interface may have further methods.
func hasKnownMethods(t types.Type) bool {
	fields, ok := withoutPointer(t).Underlying().(*types.Struct)
	if !ok {
		return false
	}
	for field := range fields.Fields() {
		if field.Embedded() && withoutPointer(field.Type()).Underlying() == types.Typ[types.Invalid] {
			return false
		}
	}
	return true
}

func withoutPointer(t types.Type) types.Type {
	if pointer, ok := types.Unalias(t).(*types.Pointer); ok {
		t = pointer.Elem()
	}
	return types.Unalias(t)
}
