package rules

import (
	"math"
	"slices"
	"time"
)

// A view has all that a server can know of the others. A Raft may use any field of any message to
// tell how far entries are committed or a log goes. So the watch assumes that each message carries
// everything that its sender can know. A server cannot know more.
type view struct {
	commit int        // the highest index that is known to be committed
	newest []entryKey // by server: the newest entry that it may have in its log
}

// learn adds the knowledge that a message carries.
func (v *view) learn(o view) {
	v.commit = max(v.commit, o.commit)
	for id, k := range o.newest {
		v.newest[id] = newer(v.newest[id], k)
	}
}

// tells returns the knowledge that a message of this server carries.
func (s *server) tells() view {
	v := view{s.view.commit, slices.Clone(s.view.newest)}
	v.newest[s.id] = s.took
	for c := range s.open {
		v.newest[s.id] = newer(v.newest[s.id], c.newest())
	}
	return v
}

// newest returns the last entry of a request.
func (c *callSeen) newest() entryKey {
	switch {
	case c.kind == installSnapshot:
		return entryKey{c.index, c.iterm}
	case len(c.entries) > 0:
		return entryKey{c.index + len(c.entries), c.entries[len(c.entries)-1]}
	}
	return entryKey{}
}

// majority returns the highest index up to which a majority can have a leader's entries, as far as
// the leader can know. own is set if its own copy counts. moved is set if servers with entries of a
// later term count: they may have had all the leader's entries before.
func (s *server) majority(term int, own, moved bool) int {
	has := make([]int, len(s.view.newest))
	for id, k := range s.view.newest {
		switch {
		case id == s.id && own || id != s.id && k.term > term && moved:
			has[id] = math.MaxInt
		case id != s.id && k.term == term:
			has[id] = k.index
		}
	}
	slices.Sort(has)
	return has[(len(has)-1)/2]
}

// counts records how far a leader may commit after a reply: up to the entries of a majority, if the
// last one is of the leader's own term.
func (w *commits) counts(now time.Duration, s *server, c *callSeen) {
	term := c.term
	if m := s.majority(term, true, false); m > s.own && term == s.sendsTerm {
		s.own, s.ownAt = m, now
	}
	m := s.majority(term, true, true)
	switch {
	case m == math.MaxInt && term < s.sendsTerm:
		m = s.log.lastOf(term) // a late reply says nothing about later terms
	case m == math.MaxInt:
		m = s.given.best.index
	}
	if term == s.sendsTerm && c.yes {
		s.match[c.to] = max(s.match[c.to], c.index+c.count)
		// What all servers have is committed, also an entry of an earlier term (5.4.2).
		m = max(m, s.onAll())
	}
	s.view.commit = max(s.view.commit, m)
	if c.reply.term <= term && s.unruled() {
		s.limit = max(s.limit, s.view.commit) // a leader may use its own log
	}
}

// onAll returns the last index that all servers have acknowledged to a leader.
func (s *server) onAll() int {
	all := math.MaxInt
	for id, index := range s.match {
		if id != s.id {
			all = min(all, index)
		}
	}
	return all
}

// countsOld reports whether a majority can have an entry of an earlier term.
func (s *server) countsOld(k entryKey) bool {
	n := 1
	for id, o := range s.view.newest {
		if id != s.id && o.term >= k.term && o.index >= k.index {
			n++
		}
	}
	return 2*n > len(s.view.newest)
}
