// Package kvsuite has the courses' tests of key/value services on Raft. They run on package suite:
// virtual time, seeds, limits and reports are the same as for a Raft.
//
//	service.go      a student's service of any year, behind one form
//	lab.go          one run: its groups of servers, its clients, and the check of their history
//	group.go        servers: starts, crashes, and a network that is split
//	client.go       clients, whose calls are recorded
//	tests.go        the tests of each year
//	replicated.go   the steps of the tests of services on Raft
//	rsm.go          those of a replicated state machine
//	single.go       those of the service with one server, and of locks
//	shards.go       those of the service with shards
//	sharded.go      its groups, which come and go, and its controllers
//	older.go        the tests of shards until 2024, and ctrler.go those of their configurations
//	connection.go   a way to all servers, also to those that come later
//	causes          names the rule of services that was broken, after a test has failed
//	running.go      a service outside the tests, as one server of a room of tabs
//	contents.go     the keys and values that it has
//
// # What is the same in all years
//
// Most of the course's tests are one test with other numbers: clients write and read while messages
// are lost, the network is split, and all servers crash. The courses look for what is missing, there
// twice, or out of order. Here the history of all calls is checked, which includes that: there must be
// one order of the operations that explains every answer. Two things are stricter than in the course.
// Clients go on while servers crash, and the check always ends.
//
// # The student's Raft
//
// It is below the service, and package rules watches it as in its own tests. A certain breach of a rule
// fails the test, too. Then the service is not to blame.
package kvsuite
