package language

import (
	"testing"

	"tabraft/raft/testkit/tstypes"
)

//go:generate go test . -run TestPageTypesAreCurrent -write

func TestPageTypesAreCurrent(t *testing.T) {
	tstypes.File{
		Path:   "lab/editor/language-json.ts",
		Header: "// The answers of the language service. The Go types document the fields.\n",
		Roots: []any{
			Completion{}, described{}, Signature{}, Correction{}, position{}, renamed{}, formatted{}, rewritten{},
		},
		Names: map[string]string{
			"language.described": "Described",
			"language.formatted": "Formatted",
			"language.position":  "Place",
			"language.renamed":   "Renamed",
			"language.rewritten": "Rewritten",
		},
	}.Check(t)
}
