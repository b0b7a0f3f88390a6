package submission

import (
	"path"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"tabraft/raft/testkit/must"
)

// Files that are dropped on the lab's page are converted to the files that the page compiles.
func TestReadUploadReturnsThePagesFiles(t *testing.T) {
	const course = "package raft\n\nimport \"6.5840/labrpc\"\n\nfunc Make(peers []*labrpc.ClientEnd, p *Persister) {}\n"
	const lab = "//go:build go1.21\n\npackage raft\n\nimport \"tabraft/raft/lab/labrpc\"\n\nfunc Make(peers []*labrpc.ClientEnd, p *Persister) {}\n"
	const service = "package kvraft\n\nimport \"6.5840/raft\"\n\ntype KVServer struct{ rf *raft.Raft }\n\n" +
		"func (kv *KVServer) Get(args *int, reply *int) { kv.rf.Start(args) }\n\nfunc StartKVServer(me, maxraftstate int) {}\n\nfunc MakeClerk() {}\n"
	for name, c := range map[string]struct {
		files []txtar.File
		names string // the names of the resulting files
		first string // the text of the first resulting file
		whole bool
		note  string
	}{
		"a saved Raft, in its order": {
			[]txtar.File{entry("myraft.txtar", "-- raft.go --\n"+course+"-- a.go --\npackage raft\n-- notes.txt --\nhello\n")}, "raft.go a.go notes.txt", course, true, "",
		},
		"a checkout": {
			[]txtar.File{entry("6.5840.zip", string(zipped("src/raft/raft.go", course, "src/raft/test_test.go", "package raft\n", "src/raft/config.go", "package raft\n\nimport \"testing\"\n", "src/go.mod", "module 6.5840\n")))},
			"persister.go raft.go", "", true, "since the lab has its own: config.go",
		},
		"a checkout with a service": {
			[]txtar.File{entry("6.5840.zip", string(zipped("src/raft/raft.go", course, "src/kvraft/server.go", service, "src/go.mod", "module 6.5840\n", "src/shardkv/server.go", "package shardkv\n")))},
			"kvraft/server.go persister.go raft.go", "", true, "",
		},
		"a checkout with the skeleton of a service": {
			[]txtar.File{entry("6.5840.zip", string(zipped("src/raft/raft.go", course, "src/kvraft/server.go", strings.Replace(service, "kv.rf.Start(args)", "", 1), "src/go.mod", "module 6.5840\n")))},
			"persister.go raft.go", "", true, "",
		},
		"the folder of a checkout": {
			[]txtar.File{entry("6.5840/src/go.mod", "module 6.5840\n"), entry("6.5840/src/raft/raft.go", course)},
			"persister.go raft.go", "", true, "",
		},
		"the folder of a Raft": {
			[]txtar.File{entry("myraft/raft.go", lab), entry("myraft/log.go", "package raft\n")},
			"log.go persister.go raft.go", "", true, "",
		},
		"a file of the course": {
			[]txtar.File{entry("raft.go", course)},
			"persister.go raft.go", "", false, "",
		},
		"a file with a byte-order mark": {
			[]txtar.File{entry("log.go", "\ufeffpackage raft\r\n")},
			"log.go", "package raft\n", false, "",
		},
		"a part of a course's Raft": {
			[]txtar.File{entry("log.go", "package raft\n\nimport \"6.5840/labgob\"\n")},
			"log.go", "package raft\n\nimport \"6.5840/labgob\"\n", false, "",
		},
		"all files of a folder": {
			[]txtar.File{entry("raft.go", lab), entry("log.go", "package raft\n"), entry("go.mod", "module mine\n"),
				entry("raft.log", "hello")}, "raft.go log.go", lab, false, "raft.log is not a Go file",
		},
	} {
		b, err := ReadUpload(c.files)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		var names []string
		for _, f := range b.Files {
			names = append(names, f.Name)
		}
		if strings.Join(names, " ") != c.names || b.Whole != c.whole || c.first != "" && string(b.Files[0].Data) != c.first || !strings.Contains(strings.Join(b.Notes, " "), c.note) || c.note == "" && len(b.Notes) > 0 {
			t.Errorf("%s: %+v", name, b)
		}
		if last := string(b.Files[len(b.Files)-1].Data); c.first == "" && last != lab {
			t.Errorf("%s: raft.go is %s", name, last)
		}
	}
	for words, files := range map[string][]txtar.File{
		"essay.zip: no Raft can be read from it": {entry("essay.zip", string(zipped("essay.txt", "hello")))},
		"open one file at a time":                {entry("a.txtar", "-- raft.go --\n"), entry("b.txtar", "-- raft.go --\n")},
		"old.go: its letters cannot be read":     {entry("old.go", "package raft // gr\xfc\xdf dich\n")},
		"no package with a function Make":        {entry("mr.zip", string(zipped("mr/worker.go", "package mr\n")))},
	} {
		if b, err := ReadUpload(files); err == nil || !strings.Contains(err.Error(), words) {
			t.Errorf("%+v, %v, want %q", b, err, words)
		}
	}
}

// A sharded service is uploaded with all its packages, and with the configuration store next to it.
func TestPageTakesServiceWithShards(t *testing.T) {
	const checkout = `-- go.mod --
module 6.5840

go 1.22
-- raft1/raft.go --
package raft

import (
	"6.5840/labrpc"
	"6.5840/raftapi"
	"6.5840/tester1"
)

func Make(peers []*labrpc.ClientEnd, me int, persister *tester.Persister, applyCh chan raftapi.ApplyMsg) raftapi.Raft {
	return nil
}
-- kvraft1/rsm/rsm.go --
package rsm

import (
	"6.5840/labrpc"
	"6.5840/raft1"
	"6.5840/tester1"
)

func MakeRSM(servers []*labrpc.ClientEnd, me int, persister *tester.Persister, maxraftstate int) {` +
		` raft.Make(nil, 0, nil, nil) }
-- kvsrv1/server.go --
package kvsrv

import "6.5840/tester1"

func StartKVServer(gid tester.Tgid, me int) []tester.IService { return nil }
-- shardkv1/client.go --
package shardkv

import "6.5840/shardkv1/shardctrler"

func MakeClerk(sck *shardctrler.ShardCtrler) {}
-- shardkv1/shardctrler/shardctrler.go --
package shardctrler

import (
	_ "6.5840/kvsrv1"
	_ "6.5840/shardkv1/shardgrp"
)

type ShardCtrler struct{}

func MakeShardCtrler() *ShardCtrler { return nil }
-- shardkv1/shardgrp/server.go --
package shardgrp

import "6.5840/kvraft1/rsm"

type KVServer struct{}

func (kv *KVServer) Get(args, reply *int) { *reply = *args }

func StartServerShardGrp() { rsm.MakeRSM(nil, 0, nil, 0) }
`
	files, err := txtar.FS(txtar.Parse([]byte(checkout)))
	must.Succeed(t, err)
	for _, folder := range []string{"shardkv1", "raft1"} {
		found, err := Find(files, folder)
		must.Succeed(t, err)
		w, err := found.ImportForPage()
		must.Succeed(t, err)
		var names []string
		for name := range w.Files {
			if path.Ext(name) == ".go" && !strings.HasSuffix(name, "_test.go") {
				names = append(names, name)
			}
		}
		slices.Sort(names)
		want := "kvraft1/rsm/rsm.go kvsrv1/server.go raft.go shardkv1/client.go shardkv1/shardctrler/shardctrler.go " +
			"shardkv1/shardgrp/server.go"
		if got := strings.Join(names, " "); got != want {
			t.Errorf("with %s it brings %s\nwant %s", folder, got, want)
		}
	}
}

func TestSavedRaftKeepsItsListOfGaps(t *testing.T) {
	const files = "-- raft.go --\npackage raft\n"
	const saved = "These files began from the lab's gaps 1,2,16\n" + files
	wide := "\xff\xfe" + strings.Join(strings.Split(saved, ""), "\x00") + "\x00"
	for name, c := range map[string]struct{ upload, want string }{
		"as saved":          {saved, "1,2,16"},
		"with CRLF":         {strings.ReplaceAll(saved, "\n", "\r\n"), "1,2,16"},
		"in UTF-16":         {wide, "1,2,16"},
		"in a .zip":         {string(zipped("myraft.txtar", saved)), "1,2,16"},
		"without that note": {files, ""},
	} {
		b, err := ReadUpload([]txtar.File{entry("upload", c.upload)})
		must.Succeed(t, err)
		if b.Gaps != c.want {
			t.Errorf("%s: the gaps are %q, want %q", name, b.Gaps, c.want)
		}
	}
}
