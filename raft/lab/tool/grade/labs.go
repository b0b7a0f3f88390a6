package grade

import (
	"fmt"
	"slices"
	"strconv"

	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/harness/engine"
)

// labs.go: makes sure that points.txt grades the lab that it names. All labs have a part A, and each submission of a
// service contains a finished Raft, so the grades for the wrong lab would look plausible.

// A courseLab is one of the course's labs. Its service is empty for the Raft.
type courseLab struct {
	service course.Kind
	title   string
	// afterRaft is the difference between its number and that of the same year's Raft lab.
	afterRaft int
	// first and last are the years in which the course had it.
	first, last course.Year
}

var lastWithoutVersions, lastYear = course.Newest(false), course.Newest(true)

var courseLabs = []courseLab{
	{"", "Raft", 0, course.COS418, lastYear},
	{course.KVSrv1, "the key/value server and its locks, since 2025", -1, course.First(true), lastYear},
	{course.KVSrv, "the key/value server of 2024", -1, lastWithoutVersions, lastWithoutVersions},
	{course.KVRaft1, "the key/value lab since 2025", 1, course.First(true), lastYear},
	{course.KVRaft, "the key/value lab up to 2024", 1, course.COS418, lastWithoutVersions},
	{course.Shards, "the sharded lab since 2025", 2, course.First(true), lastYear},
	{course.ShardKV, "the sharded lab up to 2024", 2, course.COS418, lastWithoutVersions},
}

// labOf returns the lab that a service belongs to.
func labOf(service course.Kind) courseLab {
	return courseLabs[slices.IndexFunc(courseLabs, func(l courseLab) bool {
		return slices.Contains(l.service.Parts(), service)
	})]
}

// lastYearWith returns the last year for which fits is true while the course had the lab, or 0.
func (l courseLab) lastYearWith(fits func(course.Year) bool) course.Year {
	for year := l.last; year >= l.first; year-- {
		if fits(year) {
			return year
		}
	}
	return 0
}

// numberIn returns the lab's number in a year. The tests of the first year have none, and get those of the second.
func (l courseLab) numberIn(year course.Year) string {
	return strconv.Itoa(max(year, course.COS418+1).Labs().Raft + l.afterRaft)
}

// Lab says in words which lab is graded.
func (p *Points) Lab() string {
	switch {
	case p.Service == "" && p.Course == nil:
		return `Raft. Any other lab needs a line "service" in points.txt`
	case p.Service == "":
		return "Raft"
	case p.Course != nil:
		return fmt.Sprintf("%s (%s)", labOf(p.Service).title, p.Service)
	}
	return fmt.Sprintf("%s (%s), with the tests of %v", labOf(p.Service).title, p.Service, p.Year)
}

// checkLabNumber refuses a part, such as 4A, if the graded lab has never had its number.
func (p *Points) checkLabNumber(number, letter string) error {
	graded := labOf(p.Service)
	if p.Course != nil {
		graded = labOf(p.Course.kind)
	}
	// A year decides only for the Raft, because the key/value lab was lab 3 until 2023.
	hasNumber := func(l courseLab, year course.Year) bool {
		return l.numberIn(year) == number && (graded.service != "" || p.Year == 0 || p.Year.Labs().Year == year)
	}
	switch {
	case number == "", graded.lastYearWith(func(year course.Year) bool { return hasNumber(graded, year) }) != 0:
		return nil
	case p.Course == nil:
		return fmt.Errorf("%s is no part of %s%s", number+letter, graded.title, adviceOnService(hasNumber))
	case !slices.Contains(p.Course.partsOf(letter), number+letter):
		return fmt.Errorf("%s is no part of %s, whose tests are in %s; give -course the folder of the lab to grade",
			number+letter, graded.title, p.Course.Dir)
	}
	return nil
}

// checkYearOfParts refuses a part of the service kvraft without a year, because its letters have shifted in 2025.
func (p *Points) checkYearOfParts() error {
	if p.Course == nil && p.Service == course.KVRaft && p.Year == 0 {
		return fmt.Errorf(`the parts of %s depend on the year: add a line such as "year %d"`,
			p.Service, lastWithoutVersions)
	}
	return nil
}

// unknownName returns the error for a name that is no part or test of the graded lab.
func (p *Points) unknownName(name string) error {
	hasTest := func(l courseLab, year course.Year) bool {
		_, err := engine.FindIn((&Points{Service: l.service, Year: year}).Cases(), name)
		return err == nil && p.Course == nil && l != labOf(p.Service)
	}
	return fmt.Errorf("there is no test or part %q%s", name, adviceOnService(hasTest))
}

// adviceOnService ends an error with the settings for each lab that fits in some year. It is empty if none does.
func adviceOnService(fits func(courseLab, course.Year) bool) (advice string) {
	for _, l := range courseLabs {
		switch year := l.lastYearWith(func(year course.Year) bool { return fits(l, year) }); {
		case year == 0:
		case l.service == "":
			advice += "\n  for Raft, delete the lines \"service\" and \"year\""
		default:
			advice += fmt.Sprintf("\n  for %s, write the lines \"service %s\" and \"year %d\"", l.title, l.service, year)
		}
	}
	return advice
}
