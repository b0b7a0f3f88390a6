package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/tool/gaps"
	"tabraft/raft/lab/tool/submission"
	"tabraft/raft/lab/tool/toolchain"
)

// shards.go: the sharded service. Few students get this far, so it is not in the base program. The page loads
// shards.wasm on demand, and links its packages together with the student's.

// shardedTests is a copy of package kvsuite that includes the shard tests, which the base program's kvsuite omits.
const shardedTests = "tabraft/raft/lab/harness/sharded"

// shardCases is the package with the test cases of the shard gaps.
const shardCases = "tabraft/raft/lab/harness/shardcases"

// shardPackages are the packages that a sharded service needs in addition to the base program.
var shardPackages = []string{shardedTests, shardCases, "tabraft/raft/lab/service/shardkv1/shardgrp/shardrpc"}

// addSharded adds shardedTests to the overlay, as a copy of kvsuite and kvsuite/causes without their build constraints.
func addSharded(source *toolchain.Source, temp string) error {
	files, err := filepath.Glob("raft/lab/harness/kvsuite/*.go")
	more, _ := filepath.Glob("raft/lab/harness/kvsuite/causes/*.go") // the pattern is valid
	if err != nil {
		return err
	}
	for _, name := range append(files, more...) {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		content, err := os.ReadFile(name)
		if err != nil {
			return err
		}
		text := strings.Replace(string(content), "//go:build !js\n", "", 1)
		text = strings.ReplaceAll(text, `"`+serviceTests+`/`, `"`+shardedTests+`/`)
		to := filepath.Join(temp, "sharded_"+strings.ReplaceAll(filepath.ToSlash(name), "/", "_"))
		if err := os.WriteFile(to, []byte(text), 0o644); err != nil {
			return err
		}
		at, err := filepath.Abs(strings.Replace(filepath.ToSlash(name), "/kvsuite/", "/sharded/", 1))
		if err != nil {
			return err
		}
		source.Replace[at] = to
	}
	return nil
}

// shardsFile returns the content of shards.wasm, which holds the archives of all packages not listed in base.
func shardsFile(archives map[string]string, base []string) (names []string, content []byte, err error) {
	file := newContainer()
	for _, path := range slices.Sorted(maps.Keys(archives)) {
		if slices.Contains(base, path) {
			continue
		}
		archive, err := os.ReadFile(archives[path])
		if err != nil {
			return nil, nil, err
		}
		names, file = append(names, path), file.add(path, archive)
	}
	return names, file, nil
}

// shardsWithGaps returns the sharded service with gaps. packages lists the import paths in shards.wasm.
func shardsWithGaps(packages []string) (Service, error) {
	files, err := gaps.ShardFiles(".")
	if err != nil {
		return Service{}, err
	}
	const folder = gaps.Sharded + "/"
	below := map[string]string{}
	for _, name := range []string{"shardctrler", "shardgrp", "kvsrv1"} {
		below[name] = submission.Module + "/" + folder + name
	}
	part := submission.Part{Kind: course.Shards, Import: submission.Module + "/" + gaps.Sharded, Below: below}
	s := service(course.Newest(true), "F", part)
	s.Title = fmt.Sprintf("shards, with %d gaps", len(gaps.Shards()))
	s.Files = sortedFiles(files, folder+"shardctrler/shardctrler.go", folder+"shardgrp/server.go",
		folder+"shardgrp/client.go", folder+"client.go")
	s.Program = strings.Replace(s.Program, `"`+serviceTests+`"`, `kvsuite "`+shardedTests+"\"\n\t_ \""+shardCases+`"`, 1)
	s.Packages = packages
	for _, g := range gaps.Shards() {
		s.Gaps = append(s.Gaps, ServiceGap{g.Rule, g.Kinds})
	}
	return s, nil
}
