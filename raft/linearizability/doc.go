// Package linearizability checks whether the history of a key/value service is linearizable.
//
// A [Recorder] collects the calls and returns of concurrent clients. [Check] searches for a linearization: a total
// order in which each operation takes effect between its call and its return, and has the result that a single copy of
// the data would give. If there is none, Check returns a minimal counterexample and describes it:
//
//	client 1   |-- put x 1 --|  |-- put x 2 --|
//	client 2                                     |-- get x: 1 --|
//
//	Client 2 read x=1 after client 1 had written x=2.
//
// # Algorithm
//
// Keys are independent, so each key is checked separately. The search visits calls and returns in time order and keeps
// every state that the service can be in. It linearizes just in time: an operation takes effect only when some return
// requires it.
//
// Later results prune the search. For example, if a client will read "ab", then "b" was not appended first. This fixes
// the order of most operations, so thousands take a few milliseconds. The problem is NP-complete in general, so the
// search has a limit, and Verdict.Undecided reports when it is reached.
//
// # Reading order
//
//	history.go    operations and their results
//	recorder.go   recording a history
//	search.go     the search for one key
//	check.go      splitting a history by key, and minimizing a counterexample
//	describe.go   a counterexample as a sentence
//
// This package is no API for other modules.
package linearizability
