package grade

import (
	"cmp"
	"fmt"
	"strings"

	"tabraft/raft/lab/harness/course"
)

// examples.go: the points files that -example writes.

// exampleHeader begins each example file.
const exampleHeader = `# Points for %s. Edit as needed.

%s
reliable 95%%   # a test counts if at least 95%% of its runs pass; 0%% gives proportional credit
findings shown # findings beyond the course's tests cost no points; count makes them fail the run

# Runs that model a busy computer expose more bugs, but can cost points for code that passes go test.
# delays count
`

// A service's tests cost much more than a Raft's, and share most of their code, so a bug gets many chances to show.
const (
	runsOfRaft = "runs auto      # run each test 8 or 12 times, and up to 20 after a failure; " +
		"or a fixed number, such as 20"
	runsOfService = `# Without the 4, grading takes three times as long, and is stricter with a flaky service: a test that
# fails one run in five keeps its points in 10% of cases instead of 42%.
runs auto 4    # run each test 4 times, and up to 20 after a failure; or a fixed number, as in runs 20`
)

// exampleSettings returns exampleHeader for a Raft or a service.
func exampleSettings(title string, service course.Kind) string {
	if service == "" {
		return fmt.Sprintf(exampleHeader, title, runsOfRaft)
	}
	return fmt.Sprintf(exampleHeader, title, runsOfService)
}

// exampleService follows exampleHeader in the examples for services.
const exampleService = `
service %s
year %d      # the year of your course's files, which decides the tests and their names
raft %s    # theirs: run the service on the submitted Raft; ours: on tabraft's correct one
`

const exampleParts = `
# A part's points are divided equally among its tests. A test can also have its own line:
# %s 5
`

// examples has the example files, by the name of the course or of the service's folder. They use the course's own
// points where it publishes them.
var examples = []struct {
	name    string
	of      string // if it is more than the title of the service's lab
	service course.Kind
	year    course.Year
	raft    string
	lines   string
}{
	{name: "6.5840", of: "the Raft lab of MIT 6.5840 (6.824)", lines: fmt.Sprintf(exampleParts, "TestBackup3B") +
		"3A 25\n3B 25\n3C 25\n3D 25\n"},
	{name: "COS-418", of: "assignments 3 and 4 of Princeton COS-418", lines: `
# Assignment 3. Delete the assignment that you are not grading
TestInitialElection 50
TestReElection 50

# Assignment 4
TestBasicAgree 6
TestFailAgree 6
TestFailNoAgree 6
TestConcurrentStarts 6
TestRejoin 6
TestBackup 7
TestCount 7
TestPersist1 7
TestPersist2 7
TestPersist3 7
TestFigure8 7
TestUnreliableAgree 7
TestFigure8Unreliable 7
TestReliableChurn 7
TestUnreliableChurn 7
`},
	{name: "raftkv", of: "assignment 5 of Princeton COS-418", service: course.KVRaft, year: course.COS418, raft: "ours",
		lines: `
TestBasic 8
TestConcurrent 8
TestUnreliable 8
TestUnreliableOneKey 8
TestOnePartition 8
TestManyPartitionsOneClient 8
TestManyPartitionsManyClients 8
TestPersistOneClient 8
TestPersistConcurrent 9
TestPersistConcurrentUnreliable 9
TestPersistPartition 9
TestPersistPartitionUnreliable 9
`},
	{name: "kvsrv1", service: course.KVSrv1,
		year: course.Newest(true), raft: "theirs",
		lines: fmt.Sprintf(exampleParts, "TestUnreliableNet") + "2A 50   # the server\n2B 50   # the locks\n"},
	{name: "kvraft1", service: course.KVRaft1,
		year: course.Newest(true), raft: "theirs", lines: fmt.Sprintf(exampleParts, "TestSpeed4B") + "4A 30\n4B 40\n4C 30\n"},
	{name: "shardkv1", service: course.Shards,
		year: course.Newest(true), raft: "theirs",
		lines: fmt.Sprintf(exampleParts, "TestDeleteBasic5A") + "5A 50\n5B 20\n5C 30\n"},
	{name: "kvsrv", service: course.KVSrv,
		year: course.Newest(false), raft: "theirs", lines: fmt.Sprintf(exampleParts, "TestUnreliable2") + "2A 100\n"},
	{name: "kvraft", service: course.KVRaft,
		year: course.Newest(false), raft: "theirs", lines: fmt.Sprintf(exampleParts, "TestSpeed4A") + "4A 50\n4B 50\n"},
	{name: "shardkv", of: "the sharded lab up to 2024, with the course's points", service: course.ShardKV,
		year: 2023, raft: "theirs", lines: fmt.Sprintf(exampleParts, "TestConcurrent3") +
			"4A 30   # the configurations\n4B 60   # the groups\n# 4C 10 # the challenges\n"},
}

// Example returns an example points.txt for a course (6.5840, 6.824 or COS-418) or for a service, which is named by its
// folder.
func Example(of string) (string, error) {
	plain := strings.NewReplacer("-", "", " ", "", "6.824", "6.5840")
	var names []string
	for _, e := range examples {
		if strings.EqualFold(plain.Replace(of), plain.Replace(e.name)) {
			text := exampleSettings(cmp.Or(e.of, labOf(e.service).title), e.service)
			if e.service != "" {
				text += fmt.Sprintf(exampleService, e.service, int(e.year), e.raft)
			}
			return text + e.lines, nil
		}
		names = append(names, e.name)
	}
	return "", fmt.Errorf("there is no example for %q, only for %s", of, strings.Join(names, ", "))
}
