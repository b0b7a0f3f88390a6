package grade

import (
	"reflect"
	"testing"

	"tabraft/raft/lab/harness/engine"
	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/harness/runner"
	"tabraft/raft/testkit/tstypes"
)

//go:generate go test . -run TestPageTypesAreCurrent -write

func TestPageTypesAreCurrent(t *testing.T) {
	tstypes.File{
		Path: "lab/report/report-json.ts",
		Header: `// The data of a page of grades. The Go types document the fields.

import type { Blame, Failure, Gauge, TestResult } from "../../coursework/protocol";
import type { Timeline } from "../../pictures/timeline";
`,
		Roots: []any{Report{}},
		Types: map[reflect.Type]string{
			reflect.TypeFor[rules.Timeline](): "Timeline",
			reflect.TypeFor[runner.Blame]():   "Blame",
			reflect.TypeFor[engine.Failure](): "Failure",
			reflect.TypeFor[engine.Gauge]():   "Gauge",
			reflect.TypeFor[engine.Verdict](): `TestResult["verdict"]`,
		},
		Nullable: []string{
			"grade.Scorecard.Tests",
		},
		Names: map[string]string{
			"builder.Result": "Run",
		},
	}.Check(t)

	tstypes.File{
		Path: "lab/exam/sheet-json.ts",
		Header: `// A student's sheet of questions for printing. The Go types document the fields.

import type { Question } from "../../membership/question-json";
`,
		Roots: []any{Sheet{}},
		Fields: map[string]string{
			"grade.Sheet.Questions": "Question[]",
		},
	}.Check(t)
}
