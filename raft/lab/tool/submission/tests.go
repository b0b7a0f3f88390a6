//go:build !js

package submission

import (
	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/harness/kvsuite"
	"tabraft/raft/lab/suite"
)

// yearOfTest returns the first year whose lab had the test of a Raft with the name of this function, or 0.
func yearOfTest(function string) course.Year { return suite.YearOf(function) }

// yearOfTests returns the year of a service by the functions of the tests beside it, or 0.
func yearOfTests(kind course.Kind, functions map[string]bool) course.Year {
	return kvsuite.YearOf(kind, functions)
}
