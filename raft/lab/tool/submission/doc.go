// Package submission reads a student's Raft or service, and rewrites it to use the lab's packages. The page,
// `lab new -from` and the lab's own tests need this rewriting; a checkout's own tests do not (see package checkout).
//
//	walk.go archive.go saved.go upload.go
//	                                read archives, links and uploads
//	packages.go                     list the Rafts and services, each with its root and its Raft
//	index.go resolve.go             read each folder once, and resolve import paths
//	service.go course.go            recognize the kind of a service, and the course year
//	find.go                         pick the package that a user means
//	import.go page.go               separate the student's files from the course's, and rewrite their imports
//	additions.go persister.go aliases.go
//	                                keep what students have added to the course's files
//	skeleton.go                     recognize the starter code, and supply its util.go
//	explain.go loop.go              explain compiler errors, and locate endless loops
//
// The package uses no disk and starts no program, so pages can use it as well as commands.
//
// A checkout looks like this, by year. The student chooses the name of the folder above it.
//
//	2016-2019, COS-418  src/raft   no go.mod (GOPATH); imports "labrpc"
//	2020                src/raft   no go.mod; imports "../labrpc"
//	2021, 2022          src/raft   module 6.824
//	2023, 2024          src/raft   module 6.5840
//	2025, 2026          src/raft1  module 6.5840; Persister and ApplyMsg are in separate packages
//
// tabraft itself hands out two more layouts:
//
//	the lab's page            the Raft at the top, services in kvraft and shardkv1; no go.mod; imports "myraft"
//	lab new -from SERVICE     the service at the top, its Raft in a subfolder; a go.mod
//
// This package is no API for other modules.
package submission
