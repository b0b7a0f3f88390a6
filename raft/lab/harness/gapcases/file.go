package gapcases

import (
	"fmt"
	"regexp"
	"strings"
)

// Mark is the beginning of the comment that marks a gap in the student's code. The gap's number follows it.
const Mark = "// GAP "

// FileName is the name of the file that the lab adds to a student's package.
const FileName = "zz_tabraft_rows.go"

// Offered lists the functions that the cases call, by package folder. The folder "" is the Raft.
var Offered = map[string][]string{
	"": {"(*Raft).RequestVote", "(*Raft).AppendEntries", "(*Raft).observeTerm", "(*Raft).becomeLeaderWith",
		"(*Raft).upToDate", "(*Raft).advanceCommit", "(*Raft).backUp", "(*Raft).persist", "(*Raft).merge"},
	"kvraft": {"MakeClerk", "(*Clerk).next", "StartKVServer", "(*KVServer).apply", "(*KVServer).Get",
		"(*KVServer).PutAppend"},
	"shardkv1/shardgrp":    {"StartServerShardGrp", "(*KVServer).DoOp", "(*shard).freeze", "(*shard).install"},
	"shardkv1/shardctrler": {"MakeShardCtrler", "(*ShardCtrler).change", "(*ShardCtrler).InitController"},
}

var clause = regexp.MustCompile(`(?m)^package\s+(\w+)`)

// File returns the source of a file that registers the package's Offered functions, or "" if the package declares none
// of them. texts are the package's source files. www/src/lab/compile/packages.ts does the same in the browser.
func File(folder string, texts ...string) string {
	var b strings.Builder
	for _, function := range Offered[folder] {
		name := function[strings.LastIndexByte(function, '.')+1:]
		for _, text := range texts {
			if declares(text, function) {
				fmt.Fprintf(&b, "\ttabraftRows.Offer(%q, %s)\n", name, function)
			}
		}
	}
	if b.Len() == 0 {
		return ""
	}
	return fmt.Sprintf("package %s\n\nimport tabraftRows \"tabraft/raft/lab/harness/gapcases\"\n\nfunc init() {\n%s}\n",
		clause.FindStringSubmatch(texts[0])[1], b.String())
}

// declares reports whether a file declares a function. A method is named with its receiver, as in (*Raft).persist.
func declares(text, function string) bool {
	pattern := `(?m)^func ` + function + `\(`
	if receiver, name, ok := strings.Cut(strings.TrimPrefix(function, "(*"), ")."); ok {
		pattern = `(?m)^func \(\w+ \*` + receiver + `\) ` + name + `\(`
	}
	return regexp.MustCompile(pattern).MatchString(text)
}
