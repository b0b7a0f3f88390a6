package grade

import (
	"encoding/json"
	"errors"
	"strings"
	"time"
)

// maxTestName limits the explanation that stands in place of a test's name, in bytes.
const maxTestName = 300

// Classroom 50 has neither an empty grade nor a text beside the score. It records an error if the command fails.
var (
	errNoGrade    = errors.New("this submission has no grade")
	errIncomplete = errors.New("this submission's score is incomplete")
)

// annotation returns the command with which GitHub Actions shows a text as an error on the page of a job.
func annotation(text string) string {
	return "::error title=tabraft::" + strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A").Replace(text)
}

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
	if len(tests) == 0 { // Classroom 50 shows a result without tests as a success
		why := strings.Join(strings.Fields(m.Problem), " ")
		why = strings.ToValidUTF8(why[:min(len(why), maxTestName)], "")
		tests = append(tests, test{"Not tested: " + why, false, 0, whole(m.MaxPoints)})
	}
	result["tests"] = tests
	return json.MarshalIndent(result, "", " ")
}
