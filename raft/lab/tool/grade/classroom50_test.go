package grade

import (
	"testing"
	"time"

	"tabraft/raft/testkit/must"
)

// Classroom 50 rejects a result that lacks any of these fields.
func TestClassroom50(t *testing.T) {
	environment := map[string]string{
		"CLASSROOM": "cs50", "ASSIGNMENT": "raft", "ASSIGNMENT_TYPE": "group", "USERNAME": "mia",
		"SUBMISSION_TAG": "submit/2026-03-01T10-00-00Z-ab12cd3",
		"COMMIT_URL":     "https://h/commit", "RELEASE_URL": "https://h/release", "REVIEW_URL": "https://h/compare",
	}
	m := &Scorecard{Identity: Identity{Name: "hand-in"}, Points: 7.5, MaxPoints: 10,
		Tests: []*Test{{Name: "ReElection3A", Points: 7.5, MaxPoints: 10}}}
	now := time.Date(2026, 3, 1, 11, 0, 0, 0, time.UTC)
	text, err := Classroom50(m, func(name string) string { return environment[name] }, now)
	must.Succeed(t, err)
	const want = `{
 "assignment": "raft",
 "assignment_type": "group",
 "classroom": "cs50",
 "commit": "https://h/commit",
 "datetime": "2026-03-01T11:00:00Z",
 "max-score": 1000,
 "owner": "mia",
 "release": "https://h/release",
 "review": "https://h/compare",
 "schema": "classroom50/result/v1",
 "score": 750,
 "submission": "submit/2026-03-01T10-00-00Z-ab12cd3",
 "tests": [
  {
   "test-name": "ReElection3A",
   "passed": false,
   "score": 750,
   "max-score": 1000
  }
 ]
}`
	if string(text) != want {
		t.Errorf("%s\nwant\n%s", text, want)
	}
}
