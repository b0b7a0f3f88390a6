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

// No go.mod says for which Go these files were written. Some use names that no release has yet.
func TestErrorTellsWhetherANewerGoMayAcceptTheCode(t *testing.T) {
	tier.Lab(t)
	goroot, err := exec.Command("go", "env", "GOROOT").Output()
	must.Succeed(t, err)
	for code, mayBeNewer := range map[string]bool{
		"func f() { for range 3 {} }":                                    true,
		"type log struct{}\nfunc (log) at[T any](x T) T { return x }":    true,
		"type a struct{ n int }\ntype b struct{ a }\nvar _ = b{n: 1}":    true,
		"func f() []int { return {1} }":                                  true,
		"import \"strings\"\nvar _ = strings.CutMiddle":                  true,
		"import \"sync\"\nfunc f(mu *sync.Mutex) { mu.WithLock(nil) }":   true,
		"import \"future\"\nvar _ = future.New()":                        true,
		"import \"math/rand/v30\"\nvar _ = rand.N(1)":                    true,
		"import \"slices\"\nfunc f() { x := 1 }\nvar _ = slices.Shuffle": true,

		"func f() {":          false,
		"func f() { x := 1 }": false,
		"var _ = missing":     false,
		"type a struct{ n int }\nvar _ = a{m: 1}":                false,
		"type a struct{}\nvar _ = a{}.Missing":                   false,
		"import \"time\"\nvar _ = time.Milisecond":               false,
		"import \"fmt\"\nvar _ = fmt.PrintLn":                    false,
		"import \"fmt\"\nvar _ = fmt.show":                       false,
		"import \"sync\"\nfunc f(mu *sync.Mutex) { mu.Unlok() }": false,
		"import \"time\"\nfunc f(n int) { time.Sleep(n) }":       false,
		"import \"time\"":                                        false,
		"import _ \"fmtt\"":                                      false,
		"import _ \"math/rnd\"":                                  false,
	} {
		files := fstest.MapFS{"raft/raft.go": {Data: []byte("package raft\n\n" + code + "\n")}}
		in := Installation{Root: strings.TrimSpace(string(goroot)), Release: "go1.21.5"}
		if found := Find(in, submission.At(files, "raft"), nil, false); found == nil || found.MayBeNewer != mayBeNewer {
			t.Errorf("%q: %+v", code, found)
		}
	}
}
