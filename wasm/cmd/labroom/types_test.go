package main

import (
	"encoding/json"
	"reflect"
	"testing"

	"tabraft/raft/lab/harness/room"
	"tabraft/raft/testkit/tstypes"
)

//go:generate go test . -run TestPageTypesAreCurrent -write

func TestPageTypesAreCurrent(t *testing.T) {
	tstypes.File{
		Path:   "lab/room/state-json.ts",
		Header: "// The state of a lab room, in which each Raft comes from untrusted code.\n",
		Roots:  []any{State{}, room.Pair{}},
		Types: map[reflect.Type]string{
			reflect.TypeFor[[2]int]():          "[number, number]",
			reflect.TypeFor[json.RawMessage](): "Record<string, string>",
		},
		Fields: map[string]string{
			"room.Operation.Kind": tstypes.Union("get", "put", "append", "join", "leave", "move"),
			"room.Shards.Latest":  "(Pair | null)[]",
		},
		Nullable: []string{
			"main.State.Seats", "main.State.Cuts", "main.Seat.Digest", "main.Digest.Raft", "main.Cuts.Links",
			"room.Digest.Recent", "room.Digest.RPCs", "room.Digest.Variables", "room.Digest.Database",
			"room.Digest.Complaints",
			"room.Service.Latest", "room.Service.Variables", "room.Service.Operations", "room.Service.Shards",
			"room.Shards.Now", "room.Shards.Next", "room.Configuration.Joined",
		},
		Names: map[string]string{
			"main.State":  "RoomState",
			"room.Digest": "Raft",
		},
	}.Check(t)
}
