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

// tabraft may have been built with a newer Go than the one that compiles the submissions.
func TestErrorIsNoProofIfGoModIsNewerThanTheInstallation(t *testing.T) {
	tier.Lab(t)
	goroot, err := exec.Command("go", "env", "GOROOT").Output()
	must.Succeed(t, err)
	for _, c := range []struct{ release, statement, wantError, wantNewerGo string }{
		{"go1.21.5", "for range 3 {}", "requires go1.22", "1.23.4"},
		{"go1.22.0 X:nodwarf5", "missing()", "undefined: missing", "1.23.4"},
		{"go1.23.0", "missing()", "undefined: missing", ""},
		{"go1.23rc1", "missing()", "undefined: missing", ""},
		{"go1.99.0", "missing()", "undefined: missing", ""},
		{"go1.21.5", "", "lacks the function raft.Make", ""},
	} {
		files := fstest.MapFS{
			"go.mod":       {Data: []byte("module ds\n\ngo 1.23.4\n")},
			"raft/raft.go": {Data: []byte("package raft\n\nfunc f() { " + c.statement + " }\n")},
		}
		in := Installation{Root: strings.TrimSpace(string(goroot)), Release: c.release}
		found := Find(in, submission.At(files, "raft"), nil)
		if found == nil || !strings.Contains(found.Text, c.wantError) || found.NewerGo != c.wantNewerGo {
			t.Errorf("%+v: %+v", c, found)
		}
	}
}
