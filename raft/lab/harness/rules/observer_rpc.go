package rules

import "tabraft/raft/lab/labrpc"

// RPC observes one step of an RPC. It ignores RPCs that are not between two servers of its group.
func (o *Observer) RPC(e labrpc.Event) {
	link, ok := e.End.(labrpc.Link)
	isBetweenServers := ok && min(link.From, link.To) >= 0 && max(link.From, link.To) < o.cfg.Servers
	if !isBetweenServers || link.Group != o.cfg.Group {
		return
	}
	o.observe(func() {
		from, to, c := o.servers[link.From], o.servers[link.To], o.inFlight[e.Call]
		isFromCrashed := c == nil && !from.isRunning(link.Life)
		if isFromCrashed && e.Step == labrpc.Delivered && to.up {
			c = o.onSentAfterCrash(e, link.Life, from, to)
		}
		switch {
		case e.Step == labrpc.Sent:
			if from.isRunning(link.Life) { // goroutines of an earlier incarnation may have survived Kill
				o.onSent(e, from, to)
			}
		case c == nil:
		case e.Step == labrpc.Delivered:
			o.onDelivered(c, to, e.Args)
		case e.Step == labrpc.Handled:
			c.handled, c.reply = true, readReply(c.kind, e.Reply, o.events.termShift)
			if c.reply.opaque {
				o.noteWithoutAnswer(c.kind, e)
			}
			if to.isRunning(c.toIncarnation) {
				o.record(c.to, c.from, event{
					kind: handled, call: e.Call, args: c.request, reply: c.reply, entries: c.entries, code: stack{e.Code},
				})
				o.onHandled(c, to)
			}
		case e.Step == labrpc.Replied:
			if from.isRunning(c.fromIncarnation) {
				o.record(c.from, c.to, event{kind: replied, call: e.Call, args: c.request, reply: c.reply, code: c.stack})
				o.onReplied(c, from)
			}
			delete(o.inFlight, e.Call)
		case e.Step == labrpc.Lost:
			o.record(c.from, c.to, event{kind: lost, call: e.Call, args: c.request, why: e.Why, wasHandled: c.handled})
			delete(to.handling, c)
			delete(o.inFlight, e.Call)
		}
	})
}

// newCall records a request that s sends, and tracks it until its reply arrives or is lost.
func (o *Observer) newCall(e labrpc.Event, incarnation int, s, to *server, code stack) *call {
	c := &call{
		request: readRequest(e.Method, e.Args), from: s.id, to: to.id, fromIncarnation: incarnation, sentAt: o.now,
		carries: s.outgoingKnowledge(), stack: code, method: e.Method,
	}
	o.hadTerm[c.kind] = o.hadTerm[c.kind] || c.term != 0
	o.events.shift(&c.request)
	if c.opaque {
		o.refute(assumeIndexes)
	}
	if c.kind == unknownRPC {
		o.abandon(assumeAll)
	}
	o.noteUnreadRequest(c.request, e)
	o.inFlight[e.Call] = c
	o.record(c.from, c.to, event{kind: sent, call: e.Call, args: c.request, code: c.stack})
	return c
}

// onSentAfterCrash is called when a request arrives that s sent after it had crashed. The tester of 2025 reconnects
// crashed servers, whose goroutines may still be running. Only the receiver is checked, because the Observer no longer
// follows the sender.
func (o *Observer) onSentAfterCrash(e labrpc.Event, incarnation int, s, to *server) *call {
	o.record(s.id, 0, event{kind: noted, note: "still sends after Kill"})
	c := o.newCall(e, incarnation, s, to, nil)
	c.carries.commit = max(c.carries.commit, c.commit)
	return c
}

func (o *Observer) onSent(e labrpc.Event, s, to *server) {
	c := o.newCall(e, s.incarnation, s, to, o.callers())
	if c.kind.inPaper() {
		o.coverage.onSent(c, s)
		s.statedTerm = max(s.statedTerm, c.term)
	}
	switch c.kind {
	case unknownRPC:
	case preVote:
		s.timer.maybeResetAt = o.now // the election may start later, or never
	case requestVote:
		if o.leaderChecker.onRequestVote(c, s) {
			o.onElection(c, s)
		}
	default:
		o.onLeaderRequest(c, s)
	}
}

// onElection is called for the first RequestVote of an election.
func (o *Observer) onElection(c *call, s *server) {
	o.coverage.onElection(c, s)
	o.voteChecker.onTermShown(s, c.term-1)
	o.leaderChecker.onElection(c, s)
	if c.rawTerm == 0 { // an unset lastLogTerm can equal c.term after the shift, and must not count as a false claim
		s.possible.ownTerms[c.term] = true
	}
	if s.heard.term < c.term {
		o.timing.onElection(s)
	} else { // the request may have been delayed until after s heard of the term, so its timing says nothing
		s.timer.maybeResetAt = o.now
	}
	o.onTermReceived(s, c.term)
	if o.confirmed&assumeVotes != 0 {
		o.onTermAdopted(s, c.term)
	}
	if c.hasLog {
		o.appendChecker.onElection(c, s)
	}
	s.possible.ownTerms[c.term] = true // set after the checks, because s has not won this term yet
}

// onLeaderRequest is called when s sends AppendEntries or InstallSnapshot.
func (o *Observer) onLeaderRequest(c *call, s *server) {
	if c.term >= s.leaderTerm {
		s.timer.reset(o.now, byLeadership)
	}
	o.leaderChecker.onAppendSent(c, s)
	s.possible.ownTerms[c.term] = true
	o.onTermAdopted(s, c.term)
	o.backtrack.onSent(c, s)
	if c.kind == installSnapshot {
		return
	}
	o.appendChecker.onSent(c)
	o.timing.onSent(c)
	if isBlank := c.count == 0 && c.ownIndex() == 0 && c.rawTerm == 0; c.hasLog && !isBlank {
		o.appendChecker.checkClaim(c, c.logPosition())
	}
}

func (o *Observer) onDelivered(c *call, s *server, args any) {
	c.deliveredAt, c.toIncarnation = o.now, s.incarnation
	o.commitChecker.onMessage(s)
	o.coverage.onMessage(s, c.term, false)
	s.knows.merge(c.carries)
	switch c.kind {
	case unknownRPC, preVote:
		return
	case requestVote:
		if key := (voteRequest{c.term, c.from}); s.voteRequestAt[key] == 0 {
			s.voteRequestAt[key] = o.now
		}
	case appendEntries:
		var commands []any
		c.entries, commands = readEntries(args)
		for i := range c.entries {
			c.entries[i] += o.events.termShift
		}
		o.commitChecker.onDelivered(c, s, commands)
		o.appendChecker.onDelivered(c, s)
	case installSnapshot:
		o.hasSnapshots = true
		o.appendChecker.onDelivered(c, s)
	}
	o.onTermReceived(s, c.term)
	c.hasNewEntries = s.lacksEntries(c)
	s.handling[c] = true
}

// onHandled is called when the receiver's method returns.
func (o *Observer) onHandled(c *call, s *server) {
	if c.reply.opaque && c.kind == requestVote {
		o.refute(assumeVotes)
	} else if c.reply.opaque && c.kind == appendEntries {
		o.refute(assumeAcks)
	}
	o.coverage.onHandled(c, s)
	if c.kind.inPaper() {
		o.voteChecker.checkReplyTerm(c, s)
		s.statedTerm = max(s.statedTerm, c.reply.term)
	}
	switch c.kind {
	case requestVote:
		o.voteChecker.onHandled(c, s)
	case appendEntries:
		o.appendChecker.onHandled(c, s)
	case installSnapshot: // the reply does not say whether the timer was reset, or which entries were kept
		s.timer.maybeResetAt = o.now
		s.mayAccept(c)
		s.log.forget(o.now)
		s.installed = c.lastEntry()
	}
	delete(s.handling, c)
	c.carries = s.outgoingKnowledge()
	switch {
	case !c.kind.inPaper():
	case c.reply.term <= c.term && c.kind == requestVote && o.confirmed&assumeVotes == 0:
		// The request may be a pre-vote, whose term the receiver does not adopt.
	case c.reply.term > c.term || c.reply.yes:
		term := max(c.term, c.reply.term)
		o.onTermAdopted(s, term)
		s.revealedTerm = max(s.revealedTerm, term)
	case c.reply.term == c.term:
		o.onTermAdopted(s, c.term)
	}
}

// onReplied is called when a reply reaches the sender s.
func (o *Observer) onReplied(c *call, s *server) {
	o.commitChecker.onMessage(s)
	o.coverage.onMessage(s, c.reply.term, true)
	known := s.knows.newest[c.to]
	s.knows.merge(c.carries)
	o.onTermReceived(s, c.reply.term) // even the reply to a pre-vote can bring a higher term
	if c.term < c.reply.term && c.reply.term < s.term {
		s.staleReply = termAt{c.reply.term, o.now}
	}
	switch c.kind {
	case requestVote:
		o.leaderChecker.onVoteReply(c, s)
	case appendEntries:
		o.appendChecker.onReply(c, known)
		o.backtrack.onReply(c)
		o.floods.onReply(c)
		o.commitChecker.onReply(c, s)
	case installSnapshot:
		o.commitChecker.onReply(c, s)
	}
	o.coverage.onReply(c, s)
}
