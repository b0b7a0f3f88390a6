package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"tabraft/raft/lab"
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
	folder, err := filepath.Abs("raft/lab/harness/sharded")
	if err != nil {
		return err
	}
	copies := map[string]string{}
	for name, text := range lab.Library(false) {
		if name, ok := strings.CutPrefix(name, "raft/lab/harness/kvsuite/"); ok {
			text = strings.Replace(text, "//go:build !js\n", "", 1)
			copies[name] = strings.ReplaceAll(text, `"`+serviceTests+`/`, `"`+shardedTests+`/`)
			source.Replace[filepath.Join(folder, name)] = filepath.Join(temp, "sharded", name)
		}
	}
	return toolchain.WriteFiles(filepath.Join(temp, "sharded"), copies)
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
	files, err := gaps.ShardFiles()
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
