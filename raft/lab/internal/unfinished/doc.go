// Package unfinished tests the reports about Rafts that are only partly written, as a student's usually is.
//
// A template in testdata is a whole Raft, whose lines are marked with the steps of www/docs/labs/start.md:
//
//	//@ B2       the following lines come with step 2 of part B
//	//@ B4..C4   they come with step B4, and step C4 removes them
//	//@          they are there from the start
//
// Leaving out the lines of some steps gives ordinary Go without markers or switches. growing.txt declares each field
// when it is needed. declared.txt begins with all the structs of Figures 2 and 13, so that the steps of a part also
// compile in other orders.
//
// beginner.txt has no steps. It is a whole part A in a beginner's style, in which slips_test.go makes one mistake at a
// time. Its mistakes of part B are in declared.txt.
//
// To see the reports:
//
//	TABRAFT_TIERS=lab,nightly go test ./raft/lab/internal/unfinished -v -run 'EveryStep.*/growing-B2'
package unfinished
