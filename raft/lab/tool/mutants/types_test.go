package mutants

import (
	"reflect"
	"testing"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/testkit/tstypes"
)

//go:generate go test . -run TestPageTypesAreCurrent -write

func TestPageTypesAreCurrent(t *testing.T) {
	tstypes.File{
		Path: "lab/bugs/puzzle-json.ts",
		Header: `// The JSON of bugs.json. The Go types document the fields.

import type { Finding } from "../../coursework/protocol";
import type { Timeline } from "../../pictures/timeline";
`,
		Roots: []any{Puzzle{}},
		Types: map[reflect.Type]string{
			reflect.TypeFor[rules.Finding]():  "Finding",
			reflect.TypeFor[rules.Timeline](): "Timeline",
		},
		Names: map[string]string{
			"mutants.FaultyFunc": "BuggyFunction",
		},
	}.Check(t)
}
