package submission

import (
	"slices"
	"strings"
	"testing"
)

func TestExplain(t *testing.T) {
	for said, want := range map[string]string{
		"main.go:8:34: undefined: student.Make":                                                                        "your function Make",
		"raft.go:12:2: package 6.824/labrpc is not in std (/usr/local/go/src/6.824/labrpc)":                            `6.824/labrpc is the course's package. The lab has its own: import "tabraft/raft/lab/labrpc"`,
		"raft.go:3:8: package labgob is not in std (/usr/local/go/src/labgob)":                                         `import "tabraft/raft/lab/labgob"`,
		`raft.go:5:2: could not import 6.5840/tester1 (open : no such file)`:                                           `import "tabraft/raft/lab/tester"`,
		`raft.go:3:8: "../labrpc" is relative, but relative import paths are not supported in module mode`:             `not as "../labrpc"`,
		"./persister.go:14:6: Persister redeclared in this block":                                                      "Delete the course's",
		"./raft.go:30:17: rf.persister.raftstate undefined (type *tester.Persister has no field or method raftstate)":  "ReadRaftState()",
		"raft.go:9:2: no required module provides package go.uber.org/zap; to add it:":                                 "go get go.uber.org/zap",
		"./raft.go:30:2: declared and not used: term":                                                                  "Use term, or delete it",
		"./raft.go:30:2: undefined: time":                                                                              "Nothing is called time here",
		"./raft.go:9:5: invalid operation: args.Term && rf.votedFor == nobody (mismatched types int and untyped bool)": "type int is neither true nor false. Compare it",
		"./raft.go:9:5: invalid operation: ok && rf.votedFor (mismatched types bool and int)":                          "type int is neither true nor false. Compare it",
		"./raft.go:9:5: invalid operation: operator && not defined on args.Term (variable of type int)":                "type int is neither true nor false. Compare it",
		"./raft.go:9:5: invalid operation: term == index (mismatched types int and int64)":                             "int and int64. Convert one of them",
		"go: go.mod requires go >= 1.26.0 (running go 1.24.13; " +
			"GOTOOLCHAIN=local)": "needs Go 1.26.0. If yours is older, install",
		"note: module requires Go 1.26": "use go test for this code",
		"./raft.go:3:6: invalid character U+00A0 in " +
			"identifier": "a normal space",
		"./raft.go:3:10: invalid character U+201C '“' in " +
			"identifier": "a typographic quote",
		"# myraft": "",

		"./raft.go:9:22: syntax error: unexpected = at end of statement": "write ==",
		"./raft.go:9:22: syntax error: unexpected =, expected )":         "write ==",
		"./raft.go:9:22: syntax error: unexpected ==, expected name":     "cannot parse this line",

		"./raft.go:3:6: invalid character U+200B in identifier":        "invisible character",
		"./raft.go:3:6: invalid BOM in the middle of the file":         "invisible character",
		"./raft.go:3:6: invalid character U+2014 '—' in identifier":    "a dash from a word",
		"./raft.go:3:6: invalid character U+2264 '≤' in identifier":    "a mathematical symbol",
		"./raft.go:3:6: invalid character U+FF1B '；' in identifier":    "a Chinese, Japanese",
		"./raft.go:3:6: identifier cannot begin with digit U+FF11 '１'": "a Chinese, Japanese",
		"./raft.go:3:6: undefined: ｒf":                                 "a Chinese, Japanese",
	} {
		got := strings.Join(Explain(said+"\n"+said), "\n")
		if !strings.Contains(got, want) || want == "" && got != "" || strings.Contains(got, "\n") {
			t.Errorf("%s\nmeans %q, want %q once", said, got, want)
		}
	}
}

// The pages use the same patterns, so they must avoid syntax that JavaScript interprets differently.
func TestErrorHintPatternsWorkInJavaScript(t *testing.T) {
	for _, m := range ErrorHints {
		if slices.ContainsFunc([]string{"(?P<", "(?i)", "(?s)", `\z`, `\A`, "[:"}, func(part string) bool { return strings.Contains(m.Pattern, part) }) {
			t.Errorf("%s is for Go alone", m.Pattern)
		}
	}
}
