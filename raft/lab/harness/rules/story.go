package rules

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"
)

// A Timeline has the events of a test for the page's pictures. www/src/pictures/story.ts describes
// them. It is the end of the test. It begins with the state of each server at that time, as far as
// it is visible from outside. Times are milliseconds since the test began.
type Timeline struct {
	Servers []TimelineServer `json:"servers"`
	Events  []TimelineEvent  `json:"events"`
	End     float64          `json:"end"`
	// Calls has the student's calls that led to each message, the innermost first, if they were recorded. Only a whole
	// story has them.
	Calls map[uint64][]Code `json:"calls,omitempty"`
	// Commands has the values of the commands that the events call a, b, c, and so on.
	Commands Legend `json:"commands,omitempty"`
	// Shards is for a service with shards, from the beginning of the test on.
	Shards []ShardChange `json:"shards,omitempty"`
}

// A ShardChange says which groups serve a shard from a time on: none while it travels.
type ShardChange struct {
	At     float64 `json:"at"`
	Shard  int     `json:"shard"`
	Groups []int   `json:"groups"`
}

type TimelineServer struct {
	ID   string `json:"id"`
	Name string `json:"name"`
}

// A TimelineEvent has "at", "kind", and the fields of its kind. A note that is there only to show a mistake has "proof".
type TimelineEvent map[string]any

// maxStory is the maximum number of records in a story, unless the proof of a finding begins
// earlier.
const maxStory = 1000

// atFirst returns the default state of a server in a story.
func atFirst() TimelineEvent {
	return TimelineEvent{"up": true, "cut": false, "role": "follower", "term": 0}
}

// A teller turns records into a story.
type teller struct {
	story  *Timeline
	silent bool // it follows the records, but adds no events yet
	now    []TimelineEvent
	logs   [][]TimelineEntry
	text   map[entryKey]string
}

// A TimelineEntry is an entry of a log, in an event "log".
type TimelineEntry struct {
	Term int    `json:"term"`
	Text string `json:"text"`
}

// Timeline returns the end of the test up to a finding.
func (w *Observer) Timeline(f *Finding) *Timeline {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.story(f, maxStory)
}

// FullTimeline returns the whole test, as far as the records go back.
func (w *Observer) FullTimeline() *Timeline {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.story(nil, maxRecords)
}

// story returns the end of the test up to a finding, with this many records, and marks the events
// that prove the finding.
func (w *Observer) story(f *Finding, most int) *Timeline {
	records, first := w.lastRecords(maxRecords), w.number-len(w.records)
	if f != nil && f.number > first && !w.cfg.KeepAfterViolation {
		records = records[:f.number-first]
	}
	begin := max(0, len(records)-most) // or earlier, at the first event that proves the finding
	if f != nil && len(f.proof) > 0 {
		begin = min(begin, f.proof[0]-first)
	}
	decisive := decisiveDelivery(f, records, first)
	if decisive != nil {
		if i := slices.IndexFunc(records, func(r record) bool { return r.call == decisive.call }); records[i].kind == sent {
			begin = min(begin, i)
		} else {
			decisive = nil // the request is no longer recorded
		}
	}
	t := &teller{story: &Timeline{Events: []TimelineEvent{}}, silent: true,
		logs: make([][]TimelineEntry, w.cfg.Servers), text: map[entryKey]string{}}
	if most == maxRecords {
		t.story.Calls = map[uint64][]Code{}
	}
	proof := []int{}
	for i := range w.cfg.Servers {
		t.story.Servers = append(t.story.Servers, TimelineServer{ID: strconv.Itoa(i), Name: fmt.Sprintf("S%d", i)})
		t.now = append(t.now, atFirst())
	}
	for i := range records {
		r := &records[i]
		if t.silent && i >= begin {
			t.begin(r.at)
		}
		before := len(t.story.Events)
		t.tell(r)
		if f != nil && slices.Contains(f.proof, first+i) {
			proof = append(proof, t.visible(before, r))
		}
	}
	for id, variables := range w.variables {
		t.add(w.latestOf(records), "server", TimelineEvent{"server": id, "variables": variables})
	}
	if f != nil {
		e := TimelineEvent{"rule": string(f.Rule), "text": f.Text, "proof": proof, "server": nil}
		if f.Server >= 0 {
			e["server"] = f.Server
		}
		if decisive != nil {
			e["decisive"] = messageID(decisive.call, decisive.kind == replied)
		}
		e["involved"] = involvedServers(f, records, first, decisive)
		t.add(max(f.At, w.latestOf(records)), "broken", e)
	}
	t.story.End = milliseconds(w.latestOf(records))
	t.story.Commands = w.names.legend(slices.Collect(maps.Values(t.text)))
	return t.story
}

// decisiveDelivery returns the delivery of the message that led to a finding: the last one in its evidence or, without
// one, the last one at the offending server. It returns nil if there is none. first is the position of records[0].
func decisiveDelivery(f *Finding, records []record, first int) *record {
	if f == nil || len(f.proof) == 0 {
		return nil
	}
	isDelivery := func(r *record) bool { return r.kind == handled || r.kind == replied }
	for _, position := range slices.Backward(f.proof) {
		if i := position - first; i >= 0 && i < len(records) && isDelivery(&records[i]) {
			return &records[i]
		}
	}
	for i := min(f.proof[len(f.proof)-1]-first, len(records)-1); i >= 0; i-- {
		if r := &records[i]; isDelivery(r) && int(r.server) == f.Server {
			return r
		}
	}
	return nil
}

// involvedServers returns the offending server and the servers that take part in the evidence, in ascending order.
func involvedServers(f *Finding, records []record, first int, decisive *record) []int {
	ids := []int{f.Server}
	if decisive != nil {
		ids = append(ids, int(decisive.server), int(decisive.peer))
	}
	for _, position := range f.proof {
		if i := position - first; i >= 0 && i < len(records) {
			ids = append(ids, int(records[i].server), int(records[i].peer))
		}
	}
	slices.Sort(ids)
	return slices.DeleteFunc(slices.Compact(ids), func(id int) bool { return id < 0 })
}

// messageID returns the number of an RPC's request or reply in a story.
func messageID(call uint64, reply bool) uint64 {
	if reply {
		return 2*call + 1
	}
	return 2 * call
}

func (w *Observer) latestOf(records []record) time.Duration {
	if len(records) == 0 {
		return 0
	}
	return records[len(records)-1].at
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

func (t *teller) add(at time.Duration, kind string, e TimelineEvent) {
	if !t.silent {
		e["at"], e["kind"] = milliseconds(at), kind
		t.story.Events = append(t.story.Events, e)
	}
}

// begin adds the state of each server when the story begins.
func (t *teller) begin(at time.Duration) {
	t.silent = false
	for id, now := range t.now {
		t.now[id] = atFirst()
		t.changes(at, id, now)
		if log := t.logs[id]; len(log) > 0 {
			t.add(at, "log", TimelineEvent{"server": id, "from": 1, "entries": slices.Clone(log)})
		}
	}
}

// visible returns the place of an event that shows a record in the diagram. The record's own events
// begin at from. If it has no visible event, since the diagram leaves out heartbeats, visible adds
// a note.
func (t *teller) visible(from int, r *record) int {
	for i := len(t.story.Events) - 1; i >= from; i-- {
		if kind := t.story.Events[i]["kind"]; !r.heartbeat() || kind != "sent" && kind != "received" {
			return i
		}
	}
	text := r.text()
	if r.heartbeat() {
		text = map[recordKind]string{sent: "sends a heartbeat to S%d", handled: "takes the heartbeat of S%d", replied: "hears that S%d is there"}[r.kind]
		text = fmt.Sprintf(text, r.peer)
	}
	t.add(r.at, "note", TimelineEvent{"server": int(r.server), "text": text, "by": "test", "proof": true})
	return len(t.story.Events) - 1
}

// changes adds an event with the values that have changed for a server.
func (t *teller) changes(at time.Duration, id int, what TimelineEvent) {
	e := TimelineEvent{}
	_, votes := what["votedFor"]
	if term, ok := what["term"]; ok && term != t.now[id]["term"] && !votes && t.now[id]["votedFor"] != nil {
		what["votedFor"] = nil // a vote is valid for one term
	}
	for k, v := range what {
		if old, known := t.now[id][k]; !known || old != v {
			e[k], t.now[id][k] = v, v
		}
	}
	if len(e) > 0 {
		e["server"] = id
		t.add(at, "server", e)
	}
}

// put adds entries to a server's log from index on.
func (t *teller) put(at time.Duration, id, index int, terms ...int) {
	log := t.logs[id]
	var entries []TimelineEntry
	for i, term := range terms {
		entries = append(entries, TimelineEntry{term, t.text[entryKey{index + i, term}]})
	}
	if index < 1 || index > len(log)+1 || index-1+len(entries) <= len(log) && slices.Equal(log[index-1:index-1+len(entries)], entries) {
		return // the server has these entries, or the entries before them are unknown
	}
	t.logs[id] = append(slices.Clone(log[:index-1]), entries...)
	t.add(at, "log", TimelineEvent{"server": id, "from": index, "entries": entries})
}

// calls adds the student's calls that led to a message.
func (t *teller) calls(message uint64, r *record) {
	if own := r.code.students(); t.story.Calls != nil && len(own) > 0 {
		t.story.Calls[message] = own
	}
}

func (t *teller) tell(r *record) {
	id, a := int(r.server), r.args
	message := func(reply bool) uint64 { return messageID(r.call, reply) }
	switch r.kind {
	case sent:
		switch a.kind {
		case requestVote:
			t.changes(r.at, id, TimelineEvent{"role": "candidate", "term": a.term, "votedFor": id})
		case appendEntries, installSnapshot:
			t.changes(r.at, id, TimelineEvent{"role": "leader", "term": a.term, "leader": id})
		}
		e := TimelineEvent{"message": message(false), "from": id, "to": int(r.peer), "type": a.kind.String(), "term": a.term,
			"text": r.text(), "entries": slices.Repeat([]int{a.term}, a.count)}
		if a.hasLog {
			e["index"], e["indexTerm"] = a.index, a.iterm
		}
		if a.hasCommit {
			e["commit"] = a.commit
		}
		t.calls(message(false), r)
		t.add(r.at, "sent", e)
	case handled:
		t.add(r.at, "received", TimelineEvent{"message": message(false)})
		t.calls(message(true), r)
		if r.reply.yes && a.kind == requestVote {
			t.changes(r.at, id, TimelineEvent{"role": "follower", "term": a.term, "votedFor": int(r.peer)})
		} else if r.reply.yes && a.kind == appendEntries {
			t.changes(r.at, id, TimelineEvent{"role": "follower", "term": a.term, "leader": int(r.peer)})
			t.put(r.at, id, a.index+1, r.entries...)
		} else if r.reply.term > t.now[id]["term"].(int) { // any other reply also reveals a new term
			t.changes(r.at, id, TimelineEvent{"role": "follower", "term": r.reply.term})
		}
		t.add(r.at, "sent", TimelineEvent{"message": message(true), "from": id, "to": int(r.peer), "type": a.kind.String(),
			"term": max(a.term, r.reply.term), "reply": true, "yes": r.reply.yes, "text": r.text(),
			"entries": slices.Repeat([]int{a.term}, a.count)})
	case replied:
		t.add(r.at, "received", TimelineEvent{"message": message(true)})
	case lost:
		t.add(r.at, "lost", TimelineEvent{"message": message(r.yes), "why": r.why.String()})
	case started:
		t.text[entryKey{r.index, r.term}] = r.label
		t.changes(r.at, id, TimelineEvent{"role": "leader", "term": r.term})
		t.put(r.at, id, r.index, r.term)
		t.add(r.at, "note", TimelineEvent{"server": id, "text": r.text(), "by": "test"})
	case stateSeen:
		role := "follower"
		if r.yes {
			role = "leader"
		} else if t.now[id]["role"] == "candidate" {
			role = "candidate"
		}
		t.changes(r.at, id, TimelineEvent{"role": role, "term": r.term})
	case applied, snapshotApplied:
		t.changes(r.at, id, TimelineEvent{"lastApplied": r.index, "commitIndex": r.index})
	case snapshotTaken:
		t.changes(r.at, id, TimelineEvent{"firstIndex": r.index + 1})
	case crashed, restarted:
		t.changes(r.at, id, TimelineEvent{"up": r.kind == restarted, "role": "follower"})
	case cut, connected:
		t.changes(r.at, id, TimelineEvent{"cut": r.kind == cut})
	case noted:
		e := TimelineEvent{"text": r.text(), "by": "raft", "server": nil}
		if id >= 0 {
			e["server"] = id
		}
		t.add(r.at, "note", e)
	}
}
