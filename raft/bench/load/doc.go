// Package load is the common part of all programs of the benchmark: the commands, the check that
// they were applied, the timed loops, and the protocol between these programs and the program that
// compares them.
//
// There is a program for each implementation. It calls Serve, which reads requests from standard input, one JSON object
// per line, and answers each with a line on standard output. The programs are started once and take turns, so
// background load on the machine affects all of them alike.
//
// An implementation has one or both of two interfaces. Core is its consensus code alone, in a single goroutine, with
// messages delivered by function calls. Cluster has servers with their own goroutines. A command counts only if every
// server has applied it, in the same order. Machine checks this, even in timed runs.
//
// The package depends only on the standard library, so it is the only part of tabraft that a rival's module needs.
package load
