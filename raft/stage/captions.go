package stage

import (
	"strconv"
	"strings"

	"tabraft/raft"
)

// captions.go: the placeholders in a lesson's texts. They are filled from the state of the world, so that the text is
// true however the student got there.

var placeholders = map[string]func(*World) string{
	// The current or else the last leader, its term, and the servers whose votes it had received.
	"{leader}": func(w *World) string { return serverName(w.leaders[w.leaderTerm()].ID) },
	"{term}":   func(w *World) string { return strconv.FormatUint(w.leaderTerm(), 10) },
	"{votes}": func(w *World) string {
		term := w.leaderTerm()
		leader := w.leaders[term].ID
		voters := w.names(func(h *host) bool { return w.received[voteKey{h.id, term}] == leader })
		return enumerate(append(voters, "itself"))
	},
	// The servers that have stored the last committed entry.
	"{holders}": func(w *World) string {
		last := w.commits[len(w.commits)-1].Entry
		return enumerate(w.names(func(h *host) bool { return w.diskHasEntry(&h.disk, last) }))
	},
	"{value}":   func(w *World) string { return w.valueAt(w.committed()) },
	"{sender}":  func(w *World) string { return serverName(w.snapshotSender) },
	"{refusal}": func(w *World) string { return w.lastRefusal },
	"{discarded}": func(w *World) string {
		return serverName(w.lastDiscard.server) + " has discarded " + w.lastDiscard.command
	},
}

// leaderTerm returns the term of the current leader or, if no server leads, of the last one.
func (w *World) leaderTerm() uint64 {
	if h := w.currentLeader(); h != nil {
		return h.seen.Term
	}
	return w.lastLedTerm()
}

// expand fills in the placeholders of a text.
func (w *World) expand(text string) string {
	for name, value := range placeholders {
		if strings.Contains(text, name) {
			text = strings.ReplaceAll(text, name, value(w))
		}
	}
	return text
}

func serverName(id raft.ID) string { return "S" + strconv.Itoa(int(id)) }

// names returns the names of the servers that match.
func (w *World) names(match func(*host) bool) (names []string) {
	for _, h := range w.hosts {
		if match(h) {
			names = append(names, serverName(h.id))
		}
	}
	return names
}

// enumerate joins names as in "S1, S2 and S4".
func enumerate(names []string) string {
	if last := len(names) - 1; last > 0 {
		return strings.Join(names[:last], ", ") + " and " + names[last]
	}
	return strings.Join(names, "")
}
