// Package course describes the courses that these labs come from: their years (year.go) and their kinds of service
// (kind.go). It does not import the tests, so a page that only reads a student's files stays small.
//
// This package is no API for other modules.
//
// # Adding a year
//
//  1. Add a row to years in year.go, and a case to TestYearOf. A renamed test counts as one removed and one added.
//  2. Write the new tests in engine (raft/lab/harness/engine/cases.go) or kvsuite (raft/lab/harness/kvsuite/tests.go).
//     Put any step that the course's test lacks into ExtraSteps, so that it costs no points.
//  3. Give a new Raft test its function in the skeleton (raft/lab/skeleton/raft_test.go) and in the textbook
//     (raft/lab/textbook/suite_test.go), which TestSkeletonAndTextbookListEveryCase checks. Correct the counts in the
//     tests of raft/lab/harness/engine, and the number of tests wherever `git grep -w 28` finds it.
//  4. If the interface between Raft and its service changed, adapt the textbook's Raft to it in
//     raft/lab/tool/builder/textbook.go, and add a sample checkout to raft/lab/internal/forms.
package course
