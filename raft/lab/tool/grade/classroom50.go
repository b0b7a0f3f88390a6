package grade

import (
	"encoding/json"
	"time"
)

// Classroom50 returns result.json for one submission, in the schema classroom50/result/v1. Classroom 50 identifies the
// submission through environment variables. It accepts only integer scores, so points are multiplied by 100.
func Classroom50(m *Scorecard, environment func(string) string, now time.Time) ([]byte, error) {
	whole := func(x float64) int { return int(x*100 + 0.5) }
	result := map[string]any{
		"schema": "classroom50/result/v1", "datetime": now.UTC().Format(time.RFC3339),
		"score": whole(m.Points), "max-score": whole(m.MaxPoints),
	}
	for field, variable := range map[string]string{
		"classroom": "CLASSROOM", "assignment": "ASSIGNMENT", "assignment_type": "ASSIGNMENT_TYPE", "owner": "USERNAME",
		"submission": "SUBMISSION_TAG", "commit": "COMMIT_URL", "release": "RELEASE_URL", "review": "REVIEW_URL",
	} {
		result[field] = environment(variable)
	}
	type test struct {
		Name     string `json:"test-name"`
		Passed   bool   `json:"passed"`
		Score    int    `json:"score"`
		MaxScore int    `json:"max-score"`
	}
	tests := []test{}
	for _, t := range m.Tests {
		tests = append(tests, test{t.Name, t.hasPassed(), whole(t.Points), whole(t.MaxPoints)})
	}
	result["tests"] = tests
	return json.MarshalIndent(result, "", " ")
}
