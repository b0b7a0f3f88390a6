package mutants

import "slices"

// Variants returns correct Rafts that differ from the textbook, each in a choice that students
// make. The suite must pass all of them, and its rules must accuse none of them. Rule is empty in these
// Bugs. Test names the test for which a Raft is too slow, if there is one.
func Variants() []Mutant {
	return slices.Concat(habits, otherPromises, otherMessages, otherClocks, otherGlobals, otherNames, otherRPCs,
		otherInterfaces, otherRestarts, otherForms)
}

const others = "tabraft/raft/lab/internal/variants/"

// otherForms are Rafts that share no code with the textbook.
var otherForms = []Mutant{
	{
		Name:    "one-loop",
		Belief:  "One goroutine owns everything, and the others send it functions.",
		Package: others + "loop",
	},
	{
		Name:    "one-way-messages",
		Belief:  "A reply is a message like any other, so it is an RPC of its own.",
		Package: others + "oneway",
	},
	{
		Name:    "ticks",
		Belief:  "Everything is done every 10 ms; replies and requests leave with the next tick. Indexes begin at 0.",
		Package: others + "ticking",
	},
	{
		Name:    "a-loop-for-each-role",
		Belief:  "Follower, candidate and leader each have a select.",
		Package: others + "roles",
	},
	{
		Name:    "one-rpc-for-all",
		Belief:  "All that goes to a server travels in one letter.",
		Package: others + "letters",
	},
}
