// Package linearizability says whether a key/value service answered its clients correctly.
//
// A Recorder keeps what the clients asked and what they were answered. Check looks for an order of
// these operations that explains every answer, as if there were one copy of the data and one operation
// at a time. Each operation has to take its place between its call and its answer. If such an order
// exists, the history is linearizable. If there is none, Check names the fewest operations that cannot be
// ordered:
//
//	client 1   |-- put x 1 --|  |-- put x 2 --|
//	client 2                                     |-- get x: 1 --|
//
//	Client 2 read x=1 after client 1 had been told x=2.
//
// # How it finds an order
//
// Keys do not depend on one another, so each has a search of its own: search.go. The search goes through
// the calls and answers in the order of time. It keeps every state in which the service can be, and an
// operation takes effect as late as possible: when its own answer, or that of another one, requires it.
//
// Nothing is tried that a later answer excludes. If somebody will read "ab", the text "b" was not
// appended first. So the order of most operations is evident, and thousands need a few milliseconds. The
// problem is hard in general, so the search has a limit. Verdict.Undecided says that it was reached.
package linearizability
