package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/harness/toolchain"
	"tabraft/raft/lab/tool/gaps"
	"tabraft/raft/lab/tool/submission"
)

// shards.go: the service with shards. Few come so far, so the base has nothing of it. The page loads shards.wasm when a
// student begins this part, and links its packages with the student's own.

// shardedTests is a second form of package kvsuite, which also has the tests of shards. The base has the first one.
const shardedTests = "tabraft/raft/lab/harness/sharded"

// shardRows has the tables of cases for the gaps.
const shardRows = "tabraft/raft/lab/harness/shardcases"

// shardPackages are what a service with shards needs besides the base.
var shardPackages = []string{shardedTests, shardRows, "tabraft/raft/lab/service/shardkv1/shardgrp/shardrpc"}

// addSharded adds the second form of package kvsuite, and of the package below it, to what the go command sees.
func addSharded(source *toolchain.Source, temp string) error {
	files, err := filepath.Glob("raft/lab/harness/kvsuite/*.go")
	more, _ := filepath.Glob("raft/lab/harness/kvsuite/causes/*.go") // the pattern is as good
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
		text = strings.ReplaceAll(text, `"`+databaseTests+`/`, `"`+shardedTests+`/`)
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

// shardsFile returns shards.wasm: the packages that archives has, and the base lacks.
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

// shardsWithGaps returns the service with shards, with gaps. packages are those in shards.wasm.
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
	s.Files = inOrder(files, folder+"shardctrler/shardctrler.go", folder+"shardgrp/server.go",
		folder+"shardgrp/client.go", folder+"client.go")
	s.Program = strings.Replace(s.Program, `"`+databaseTests+`"`, `kvsuite "`+shardedTests+"\"\n\t_ \""+shardRows+`"`, 1)
	s.Packages = packages
	for _, g := range gaps.Shards() {
		s.Gaps = append(s.Gaps, ServiceGap{g.Rule, g.Kinds})
	}
	return s, nil
}
