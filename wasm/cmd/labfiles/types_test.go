package main

import (
	"reflect"
	"testing"

	"tabraft/raft/testkit/tstypes"
)

//go:generate go test . -run TestPageTypesAreCurrent -write

func TestPageTypesAreCurrent(t *testing.T) {
	tstypes.File{
		Path: "lab/workspace/reader-json.ts",
		Header: `// What wasm/cmd/labfiles has read. The Go types document the fields.

import type { SourceFile } from "../../coursework/source";
`,
		Roots: []any{answer{}},
		Types: map[reflect.Type]string{
			reflect.TypeFor[file](): "SourceFile",
		},
		Names: map[string]string{
			"main.answer": "ReaderAnswer",
		},
	}.Check(t)
}
