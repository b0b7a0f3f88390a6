package rules

import "time"

var NoHeartbeats = rule("no-heartbeats", about{
	sentence: "A leader sends AppendEntries to everybody at once, and again in idle times, before election timeouts elapse.",
	where:    "Figure 2, Leaders (5.2)",
	question: "How long may a follower hear nothing before it begins an election?",
	look:     "Look at what a leader does when there is nothing to replicate, and in its first moment.",
	explains: ranks{NoLeader: 8, NoAgreement: 16, BadState: 3, Unstable: 1, TooManyRPCs: 2, Timeout: 2},
	because:  []reason{func(did, r *record) bool { return r.is(sent, appendEntries) && r.peer == did.server }},
})

var TooManyHeartbeats = rule("too-many-heartbeats", about{
	sentence: "A leader sends at most about ten heartbeats a second.",
	where:    "the lab's rule",
	question: "What makes your leader send again?",
	look:     "Look for a loop that sends without waiting, or several that were started for the same server.",
	explains: ranks{NoAgreement: 23, TooManyRPCs: 1, TooManyBytes: 3},
	because:  []reason{sentToo},
})

// beatsASecond is the maximum number of heartbeats a second to one server. The lab allows ten.
const beatsASecond = 13

// unheard finds leaders that have sent nothing to a server for so long that it begins an election,
// although they could reach it.
func (w *timing) unheard(now time.Duration, s *server) {
	id, known := w.senders[s.term]
	if !known || id == s.id {
		return
	}
	leader := w.servers[id]
	if !leader.up || !leader.connected || !s.connected || leader.sendsTerm != s.term || leader.term > s.term {
		return
	}
	since := max(leader.sentAt[s.id], leader.sendsFrom, leader.connectedAt, s.connectedAt)
	if gap := now - since; gap > 2*tooSoon {
		w.likely(NoHeartbeats, none, now, leader.id, "server %d, leader of term %d, has sent server %d nothing for %.0f ms, so that it begins an election", leader.id, s.term, s.id, gap.Seconds()*1000)
	}
}

// beats counts the heartbeats of a leader to one server.
type beats struct {
	since time.Duration
	n     int
}

// beat counts a heartbeat.
func (w *timing) beat(now time.Duration, c *callSeen, s *server) {
	if c.count > 0 {
		return
	}
	b := &s.beats[c.to]
	if now-b.since >= time.Second {
		if now-b.since < 2*time.Second {
			w.tooOften(now, s, c.to)
		}
		b.since, b.n = now, 0
	}
	b.n++
}

// tooOften checks the number of heartbeats since the last full second.
func (w *timing) tooOften(now time.Duration, s *server, to int) {
	if b := s.beats[to]; b.n > beatsASecond {
		w.likely(TooManyHeartbeats, none, now, s.id, "server %d sent server %d %d heartbeats in %.1f s; ten in a second are allowed", s.id, to, b.n, (now - b.since).Seconds())
	}
}
