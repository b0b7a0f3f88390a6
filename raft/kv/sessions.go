package kv

import "container/list"

// Limits of the replicated sessions. The result of a command depends on them, so all servers of a
// cluster must have the same limits.
const (
	// MaxSessions is the largest number of sessions. If another one is opened, the least recently
	// used session expires. Recency is measured by log index.
	MaxSessions = 4096
	// MaxOutstanding limits the distance of a command's Seq from the session's Done. A command at
	// this distance or further is Refused.
	MaxOutstanding = 4096
	// MaxSessionResults limits the remembered results of a session, in bytes. Each result counts
	// the bytes of its value, and 64 more. In a session that has reached the limit, new commands
	// are Refused. The refusal is remembered like any other result.
	MaxSessionResults = 8 << 20
	// MaxResults is how many bytes of results all sessions may have, counted in the same way. If
	// they have more, the least recently used sessions expire.
	MaxResults = 64 << 20
)

// resultOverhead is added to the size of a result's value. That is about the memory that a result
// takes.
const resultOverhead = 64

// session is the map's side of a client's session.
type session struct {
	id      uint64
	done    uint64            // results of lower numbers are forgotten
	results map[uint64]Result // by sequence number
	bytes   int               // size of the results, with resultOverhead
}

// sessions are all sessions, in the order of their last use.
type sessions struct {
	byID  map[uint64]*list.Element
	order *list.List // of *session, the least recently used one first
	bytes int        // size of all results, with resultOverhead
}

func newSessions() sessions {
	return sessions{byID: make(map[uint64]*list.Element), order: list.New()}
}

func (ss *sessions) open(id uint64) {
	if ss.use(id) != nil {
		return
	}
	ss.byID[id] = ss.order.PushBack(&session{id: id, done: 1, results: make(map[uint64]Result)})
	ss.expire()
}

// use returns a session, and makes it the most recently used one. It returns nil if there is no
// such session.
func (ss *sessions) use(id uint64) *session {
	e := ss.byID[id]
	if e == nil {
		return nil
	}
	ss.order.MoveToBack(e)
	return e.Value.(*session)
}

// expire drops the least recently used sessions until the limits hold. The session that was just used stays, because it
// cannot exceed the limits alone.
func (ss *sessions) expire() {
	for ss.order.Len() > MaxSessions || ss.bytes > MaxResults && ss.order.Len() > 1 {
		s := ss.order.Remove(ss.order.Front()).(*session)
		delete(ss.byID, s.id)
		ss.bytes -= s.bytes
	}
}

func (ss *sessions) remember(s *session, seq uint64, r Result) {
	ss.bytes += s.add(seq, r)
	ss.expire()
}

// add remembers a result, and returns its size.
func (s *session) add(seq uint64, r Result) int {
	n := resultOverhead + len(r.Value)
	s.results[seq] = r
	s.bytes += n
	return n
}

// forget drops the results of numbers lower than done.
func (ss *sessions) forget(s *session, done uint64) {
	if done <= s.done {
		return
	}
	drop := func(seq uint64) {
		r, known := s.results[seq]
		if !known {
			return
		}
		n := resultOverhead + len(r.Value)
		s.bytes -= n
		ss.bytes -= n
		delete(s.results, seq)
	}
	if done-s.done <= uint64(len(s.results)) {
		for seq := s.done; seq < done; seq++ {
			drop(seq)
		}
	} else {
		for seq := range s.results {
			if seq < done {
				drop(seq)
			}
		}
	}
	s.done = done
}
