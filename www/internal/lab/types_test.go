package lab

import (
	"reflect"
	"testing"

	"tabraft/raft/lab/harness/disclosure"
	"tabraft/raft/testkit/tstypes"
)

//go:generate go test . -run TestPageTypesAreCurrent -write

func TestPageTypesAreCurrent(t *testing.T) {
	tstypes.File{
		Path: "lab/workspace/folder-json.ts",
		Header: `// The status that tabraft lab serve reports for its folder.

import type { SourceFile } from "../../coursework/source";
import type { Plan } from "../../membership/disclosure";
`,
		Roots: []any{labFiles{}},
		Types: map[reflect.Type]string{
			reflect.TypeFor[labFile]():         "SourceFile",
			reflect.TypeFor[disclosure.Plan](): "Plan",
		},
		Names: map[string]string{
			"lab.labFiles": "Folder",
		},
	}.Check(t)
}
