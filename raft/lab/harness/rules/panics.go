package rules

import "time"

var NotRestored = rule("state-not-restored", about{
	sentence: "After a restart, Make reads what was saved: the same values, in the same order.",
	where:    "Figure 2, State: persistent",
	question: "Which values does Make read, and which ones were saved?",
	look:     "Put the lines that encode beside the lines that decode.",
	explains: ranks{Panicked: 1},
	did:      func(r *record) bool { return r.kind == saved },
})

// Panicked records that a server panics in a call from the tester or the network, such as "Make" or
// "Raft.AppendEntries".
func (w *Observer) Panicked(id int, call string) {
	if id < 0 || id >= w.cfg.Servers {
		return
	}
	w.locked(func(now time.Duration) {
		s := w.servers[id]
		if call == "Make" {
			if s.changedAt >= 0 {
				w.likely(NotRestored, none, now, id, "server %d panics in Make, after it had saved its state", id)
			}
			return
		}
		for c := range s.open {
			if c.kind == appendEntries && c.hasLog && !s.given.entries[entryKey{c.index, c.iterm}] && c.index > s.given.covered && !s.given.own[c.iterm] {
				w.likely(LogNotChecked, indexes, now, id, "server %d panics in AppendEntries of server %d with prevLogIndex %d and prevLogTerm %d; it never had such an entry",
					id, c.from, c.index, c.iterm)
			}
		}
	})
}
