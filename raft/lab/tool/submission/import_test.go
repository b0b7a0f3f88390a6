package submission

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"tabraft/raft/lab/harness/course"
	"tabraft/raft/testkit/must"
)

func unpack(t *testing.T, archive string) fs.FS {
	t.Helper()
	files, err := Unpack([]byte(archive))
	must.Succeed(t, err)
	return files
}

// checkout is a course checkout with changes that students typically make. Package forms tests the unchanged checkouts
// of each year.
const checkout = `
-- go.mod --
module 6.5840

go 1.22

require go.uber.org/zap v1.27.0
-- raft/raft.go --
package raft

import (
	"6.5840/labrpc"
	"6.824/clock"
	"github.com/sasha-s/go-deadlock"
	"go.uber.org/zap"
)

type Raft struct {
	mu        deadlock.Mutex
	persister *Persister
	log       *zap.Logger
}

func Make(peers []*labrpc.ClientEnd, me int, persister *Persister, applyCh chan ApplyMsg) *Raft {
	size := len(persister.raftstate) + len(persister.Copy().snapshot)
	persister.raftstate = nil
	persister.mu.Lock()
	persister.snapshot = append(persister.snapshot, randstring(size)...)
	return &Raft{persister: persister}
}
-- raft/persister.go --
package raft

type Persister struct{ raftstate, snapshot []byte }
-- raft/config.go --
package raft

import "testing"

func make_config(t *testing.T) {}

func randstring(n int) string { return "" }
-- raft/notes.txt --
not Go
`

func TestImportAdvisesManualChanges(t *testing.T) {
	w, err := importAt(unpack(t, checkout), "raft", "myraft")
	must.Succeed(t, err)
	raft := w.Files["raft.go"]
	for _, want := range []string{`"tabraft/raft/lab/labrpc"`, "len(persister.ReadRaftState()) + len(persister.Copy().ReadSnapshot())", "persister.SaveRaftState(nil)\n", "persister.SaveSnapshot(append(persister.ReadSnapshot(), randstring(size)...))\n", "//go:build go1.22\n\npackage raft"} {
		if !strings.Contains(raft, want) {
			t.Errorf("no %s in\n%s", want, raft)
		}
	}
	got := slices.Sorted(maps.Keys(w.Files))
	if !slices.Equal(got, []string{"config_own.go", "persister.go", "raft.go"}) ||
		!strings.Contains(w.Files["persister.go"], "type Persister = tester.Persister") {
		t.Errorf("files %v", got)
	}
	if len(w.Requires) != 1 || w.Requires[0].Mod.Path != "go.uber.org/zap" {
		t.Errorf("requires %v", w.Requires)
	}
	if own := w.Files["config_own.go"]; !strings.HasSuffix(own, "func randstring(n int) string { return \"\" }\n") ||
		strings.Contains(own, "testing") {
		t.Error(own)
	}
	advice := strings.Join(w.Advice, "\n")
	for _, want := range []string{
		"raft.go uses persister.mu, a private field", "save with its method Save",
		"What your Raft uses of it is in config_own.go here: move it to a file of yours.",
		`"6.824/clock", which is not here: name the Raft's folder in your checkout`,
		`"github.com/sasha-s/go-deadlock", for which the checkout specifies no version, so the latest is used`,
	} {
		if !strings.Contains(advice, want) {
			t.Errorf("no %q in\n%s", want, advice)
		}
	}
	if len(w.Advice) != 4 {
		t.Errorf("%d pieces of advice:\n%s", len(w.Advice), advice)
	}
}

// Import does not change a Raft that already imports the lab's packages.
func TestImportKeepsLabImports(t *testing.T) {
	const raft = "package mine\n\nimport \"tabraft/raft/lab/labrpc\"\n\nfunc Make(peers []*labrpc.ClientEnd, me int, p *Persister, ch chan int) int { return 0 }\n"
	const persister = "package mine\n\nimport \"tabraft/raft/lab/tester\"\n\ntype Persister = tester.Persister\n"
	// This test file imports the lab's suite, as the files of `lab new` do.
	const tests = "package mine\n\nimport \"tabraft/raft/lab/suite\"\n"
	files := unpack(t, "-- raft.go --\n"+raft+"-- persister.go --\n"+persister+"-- raft_test.go --\n"+tests+"-- go.mod --\nmodule myraft\n\ngo 1.26\n")
	if NeedsImport(files, ".") {
		t.Error("it is taken for a checkout")
	}
	w, err := importAt(files, ".", "myraft")
	if err != nil || w.Package != "mine" || w.Files["raft.go"] != raft || w.Files["persister.go"] != persister ||
		len(w.Files) != 2 || len(w.Omitted)+len(w.Advice) > 0 {
		t.Errorf("%+v, %v", w, err)
	}
}

// Build constraints are preserved. An ignored file with an abandoned attempt is copied, but not analyzed.
func TestImportKeepsConstraints(t *testing.T) {
	const raft = "package raft\n\nimport \"6.824/labrpc\"\n\nfunc Make(peers []*labrpc.ClientEnd) {}\n"
	aside := map[string]string{
		"old.go":    "// +build ignore\n\npackage raft\n\nfunc Make() {}\n\ntype Persister int\n",
		"older.go":  "// My first attempt.\n\n//go:build ignore && go1.18\n// +build ignore\n\npackage main\n\nfunc Make() {}\n",
		"oldest.go": "//go:build never\n",
	}
	archive := "-- raft.go --\n\ufeff" + raft + "-- a.go --\n//go:build gc || ignore\n// +build gc ignore\n\npackage raft\n-- b.go --\n// +build gc\n// +build !race\n\npackage raft\n"
	for name, text := range aside {
		archive += "-- " + name + " --\n" + text
	}
	w, err := importAt(unpack(t, archive), ".", "myraft")
	if err != nil || w.Package != "raft" || len(w.Omitted)+len(w.Advice) > 0 {
		t.Fatalf("%+v, %v", w, err)
	}
	want := map[string]string{
		"raft.go": "//go:build go1.21\n\n" + strings.Replace(raft, "6.824", "tabraft/raft/lab", 1),
		"a.go":    "//go:build go1.21 && (gc || ignore)\n//\n\npackage raft\n",
		"b.go":    "//go:build go1.21 && (gc && !race)\n//\n\npackage raft\n",
	}
	maps.Copy(want, aside)
	for name, text := range want {
		if w.Files[name] != text {
			t.Errorf("%s is %q, want %q", name, w.Files[name], text)
		}
	}
	if len(w.Files) != len(want) {
		t.Errorf("files %v", slices.Collect(maps.Keys(w.Files)))
	}
}

// Since 2024, the course's go.mod enables per-iteration loop variables. Few students submit that file, so Import infers
// the language version from the course's year.
func TestLanguageFollowsTheCourse(t *testing.T) {
	const since2025 = "-- raft/raft.go --\npackage raft\n\nimport (\n\t\"6.5840/labrpc\"\n\t\"6.5840/raftapi\"\n)\n\n" +
		"func Make(peers []*labrpc.ClientEnd) raftapi.Raft { return nil }\n"
	const in2020 = "-- raft/raft.go --\npackage raft\n\nimport \"6.824/labrpc\"\n\n" +
		"type ApplyMsg struct{ CommandValid bool }\n\nfunc Make(peers []*labrpc.ClientEnd) {}\n"
	for archive, want := range map[string]string{
		since2025: "go1.22",
		since2025 + "-- go.mod --\nmodule 6.5840\n\ngo 1.23.1\n":          "go1.23",
		since2025 + "-- go.mod --\nmodule example.org/marks\n\ngo 1.13\n": "go1.22",
		in2020: "go1.21",
		in2020 + "-- go.mod --\nmodule 6.824\n\ngo 1.15\n":             "go1.21",
		in2020 + "-- go.mod --\nmodule example.org/marks\n\ngo 1.26\n": "go1.21",
	} {
		if w, err := importAt(unpack(t, archive), "raft", "myraft"); err != nil || w.Version != "//go:build "+want {
			t.Errorf("%+v, %v, want %s:\n%s", w, err, want, archive)
		}
	}
}

func TestGOPATHCheckoutGetsTheInstalledLanguage(t *testing.T) {
	for _, labrpc := range []string{"labrpc", "../labrpc"} {
		files := unpack(t,
			"-- raft/raft.go --\npackage raft\n\nimport \""+labrpc+"\"\n\nfunc Make([]*labrpc.ClientEnd) {}\n")
		if w, err := importAt(files, "raft", "myraft"); err != nil || w.Version != "" {
			t.Errorf("%s: %+v, %v", labrpc, w, err)
		}
	}
}

func TestImportOfPackageMain(t *testing.T) {
	files := unpack(t, "-- raft.go --\npackage main\n\nimport \"tabraft/raft/lab/labrpc\"\n\nfunc Make(peers []*labrpc.ClientEnd) {}\n\nfunc main() {}\n")
	w, err := importAt(files, ".", "myraft")
	if err != nil || !NeedsImport(files, ".") || w.Package != "raft" ||
		!strings.HasPrefix(w.Files["raft.go"], "package raft\n") ||
		!strings.Contains(strings.Join(w.Advice, ""), "package main") {
		t.Errorf("%+v, %v", w, err)
	}
}

func TestImportOfFilesThatDoNotParse(t *testing.T) {
	const raft = "package raft\n\nimport \"labrpc\"\n\nfunc Make(peers []*labrpc.ClientEnd) {\n}\n\nfunc broken( {\n"
	w, err := importAt(unpack(t, "-- raft.go --\n"+raft+"-- empty.go --\n"), ".", "myraft")
	if err != nil || !strings.Contains(w.Files["raft.go"], "func broken( {") {
		t.Errorf("%+v, %v", w, err)
	}
	program := unpack(t, "-- main.go --\npackage main\n\nimport \"labrpc\"\n")
	if _, err := importAt(program, ".", "myraft"); !errors.Is(err, ErrNoRaft) {
		t.Error(err)
	}
}

// An untrusted archive cannot name files outside its folder.
func TestArchiveStaysInItsFolder(t *testing.T) {
	for _, name := range []string{"../raft.go", "/etc/raft.go", "a/../../raft.go"} {
		if _, err := Unpack([]byte("-- " + name + " --\npackage raft\n")); err == nil {
			t.Errorf("%s is taken", name)
		}
	}
}

func FuzzImport(f *testing.F) {
	f.Add(checkout)
	f.Add("-- raft/raft.go --\npackage raft\nimport \"../x\"\nfunc Make(")
	f.Fuzz(func(t *testing.T, archive string) {
		if files, err := Unpack([]byte(archive)); err == nil {
			importAt(files, "raft", "myraft")
		}
	})
}

func importAt(files fs.FS, folder, module string) (*Work, error) {
	return At(files, folder).Import(module)
}

// partsIn returns the parts of the service at the top of an imported module.
func partsIn(w *Work, module string) []Part {
	files := fstest.MapFS{"go.mod": {Data: []byte("module " + module)}}
	for name, text := range w.Files {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	parts, _ := PartsOf(files, ".")
	return parts
}

// A service in a subfolder of the Raft, as in the lab's page, is imported with the Raft. If the service itself is
// imported, its Raft is placed in a subfolder.
func TestServiceInAFolderOfTheRaft(t *testing.T) {
	const export = `
-- raft.go --
package raft

func Make() {}
-- kvraft/server.go --
package kvraft

import raft "myraft"

func MakeClerk() {}

func StartKVServer(me int) { raft.Make() }
`
	saved := unpack(t, export)
	for folder, want := range map[string]map[string]string{
		".":      {"raft.go": "package raft", "kvraft/server.go": `raft "mine"`},
		"kvraft": {"raft/raft.go": "package raft", "server.go": `raft "mine/raft"`},
	} {
		found, err := Find(saved, folder)
		must.Succeed(t, err)
		w, err := found.ImportForEditor("mine")
		must.Succeed(t, err)
		for name, text := range want {
			if len(w.Files) != len(want) || !strings.Contains(w.Files[name], text) {
				t.Errorf("%s from %s is %q, among %d files", name, folder, w.Files[name], len(w.Files))
			}
		}
	}
	if below := At(saved, "kvraft").Raft; below != "." {
		t.Errorf("the Raft below the service is in %q", below)
	}
}

// A sharded service consists of several packages, four of which the tests call.
func TestPartsOfShards(t *testing.T) {
	const at = "raft/lab/service/"
	module := os.DirFS("../../../..")
	parts, _ := PartsOf(module, at+"shardkv1")
	want := map[string]string{
		"shardctrler": "tabraft/" + at + "shardkv1/shardctrler",
		"shardgrp":    "tabraft/" + at + "shardkv1/shardgrp",
		"kvsrv1":      "tabraft/" + at + "kvsrv1",
	}
	if len(parts) != 1 || parts[0].Kind != course.Shards || !maps.Equal(parts[0].Below, want) {
		t.Errorf("%+v", parts)
	}
	for _, folder := range []string{"shardctrler", "shardgrp"} {
		if kind := ServiceIn(module, at+"shardkv1/"+folder); kind != course.Shards {
			t.Errorf("%s: %q", folder, kind)
		}
	}
}

// Until 2024 the tests for shards also need the shard controller. The year is inferred from the service's test files,
// or from the name shardmaster.
func TestPartsOfOlderShards(t *testing.T) {
	const saved = `
-- src/labrpc/labrpc.go --
package labrpc
-- src/shardmaster/server.go --
package shardmaster

import "../labrpc"

func StartServer(servers []*labrpc.ClientEnd, me int, persister *raft.Persister) {}
-- src/shardkv/server.go --
package shardkv

import "../shardmaster"

var makeClerk = shardmaster.MakeClerk

func StartServer(servers []*labrpc.ClientEnd, me int, persister *raft.Persister, maxraftstate int, gid int) {}
`
	const tests = "-- src/%s/test_test.go --\npackage shardkv\n\nfunc TestStaticShards%s() {}\n\nfunc Test%s() {}\n"
	newer := strings.ReplaceAll(saved, "shardmaster", "shardctrler")
	for archive, want := range map[string]course.Year{
		saved: 2020,
		newer: 2024,
		newer + fmt.Sprintf(tests, "shardkv", "", "Concurrent3"):          2023,
		newer + fmt.Sprintf(tests, "shardkv", "5A", "Concurrent3_5B"):     2024,
		newer + fmt.Sprintf(tests, "shardkv", "", "Challenge1Concurrent"): 2020,
	} {
		files := unpack(t, archive)
		if year := YearOf(files, "src/shardkv"); year != want {
			t.Errorf("it is of %d, want %d:\n%s", year, want, archive)
		}
		w, err := importAt(files, "src/shardkv", "mine")
		must.Succeed(t, err)
		parts := partsIn(w, "mine")
		if len(parts) != 2 || parts[0].Kind != course.ShardCtrler ||
			!strings.HasPrefix(parts[0].Import, "mine/shard") ||
			parts[1].Kind != course.ShardKV || parts[1].Import != "mine" {
			t.Errorf("%+v", parts)
		}
	}
}

// Until a student implements the shard groups, only the tests import their package.
func TestShardGroupPackageIsFoundWithoutImports(t *testing.T) {
	w, err := importAt(unpack(t, `
-- go.mod --
module 6.5840
-- shardkv1/client.go --
package shardkv

import "6.5840/shardkv1/shardctrler"

func MakeClerk(sck *shardctrler.ShardCtrler) {}
-- shardkv1/shardctrler/shardctrler.go --
package shardctrler

import "6.5840/kvsrv1"

type ShardCtrler struct{}

func MakeShardCtrler() { kvsrv.StartKVServer() }
-- shardkv1/shardgrp/server.go --
package shardgrp

func StartServerShardGrp() {}
-- kvsrv1/server.go --
package kvsrv

func StartKVServer() {}
`), "shardkv1", "mine")
	must.Succeed(t, err)
	parts := partsIn(w, "mine")
	if len(parts) != 1 || parts[0].Below["shardgrp"] != "mine/shardkv1/shardgrp" ||
		parts[0].Below["kvsrv1"] != "mine/kvsrv1" {
		t.Errorf("%+v in %v", parts, slices.Sorted(maps.Keys(w.Files)))
	}
}

// The subpackages of a sharded service look like services themselves, but only the sharded service is listed.
func TestServicesInACheckout(t *testing.T) {
	files := os.DirFS("../../service")
	for kind, want := range map[course.Kind]string{
		course.Shards: "shardkv1", course.ShardKV: "shardkv", course.ShardCtrler: "shardctrler", course.KVRaft1: "kvraft1",
		course.KVSrv: "kvsrv", course.KVSrv1: "kvsrv1",
	} {
		found := slices.DeleteFunc(Packages(files), func(p Package) bool { return p.Kind != kind })
		if len(found) != 1 || found[0].Folder != want {
			t.Errorf("%s is in %v", kind, found)
		}
	}
}

// If a student has added a method to ApplyMsg, Import keeps the student's type, because a method cannot be declared on
// an alias for the lab's type.
func TestMethodOfApplyMsg(t *testing.T) {
	w, err := importAt(unpack(t, `
-- go.mod --
module 6.5840
-- raft1/raft.go --
package raft

import "6.5840/raftapi"

func Make(applyCh chan raftapi.ApplyMsg) {}
-- raftapi/raftapi.go --
package raftapi

type ApplyMsg struct {
	CommandValid  bool
	Command       interface{}
	CommandIndex  int
	SnapshotValid bool
	Snapshot      []byte
	SnapshotTerm  int
	SnapshotIndex int
}

func (m ApplyMsg) String() string { return Name }

const Name = "message"
`), "raft1", "mine")
	if text := w.Files["raftapi/raftapi.go"]; err != nil || !strings.Contains(text, "type ApplyMsg struct") {
		t.Errorf("%v\n%s", err, text)
	}
}

func TestSkeletonsUtilIsSupplied(t *testing.T) {
	for code, want := range map[string]string{
		`DPrintf("x")`: "func DPrintf(", "if Debug {}": "Debug = false", "if Debug > 0 {}": "Debug = 0",
		"pause()": "func pause(", "}\nfunc DPrintf() { DPrintf()": "",
	} {
		w, err := importAt(unpack(t, "package raft\n\nfunc Make() {\n"+code+"\n}\n"), ".", Module)
		must.Succeed(t, err)
		if got := w.Files[UtilFile]; !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: %q", code, got)
		}
	}
}
