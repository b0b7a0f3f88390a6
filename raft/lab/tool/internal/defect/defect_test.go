package defect

import (
	"os/exec"
	"strings"
	"testing"
	"testing/fstest"

	"tabraft/raft/lab/tool/submission"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// tabraft, the installed Go and the student's go.mod may each have another version.
func TestErrorIsNoProofIfTheCodeMayNeedANewerGo(t *testing.T) {
	tier.Lab(t)
	goroot, err := exec.Command("go", "env", "GOROOT").Output()
	must.Succeed(t, err)
	for _, c := range []struct {
		installed, named, statement, compilerErrors string
		mayBeValid                                  bool
	}{
		{"go1.21.5", "1.23.4", "for range 3 {}", "", true},
		{"go1.22.0 X:nodwarf5", "1.23.4", "missing()", "undefined: missing", true},
		{"go1.23.0", "1.23.4", "missing()", "", false},
		{"go1.23rc1", "1.23.4", "missing()", "", false},
		{"go1.99.0", "1.23.4", "missing()", "", false},
		{"go1.99.0", "1.99", "missing()", "undefined: missing", false},
		{"go1.99.0", "1.99", "missing()", "another error", true},
		{"go1.21.5", "1.99", "", "", false}, // Make is missing in any version
	} {
		files := fstest.MapFS{"raft/raft.go": {Data: []byte("package raft\n\nfunc f() { " + c.statement + " }\n")}}
		in := Installation{Root: strings.TrimSpace(string(goroot)), Release: c.installed}
		found := Find(in, submission.At(files, "raft"), nil, false)
		if found == nil || found.MayBeValidIn(c.named, c.compilerErrors) != c.mayBeValid {
			t.Errorf("%+v: %+v", c, found)
		}
	}
}
