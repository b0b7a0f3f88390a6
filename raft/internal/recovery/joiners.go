package recovery

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"sort"

	"tabraft/raft"
)

// joiners.go: recognizes a server that was removed while it was joining. Its log does not show that it has been a
// member, and it may have been down when the leader sent the notice. Its id does not identify it either, because an
// empty directory may join under that id again. So each directory draws a JoinID, and the members remember those of the
// removed ones.

// maxDismissals is the number of removed joiners that a History keeps. Storage reports have no room for more.
const maxDismissals = 8

// JoinID identifies a directory from the time that it enters a cluster until it has caught up. Otherwise it is 0.
type JoinID uint32

// NewJoinID draws a JoinID that is not 0.
func NewJoinID() JoinID { return JoinID(rand.Uint32() | 1) }

// Dismissal says that a joining server was removed on request, or replaced. Commit is the commitIndex at that time.
// The JSON names are short, because reports have little room.
type Dismissal struct {
	Joiner JoinID `json:"j"`
	Commit uint64 `json:"c"`
}

// NoteJoiner records the JoinID in a server's report, and reports whether the History has changed.
func (h *History) NoteJoiner(server raft.ID, joiner JoinID) bool {
	if h.Joiners[server] == joiner {
		return false
	}
	if joiner == 0 {
		delete(h.Joiners, server)
		return true
	}
	if h.Joiners == nil || len(h.Joiners) >= MaxServers {
		h.Joiners = map[raft.ID]JoinID{}
	}
	h.Joiners[server] = joiner
	return true
}

// NoteDismissals adds dismissals, and reports whether the History has changed. It keeps the latest ones, so servers
// that exchange their lists end up with the same.
func (h *History) NoteDismissals(dismissals ...Dismissal) bool {
	before := slices.Clone(h.Dismissals)
	for _, d := range dismissals {
		if d.Joiner == 0 || h.IsDismissed(d.Joiner) {
			continue
		}
		all := append(h.Dismissals, d)
		sort.SliceStable(all, func(i, j int) bool {
			return cmp.Or(cmp.Compare(all[i].Commit, all[j].Commit), cmp.Compare(all[i].Joiner, all[j].Joiner)) < 0
		})
		h.Dismissals = all[max(0, len(all)-maxDismissals):]
	}
	return !slices.Equal(before, h.Dismissals)
}

// IsDismissed reports whether a joining server was removed on request, or replaced.
func (h *History) IsDismissed(joiner JoinID) bool {
	return slices.ContainsFunc(h.Dismissals, func(d Dismissal) bool { return d.Joiner == joiner })
}
