package main

import (
	"math/rand/v2"
	"slices"
)

// Cuts is the set of links that users have cut in a room. The set with the highest version wins. The set is gossiped in
// digests, which are delivered even over cut links, so every partition can be healed.
type Cuts struct {
	Version uint64   `json:"version"`
	Links   [][2]int `json:"links"` // each link is a pair of seats, with the lower seat first
}

// link returns the link between two seats in canonical form, with the lower seat first.
func link(a, b int) [2]int { return [2]int{min(a, b), max(a, b)} }

func (c Cuts) has(a, b int) bool { return slices.Contains(c.Links, link(a, b)) }

// with returns the cuts after one link is cut or restored. The version grows by a random amount, which breaks ties
// between concurrent changes.
func (c Cuts) with(a, b int, on bool) Cuts {
	links := slices.DeleteFunc(slices.Clone(c.Links), func(l [2]int) bool { return l == link(a, b) })
	if on {
		links = append(links, link(a, b))
	}
	return Cuts{c.Version + 1 + rand.Uint64N(1000), links}
}

// valid reports whether every link is between two seats of a room of this size.
func (c Cuts) valid(seats int) bool {
	return !slices.ContainsFunc(c.Links, func(l [2]int) bool { return l[0] < 0 || l[0] >= l[1] || l[1] >= seats })
}
