package view

import (
	"errors"
	"fmt"
	"slices"

	"tabraft/raft"
)

// Teaching holds the settings that a lesson changes for the whole room. They reach every tab, even across a partition,
// and last until the room's last tab closes.
type Teaching struct {
	// The slowdown factor of timers and links, from 1 to 100.
	Slow int `json:"slow"`
	// The sides of a network partition, as lists of ids; empty if there is none. A server receives messages only from
	// its own side. An unlisted server, such as a new one, is on the largest side.
	Groups [][]raft.ID `json:"groups"`
	// Pre-vote: a server checks whether it could win before it increments its term.
	PreVote bool `json:"preVote"`
	// Check-quorum: a leader steps down if it does not hear from a quorum.
	CheckQuorum bool `json:"checkQuorum"`
	// Leader stickiness: a server that has recently heard from a leader ignores vote requests.
	Stickiness bool `json:"stickiness"`
}

// MaxSlow is the largest Teaching.Slow.
const MaxSlow = 100

// DefaultTeaching are the settings of a room in which no lesson has changed them.
var DefaultTeaching = Teaching{Slow: 1, Groups: [][]raft.ID{}, PreVote: true, CheckQuorum: true, Stickiness: true}

// Check returns an error if the settings are invalid.
func (to Teaching) Check() error {
	if to.Slow < 1 || to.Slow > MaxSlow {
		return fmt.Errorf("slow is a slowdown factor from 1 to %d, not %d", MaxSlow, to.Slow)
	}
	seen := map[raft.ID]bool{}
	for _, group := range to.Groups {
		if len(group) == 0 {
			return errors.New("a group has no server")
		}
		for _, id := range group {
			if seen[id] {
				return fmt.Errorf("%v is named twice: a server can be in only one group", id)
			}
			seen[id] = true
		}
	}
	if len(seen) > raft.MaxMembers {
		return fmt.Errorf("the groups name %d servers, a cluster has at most %d", len(seen), raft.MaxMembers)
	}
	return nil
}

// group returns the index of a server's group.
func (to Teaching) group(id raft.ID) int {
	largest := 0
	for i, group := range to.Groups {
		if slices.Contains(group, id) {
			return i
		}
		if len(group) > len(to.Groups[largest]) {
			largest = i
		}
	}
	return largest
}

// Separates reports whether the partition separates two servers.
func (to Teaching) Separates(a, b raft.ID) bool { return to.group(a) != to.group(b) }

// Clone returns a copy, whose lists are [] in JSON, not null.
func (to Teaching) Clone() Teaching {
	to.Groups = append([][]raft.ID{}, to.Groups...)
	for i, group := range to.Groups {
		to.Groups[i] = slices.Clone(group)
	}
	return to
}

// CompleteGroups completes a partition by adding one group with all members that are in no group. If that leaves only
// one group, there is no partition, and it returns no groups.
func CompleteGroups(groups [][]raft.ID, conf raft.Configuration) [][]raft.ID {
	groups = slices.DeleteFunc(slices.Clone(groups), func(group []raft.ID) bool { return len(group) == 0 })
	if len(groups) == 0 {
		return [][]raft.ID{}
	}
	rest := slices.DeleteFunc(conf.Members(), func(id raft.ID) bool {
		return slices.ContainsFunc(groups, func(group []raft.ID) bool { return slices.Contains(group, id) })
	})
	if len(rest) > 0 {
		groups = append(groups, rest)
	}
	if len(groups) == 1 {
		return [][]raft.ID{}
	}
	return groups
}
