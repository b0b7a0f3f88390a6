// Package variants has correct Rafts that differ from the textbook in the ways that students' Rafts do. They guard
// against false positives: the suite must pass each of them, and package rules must report nothing.
//
// Most variants are patches of the textbook, grouped by topic in the files of this folder. The subpackages share no
// code with the textbook. To test one variant:
//
//	TABRAFT_TIERS=nightly go test ./raft/lab/internal/variants -v -run Correct -only ticks -in 2B
package variants

import (
	"slices"

	"tabraft/raft/lab/tool/mutants"
)

// A Variant is a correct Raft. It is built like a mutant, but has no Rule. Its field Test, if set, names a test that
// the variant is too slow to pass.
type Variant = mutants.Mutant

// Patch is an alias that keeps the tables short.
type Patch = mutants.Patch

func patch(file, before, after string) Patch { return Patch{File: file, Old: before, New: after} }

// All returns every variant.
func All() []Variant {
	return slices.Concat(styleVariants, promiseVariants, messageVariants, clockVariants, globalVariants, nameVariants,
		rpcVariants, interfaceVariants, restartVariants, independent)
}

const importPrefix = "tabraft/raft/lab/internal/variants/"

// independent lists the Rafts that share no code with the textbook.
var independent = []Variant{
	{
		Name:    "one-loop",
		Belief:  "One goroutine owns everything, and the others send it functions.",
		Package: importPrefix + "loop",
	},
	{
		Name:    "one-way-messages",
		Belief:  "A reply is a message like any other, so it is an RPC of its own.",
		Package: importPrefix + "oneway",
	},
	{
		Name:    "ticks",
		Belief:  "Everything is done every 10 ms; replies and requests leave with the next tick. Indexes begin at 0.",
		Package: importPrefix + "ticking",
	},
	{
		Name:    "a-loop-for-each-role",
		Belief:  "Follower, candidate and leader each have a select.",
		Package: importPrefix + "roles",
	},
	{
		Name:    "one-rpc-for-all",
		Belief:  "One RPC method carries every kind of message.",
		Package: importPrefix + "letters",
	},
	{
		Name:    "reference",
		Belief:  "tabraft's own core, behind the course's API.",
		Package: "tabraft/raft/lab/internal/reference",
	},
}
