//go:build !js

package forms

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// service2026 is a checkout with a Raft, a single-server service and a replicated service. It has the two things that
// changed after 2025: a main program calls NewServer, and Gid is declared in one of the course's test files.
var service2026 = form{
	archive: "2025", folder: "src/raft1", textbook: true,
	services: []string{"kvraft1", "src/kvraft1", "kvsrv1", "src/kvsrv1", "rpc", "src/kvsrv1/rpc"},
	edits: slices.Concat(forms["2025"].edits, []string{
		`"tabraft/raft/lab/service/kvraft1/rsm"`, `"6.5840/kvraft1/rsm"`,
		`"tabraft/raft/lab/service/kvsrv1"`, `"6.5840/kvsrv1"`,
		`"tabraft/raft/lab/service/rpc"`, `"6.5840/kvsrv1/rpc"`,
		`"tabraft/raft/lab/service/kvtest"`, `"6.5840/kvtest1"`,
		`"tabraft/raft/lab/tester"`, `"6.5840/tester1"`,
		`"tabraft/raft/lab/raftapi"`, `"6.5840/raftapi"`,
		`"tabraft/raft/lab/textbook"`, `"6.5840/raft1"`,
		"chan raft.ApplyMsg", "chan raftapi.ApplyMsg",
		"[]tester.IService", "[]any",
		"// StartKVServer starts a server and returns at once.\n", newServer + "// StartKVServer starts a server and returns at once.\n",
		"return rf.persister.RaftStateSize()", "return 0",
		"type PutArgs struct {\n", "type PutArgs struct {\n\tClient  int64 // of the student's\n",
	}),
}

const newServer = `func NewServer(tc *tester.TesterClnt, ends []*labrpc.ClientEnd, grp tester.Tgid, srv int, persister *tester.Persister) []any {
	return StartKVServer(ends, Gid, srv, persister, tester.MaxRaftState)
}

`

// A service is imported together with its Raft, and passes tests. This Raft does not report the size of its persisted
// state, so the service takes no snapshots, and the report blames the Raft.
func TestServiceWithItsRaft(t *testing.T) {
	tier.Lab(t)
	root := t.TempDir()
	service2026.checkOut(t, root)
	ofCourse := "package kvraft\n\nimport (\n\t\"testing\"\n\n\t\"6.5840/tester1\"\n)\n\nconst Gid = tester.GRP0\n\ntype Test struct{ t *testing.T }\n"
	must.Succeed(t, os.WriteFile(filepath.Join(root, "src/kvraft1/test.go"), []byte(ofCourse), 0o644))
	dir := filepath.Join(root, "mine")
	work, err := builder.NewFrom(t.Context(), dir, filepath.Join(root, "src/kvraft1"))
	if err != nil || len(work.Advice) > 0 || !slices.Equal(work.Omitted, []string{"test.go"}) {
		t.Fatalf("%v; %+v", err, work)
	}
	p, err := builder.Open(t.Context(), dir)
	must.Succeed(t, err)
	program := filepath.Join(root, "program")
	must.Succeed(t, p.Build(t.Context(), program))
	o := builder.Options{Run: "Basic4A|OnePartition|Snapshot4C", Year: p.Year(), Cases: p.Cases(p.Year()), Seed: 1, Count: 1, Parallel: 1}
	r, err := builder.Run(t.Context(), program, o)
	must.Succeed(t, err)
	failed := r.Shortest()
	if o.Year != 2026 || len(r.Results) != 3 || failed == nil || !strings.Contains(r.Summary(), "1 of 3 runs failed") || failed.Test != "Snapshot4C" {
		t.Fatalf("year %d\n%s", o.Year, r.Table())
	}
	if b, err := p.Blame(t.Context(), program, *failed, o); err != nil || b == nil || b.Fault != "raft" {
		t.Errorf("%+v, %v", b, err)
	}
}
