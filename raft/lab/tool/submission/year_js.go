package submission

import "tabraft/raft/lab/harness/course"

// In a page, the year only selects the Go version, for which the lab numbers in the test names are enough. This keeps
// the tests themselves out of the page's program.

func yearOfTest(function string) course.Year {
	return course.YearOfNumber(function, func(l course.Labs) int { return l.Raft })
}

func yearOfTests(_ course.Kind, functions map[string]bool) (year course.Year) {
	for name := range functions {
		year = max(year, course.YearOfNumber(name, func(l course.Labs) int { return l.Service }))
	}
	return year
}
