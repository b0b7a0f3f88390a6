// Package forms has only tests. They import a Raft from a course's checkout, compile it and run a few tests, for the
// interface of each year:
//
//	COS-418, 2016    a separate Raft from testdata, without snapshots, in a GOPATH
//	2020             the same with relative imports
//	2021, 2022       the textbook with SaveStateAndSnapshot and CondInstallSnapshot
//	2023, 2024       the textbook as it is
//	2025, 2026       the textbook with raftapi and tester
//
// The tests rewrite the textbook's files to use the course's import paths, and to import a package that the student
// wrote.
package forms
