//go:build !live

package main

import (
	"testing"

	"tabraft/raft/testkit/tstypes"
)

//go:generate go test . -run TestPageTypesAreCurrent -write

func TestPageTypesAreCurrent(t *testing.T) {
	tstypes.File{
		Path:   "manual/section-json.ts",
		Header: "// A section of the manual's search index.\n",
		Roots:  []any{indexedSection{}},
		Names: map[string]string{
			"main.indexedSection": "Section",
		},
	}.Check(t)
}
