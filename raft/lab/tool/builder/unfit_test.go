package builder_test

import (
	"maps"
	"os"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/lab/tool/gaps"
	"tabraft/raft/lab/tool/submission"
	"tabraft/raft/testkit/tier"
)

const root = "../../../.."

func without(files sample.Files, prefixes ...string) sample.Files {
	for _, prefix := range prefixes {
		maps.DeleteFunc(files, func(name, _ string) bool { return strings.HasPrefix(name, prefix) })
	}
	return files
}

func TestOnlyAnErrorInTheStudentsOwnCodeIsADefect(t *testing.T) {
	tier.Lab(t)
	checkout := func(more string) sample.Files {
		return sample.Checkout(t, root, "").With("src/raft/more.go", "package raft\n\n"+more)
	}
	// alone has neither the course's packages nor its persister.go.
	alone := func(more string) sample.Files {
		return without(checkout(more), "src/lab", "src/raft/persister.go", "src/raft/co", "src/go.mod")
	}
	page := func(more string) sample.Files { return sample.Page(t, root).With("more.go", "package raft\n\n"+more) }
	services := func() sample.Files { return sample.Services(t, root) }
	const raft, shards, controller = "src/raft", "src/shardkv1", "src/shardkv1/shardctrler/shardctrler.go"
	const usesHelper = "\nvar _ = (*shardcfg.ShardConfig).Owner\n"
	const helper = "\nfunc (cfg *ShardConfig) Owner() {}\n"
	for name, c := range map[string]struct {
		files        sample.Files
		folder, want string
	}{
		"a checkout":             {checkout(""), raft, ""},
		"its service":            {checkout(""), "src/kvraft", ""},
		"a Raft alone":           {alone("func init() { DPrintf(\"%v\", Debug) }"), raft, ""},
		"the page's Raft":        {page(""), ".", ""},
		"the page's shards":      {sample.Page(t, root, gaps.Sharded), "shardkv1", ""},
		"shards with an own rpc": {services(), shards, ""},
		"a helper in shardcfg": {
			services().With("src/shardkv1/shardcfg/shardcfg.go", helper).With(controller, usesHelper), shards, "",
		},
		"a name that the lab's tester lacks": {services().With(controller, "\nvar _ = tester.AnnotateInfo\n"), shards, ""},
		"a private field of Persister":       {alone("func f(p *Persister) { _ = p.raftstate; p.lock() }"), raft, ""},
		"an error in the course's file":      {checkout("").With("src/raft/config.go", "\nvar _ int = \"\"\n"), raft, ""},
		"an error in a test":                 {checkout("").With("src/raft/my_test.go", "package raft\n\n{"), raft, ""},
		"a stray program":                    {checkout("").With("src/raft/a.go", "package main\n\nvar _ = x"), raft, ""},
		"a module": {
			checkout("import \"example.org/go-ids/v2\"\n\nvar id ids.ID = ids.New(1)\n"), raft, "",
		},
		"a package that was not submitted": {checkout("import . \"example.edu/ds/util\"\n\nvar _ = Max(1)"), raft, ""},
		"a system call of macOS":           {checkout("import \"syscall\"\n\nvar _, _ = syscall.Kqueue()"), raft, ""},
		"a language of the future": {
			checkout("var _ int = \"\"").Replace(t, "\ngo 1.", "\ngo 1.9"), raft, "",
		},
		"another signature": {checkout("").Replace(t, "func Make(", "func Make(name string, "), raft, ""},

		"a syntax error":        {alone("func f() {"), raft, "more.go:3:11: expected"},
		"an unused variable":    {alone("func f() { x := 1 }"), raft, "declared and not used"},
		"a misused library":     {alone("import \"time\"\n\nfunc f(n int) { time.Sleep(n) }"), raft, "cannot use n"},
		"a misused labrpc":      {alone("func (rf *Raft) f() { rf.peers[0].Call(\"x\") }"), raft, "not enough arguments"},
		"a typo in the page":    {page("func (rf *Raft) f() { rf.persister.Sav() }"), ".", "Sav undefined"},
		"a mistyped import":     {alone("import _ \"fmtt\""), raft, "could not import fmtt"},
		"a mistyped subpackage": {alone("import _ \"math/rnd\""), raft, "could not import math/rnd"},
		"an error beside a module": {
			checkout("import \"example.org/ids\"\n\nvar _, _ int = ids.New(), \"\"\n"), raft, "cannot use \"\"",
		},
		"a helper that is nowhere": {services().With(controller, usesHelper), shards, "Owner undefined"},
		"an error in the Raft below": {
			services().With("src/raft1/raft.go", "\nvar _ = missing\n"), shards, "raft1/raft.go",
		},
		"an import cycle": {
			services().With("src/raft1/more.go", "package raft\n\nimport _ \"example.edu/ds/kvraft1/rsm\"\n"),
			"src/kvraft1", "could not import",
		},
		"no Start":  {alone("").Replace(t, ") Start(", ") Begin("), raft, "the method Start of *raft.Raft"},
		"no Append": {checkout("").Replace(t, ") Append(", ") Add("), "src/kvraft", "the method Append of *kvraft.Clerk"},
		"no InitController": {
			services().Replace(t, "ShardCtrler) InitController(", "ShardCtrler) Init("), shards, "method InitController",
		},
		"no function for a group's server": {
			services().Replace(t, "StartServerShardGrp", "StartGroup"), shards, "shardgrp.StartServerShardGrp",
		},
	} {
		p := submission.At(os.DirFS(c.files.Write(t)), c.folder)
		found, mod := builder.FindDefect(t.Context(), p, nil, false), p.Resolver().Mod
		isProof := found != nil && (mod == nil || !found.MayBeValidIn(mod.Go.Version, ""))
		if isProof != (c.want != "") || isProof && !strings.Contains(found.Text, c.want) {
			t.Errorf("%s: %+v, want %q", name, found, c.want)
		}
	}
}
