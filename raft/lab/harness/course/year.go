package course

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A Year identifies a version of the course, which determines the tests and the format of the result lines. COS-418
// uses the labs of 2016. Year 0 has all tests, and the result lines of 2018 to 2024. Package submission detects the
// year that a Raft was written for.
type Year int

// firstYear is the oldest supported year. COS-418 uses its labs.
const (
	firstYear      = 2016
	COS418    Year = firstYear
)

// Labs describes how the labs of one course year differ from those of other years.
type Labs struct {
	Year Year
	// Interface identifies the year's Raft interface, by a field of ApplyMsg or the last element of an import path.
	Interface string
	// Raft, Service and Shards are the numbers of the labs, as in TestBasicAgree2B, TestBasic3A and TestJoinLeave5B.
	// 0 stands for names without a number.
	Raft, Service, Shards int
	// Go is the language version of the course's go.mod.
	Go    string
	Lines Lines
	// Tests lists the tests that were added in this year, and Gone the tests that were removed.
	Tests, Gone string
	// Only lists identifiers that occur only in this year's course files.
	Only string
	// Versions is set if the key/value service has versioned values, as since 2025. Processes is set if each server is
	// a process, as since 2026.
	Versions, Processes bool
}

// Lines is the format of the line that the course's tester prints after a passed test.
type Lines int

const (
	Bare      Lines = iota // ... Passed
	Counted                // ... Passed --   3.6  3    64     6944    11
	Worded                 // ... Passed --  time  3.6s #peers 3 #RPCs    64 #Ops   10
	WordedKVs              // like Worded, but #Ops only counts the operations of key/value services
)

// years lists the labs of each year. The package comment explains how to add one.
var years = []Labs{
	{Year: 2016, Interface: "Index", Go: "go1.21"},
	{Year: 2017, Interface: "Index", Raft: 2, Go: "go1.21"},
	{Year: 2018, Interface: "CommandValid", Raft: 2, Service: 3, Go: "go1.21", Lines: Counted,
		Tests: "PersistPartitionUnreliableLinearizable SnapshotRPC SnapshotSize SnapshotRecover SnapshotRecoverManyClients " +
			"SnapshotUnreliable SnapshotUnreliableRecover SnapshotUnreliableRecoverConcurrentPartition " +
			"SnapshotUnreliableRecoverConcurrentPartitionLinearizable"},
	{Year: 2019, Interface: "CommandValid", Raft: 2, Service: 3, Go: "go1.21", Lines: Counted},
	{Year: 2020, Interface: "CommandValid", Raft: 2, Service: 3, Go: "go1.21", Lines: Counted,
		Tests: "RPCBytes", Only: "shardmaster"},
	{Year: 2021, Interface: "SnapshotValid", Raft: 2, Service: 3, Go: "go1.21", Lines: Counted,
		Tests: "ManyElections SnapshotBasic SnapshotInstall SnapshotInstallUnreliable " +
			"SnapshotInstallCrash SnapshotInstallUnCrash Speed Concurrent3", Gone: "Challenge1Concurrent"},
	{Year: 2022, Interface: "SnapshotValid", Raft: 2, Service: 3, Go: "go1.21",
		Lines: Counted, Tests: "SnapshotAllCrash"},
	{Year: 2023, Interface: "SnapshotValid", Raft: 2, Service: 3, Go: "go1.21",
		Lines: Counted, Tests: "FollowerFailure LeaderFailure SnapshotInit"},
	{Year: 2024, Interface: "SnapshotValid", Raft: 3, Service: 4, Shards: 5, Go: "go1.22", Lines: Counted,
		Tests: "Rejection MinimalAgain"},
	{Year: 2025, Interface: "raftapi", Raft: 3, Service: 4, Shards: 5, Go: "go1.22",
		Lines: WordedKVs, Gone: "UnreliableOneKey", Versions: true},
	{Year: 2026, Interface: "raftapi", Raft: 3, Service: 4, Shards: 5, Go: "go1.22",
		Lines: Worded, Only: "TesterProxy TesterClnt", Versions: true, Processes: true},
}

// Years returns the labs of all years, the oldest first.
func Years() []Labs { return slices.Clone(years) }

// Newest returns the newest year whose key/value service has versioned values if versions is true, or unversioned
// values otherwise.
func Newest(versions bool) (year Year) {
	for _, l := range years {
		if l.Versions == versions {
			year = l.Year
		}
	}
	return year
}

// First is like Newest, but returns the oldest such year.
func First(versions bool) Year {
	return years[slices.IndexFunc(years, func(l Labs) bool { return l.Versions == versions })].Year
}

// Labs returns the labs of the year. A future year gets the labs of the last known year, and year 0 gets the labs of
// the last year without versioned values.
func (y Year) Labs() Labs {
	if y == 0 {
		y = Newest(false)
	}
	last := years[0]
	for _, l := range years {
		if l.Year <= y {
			last = l
		}
	}
	return last
}

// numbered matches the number of the lab in the name of a test's function.
var numbered = regexp.MustCompile(`^Test.*(\d)[A-D]$`)

// YearOfNumber returns the first year in which a lab had the number that appears in a test function's name, such as 2
// in TestBasicAgree2B. It returns 0 if no year did. The function lab returns the number of the lab in question.
func YearOfNumber(function string, lab func(Labs) int) Year {
	for _, l := range years {
		if found := numbered.FindStringSubmatch(function); found != nil && found[1] == strconv.Itoa(lab(l)) {
			return l.Year
		}
	}
	return 0
}

// ParseYear reads a year, or the name COS-418.
func ParseYear(text string) (Year, error) {
	if name := strings.ToLower(text); name == "cos-418" || name == "cos418" {
		return firstYear, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < firstYear || n > 9999 {
		return 0, fmt.Errorf("%q is not a year of the course: want %d or later, or COS-418", text, firstYear)
	}
	return Year(n), nil
}

func (y Year) String() string {
	if y == firstYear {
		return "2016 and COS-418"
	}
	return strconv.Itoa(int(y))
}

// Has reports whether the year's labs included a test. name is the test's name without lab number and part.
func (y Year) Has(name string) bool {
	has := true
	for _, l := range years {
		switch {
		case slices.Contains(strings.Fields(l.Tests), name):
			has = l.Year <= y
		case slices.Contains(strings.Fields(l.Gone), name) && l.Year <= y:
			has = false
		}
	}
	return has || y == 0
}
