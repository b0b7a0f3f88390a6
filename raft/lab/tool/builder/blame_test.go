package builder

import (
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
)

func TestAdviceToTestTheRaftAloneNamesThatRaft(t *testing.T) {
	const raft = "package raft\n\ntype Raft int\n\nfunc Make() {}\n"
	const service = "package kvraft\n\nimport \"myraft\"\n\nfunc MakeClerk() {}\n\nfunc StartKVServer(me int) {}\n"
	dir := t.TempDir()
	must.Succeed(t, toolchain.WriteFiles(dir, map[string]string{
		"myraft.txtar": "-- raft.go --\n" + raft + "-- kvraft/server.go --\n" + service,
		"mine/raft.go": raft, "mine/kvraft/server.go": service,
	}))
	for _, name := range []string{"myraft.txtar", "mine"} {
		from, err := Locate(filepath.Join(dir, name, "kvraft"))
		must.Succeed(t, err)
		if advice := (&Package{From: from}).howToTestAlone(); !strings.HasSuffix(strings.Trim(advice, `"`), name) {
			t.Error(advice)
		}
	}
}
