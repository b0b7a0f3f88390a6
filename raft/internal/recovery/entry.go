package recovery

import (
	"slices"
	"time"

	"tabraft/raft"
)

// entry.go: chooses the cluster that an empty server enters. The first one to answer may be that of a spare machine.

// DialTime is how long a server allows for connecting to the listed servers that are running.
const DialTime = 2 * time.Second

// EmptyStorage is the reason why a server recovers after it has entered a cluster. It cannot know whether its id has
// voted before, and the log that it replays may have configurations that are long gone.
const EmptyStorage = "the storage is empty, but the cluster exists"

// Entry is the state of an empty server that looks for its cluster.
type Entry struct {
	due time.Duration // when the server stops waiting for further clusters; 0 while it knows none
}

// Choose returns the cluster to enter, or 0, and the number of clusters that it has found in the reports that count.
// others lists the other servers. The choice is the one cluster in which most of them vote or, failing that, the only
// cluster that answers.
func (e *Entry) Choose(
	now time.Duration, others []raft.ID, heard map[raft.ID]*Report, counts func(*Report) bool,
) (cluster uint64, found int) {
	var all, listed []uint64
	for _, r := range heard {
		if !r.hasHistory() || !counts(r) {
			continue
		}
		all = append(all, r.Cluster)
		if 2*len(slices.DeleteFunc(slices.Clone(others), r.hasVoter)) < len(others) {
			listed = append(listed, r.Cluster)
		}
	}
	slices.Sort(all)
	if all, listed = slices.Compact(all), slices.Compact(listed); len(all) == 0 {
		e.due = 0
	} else if e.due == 0 {
		e.due = now + DialTime
	}
	switch {
	case len(listed) == 1:
		return listed[0], len(all)
	case len(all) == 1 && (now >= e.due || heardAll(others, heard)):
		return all[0], 1
	}
	return 0, len(all)
}

// heardAll reports whether each of the servers has sent a report.
func heardAll(servers []raft.ID, heard map[raft.ID]*Report) bool {
	return !slices.ContainsFunc(servers, func(id raft.ID) bool { return heard[id] == nil })
}
