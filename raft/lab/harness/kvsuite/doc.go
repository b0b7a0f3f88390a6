// Package kvsuite has the lab's versions of the courses' tests for key/value services. They run on package engine, with
// the same virtual time, seeds, limits and reports as the Raft tests.
//
// Most of the course's tests are one test with different parameters: clients write and read while messages are dropped,
// the network is partitioned, and servers crash. The courses look for lost, duplicated and reordered writes. This
// package checks the whole history for linearizability, which detects those errors too. Its check always ends.
//
// A step that the course's test of that year lacks must cost no points, so it runs inside engine.Base.ExtraSteps. Its
// failure is then only a finding, unless the test also fails without it. Put such steps last where possible, because
// after them every failure needs that second run.
//
// Package rules observes the student's Raft underneath the service. If it proves that the Raft violated a rule, the
// Raft is blamed instead of the service. Otherwise package causes names the violated rule of the service.
//
// # Reading order
//
//	service.go          adapts a student's service of any year
//	methods.go          calls methods whose signatures the student has extended
//	group.go            a group of servers: starts, crashes and partitions
//	client.go           clients that record their history
//	connection.go       connections to servers that start later
//	run.go              one run of a test, and its report
//	tests.go            the list of tests for each year
//	tests_replicated.go the replicated key/value service
//	tests_rsm.go        the replicated state machine
//	tests_single.go     the single-server service, and locks
//	sharded.go          one run of a sharded service, with its groups and controllers
//	tests_shards.go     the sharded service since 2025
//	tests_shardkv.go    the sharded service until 2024
//	tests_ctrler.go     the shardctrler until 2024
//	running.go          a service outside the tests, as a server in a room; running_shards.go adds shards
//	contents.go         finds the keys and values in a service that runs in a room
//
// This package is no API for other modules.
package kvsuite
