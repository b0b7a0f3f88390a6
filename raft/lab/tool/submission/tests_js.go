package submission

import "tabraft/raft/lab/harness/course"

// In a page the year only tells the version of Go, and for that the numbers of the labs are enough. So the page need
// not load the tests.

func yearOfTest(function string) course.Year {
	return course.YearOfNumber(function, func(l course.Labs) int { return l.Raft })
}

func yearOfTests(_ course.Kind, functions map[string]bool) (year course.Year) {
	for name := range functions {
		year = max(year, course.YearOfNumber(name, func(l course.Labs) int { return l.Service }))
	}
	return year
}
