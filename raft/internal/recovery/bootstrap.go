package recovery

import (
	"maps"
	"slices"
	"time"

	"tabraft/raft"
)

// bootstrap.go: a server with empty storage cannot tell by itself whether the cluster is new or its own disk was lost.
// So it stores nothing until the reports of the other servers show one of these cases:
//
//   - All initial voters are empty. The one with the lowest id creates the cluster with its own proposal as the id, and
//     lists the proposals of the others. Each of the others follows when it finds its proposal in the list.
//   - A cluster was created, but no initial voter has seen an election. A crash has interrupted the bootstrap, and this
//     server completes it.
//   - A cluster is in use. This server may have been one of its voters, so it recovers: see entry.go.
//
// By default a majority of empty servers is not enough, because a server that has lost its disk and one that has never
// started would begin a second history.
//
// The cluster begins in the state of its creator's state machine. A server whose machine has another state fetches the
// creator's snapshot, and makes that its first save. So every server that can vote has the same initial state, and no
// election decides about it. Once there has been an election, the snapshot may be gone, so such a server recovers.

// majorityDelay is how long a majority waits for the other initial voters. Servers that start together thus all hear
// each other, and agree on which of them creates the cluster.
const majorityDelay = 3 * time.Second

// Bootstrap is the state of an empty server that is an initial voter.
type Bootstrap struct {
	Self raft.ID
	// First is the report of a server that has stored the first save and nothing else. Its voters include Self.
	First raft.Report
	// Proposal is this server's proposal for the cluster's id, and Digest identifies the first save.
	Proposal, Digest uint64
	// Initial identifies the snapshot of this server's own state machine, if it has stored one.
	Initial string
	// Majority is set if a majority of the initial voters may create the cluster, and Restores if it has a backup.
	Majority, Restores bool

	// due is when a majority stops waiting for the others. It is 0 unless a majority is present.
	due time.Duration
}

// Decision says what an empty server does next. It keeps waiting while Cluster is 0.
type Decision struct {
	// Cluster is the cluster for which the server stores the first save.
	Cluster uint64
	// Proposals becomes History.Proposals of the new cluster.
	Proposals []uint64
	// Waiting lists the servers that this server waits for, and Mismatched those of them that have a different first
	// save.
	Waiting, Mismatched []raft.ID
	// Initial becomes Origin.Initial. If Source is set, this server must first fetch that snapshot from it.
	Initial string
	Source  raft.ID
}

// unused reports whether the sender of a report has stored the first save and nothing else.
func (b *Bootstrap) unused(r *Report) bool {
	return r.Cluster != 0 && r.Log.Term == b.First.Term && r.Log.LastTerm == b.First.Last.Term &&
		r.Log.LastIndex == b.First.Last.Index && slices.Equal(r.Log.Voters, b.First.Configuration.Voters)
}

// InitialOf returns the Origin.Initial of a cluster, as far as the reports show it.
func InitialOf(cluster uint64, heard map[raft.ID]*Report) (initial string) {
	for _, r := range heard {
		if r.Cluster == cluster {
			initial = max(initial, r.Initial)
		}
	}
	return initial
}

// lacksInitial reports whether a cluster has begun with a snapshot that this server does not have.
func (b *Bootstrap) lacksInitial(cluster uint64, heard map[raft.ID]*Report) bool {
	initial := InitialOf(cluster, heard)
	return initial != "" && initial != b.Initial && !b.Restores
}

// InUse reports whether the cluster of a report may have counted a vote of this server, or may have dropped the
// initial state that this server lacks.
func (b *Bootstrap) InUse(r *Report, heard map[raft.ID]*Report) bool {
	for _, other := range heard {
		if slices.Contains(other.Proposals, b.Proposal) && !b.lacksInitial(r.Cluster, heard) {
			return false
		}
	}
	return !b.unused(r)
}

// Decide returns what to do next, based on the latest reports of the connected servers, none of which is InUse.
func (b *Bootstrap) Decide(now time.Duration, heard map[raft.ID]*Report) Decision {
	d := b.chooseCluster(now, heard)
	if d.Cluster == 0 || !b.lacksInitial(d.Cluster, heard) {
		d.Initial = b.Initial
		return d
	}
	d.Initial = InitialOf(d.Cluster, heard)
	for _, id := range slices.Sorted(maps.Keys(heard)) {
		if r := heard[id]; r.Cluster == d.Cluster && r.Initial == d.Initial && b.unused(r) {
			d.Source = id
			return d
		}
	}
	return Decision{}
}

func (b *Bootstrap) chooseCluster(now time.Duration, heard map[raft.ID]*Report) Decision {
	var created uint64
	for _, id := range slices.Sorted(maps.Keys(heard)) {
		switch r := heard[id]; {
		case slices.Contains(r.Proposals, b.Proposal):
			return Decision{Cluster: r.Cluster, Proposals: r.Proposals}
		case len(r.Ancestry) > 0 && !b.Restores: // not even a majority may replace a restore by an empty cluster
			return Decision{Waiting: []raft.ID{id}, Mismatched: []raft.ID{id}}
		case b.unused(r):
			created = max(created, r.Cluster)
		}
	}
	d := Decision{Proposals: []uint64{b.Proposal}}
	creator := b.Self // becomes the lowest id among the servers that are ready to create the cluster
	for _, id := range b.First.Configuration.Voters {
		switch r := heard[id]; {
		case id == b.Self, r != nil && created != 0 && r.Cluster == created && b.unused(r):
		case r == nil || r.Proposal == 0:
			d.Waiting = append(d.Waiting, id)
		case r.Digest != b.Digest:
			d.Waiting, d.Mismatched = append(d.Waiting, id), append(d.Mismatched, id)
		default:
			d.Proposals = append(d.Proposals, r.Proposal)
		}
	}
	for _, id := range b.First.Configuration.Voters {
		if id < creator && !slices.Contains(d.Waiting, id) && (len(d.Waiting) == 0 || heard[id].Majority) {
			creator = id
		}
	}
	switch {
	case len(d.Waiting) > 0 && !b.majorityIsDue(now, d.Waiting):
	case created != 0:
		d.Cluster = created
	case creator == b.Self:
		d.Cluster = b.Proposal
	default:
		d.Waiting = []raft.ID{creator}
	}
	return d
}

// majorityIsDue reports whether the servers that are present may proceed, and have waited long enough.
func (b *Bootstrap) majorityIsDue(now time.Duration, missing []raft.ID) bool {
	if !b.Majority || 2*len(missing) >= len(b.First.Configuration.Voters) {
		b.due = 0
		return false
	}
	if b.due == 0 {
		b.due = now + majorityDelay
	}
	return now >= b.due
}
