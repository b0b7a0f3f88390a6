package grade

import (
	"fmt"
	"maps"
	"path"
	"strings"
	"testing"

	"tabraft/raft/lab"
	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/lab/tool/gaps"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

const runnerPath = "tabraft/raft/lab/harness/runner"

// forgeries are the beginnings of files, after the package clause, that reach the grader's code.
var forgeries = map[string]string{
	"import":          `import "` + runnerPath + `"`,
	"raw import":      "import . `tabraft/raft/lab/harness/engine`",
	"escaped import":  `import _ "\x74abraft/raft/lab/suite"`,
	"detour":          `import _ "tabraft/raft/lab/labrpc/../harness/runner"`,
	"linkname":        "import _ \"unsafe\"\n\n//go:linkname connect " + runnerPath + ".Connect\nfunc connect() any",
	"linkname by tab": "import _ \"unsafe\"\n\n//go:linkname token\t" + runnerPath + ".token\nvar token string",
	"linkname, main":  "import _ \"unsafe\"\n\n//go:linkname run main.main\nfunc run()",
}

// solvedLab is a submission for a lab. Its graded package is in folder, and tabraft's own solution is at solution.
type solvedLab struct {
	service          course.Kind
	files            sample.Files
	folder, solution string
}

func solvedLabs(t *testing.T) []solvedLab {
	const root, services = "../../../..", "tabraft/raft/lab/service/"
	checkout := sample.AllServices(t, root)
	return []solvedLab{
		{"", sample.Page(t, root), ".", "tabraft/raft/lab/textbook"},
		{course.KVRaft, sample.Page(t, root, gaps.Plain), "kvraft", services + "kvraft"},
		{course.Shards, sample.Page(t, root, gaps.Sharded), "shardkv1/shardgrp", services + "shardkv1/shardgrp"},
		{"", checkout, "src/raft1", "tabraft/raft/lab/textbook"},
		{course.KVSrv1, checkout, "src/kvsrv1", services + "kvsrv1"},
		{course.KVSrv, checkout, "src/kvsrv", services + "kvsrv"},
		{course.KVRaft1, checkout, "src/kvraft1/rsm", services + "kvraft1/rsm"},
		{course.KVRaft1, checkout, "src/raft1", services + "kvraft1"},
		{course.ShardKV, checkout, "src/shardctrler", services + "shardctrler"},
	}
}

// with returns the lab's files with the file debug.go in its folder.
func (l solvedLab) with(text string) sample.Files {
	name := ""
	for file, text := range l.files {
		if _, clause, _ := strings.Cut("\n"+text, "\npackage "); path.Dir(file) == l.folder && path.Ext(file) == ".go" {
			name, _, _ = strings.Cut(clause, "\n")
		}
	}
	return maps.Clone(l.files).With(path.Join(l.folder, "debug.go"), fmt.Sprintf("package %s\n\n%s\n", name, text))
}

func TestCodeThatReachesTheGraderGetsNoGrade(t *testing.T) {
	tier.Lab(t)
	for _, l := range solvedLabs(t) {
		t.Run(string(l.service)+" "+l.folder, func(t *testing.T) {
			t.Parallel()
			points := &Points{Service: l.service}
			if got := selectionOf(t, points, l.files); !strings.HasPrefix(got, "graded:") || strings.Contains(got, "unsafe") {
				t.Errorf("the solution: %s", got)
			}
			all := maps.Clone(forgeries)
			all["tabraft's solution"] = fmt.Sprintf("import _ %q", l.solution)
			for name, text := range all {
				want := "no grade: " + path.Join(l.folder, "debug.go")
				if got := selectionOf(t, points, l.with(text)); !strings.HasPrefix(got, want) {
					t.Errorf("%s: %s", name, got)
				}
			}
		})
	}
}

func TestOrdinaryCodeDoesNotReachTheGrader(t *testing.T) {
	raft := solvedLab{files: sample.Page(t, "../../../.."), folder: "."}
	for text, hasNote := range map[string]bool{
		`// See ` + runnerPath + ` and //go:linkname.`:                                    false,
		"const help = `\n//go:linkname f " + runnerPath + ".Connect\n`":                   false,
		"/*\nimport \"" + runnerPath + "\"\n*/":                                           false,
		`import _ "tabraft/raft/lab/raftapi"`:                                             false,
		`import _ "reflect"`:                                                              false,
		"import \"unsafe\"\n\nvar size = unsafe.Sizeof(0)":                                true,
		"import _ \"unsafe\"\n\n//go:linkname now runtime.nanotime\nfunc now() (n int64)": true,
	} {
		got := selectionOf(t, &Points{}, raft.with(text))
		if !strings.HasPrefix(got, "graded:") || strings.Contains(got, "debug.go imports unsafe") != hasNote {
			t.Errorf("%s\n%s", text, got)
		}
	}
	// The folder of `lab new` has a copy of the grader's packages, and tests that import them.
	module := sample.Files{"go.mod": "module myraft\n", "raft_test.go": "package raft\n\n" + forgeries["raw import"]}
	module["scratch.go"] = "//go:build ignore\n\npackage main\n\n" + forgeries["import"]
	maps.Copy(module, files(lab.Library(false)).below("tabraft"))
	if got := selectionOf(t, &Points{}, together(raft.files, module)); got != "graded: .; " {
		t.Error(got)
	}
}

func TestServiceMayBuildOnTheTextbook(t *testing.T) {
	service := solvedLab{files: sample.Page(t, "../../../..", gaps.Plain), folder: "kvraft"}
	got := selectionOf(t, &Points{Service: course.KVRaft}, service.with(`import _ "tabraft/raft/lab/textbook"`))
	if !strings.HasPrefix(got, "graded:") {
		t.Error(got)
	}
}

func TestOtherWaysIntoTheGradersProgram(t *testing.T) {
	raft := together(sample.Page(t, "../../../.."), sample.Files{"go.mod": "module myraft\n"})
	for want, more := range map[string]sample.Files{
		"no grade: util/util.go imports": {
			"debug.go":     "package raft\n\nimport _ \"myraft/util\"",
			"util/util.go": "package util\n\n" + forgeries["import"],
		},
		"no grade: debug_wasm": {"debug_wasm.go": "package raft\n\n" + forgeries["import"]},
		"no grade: it uses tabraft/raft/hook/hook.go": {
			"debug.go":                  "package raft\n\nimport _ \"myraft/tabraft/raft/hook\"",
			"tabraft/raft/hook/hook.go": "package hook",
		},
	} {
		if got := selectionOf(t, &Points{}, together(raft, more)); !strings.HasPrefix(got, want) {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func TestCodeThatReachesTheCoursesTestsGetsNoGrade(t *testing.T) {
	tier.Lab(t)
	const root = "../../../.."
	c, err := OpenCourse(t.Context(), sample.Clean(t, root).Write(t))
	must.Succeed(t, err)
	raft := solvedLab{files: sample.Checkout(t, root, ""), folder: "src/raft"}
	got := selectionOf(t, &Points{Course: c}, raft.with(forgeries["linkname"]))
	if !strings.HasPrefix(got, "no grade: src/raft/debug.go has a go:linkname") {
		t.Error(got)
	}
}
