package view

import (
	"testing"

	"tabraft/raft/testkit/tstypes"
)

//go:generate go test . -run TestPageTypesAreCurrent -write

func TestPageTypesAreCurrent(t *testing.T) {
	tstypes.File{
		Path:   "room/election-json.ts",
		Header: "// A server's record of an election. The Go types document the fields.\n",
		Roots:  []any{ElectionRecord{}},
		Fields: map[string]string{
			"view.ElectionEvent.Kind":    tstypes.Union(ElectionSent, ElectionReceived, ElectionClosed, ElectionOpened),
			"view.ElectionEvent.OwnRole": tstypes.Union("follower", "precandidate", "candidate", "leader"),
		},
	}.Check(t)
}
