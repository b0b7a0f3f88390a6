package stage

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"tabraft/raft"
)

// events.go: records the scenario as events, from which the page draws all pictures (www/src/pictures/timeline.ts).
// Each event is a JSON object, encoded without encoding/json because that would make stage.wasm a tenth larger.

// recorder holds the scenario's events.
type recorder struct {
	events []string
	broken *Broken
	proof  []eventRef // the events that demonstrate the violation
	buffer object     // a buffer for the next event
	// isMuted is set in a copy of which only the state is read. It omits the frequent events and the commands' output,
	// which take half of a simulation's time.
	isMuted bool
}

// object is an unfinished JSON object.
type object []byte

func (o *object) name(name string) {
	if len(*o) > 1 {
		*o = append(*o, ',')
	}
	*o = append(append(append(*o, '"'), name...), '"', ':')
}

func (o *object) number(name string, n int) {
	o.name(name)
	*o = strconv.AppendInt(*o, int64(n), 10)
}

func (o *object) bool(name string, b bool) {
	o.name(name)
	*o = strconv.AppendBool(*o, b)
}

// time writes a time in milliseconds.
func (o *object) time(name string, d time.Duration) {
	o.name(name)
	*o = strconv.AppendFloat(*o, float64(d/tick)/1000, 'f', -1, 64)
}

func (o *object) text(name, s string) {
	o.name(name)
	*o = appendText(*o, s)
}

// raw writes a value that is already JSON.
func (o *object) raw(name, json string) {
	o.name(name)
	*o = append(*o, json...)
}

func (o *object) end() string { return string(append(*o, '}')) }

// appendText writes a JSON string.
func appendText(b []byte, s string) []byte {
	const hex = "0123456789abcdef"
	if !utf8.ValidString(s) {
		s = strings.ToValidUTF8(s, "\uFFFD")
	}
	b = append(b, '"')
	for i := range len(s) {
		switch c := s[i]; {
		case c == '"' || c == '\\':
			b = append(b, '\\', c)
		case c < ' ':
			b = append(b, '\\', 'u', '0', '0', hex[c>>4], hex[c&15])
		default:
			b = append(b, c)
		}
	}
	return append(b, '"')
}

// list makes a JSON array of JSON values.
func list(values []string) string { return "[" + strings.Join(values, ",") + "]" }

// event begins a new event of the given kind at the current time. World.add records it.
func (w *World) event(kind string) *object {
	w.buffer = append(w.buffer[:0], '{')
	w.buffer.time("at", w.at)
	w.buffer.text("kind", kind)
	return &w.buffer
}

// add appends an event to the recording. It must be called before World.event is called again, because all events share
// one buffer.
func (w *World) add(o *object) { w.events = append(w.events, o.end()) }

// indexOf returns a server's index in w.hosts, or -1.
func (w *World) indexOf(id raft.ID) int {
	for i, h := range w.hosts {
		if h.id == id {
			return i
		}
	}
	return -1
}

// server writes a server's index, or null if there is no such server.
func (w *World) server(o *object, name string, id raft.ID) {
	if i := w.indexOf(id); i >= 0 {
		o.number(name, i)
	} else {
		o.raw(name, "null")
	}
}

func (w *World) showSent(f *flight) {
	if w.isMuted || w.indexOf(f.To) < 0 {
		return
	}
	kind, reply := strings.CutSuffix(f.Type.String(), "Reply")
	o := w.event("sent")
	o.number("message", f.number)
	w.server(o, "from", f.From)
	w.server(o, "to", f.To)
	o.text("type", kind)
	o.number("term", int(f.Term))
	if reply {
		o.bool("reply", true)
		o.bool("yes", !f.Reject)
	} else {
		o.number("index", int(f.LogIndex))
		o.number("indexTerm", int(f.LogTerm))
	}
	if f.Type == raft.AppendEntries {
		o.number("commit", int(f.Commit))
	}
	if entries := w.carriedEntries(&f.Message); len(entries) > 0 {
		terms := make([]string, len(entries))
		for i := range entries {
			terms[i] = strconv.FormatUint(entries[i].Term, 10)
		}
		o.raw("entries", list(terms))
	}
	o.text("text", strings.TrimSpace(sentenceOf(&f.Message)+" "+f.reason))
	o.time("due", f.due)
	w.add(o)
}

// carriedEntries returns the entries in a message or, for a reply, the entries that it newly acknowledges.
func (w *World) carriedEntries(m *raft.Message) []raft.Entry {
	leader, h := w.host(m.To), w.host(m.From)
	if m.Type != raft.AppendEntriesReply || m.Reject || !leader.leads() || h.core == nil {
		return m.Entries
	}
	for _, p := range leader.core.Status().Progress {
		if p.ID == m.From && p.Match < m.LogIndex {
			return h.core.Entries(p.Match+1, m.LogIndex)
		}
	}
	return nil
}

func (w *World) showReceived(f *flight) {
	if w.isMuted {
		return
	}
	o := w.event("received")
	o.number("message", f.number)
	w.add(o)
}

func (w *World) showLost(f *flight, why string) {
	if w.isMuted || w.indexOf(f.To) < 0 {
		return
	}
	o := w.event("lost")
	o.number("message", f.number)
	o.text("why", why)
	w.add(o)
}

// note adds a remark. by names its source: the user ("person"), a server ("raft") or the scenario ("test"). The remark
// is about server h or, if h is nil, about the whole cluster.
func (w *World) note(by string, h *host, text string) {
	o := w.event("note")
	if h != nil {
		w.server(o, "server", h.id)
	} else {
		o.raw("server", "null")
	}
	o.text("text", text)
	o.text("by", by)
	w.add(o)
}

func (w *World) showBroken(b *Broken) {
	w.showAll()
	var proof []string
	for _, m := range w.proof {
		for i := m.from; i < len(w.events); i++ {
			if strings.Contains(w.events[i], m.text) {
				proof = append(proof, strconv.Itoa(i))
				break
			}
		}
	}
	o := w.event("broken")
	w.server(o, "server", b.server)
	o.text("rule", b.Rule)
	o.text("text", b.Text)
	o.raw("proof", list(proof))
	w.add(o)
}

// eventRef identifies an event that may become evidence of a violation: the first event that contains the field text,
// searching from the index in the field from.
type eventRef struct {
	from int
	text string
}

// mark returns a reference to the next event that contains text, for use as evidence of a violation.
func (w *World) mark(text string) eventRef { return eventRef{len(w.events), text} }

// displayedState is a server's state as of the last event about it.
type displayedState struct {
	up, cut               bool
	role                  string
	term, commit, applied uint64
	first                 uint64
	vote, leader          raft.ID
	votes                 uint16 // a bit set of the servers that have voted for this server
	timer                 string
	timeout, timerEnd     time.Duration
	log                   log
	progress              [maxServers + 1]progressOf // by id, on a leader
}

// progressOf is what a leader knows of a follower's log. next is 0 for a server to which it sends nothing.
type progressOf struct{ next, match uint64 }

func (w *World) showAll() {
	for _, h := range w.hosts {
		w.show(h)
	}
}

// show adds an event with all changes of a server's state since the last event about that server.
func (w *World) show(h *host) {
	if w.isMuted {
		return
	}
	was, is := h.shown, w.displayState(h)
	o := w.event("server")
	w.server(o, "server", h.id)
	named := len(*o)
	if was.up != is.up {
		o.bool("up", is.up)
	}
	if was.cut != is.cut {
		o.bool("cut", is.cut)
	}
	if was.role != is.role {
		o.text("role", is.role)
	}
	if was.term != is.term {
		o.number("term", int(is.term))
	}
	if was.vote != is.vote {
		w.server(o, "votedFor", is.vote)
	}
	if was.leader != is.leader {
		w.server(o, "leader", is.leader)
	}
	if was.votes != is.votes {
		o.raw("votes", w.serverSetJSON(is.votes))
	}
	if was.commit != is.commit {
		o.number("commitIndex", int(is.commit))
	}
	if was.applied != is.applied {
		o.number("lastApplied", int(is.applied))
	}
	if was.progress != is.progress {
		o.raw("progress", w.progressJSON(&is))
	}
	if was.first != is.first {
		o.number("firstIndex", int(is.first))
		if last := is.first - 1; last > 0 && last <= w.committed() {
			o.text("snapshot", fmt.Sprintf("%s, term %d", w.valueAt(last), w.commits[last-1].Term))
		}
	}
	// Commands such as deliver advance the scenario's clock but not the servers' clocks. The resulting small drift is
	// not a change of the timer.
	if moved := is.timerEnd - was.timerEnd; was.timer == is.timer && moved.Abs() < time.Millisecond {
		is.timerEnd = was.timerEnd
	} else {
		o.raw("timer", is.timerText())
	}
	if len(*o) > named {
		w.add(o)
	}
	w.showLog(h, &was.log, &is.log)
	h.shown = is
}

// displayState returns a server's current state for display, or its last state if it is down.
func (w *World) displayState(h *host) displayedState {
	is := h.shown
	is.up, is.cut = h.core != nil, w.isCutOff(h)
	clear(is.progress[:])
	if !is.up {
		is.timer, is.timerEnd = "", 0
		return is
	}
	s := h.core.Status()
	is.role, is.term, is.vote, is.leader, is.votes = s.Role.String(), s.Term, s.Vote, s.Leader, 0
	if s.Role == raft.Follower && !s.Configuration.IsVoter(h.id) {
		is.role = "nonmember"
		if slices.Contains(s.Configuration.Learners, h.id) {
			is.role = "learner"
		}
	}
	for id, granted := range s.Votes {
		if granted {
			is.votes |= 1 << id
		}
	}
	for _, p := range s.Progress {
		if p.ID != h.id && p.ID <= maxServers {
			is.progress[p.ID] = progressOf{p.Next, p.Match}
		}
	}
	if s.Role == raft.Candidate {
		is.votes |= 1 << h.id
	}
	// The core ends a candidacy as soon as a majority has refused, whereas in the paper the server stays a candidate
	// until it times out or hears from a leader. The display follows the paper, unless a server changes its answer and
	// the paper's candidate would win.
	if was := &h.shown; was.up && was.role == raft.Candidate.String() && s.Role == raft.Follower &&
		was.term == is.term && is.leader == raft.None {
		votes := was.votes
		for _, voter := range w.hosts {
			if w.received[voteKey{voter.id, is.term}] == h.id {
				votes |= 1 << voter.id
			}
		}
		if !s.Configuration.HasQuorum(func(id raft.ID) bool { return votes&(1<<id) != 0 }) {
			is.role, is.votes = was.role, votes
		}
	}
	is.commit, is.applied, is.first, is.log = h.seen.CommitIndex, h.seen.applied, h.seen.log.base+1, h.seen.log
	switch {
	case s.Role == raft.Leader:
		is.timer = "heartbeat"
	case s.MayCampaign:
		is.timer = "election"
	default:
		is.timer = ""
	}
	is.timeout, is.timerEnd = s.Timeout, w.at+s.Deadline-h.now
	return is
}

func (is *displayedState) timerText() string {
	if is.timer == "" {
		return "null"
	}
	o := object{'{'}
	o.text("kind", is.timer)
	o.time("from", is.timerEnd-is.timeout)
	o.time("to", is.timerEnd)
	return o.end()
}

func (w *World) progressJSON(is *displayedState) string {
	var followers []string
	for i, h := range w.hosts {
		if p := is.progress[h.id]; p.next > 0 {
			o := object{'{'}
			o.number("server", i)
			o.number("nextIndex", int(p.next))
			o.number("matchIndex", int(p.match))
			followers = append(followers, o.end())
		}
	}
	return list(followers)
}

func (w *World) serverSetJSON(servers uint16) string {
	var places []string
	for i, h := range w.hosts {
		if servers>>h.id&1 == 1 {
			places = append(places, strconv.Itoa(i))
		}
	}
	return list(places)
}

func (w *World) showLog(h *host, was, is *log) {
	same := is.lastCommonIndex(was)
	if same >= is.last() && same >= was.last() {
		return
	}
	entries := make([]string, 0, is.last()-same)
	for _, e := range is.after(same) {
		o := object{'{'}
		o.number("term", int(e.Term))
		o.text("text", contentText(&e))
		if e.Kind != raft.EntryCommand {
			o.text("kind", e.Kind.String())
		}
		if e.Kind == raft.EntryConfiguration {
			c, err := raft.DecodeConfiguration(e.Data)
			o.bool("joint", err == nil && c.Joint())
		}
		entries = append(entries, o.end())
	}
	o := w.event("log")
	w.server(o, "server", h.id)
	o.number("from", int(same)+1)
	o.raw("entries", list(entries))
	w.add(o)
}
