package rules

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"tabraft/raft/lab/harness/record"
)

// A Timeline holds the events of a run for the page's pictures; www/src/pictures documents the format. It starts with
// the observable state of each server. Times are in milliseconds since the start of the test.
type Timeline struct {
	Servers []TimelineServer `json:"servers"`
	Events  []TimelineEvent  `json:"events"`
	End     float64          `json:"end"`
	// Until is set, in nanoseconds, if the rest of the run is irrelevant. A replay should stop recording then, because
	// it keeps only its latest lines.
	Until time.Duration `json:"until,omitempty"`
	// Digest is a hash of all events and their times.
	Digest string `json:"digest,omitempty"`
	// Calls maps each message to the student's calls that sent it, innermost first. Only Observer.FullTimeline sets it.
	Calls map[uint64][]Code `json:"calls,omitempty"`
	// Commands maps the short names of commands in the events (a, b, c, and so on) to their values.
	Commands Legend `json:"commands,omitempty"`
	// Shards covers the whole test, and is set only for a sharded service.
	Shards []ShardChange `json:"shards,omitempty"`
	// Recording is set only in the replay of an instrumented program.
	Recording *Recording `json:"recording,omitempty"`
	// Spins is set in such a replay if a loop that polls has made the recording useless: see record.SpinningLoop.
	Spins *Code `json:"spins,omitempty"`
}

// A ShardChange says which groups serve a shard from the given time on. A shard in transit has no group.
type ShardChange struct {
	At     float64 `json:"at"`
	Shard  int     `json:"shard"`
	Groups []int   `json:"groups"`
}

// A TimelineServer is one column of a timeline.
type TimelineServer struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	// NotRaft is set for a column that has only notes: see Note.Actor.
	NotRaft bool `json:"notRaft,omitempty"`
}

// A TimelineEvent has the keys "at" and "kind", and further keys that depend on the kind. A note that only exists as
// evidence has the key "proof". In a note about a service's bug, the key "service" is "evidence" or "fault".
type TimelineEvent map[string]any

// A TimelineEntry is a log entry in an event of kind "log".
type TimelineEntry struct {
	Term int    `json:"term"`
	Text string `json:"text"`
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

func (t *Timeline) endsAtViolation() bool {
	return len(t.Events) > 0 && t.Events[len(t.Events)-1]["kind"] == "broken"
}

// timeline returns up to limit events that end at a finding, or at the end of the run if f is nil. It exceeds the limit
// if that is necessary to include all evidence.
func (c *cluster) timeline(f *Finding, limit int) *Timeline {
	return c.timelineOf(c.events.forDisplay(), f, limit)
}

// timelineOf is like timeline, for a prefix of the kept events.
func (c *cluster) timelineOf(events []event, f *Finding, limit int) *Timeline {
	t := c.recordedTimeline(events, limit)
	if t == nil {
		t = c.inferTimeline(events, f, limit, nil)
	}
	hasLines := t.Recording != nil && t.Recording.Code != nil
	if loop := record.SpinningLoop(); loop != nil && !hasLines {
		t.Spins = codeAt(loop)
	}
	return t
}

// inferTimeline converts events to a timeline. recorded may be nil.
func (c *cluster) inferTimeline(events []event, f *Finding, limit int, recorded *recordingBuilder) *Timeline {
	first := c.events.first()
	if f != nil && f.position > first && !c.cfg.KeepAfterViolation {
		events = events[:f.position-first]
	}
	start := max(0, len(events)-limit)
	var evidence []int // indexes into events
	if f != nil && len(f.evidence) > 0 {
		start = min(start, f.evidence[0]-first)
		for _, position := range f.evidence {
			if i := position - first; i >= 0 && i < len(events) {
				evidence = append(evidence, i)
			}
		}
	}
	decisive, request := decisiveDelivery(f, events, evidence)
	if decisive != nil {
		start = min(start, request)
	}

	b := newTimelineBuilder(len(c.servers), limit == maxEvents)
	b.recorded, b.Digest = recorded, fmt.Sprintf("%016x", c.events.digest)
	proof, end := []int{}, time.Duration(0)
	var ends []int // the length of the timeline after each event from start on
	for i := range events {
		e := &events[i]
		end = e.at
		if !b.recording && i >= start {
			b.startRecording(e.at)
		}
		from := len(b.Events)
		b.convert(e, events[i+1:])
		if slices.Contains(evidence, i) {
			proof = append(proof, b.visibleEvent(from, e))
		}
		if b.recording {
			ends = append(ends, len(b.Events))
		}
	}
	b.End = milliseconds(end)
	if recorded != nil {
		recorded.addTo(b.Timeline, f, events, max(0, start), ends, proof)
	}
	if f != nil {
		e := TimelineEvent{"rule": string(f.Rule), "text": f.Text, "proof": proof, "server": serverOrNil(f.Server)}
		involved := []int{f.Server}
		for _, i := range evidence {
			involved = append(involved, int(events[i].server), int(events[i].peer))
		}
		if decisive != nil {
			e["decisive"] = messageID(decisive.call, decisive.kind == replied)
			involved = append(involved, int(decisive.server), int(decisive.peer))
		}
		slices.Sort(involved)
		e["involved"] = slices.DeleteFunc(slices.Compact(involved), func(id int) bool { return id < 0 })
		b.add(max(f.At, end), "broken", e)
		e["at"] = max(e.at(), b.End) // recorded steps may follow the last event
	}
	b.Commands = c.events.names.legend(slices.Collect(maps.Values(b.commands)))
	return b.Timeline
}

// decisiveDelivery returns the delivery of the message that led to a finding: the last delivery in the evidence, or
// else the last delivery at the offending server. It also returns the index of the event that sent the RPC's request.
// The delivery is nil if that event is no longer kept.
func decisiveDelivery(f *Finding, events []event, evidence []int) (delivery *event, request int) {
	for _, i := range evidence {
		if events[i].isDelivery() {
			delivery = &events[i]
		}
	}
	// Fall back to the offending server's last delivery, except for LogMisstated, which no earlier message causes.
	if delivery == nil && len(evidence) > 0 && f.Rule != LogMisstated {
		for i := slices.Max(evidence); i >= 0 && delivery == nil; i-- {
			if events[i].isDelivery() && int(events[i].server) == f.Server {
				delivery = &events[i]
			}
		}
	}
	if delivery != nil {
		if i := slices.IndexFunc(events, func(e event) bool { return e.kind == sent && e.call == delivery.call }); i >= 0 {
			return delivery, i
		}
	}
	return nil, 0
}

// messageID returns the number of an RPC's request or reply in a timeline.
func messageID(call uint64, isReply bool) uint64 {
	if isReply {
		return 2*call + 1
	}
	return 2 * call
}

// serverOrNil converts the unknown server -1 to a JSON null.
func serverOrNil(id int) any {
	if id < 0 {
		return nil
	}
	return id
}

// A timelineBuilder converts events to a Timeline. Until it starts recording, it only tracks the servers' states.
type timelineBuilder struct {
	*Timeline
	recording bool
	recorded  *recordingBuilder // nil unless the servers' variables are known
	states    []TimelineEvent
	logs      [][]TimelineEntry
	commands  map[entryID]string
	// applied has the commands that each server has applied, by index. differing has only the applied commands that
	// differ from the entry that the timeline shows in that server's log.
	applied, differing []map[int]string
	// staleUntil is, by server, the time until which a request with an older term does not change its state.
	staleUntil []time.Duration
}

func initialState() TimelineEvent {
	return TimelineEvent{"up": true, "cut": false, "role": "follower", "term": 0}
}

func newTimelineBuilder(servers int, withCalls bool) *timelineBuilder {
	b := &timelineBuilder{
		Timeline: &Timeline{Events: []TimelineEvent{}}, logs: make([][]TimelineEntry, servers),
		commands: map[entryID]string{}, staleUntil: make([]time.Duration, servers),
	}
	if withCalls {
		b.Calls = map[uint64][]Code{}
	}
	for id := range servers {
		b.Servers = append(b.Servers, TimelineServer{ID: strconv.Itoa(id), Name: fmt.Sprintf("S%d", id)})
		b.states = append(b.states, initialState())
		b.applied, b.differing = append(b.applied, map[int]string{}), append(b.differing, map[int]string{})
	}
	return b
}

func (b *timelineBuilder) add(at time.Duration, kind string, e TimelineEvent) {
	if b.recording {
		e["at"], e["kind"] = milliseconds(at), kind
		b.Events = append(b.Events, e)
	}
}

// startRecording adds the current state and log of each server as the first events.
func (b *timelineBuilder) startRecording(at time.Duration) {
	b.recording = true
	for id, state := range b.states {
		b.states[id] = initialState()
		b.update(at, id, state)
		if log := b.logs[id]; len(log) > 0 {
			b.add(at, "log", TimelineEvent{"server": id, "from": 1, "entries": slices.Clone(log)})
		}
		if len(b.differing[id]) > 0 {
			b.addDiffering(at, id)
		}
	}
}

// visibleEvent returns the index of a timeline event that displays e, searching only b.Events[from:]. The page hides
// heartbeats and saves, so for those events it adds a note and returns the note's index.
func (b *timelineBuilder) visibleEvent(from int, e *event) int {
	for i := len(b.Events) - 1; i >= from; i-- {
		if kind := b.Events[i]["kind"]; !e.isHeartbeat() || kind != "sent" && kind != "received" {
			return i
		}
	}
	text := e.text()
	if e.isHeartbeat() {
		text = fmt.Sprintf(map[eventKind]string{
			sent: "sends a heartbeat to S%d", handled: "accepts a heartbeat from S%d",
			replied: "receives a heartbeat reply from S%d",
		}[e.kind], e.peer)
	}
	b.add(e.at, "note", TimelineEvent{"server": int(e.server), "text": text, "by": "test", "proof": true})
	return len(b.Events) - 1
}

// update changes a server's state, and adds a "server" event with the values that have changed.
func (b *timelineBuilder) update(at time.Duration, id int, values TimelineEvent) {
	state, changed := b.states[id], TimelineEvent{}
	_, setsVote := values["votedFor"]
	term, setsTerm := values["term"]
	changesTerm := setsTerm && term != state["term"]
	if changesTerm && !setsVote && state["votedFor"] != nil {
		values["votedFor"] = nil // a vote is valid for one term
	}
	for key, v := range values {
		if old, known := state[key]; !known || old != v {
			changed[key], state[key] = v, v
		}
	}
	if len(changed) > 0 {
		changed["server"] = id
		b.add(at, "server", changed)
	}
}

// setEntries replaces a server's log from index on with entries that have the given terms.
func (b *timelineBuilder) setEntries(at time.Duration, id, index int, terms ...int) {
	log, end := b.logs[id], index-1+len(terms)
	var entries []TimelineEntry
	for i, term := range terms {
		entries = append(entries, TimelineEntry{term, b.commands[entryID{index + i, term}]})
	}
	if index < 1 || index > len(log)+1 { // the preceding entries are unknown
		return
	}
	if end <= len(log) && slices.Equal(log[index-1:end], entries) {
		return
	}
	b.logs[id] = append(slices.Clone(log[:index-1]), entries...)
	b.add(at, "log", TimelineEvent{"server": id, "from": index, "entries": entries})
	b.compareApplied(at, id, index, end)
}

// compareApplied adds an event if a server's log, from index first to last, differs from the commands it has applied.
func (b *timelineBuilder) compareApplied(at time.Duration, id, first, last int) {
	changed := false
	for index := max(first, 1); index <= min(last, len(b.logs[id])); index++ {
		applied, shown := b.applied[id][index], cmp.Or(b.differing[id][index], b.logs[id][index-1].Text)
		if applied != "" && shown != "" && applied != shown {
			b.differing[id][index], changed = applied, true
		}
	}
	if changed {
		b.addDiffering(at, id)
	}
}

func (b *timelineBuilder) addDiffering(at time.Duration, id int) {
	b.add(at, "server", TimelineEvent{"server": id, "appliedCommands": maps.Clone(b.differing[id])})
}

// addMessage adds the event for sending a request or a reply, with the given additional keys.
func (b *timelineBuilder) addMessage(e *event, message TimelineEvent) {
	id := messageID(e.call, e.kind == handled)
	maps.Copy(message, TimelineEvent{
		"message": id, "from": int(e.server), "to": int(e.peer), "type": e.args.kind.String(), "text": e.text(),
		"entries": slices.Repeat([]int{e.args.term}, e.args.count),
	})
	if b.Calls != nil {
		if frames := e.code.studentFrames(); len(frames) > 0 {
			b.Calls[id] = frames
		}
	}
	b.add(e.at, "sent", message)
}

// staleSends is how long a server may still send the requests that it had prepared before it stepped down.
const staleSends = 50 * time.Millisecond

// stepsDown reports whether a server that receives a reply with a higher term becomes a follower in that term. The
// result is true unless the server's next action contradicts it.
func stepsDown(reply *event, later []event) bool {
	for i := range later {
		e := &later[i]
		wasPreparedEarlier := e.kind == sent && e.args.term < reply.reply.term && e.at < reply.at+staleSends
		if e.server != reply.server || wasPreparedEarlier {
			continue
		}
		switch e.kind {
		case sent, started, stateSeen:
			return e.highestTerm() >= reply.reply.term && e.leaderTerm() != reply.reply.term
		case handled:
			return e.reply.term == 0 || e.reply.term >= reply.reply.term
		case crashed:
			return true
		}
	}
	return true
}

// convert adds the timeline's events for e. later has the events that follow it.
func (b *timelineBuilder) convert(e *event, later []event) {
	id, a := int(e.server), e.args
	update := func(values TimelineEvent) {
		if b.recorded != nil && (e.mark.Step != nil || e.kind == stateSeen) {
			b.recorded.correctState(e, values)
		}
		b.update(e.at, id, values)
	}
	switch e.kind {
	case sent:
		isStale := e.at < b.staleUntil[id] && a.term < b.states[id]["term"].(int)
		if !isStale && a.kind == requestVote {
			update(TimelineEvent{"role": "candidate", "term": a.term, "votedFor": id})
		} else if !isStale && a.kind.inPaper() {
			update(TimelineEvent{"role": "leader", "term": a.term, "leader": id})
		}
		message := TimelineEvent{"term": a.term}
		if a.hasLog {
			message["index"], message["indexTerm"] = a.index, a.rawTerm
		}
		if a.hasCommit {
			message["commit"] = a.commit
		}
		b.addMessage(e, message)
	case handled:
		b.add(e.at, "received", TimelineEvent{"message": messageID(e.call, false)})
		if e.reply.yes && a.kind == requestVote {
			update(TimelineEvent{"role": "follower", "term": a.term, "votedFor": int(e.peer)})
		} else if e.reply.yes && a.kind == appendEntries {
			update(TimelineEvent{"role": "follower", "term": a.term, "leader": int(e.peer)})
			b.setEntries(e.at, id, a.index+1, e.entries...)
		} else if e.reply.term > b.states[id]["term"].(int) { // any other reply also reveals a new term
			update(TimelineEvent{"role": "follower", "term": e.reply.term})
		} else {
			update(TimelineEvent{})
		}
		message := TimelineEvent{"term": max(a.term, e.reply.term), "reply": true}
		if e.reply.hasAnswer {
			message["yes"] = e.reply.yes
		}
		b.addMessage(e, message)
	case replied:
		b.add(e.at, "received", TimelineEvent{"message": messageID(e.call, true)})
		if e.reply.term > b.states[id]["term"].(int) && stepsDown(e, later) {
			update(TimelineEvent{"role": "follower", "term": e.reply.term})
			b.staleUntil[id] = e.at + staleSends
		} else {
			update(TimelineEvent{})
		}
	case lost:
		b.add(e.at, "lost", TimelineEvent{"message": messageID(e.call, e.wasHandled), "why": e.why.String()})
	case started:
		b.commands[entryID{e.index, e.term}] = e.command
		update(TimelineEvent{"role": "leader", "term": e.term})
		b.setEntries(e.at, id, e.index, e.term)
		b.add(e.at, "note", TimelineEvent{"server": id, "text": e.text(), "by": "test"})
	case stateSeen:
		role := "follower"
		if e.isLeader {
			role = "leader"
		} else if b.states[id]["role"] == "candidate" {
			role = "candidate"
		}
		update(TimelineEvent{"role": role, "term": e.term})
	case applied, snapshotApplied:
		b.applied[id][e.index] = e.command
		b.compareApplied(e.at, id, e.index, e.index)
		update(TimelineEvent{"lastApplied": e.index, "commitIndex": e.index})
	case snapshotTaken:
		update(TimelineEvent{"firstIndex": e.index + 1})
	case crashed, restarted:
		update(TimelineEvent{"up": e.kind == restarted, "role": "follower"})
	case disconnected, connected:
		update(TimelineEvent{"cut": e.kind == disconnected})
	case noted:
		b.add(e.at, "note", TimelineEvent{"text": e.note, "by": "raft", "server": serverOrNil(id)})
	}
}
