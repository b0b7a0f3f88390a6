package rules

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"
	"time"
)

// Progress is a sequence of steps: campaign, get votes, become leader, stay leader, send entries, have them accepted,
// commit them, pass the commit on, and apply them. For a test that waited in vain, this file finds the first step that
// did not happen. It reads only the events, so the diagnosis is the same with and without a recording, and its
// sentences quote those events.

// stalls lists the failures in which a test waited in vain.
var stalls = []Kind{NoLeader, NoAgreement, Stalled, Timeout, Unstable}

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
	if !slices.Contains(stalls, kind) && kind != TooManyRPCs {
		return nil
	}
	if !p.isMajority(len(p.reachable)) || p.now-p.since < reactionTime && len(p.recent) < maxEvents {
		return nil
	}
	if f := p.answer(); f != nil || p.last(func(e *event) bool { return e.is(sent, unknownRPC) }) != nil {
		return cmp.Or(f, p.acceptLeader(kind)) // an unknown kind of message may take the place of any other step
	}
	leads := p.last(actsAsLeader)
	switch {
	case leads == nil:
		return cmp.Or(p.takeOffice(), p.grantVote(), p.campaign())
	case kind == Unstable || kind == TooManyRPCs:
		return cmp.Or(p.stepDown(), p.stayLeader())
	case kind == NoLeader && p.now-leads.at < settleTime:
		return cmp.Or(p.reportOffice(leads), p.stayLeader())
	case p.now-leads.at > settleTime && p.servers[leads.server].heard.term > p.servers[leads.server].electedTerm:
		return cmp.Or(p.takeOffice(), p.grantVote(), p.campaign())
	}
	return cmp.Or(p.stepDown(), p.passOnTerm(), p.replicate(kind), p.acceptLeader(kind), p.stayLeader(),
		p.acceptCommand(kind, leads))
}

// unfinished diagnoses a stall in which no single step is missing, because an election has interrupted the steps or
// the replies cannot be decoded. It needs only the results of Start and the applied indexes.
func (p *progress) unfinished(kind Kind) *Finding {
	start, election := &p.lastStart, p.last(func(e *event) bool { return e.is(sent, requestVote) })
	if election != nil && (kind == NoLeader || kind == Unstable || kind == NoAgreement && start.kind != started) {
		return p.interrupted(election, "")
	}
	behind := slices.DeleteFunc(slices.Clone(p.reachable), func(id int8) bool {
		return p.servers[id].lastApplied >= start.index
	})
	if kind != NoAgreement || len(behind) == 0 {
		return nil
	}
	id, term := behind[max(0, slices.Index(behind, start.server))], start.term-p.events.termShift
	text := fmt.Sprintf("has not applied index %d, which Start had returned on server %d in term %d",
		start.index, start.server, term)
	if election != nil && election.server != start.server && election.args.term >= term &&
		p.servers[start.server].heard.term > start.term {
		return p.interrupted(election, fmt.Sprintf("; server %d %s", id, text))
	}
	if e := p.last(func(e *event) bool { return e.server == id && e.isDelivery() && e.args.count > 0 }); e != nil {
		return p.stalled(id, e, notApplied(start.index), "%s; its last exchange of entries, with server %d, had %s",
			text, e.peer, p.quote(e))
	}
	return p.stalled(start.server, start, notSending(p.now), "accepted a command; server %d %s", id, text)
}

// keepLeaders diagnoses a test that ran out of time although each step happened in the end. It applies stayLeader to
// each earlier period in which the cluster did not change. One needless election does not explain so much time.
func (p progress) keepLeaders(kind Kind) (last *Finding) {
	const minPeriods = 3
	begin, periods := 0, 0
	p.reachable = nil
	for i, e := range p.history {
		if kind != Timeout || e.is(sent, unknownRPC) {
			return nil
		} else if !changesCluster(e) {
			continue
		}
		p.recent, begin = p.history[begin:i], i
		if f := p.stayLeader(); f != nil {
			periods++
			if periods >= minPeriods {
				last = f
			}
		}
		p.reachable = slices.DeleteFunc(p.reachable, func(id int8) bool { return id == e.server })
		if e.kind == connected {
			p.reachable = append(p.reachable, e.server)
		}
	}
	return last
}

// interrupted describes an election, with the request that should have postponed it if there is one.
func (p *progress) interrupted(election *event, suffix string) *Finding {
	id, term := election.server, election.args.term
	if e := p.last(func(e *event) bool {
		return e.server == id && e.kind == handled && e.reply.yes && e.at <= election.at && e.args.term < term
	}); e != nil && election.at-e.at < minTimeout {
		return p.stalled(id, e, timedOut(election), "asked for votes in term %d, %s after it had accepted %v from "+
			"server %d%s", term, millis(election.at-e.at), e.args.kind, e.peer, suffix)
	}
	return p.stalled(id, election, campaigned, "asked for votes in term %d at %s%s", term, seconds(election.at), suffix)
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

// endOfTerm returns when a reachable server first showed a higher term, or else the present. A server is right to
// ignore a term after its end.
func (p *progress) endOfTerm(term int) time.Duration {
	if _, known := p.ends[term]; !known {
		p.ends[term] = p.now
		if i := slices.IndexFunc(p.recent, func(e event) bool {
			return e.kind != applied && e.highestTerm() > term && e.args.kind != preVote &&
				slices.Contains(p.reachable, e.server)
		}); i >= 0 {
			p.ends[term] = p.recent[i].at
		}
	}
	return p.ends[term]
}

// stalled returns a diagnosis that begins with a server's name. e is the event after which the step was due, or nil.
func (p *progress) stalled(server int8, e *event, ask query, format string, args ...any) *Finding {
	f := &Finding{Label: "Stalled", Server: int(server), Hints: []string{},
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

// quote describes an AppendEntries by its fields, as they were sent.
func (p *progress) quote(e *event) string {
	text := fmt.Sprintf("prevLogIndex %d, %d entries", e.args.index-p.events.indexShift, e.args.count)
	if e.args.count == 1 {
		text = text[:len(text)-len("ies")] + "y"
	}
	if e.args.hasCommit {
		text += fmt.Sprint(", leaderCommit ", e.args.commit-p.events.indexShift)
	}
	return text
}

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

func (p *progress) campaign() *Finding {
	asks := func(e *event) bool { return (e.is(sent, requestVote) || e.is(sent, preVote)) && e.peer != e.server }
	for _, id := range p.reachable {
		e := cmp.Or(p.last(func(e *event) bool { return e.server == id && asks(e) }), &event{at: p.since})
		if (e.kind != sent || p.now-e.at > settleTime) && !p.servers[id].lastState.isLeader {
			return p.stalled(id, nil, notCampaigning, "has asked no other server for a vote since %s",
				seconds(e.at)).withHints(NeverCampaigns)
		}
	}
	e := p.last(asks)
	if e == nil {
		return nil
	}
	heartbeat := cmp.Or(p.last(func(e *event) bool { return e.is(sent, appendEntries) }), &event{at: p.since})
	return p.stalled(e.server, e, campaigned, "asked for votes in term %d, but no connected server has sent "+
		"AppendEntries since %s", e.args.term, seconds(heartbeat.at))
}

// grantVote finds a refusal that neither the term, an earlier vote nor the logs account for.
func (p *progress) grantVote() *Finding {
	e := p.last(func(e *event) bool {
		if !e.is(handled, requestVote) || e.reply.yes || e.reply.opaque || e.at >= p.endOfTerm(e.args.term) {
			return false
		}
		voter, term := p.servers[e.server], e.args.term+p.events.termShift
		vote, voted := voter.votes[term]
		_, hasLeader := p.leaders[term]
		return !hasLeader && !(voted && vote.at <= e.at) &&
			!p.servers[e.peer].lastAppended.olderThan(voter.lastAppended) &&
			p.last(func(own *event) bool {
				return own.server == e.server && own.kind == sent && own.args.term >= e.args.term &&
					own.at < e.at+2*MaxDelay
			}) == nil
	})
	if e == nil {
		return nil
	}
	f := p.stalled(e.server, e, refused, "did not grant server %d its vote in term %d; it had not granted that vote "+
		"to another server", e.peer, e.args.term)
	if frames := e.code.studentFrames(); len(frames) > 0 {
		f.code = &frames[0]
	}
	return f
}

func (p *progress) takeOffice() (f *Finding) {
	votes := map[voteRequest]uint64{}
	for i, e := range p.recent {
		if !e.is(replied, requestVote) || !e.reply.yes || e.peer == e.server ||
			p.endOfTerm(e.args.term)-e.at < handOver {
			continue
		}
		election := voteRequest{e.args.term, int(e.server)}
		votes[election] |= 1 << e.peer
		if n := bits.OnesCount64(votes[election]); p.isMajority(n+1) &&
			p.servers[e.server].electedTerm < e.args.term+p.events.termShift {
			f = p.stalled(e.server, &p.recent[i], notElected, "did not act as leader of term %d; it had received the "+
				"votes of %d of the %d other servers", e.args.term, n, len(p.servers)-1)
		}
	}
	if f != nil { // the page finds the gap at fault by the rule
		p.suspect(NotElected, assumeNothing, f.Server, "received a majority of votes, but did not act as leader")
	}
	return f
}

func (p *progress) reportOffice(leads *event) *Finding {
	s := p.servers[leads.server]
	if leads.kind != sent || s.lastState.isLeader || s.lastState.at <= s.leaderSince || s.heard.term > s.leaderTerm {
		return nil
	}
	return p.stalled(leads.server, leads, resultOf("GetState"), "had sent %v in term %d, but its GetState returned "+
		"false at %s", leads.args.kind, leads.args.term, seconds(s.lastState.at))
}

// stepDown finds a leader that goes on after a message with a higher term.
func (p *progress) stepDown() *Finding {
	leads := p.last(func(e *event) bool { return actsAsLeader(e) && e.at > p.endOfTerm(e.leaderTerm())+reactionTime })
	if leads == nil || p.now-leads.at > settleTime {
		return nil
	}
	id, term := leads.server, leads.leaderTerm()
	if e := p.last(func(e *event) bool {
		return e.server == id && e.isDelivery() && e.args.kind.inPaper() && e.receivedTerm() > term &&
			e.at < leads.at-longWait
	}); e != nil {
		return p.stalled(id, e, handling(termVar), "received term %d from server %d at %s, but acted as leader "+
			"of term %d at %s", e.receivedTerm(), e.peer, seconds(e.at), term, seconds(leads.at))
	}
	return nil
}

// passOnTerm finds a server that keeps a higher term from a deposed leader.
func (p *progress) passOnTerm() *Finding {
	e := p.last(func(e *event) bool {
		return e.is(handled, appendEntries) && e.reply.term <= e.args.term && p.now-e.at < reactionTime &&
			p.servers[e.server].term > e.args.term+p.events.termShift && p.servers[e.server].termSince < e.at-settleTime
	})
	if e == nil {
		return nil
	}
	return p.stalled(e.server, e, func(q *chainBuilder) { q.addField(e, termField) }, "answered AppendEntries of term "+
		"%d from server %d without a higher term, although it had seen one", e.args.term, e.peer)
}

// acceptLeader finds followers that reject every request, so that no leader may last long enough for replicate.
func (p *progress) acceptLeader(kind Kind) *Finding {
	e := p.last(func(e *event) bool {
		return e.is(handled, appendEntries) && e.reply.no && e.at < p.endOfTerm(e.args.term)
	})
	if kind != NoAgreement || e == nil || !e.args.hasLog ||
		p.last(func(e *event) bool { return e.is(handled, appendEntries) && e.reply.yes }) != nil {
		return nil
	}
	return p.stalled(e.server, e, rejected, "has accepted no AppendEntries since %s; at %s it rejected one with %s",
		seconds(p.since), seconds(e.at), p.quote(e))
}

// stayLeader finds the last election that was started against a reachable leader.
func (p *progress) stayLeader() (f *Finding) {
	var leads *event
	for i := range p.recent {
		switch e := &p.recent[i]; {
		case !slices.Contains(p.reachable, e.server):
		case actsAsLeader(e) && (leads == nil || e.leaderTerm() > leads.leaderTerm()):
			leads = e
		case leads != nil && e.is(sent, requestVote) && e.args.term == leads.leaderTerm()+1:
			f, leads = cmp.Or(p.deposed(leads, e), f), nil
		}
	}
	return f
}

func (p *progress) deposed(leads, election *event) *Finding {
	leader, id, term := leads.server, election.server, leads.leaderTerm()
	isHeartbeat := func(e *event) bool { return e.args.kind != requestVote && e.args.term == term && e.at <= election.at }
	heard := p.last(func(e *event) bool { return e.kind == handled && e.server == id && isHeartbeat(e) })
	last := cmp.Or(p.last(func(e *event) bool { return e.kind == sent && e.peer == id && isHeartbeat(e) }), leads)
	switch {
	case id == leader:
		return p.stalled(id, election, campaigned, "acted as leader of term %d, and then asked for votes in term %d",
			term, term+1)
	case heard != nil && election.at-heard.at < 2*minTimeout:
		return p.stalled(id, heard, timedOut(election), "asked for votes in term %d, %s after it had answered %v from "+
			"server %d in term %d", term+1, millis(election.at-heard.at), heard.args.kind, heard.peer,
			term).withHints(TimerNotReset)
	case election.at-last.at < 2*minTimeout: // the network has lost the heartbeats
		return nil
	}
	return p.stalled(leader, last, notSending(election.at),
		"had acted as leader of term %d, but in that term sent server %d no "+
			"AppendEntries between %s and %s, when that server asked for votes",
		term, id, seconds(last.at), seconds(election.at)).withHints(NoHeartbeats)
}

// acceptCommand examines the results of Start, if the messages lack no step.
func (p *progress) acceptCommand(kind Kind, leads *event) *Finding {
	start := p.last(func(e *event) bool { return e.kind == started })
	if s := p.servers[leads.server]; start == nil && s.refusedAt > s.leaderSince && s.heard.term == s.leaderTerm {
		return p.stalled(leads.server, leads, resultOf("Start"), "had acted as leader of term %d, but its Start returned "+
			"false at %s", leads.leaderTerm(), seconds(s.refusedAt)).withHints(StartUnwritten)
	}
	if kind != NoAgreement || start == nil {
		return nil
	}
	for _, id := range p.reachable {
		if p.servers[id].lastApplied >= start.index && p.last(func(e *event) bool {
			return e.server == id && (e.kind == snapshotApplied ||
				e.kind == applied && e.index == start.index && e.label == start.label)
		}) == nil {
			return p.stalled(start.server, start, misplaced, "returned index %d from Start at %s, but server %d has not "+
				"applied that command at that index", start.index, seconds(start.at), id)
		}
	}
	return nil
}

// replicate follows the last entry whose leader had the time to commit it. If Start was not observed recently, as
// with a service or after a flood of messages, a request stands for it.
func (p *progress) replicate(kind Kind) *Finding {
	hasStart := p.last(func(e *event) bool { return e.kind == started }) != nil
	start := p.last(func(e *event) bool {
		own := entryID{p.lastIndexIn(e), e.args.term + p.events.termShift}
		isKnown := e.kind == started || !hasStart && e.is(sent, appendEntries) &&
			(own == p.servers[e.server].lastAppended || e.args.count > 0 && (kind == Stalled || len(p.recent) == maxEvents))
		return isKnown && p.endOfTerm(e.leaderTerm())-e.at > min(reactionTime, (p.now-p.since)/2)
	})
	if start == nil {
		return nil
	}
	leader, index := start.server, max(start.index, p.lastIndexIn(start))
	accepted := map[int8]*event{}
	for _, id := range p.reachable {
		e := p.last(func(e *event) bool {
			return e.is(handled, appendEntries) && e.server == id && e.peer == leader && e.reply.yes &&
				e.args.term == start.leaderTerm() && p.lastIndexIn(e) >= index
		})
		if id == leader {
			continue
		} else if e != nil {
			accepted[id] = e
		} else if f := p.sendEntries(start, id, index); f != nil && p.servers[id].lastApplied < index &&
			p.servers[id].acked.olderThan(entryID{index + max(0, p.events.indexShift),
				start.leaderTerm() + p.events.termShift}) {
			return f
		}
	}
	ack := p.last(func(e *event) bool {
		return e.is(replied, appendEntries) && e.server == leader && e.reply.yes && e.args.count > 0
	})
	if ack == nil || !p.isMajority(len(accepted)+1) {
		return nil
	}
	last := p.last(func(e *event) bool { return e.is(sent, appendEntries) && e.server == leader })
	switch {
	case last == nil || kind == Stalled && last.args.commit >= index:
		return nil
	case kind == Stalled:
		return p.stalled(leader, ack, notApplied(index), "sent index %d, and %s accepted that "+
			"entry, but its last AppendEntries had %s", index, plural(len(accepted), "peer"), p.quote(last))
	case p.servers[leader].lastApplied < index:
		if last.args.commit < index {
			p.suspect(NotCommitted, assumeNothing, int(leader), "last sent a leaderCommit below index %d", index)
		}
		return p.stalled(leader, ack, notApplied(index), "has not applied index %d; it acted as leader of term %d, and %s "+
			"had accepted its AppendEntries up to that index", index, start.leaderTerm(), plural(len(accepted), "peer"))
	}
	for _, id := range p.reachable {
		switch e := accepted[id]; {
		case e == nil || p.servers[id].lastApplied >= index:
		case e.args.hasCommit && e.args.commit < index:
			return p.stalled(leader, e, notAnnounced, "applied index %d, but server %d did not; the last AppendEntries "+
				"up to that index that it accepted in term %d had %s", index, id, start.leaderTerm(),
				p.quote(e)).withHints(CommitNotSent)
		default:
			return p.stalled(id, e, notApplied(index), "has not applied index %d; at %s it accepted AppendEntries "+
				"with %s", index, seconds(e.at), p.quote(e)).withHints(NothingApplied)
		}
	}
	return nil
}

// lastIndexIn returns the index at which a request's entries end.
func (p *progress) lastIndexIn(e *event) int {
	if p.refuted&assumeIndexes != 0 { // the shift may be the result of a bug
		return e.args.index + e.args.count - p.events.indexShift
	}
	return e.args.index + e.args.count
}

// sendEntries finds the step that is missing for a follower that has not accepted an index.
func (p *progress) sendEntries(start *event, follower int8, index int) *Finding {
	leader, term := start.server, start.leaderTerm()
	since := func(e *event) bool { return e.args.kind != requestVote && e.args.term == term && e.at >= start.at }
	request := p.last(func(e *event) bool {
		return e.kind == sent && e.server == leader && e.peer == follower && since(e)
	})
	answers := func(e *event) bool {
		return e.kind == handled && e.server == follower && e.peer == leader && since(e) && e.at < p.endOfTerm(term) &&
			(e.args.kind != installSnapshot || e.args.index > 0)
	}
	// Some Rafts accept every heartbeat, so a rejection counts even if a heartbeat follows it.
	e := cmp.Or(p.last(func(e *event) bool { return answers(e) && (e.args.count > 0 || !e.reply.yes) }), p.last(answers))
	switch {
	case request == nil:
		return p.stalled(leader, start, notSending(start.at+reactionTime), "had index %d as leader of term %d at %s, "+
			"but has sent server %d no AppendEntries in that term since", index, term, seconds(start.at), follower)
	case e != nil && e.args.kind == installSnapshot:
		return p.stalled(leader, e, notContinued, "did not replicate index %d to server %d in term %d; at %s that server "+
			"answered its InstallSnapshot", index, follower, term, seconds(e.at))
	case e == nil || e.reply.opaque || e.args.opaque || !e.args.hasLog:
		return nil
	case e.reply.yes:
		return p.stalled(leader, e, sentField(entriesField), "did not replicate index %d to server %d in term %d; at %s "+
			"that server accepted its AppendEntries with %s", index, follower, term, seconds(e.at), p.quote(e))
	}
	if s := p.servers[follower]; s.term <= term && // a server in a later term is right to reject
		(e.args.index <= 0 || s.log.has(entryID{e.args.index, e.args.logTerm + p.events.termShift})) {
		p.suspect(AppendRefused, assumeIndexes, int(follower), "rejected AppendEntries with %s", e.args.logFields())
	}
	return p.stalled(follower, e, rejected, "rejected AppendEntries from server %d in term %d, at %s, and "+
		"has not accepted index %d in that term since; the request had %s", leader, term, seconds(e.at), index, p.quote(e))
}
