package rules

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// Progress is a sequence of steps: campaign, get votes, become leader, stay leader, send entries, have them accepted,
// commit them, pass the commit on, and apply them. For a test that waited in vain, this file finds the first step that
// did not happen. It reads only the events, so the diagnosis is the same with and without a recording, and its
// sentences quote those events. progress_election.go and progress_replication.go have one function for each step, which
// returns nil unless that step is missing.

// stalls lists the failures in which a test waited in vain.
var stalls = []Kind{NoLeader, NoAgreement, Stalled, Timeout, Unstable}

// hasSteps reports whether a missing step can explain a kind of failure. Needless elections also send too many RPCs.
func hasSteps(kind Kind) bool { return slices.Contains(stalls, kind) || kind == TooManyRPCs }

// termsDiffer reports whether a test has failed because GetState has just returned different terms.
func (c *cluster) termsDiffer(kind Kind, events []event) bool {
	return kind == BadState && slices.ContainsFunc(events, func(e event) bool {
		return e.kind == stateSeen && c.now-e.at < handOver
	})
}

// A progress examines the events since the test last changed the network or the set of running servers.
type progress struct {
	*cluster
	history, recent []event
	since           time.Duration
	reachable       []int8
	ends            map[int]time.Duration // caches endOfTerm
}

func (c *cluster) newProgress() *progress {
	p := &progress{cluster: c, history: c.events.forDisplay(), ends: map[int]time.Duration{}}
	for i, e := range p.history {
		if i == 0 || changesCluster(e) {
			p.recent, p.since = p.history[i:], e.at
		}
	}
	for _, s := range c.servers {
		if s.up && s.connected {
			p.reachable = append(p.reachable, int8(s.id))
		}
	}
	return p
}

func changesCluster(e event) bool {
	return slices.Contains([]eventKind{crashed, restarted, connected, disconnected}, e.kind)
}

// firstMissingStep returns the diagnosis of a stall, or nil if the messages show no missing step or there is no stall.
func (p *progress) firstMissingStep(kind Kind) *Finding {
	if p.termsDiffer(kind, p.recent) { // an election was under way, although nothing had failed
		return p.stayLeader()
	}
	if !hasSteps(kind) {
		return nil
	}
	hadTime := p.now-p.since >= reactionTime || p.isFlooded()
	if !p.isMajority(len(p.reachable)) || !hadTime {
		return nil
	}
	if f := p.answer(); f != nil {
		return f
	}
	if p.last(func(e *event) bool { return e.is(sent, unknownRPC) }) != nil {
		return p.acceptLeader(kind) // an unknown kind of message may take the place of any other step
	}
	leads := p.last(actsAsLeader)
	if leads == nil {
		return p.elect()
	}
	// A second sender that has not campaigned may be a follower that forwards entries.
	term := leads.leaderTerm()
	if f := p.leadAlone(term); f != nil && p.servers[f.Server].campaigned[p.modelTerm(term)] {
		return f
	}
	switch {
	case kind == Unstable || kind == TooManyRPCs:
		return cmp.Or(p.stepDown(), p.stayLeader(), p.acceptCommand(kind, leads))
	case kind == NoLeader && p.now-leads.at < settleTime:
		return cmp.Or(p.reportOffice(leads), p.stayLeader())
	case p.now-leads.at > settleTime && p.servers[leads.server].isDeposed():
		return p.elect()
	}
	return cmp.Or(p.stepDown(), p.passOnTerm(), p.replicate(kind), p.acceptLeader(kind), p.stayLeader(),
		p.acceptCommand(kind, leads))
}

// isFlooded reports whether the servers sent so many messages that the event log does not reach back to p.since.
func (p *progress) isFlooded() bool { return len(p.recent) == maxEvents }

// modelTerm converts a term in one of p's events, which is the student's, to that in the models of the servers.
func (p *progress) modelTerm(term int) int { return term + p.events.termShift }

// unfinished diagnoses a stall in which no single step is missing, because an election has interrupted the steps or
// the replies cannot be decoded. It needs only the results of Start and the applied indexes.
func (p *progress) unfinished(kind Kind) *Finding {
	if kind == UnexpectedLeader {
		return p.learnOfSuccessor()
	}
	start, election := &p.lastStart, p.last(func(e *event) bool { return e.is(sent, requestVote) })
	lacksLeader := kind == NoLeader || kind == NoAgreement && start.kind != started
	if election != nil && lacksLeader {
		return p.interrupted(election, "")
	}
	behind := slices.DeleteFunc(slices.Clone(p.reachable), func(id int8) bool {
		return p.servers[id].lastApplied >= start.index
	})
	if kind != NoAgreement || len(behind) == 0 {
		return nil
	}
	id, term := behind[0], start.term-p.events.termShift
	if slices.Contains(behind, start.server) { // the others cannot apply what the leader has not committed
		id = start.server
	}
	text := fmt.Sprintf("has not applied index %d, which Start had returned on server %d in term %d",
		start.index, start.server, term)
	hasRival := election != nil && election.server != start.server && election.args.term >= term
	if hasRival && p.servers[start.server].heard.term > start.term {
		return p.interrupted(election, fmt.Sprintf("; server %d %s", id, text))
	}
	if e := p.lastAt(id, func(e *event) bool { return e.isDelivery() && e.args.count > 0 }); e != nil {
		return p.stalled(id, e, notApplied(start.index), "%s; its last exchange of entries, with server %d, had %s",
			text, e.peer, quote(e))
	}
	return p.stalled(start.server, start, notSending(p.now), "accepted a command; server %d %s", id, text)
}

func actsAsLeader(e *event) bool { return e.leaderTerm() > 0 && !e.is(sent, preVote) }

// last returns the last recent event of a reachable server that matches, or nil.
func (p *progress) last(matches func(*event) bool) *event {
	for i := len(p.recent) - 1; i >= 0; i-- {
		if e := &p.recent[i]; slices.Contains(p.reachable, e.server) && matches(e) {
			return e
		}
	}
	return nil
}

// lastAt is like last, for the events of one server.
func (p *progress) lastAt(id int8, matches func(*event) bool) *event {
	return p.last(func(e *event) bool { return e.server == id && matches(e) })
}

// endOfTerm returns when a reachable server first showed a higher term, or else the present. A server is right to
// ignore a term after its end.
func (p *progress) endOfTerm(term int) time.Duration {
	if _, known := p.ends[term]; !known {
		p.ends[term] = p.now
		showsHigherTerm := func(e event) bool {
			return e.highestTerm() > term && e.args.kind != preVote && slices.Contains(p.reachable, e.server)
		}
		if i := slices.IndexFunc(p.recent, showsHigherTerm); i >= 0 {
			p.ends[term] = p.recent[i].at
		}
	}
	return p.ends[term]
}

// stalled returns a diagnosis that begins with a server's name. e is the event after which the step was due, or nil.
func (p *progress) stalled(server int8, e *event, ask query, format string, args ...any) *Finding {
	f := &Finding{Label: LabelStalled, Server: int(server), Hints: []string{},
		Text: fmt.Sprintf("server %d ", server) + fmt.Sprintf(format, args...)}
	if p.group != "" {
		f.Text = p.group + ": " + f.Text
	}
	f.ask = func(q *chainBuilder) {
		q.event = e
		ask(q)
	}
	return f
}

func (f *Finding) withHints(of Rule) *Finding {
	f.Hints = of.Hints()
	return f
}

// answer finds a handler that has not returned.
func (p *progress) answer() *Finding {
	var oldest *call
	for _, id := range p.reachable {
		for c := range p.servers[id].handling {
			if oldest == nil || c.deliveredAt < oldest.deliveredAt {
				oldest = c
			}
		}
	}
	if oldest == nil || p.now-oldest.deliveredAt < settleTime {
		return nil
	}
	return p.stalled(int8(oldest.to), nil, waitingHandler, "has not answered the %v that reached it at %s",
		oldest.kind, seconds(oldest.deliveredAt))
}
