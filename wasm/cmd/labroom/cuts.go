package main

import (
	"math/rand/v2"
	"slices"
)

// Cuts are the links that people have cut, for the whole room. The Cuts with the highest version
// count. Tabs send them with their digests, which no cut stops, so people can mend every cut.
type Cuts struct {
	Version uint64   `json:"version"`
	Links   [][2]int `json:"links"` // the lower seat first
}

// link returns the link between two seats.
func link(a, b int) [2]int { return [2]int{min(a, b), max(a, b)} }

func (c Cuts) has(a, b int) bool { return slices.Contains(c.Links, link(a, b)) }

// with returns the cuts after a change of one link. The version has a random part, which decides
// between two changes at the same time.
func (c Cuts) with(a, b int, on bool) Cuts {
	links := slices.DeleteFunc(slices.Clone(c.Links), func(l [2]int) bool { return l == link(a, b) })
	if on {
		links = append(links, link(a, b))
	}
	return Cuts{c.Version + 1 + rand.Uint64N(1000), links}
}

// sound reports whether all links belong to a room with this number of seats.
func (c Cuts) sound(seats int) bool {
	return !slices.ContainsFunc(c.Links, func(l [2]int) bool { return l[0] < 0 || l[0] >= l[1] || l[1] >= seats })
}
