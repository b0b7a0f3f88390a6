package rules

import (
	"reflect"
	"testing"

	"tabraft/raft/testkit/tstypes"
)

//go:generate go test . -run TestPageTypesAreCurrent -write

func TestPageTypesAreCurrent(t *testing.T) {
	tstypes.File{
		Path:   "pictures/recording-json.ts",
		Header: "// What was recorded inside a student's program. The Go types document the fields.\n",
		Roots:  []any{Recording{}},
		Types: map[reflect.Type]string{
			reflect.TypeFor[[2]int](): "[number, number]",
		},
		Fields: map[string]string{
			"rules.RecordedOperand.Kind":  tstypes.Union("write", "condition"),
			"rules.RecordedVariable.Role": tstypes.Union("log", "constant"),
		},
		Nullable: []string{
			"rules.Recording.Sites", "rules.Recording.Variables", "rules.Recording.Lines",
			"rules.Recording.Operands", "rules.Recording.Writes",
		},
		Names: map[string]string{
			"rules.RecordedLine":     "Line",
			"rules.RecordedOperand":  "Operand",
			"rules.RecordedSite":     "Site",
			"rules.RecordedValue":    "Value",
			"rules.RecordedVariable": "Variable",
			"rules.RecordedWrite":    "Write",
		},
	}.Check(t)
}
