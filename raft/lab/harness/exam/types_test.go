package exam

import (
	"reflect"
	"testing"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/testkit/tstypes"
)

//go:generate go test . -run TestPageTypesAreCurrent -write

func TestPageTypesAreCurrent(t *testing.T) {
	tstypes.File{
		Path: "membership/question-json.ts",
		Header: `// A question of a quiz or of practice. The Go types document the fields.

import type { Timeline } from "../pictures/timeline";
`,
		Roots: []any{Question{}},
		Types: map[reflect.Type]string{
			reflect.TypeFor[rules.Timeline](): "Timeline",
		},
	}.Check(t)
}
