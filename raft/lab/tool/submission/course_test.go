package submission

import (
	"strings"
	"testing"

	"tabraft/raft/lab/harness/course"
)

func TestYearOf(t *testing.T) {
	const (
		of2016  = "-- raft.go --\npackage raft\n\nimport \"labrpc\"\n\ntype ApplyMsg struct {\n\tIndex int\n\tCommand any\n}\n"
		of2018  = "-- raft.go --\npackage raft\n\nimport \"labrpc\"\n\ntype ApplyMsg struct {\n\tCommandValid bool\n\tCommandIndex int\n}\n"
		of2021  = "-- raft.go --\npackage raft\n\nimport \"6.824/labrpc\"\n\ntype ApplyMsg struct {\n\tCommandValid, SnapshotValid bool\n}\n"
		of2025  = "-- raft.go --\npackage raft\n\nimport \"6.5840/raftapi\"\n\nvar _ raftapi.ApplyMsg\n"
		ofTheir = "-- raft_test.go --\npackage raft\n\nfunc TestOfMine() {}\n"
	)
	tests := func(names ...string) string {
		text := "-- test_test.go --\npackage raft\n"
		for _, name := range names {
			text += "\nfunc Test" + name + "(t *testing.T) {}\n"
		}
		return text
	}
	for files, want := range map[string]course.Year{
		of2016 + tests("InitialElection", "UnreliableChurn"):              2016,
		of2016 + tests("InitialElection2A", "UnreliableChurn2C"):          2017,
		of2018 + tests("InitialElection2A", "UnreliableChurn2C"):          2018,
		of2018 + tests("InitialElection2A", "RPCBytes2B"):                 2020,
		of2021 + tests("InitialElection2A", "SnapshotBasic2D"):            2021,
		of2021 + tests("SnapshotAllCrash2D", "InitialElection2A"):         2022,
		of2021 + tests("SnapshotInit2D"):                                  2023,
		of2021 + tests("SnapshotInit3D"):                                  2024,
		of2025 + tests("SnapshotInit3D"):                                  2025,
		of2025 + "-- proxy.go --\npackage raft\n\ntype TesterProxy int\n": 2026,

		// Without the course's tests, YearOf returns the last possible year, so that no test is skipped.
		of2016: 2017, of2018: 2020, of2021: 2024, of2025: 2026, of2021 + ofTheir: 2024,
		// A folder that `tabraft lab new -from` created records its year.
		of2021 + "-- raft_test.go --\npackage raft\n\nfunc TestSnapshotInit3D() {}\n\nfunc init() { suite.TestsOf(2021) }\n": 2021,
		"-- raft.go --\npackage raft\n": 0,
	} {
		if got := YearOf(unpack(t, files), "."); got != want {
			t.Errorf("it is of %v, want %v:\n%s", got, want, strings.TrimSpace(files))
		}
	}
}
