package main

import (
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/wasm/tab"
	"tabraft/wasm/tab/view"
)

// page is the server's end of the connection to its page; www/src/client/client.ts is the other end. Both send JSON
// batches, because each message has a high fixed cost.
type page struct {
	post  func(text string)
	flush chan struct{}
	// server is nil if tab.Open could not start a server. The field failed then holds the reason.
	server *tab.Server
	failed view.State
	// isExtra is set if the page runs this server in addition to its own (see package tab). Such a server sends no
	// state updates to the page.
	isExtra   bool
	watches   watches
	midRound  bool        // the last message ended in the middle of a round (see watch.go); used only by run
	results   heldResults // used only by run
	encoded   []byte      // the last message; used only by run
	throttled atomic.Bool // set when key changes are sent, and cleared changesGap later

	mu        sync.Mutex
	out       batch
	messages  []event         // "message" events, which are batched for messagesGap
	roles     []event         // "role" events, which wait for the state update that reflects them
	wanted    map[string]bool // frequent events that the page listens to
	replacing int             // the unanswered calls that have call.replaces set
	again     bool            // a request for a new server waits for those calls
	term      uint64
	leader    raft.ID
	hidden    bool
	changed   bool        // the state has changed since the last update
	urgent    bool        // the next message must include a state update
	electing  bool        // the leader was lost since the last update
	updatedAt time.Time   // when a change last caused an update
	due       time.Time   // when the next update is due if nothing changes
	logged    logMark     // identifies the log tail that the page has; used only by run
	timer     *time.Timer // for the next update
	armedAt   time.Time   // when timer fires
}

// logMark is a fingerprint of the log's newest entries. It changes whenever the page may have to display them
// differently.
type logMark struct {
	cluster            string
	term, last, commit uint64
	names              string // the members' names, which appear in the entries' texts
}

// logTail is the number of log entries sent with a state update, which saves the page a round trip.
const logTail = 8

// State updates are throttled to one per updateGap, or one per hiddenGap in a hidden page. A visible page gets a second
// update followUpAfter later, when the other servers' digests reflect the change. It then gets an update every
// updateIdle, because timers and ages keep changing. Message events are batched for messagesGap.
//
// When the leader is lost, the next update waits for updateGap, to leave the CPU to the election and the pending
// commands. By then the election is usually over. A hidden page gets this update just as soon, since its title shows
// the role.
const (
	updateGap     = 80 * time.Millisecond
	hiddenGap     = time.Second
	updateIdle    = time.Second
	followUpAfter = 300 * time.Millisecond
	messagesGap   = 50 * time.Millisecond
)

// changesGap is the minimum time between two messages that contain only changes of watched keys. It is shorter than
// an animation frame.
const changesGap = 12 * time.Millisecond

func newPage(post func(string)) *page {
	return &page{post: post, flush: make(chan struct{}, 1), wanted: map[string]bool{}, changed: true, urgent: true,
		watches: watches{byID: map[uint64]*watch{}}}
}

// open attaches the page to its server. If the server could not start, server is nil and failed explains why.
func (p *page) open(server *tab.Server, failed view.State) {
	p.server, p.failed = server, failed
	p.wake()
}

func (p *page) state() view.State {
	if p.server == nil {
		return p.failed
	}
	return p.server.State()
}

func (p *page) wake() {
	select {
	case p.flush <- struct{}{}:
	default:
	}
}

// run sends messages to the page. It is scheduled when all other goroutines are blocked, so each message contains the
// results of a whole iteration of the server. A state update is expensive, so answers to commands are sent ahead of the
// update. Events, and answers to calls that changed the state, are sent with the update.
func (p *page) run() {
	p.timer = time.AfterFunc(updateIdle, p.wake)
	for range p.flush {
		p.mu.Lock()
		if p.again && p.replacing == 0 {
			p.again, p.out.Events = false, append(p.out.Events, event{"again", nil})
		}
		out, urgent := p.out, p.urgent
		update := p.updateDue() // resets urgent
		p.out = batch{}
		var roles []event
		if update {
			roles, p.roles = p.roles, nil
		}
		p.mu.Unlock()
		p.addChanges(&out, update)
		if update && !urgent && out.Events == nil {
			p.send(out)
			out = batch{}
		}
		if update {
			state := p.state()
			p.followWait(state.Waiting)
			out.State, out.Log, out.Events = &state, p.log(state), append(out.Events, roles...)
		}
		p.send(out)
	}
}

// addChanges adds the changes of watched keys to a message, and moves the results of commands behind their changes.
func (p *page) addChanges(out *batch, update bool) {
	continues := p.midRound
	isSentAnyway := update || out.Answers != nil || out.Events != nil || len(p.results.all) > 0
	if !isSentAnyway && !continues && p.throttled.Load() { // at most one message per changesGap has only changes
		return
	}
	out.Map = p.changes(out.Answers)
	out.Answers = p.results.pass(out.Answers, continues, p.midRound)
}

// changes returns the changes of watched keys for a message with these answers, or nil.
func (p *page) changes(answers []answer) *changes {
	var values *kv.Map
	// Wait until the server has caught up, because until then the room's keys would seem absent. A command's result
	// proves that too, also while another server is being admitted.
	if p.server != nil && p.watches.needMap() {
		if p.server.HasState() || p.watches.hasAppliedAny(answers) || p.watches.hasAppliedAny(p.results.all) {
			values = p.server.Map()
		}
	}
	part := p.watches.next(values)
	if part != nil && (part.More || p.midRound) { // send the next part, or the changes made during a long round
		time.AfterFunc(partPause, p.wake)
	}
	p.midRound = part != nil && part.More
	if part != nil && p.throttled.CompareAndSwap(false, true) {
		time.AfterFunc(changesGap, func() {
			p.throttled.Store(false)
			p.wake()
		})
	}
	return part
}

// log returns the newest entries of the log if it has changed since the last call.
func (p *page) log(s view.State) []view.LogEntry {
	var names strings.Builder
	for _, m := range s.Members {
		names.WriteString(m.Name + "\n")
	}
	mark := logMark{s.Cluster, s.Term, s.LastIndex, s.CommitIndex, names.String()}
	if p.server == nil || mark == p.logged {
		return nil
	}
	p.logged = mark
	return p.server.Log(max(s.LastIndex, logTail)-logTail+1, s.LastIndex)
}

func (p *page) send(out batch) {
	if out.State == nil && out.Map == nil && out.Events == nil && out.Answers == nil {
		return
	}
	p.encoded = out.appendTo(p.encoded[:0])
	p.post(string(p.encoded))
}

// followWait schedules another update for a hidden page that waits, because time alone changes whether that helps.
func (p *page) followWait(w *view.Waiting) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.hidden && w != nil && (w.Helps || len(w.Missing) == 0) {
		p.due = time.Now().Add(hiddenGap)
		p.armedAt = p.due
		p.timer.Reset(hiddenGap)
	}
}

// requestUpdate includes a state update in the next message.
func (p *page) requestUpdate() {
	p.mu.Lock()
	p.urgent = true
	p.mu.Unlock()
}

// updateDue reports whether to send a state update now, and sets the timer for the next one.
func (p *page) updateDue() bool {
	if p.isExtra {
		return false
	}
	now, gap := time.Now(), updateGap
	if p.hidden && !p.electing {
		gap = hiddenGap
	}
	wait := gap - now.Sub(p.updatedAt)
	switch {
	case p.urgent, p.changed && wait <= 0:
		p.updatedAt, p.due = now, now.Add(followUpAfter)
	case !now.Before(p.due):
		p.due = now.Add(updateIdle)
	case p.changed:
		if at := p.updatedAt.Add(gap); at != p.armedAt {
			p.armedAt = at
			p.timer.Reset(wait)
		}
		return false
	default:
		return false
	}
	if p.hidden {
		p.due = now.Add(time.Hour)
	}
	p.changed, p.urgent, p.electing = false, false, false
	p.armedAt = p.due
	p.timer.Reset(p.due.Sub(now))
	return true
}

// observe handles the server's events.
func (p *page) observe(e view.Event) {
	switch data := e.Data.(type) {
	case view.MessageEvent:
		p.batchMessage(event{e.Kind, data})
		return
	case view.AppliedEvent:
		p.watches.recordWrites(data.Index, data.Keys, data.Map)
	case view.SnapshotEvent:
		if data.Restored {
			p.watches.recordSnapshot(data.Index)
		}
	case view.RoleEvent:
		p.handleRole(e, data)
		return
	}
	p.mu.Lock()
	isPlanned := p.changed // if set, run has scheduled an update, or is about to
	p.changed = true
	p.mu.Unlock()
	if !frequent[e.Kind] || p.wants(e.Kind) {
		p.event(e.Kind, e.Data)
	} else if !isPlanned || e.Kind == "apply" && !p.throttled.Load() && p.watches.any() {
		p.wake()
	}
}

// handleRole handles a role event, and derives the term and leader events from it.
func (p *page) handleRole(e view.Event, data view.RoleEvent) {
	p.mu.Lock()
	if data.Term != p.term {
		p.roles = append(p.roles, event{"term", data})
	}
	if data.Leader != p.leader {
		p.roles = append(p.roles, event{"leader", data})
	}
	p.roles = append(p.roles, event{e.Kind, data})
	switch {
	case data.Role == view.RoleStopped, data.Leader != raft.None && !p.electing:
		p.urgent = true
	case !p.electing:
		p.electing, p.updatedAt = p.leader != raft.None, time.Now()
	}
	p.term, p.leader, p.changed = data.Term, data.Leader, true
	p.mu.Unlock()
	p.wake()
}

// listen records whether the page wants a frequent kind of event.
func (p *page) listen(kind string, on bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.wanted[kind] = on
}

func (p *page) wants(kind string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.wanted[kind]
}

// setHidden records whether the page is hidden.
func (p *page) setHidden(hidden bool) {
	p.mu.Lock()
	p.hidden = hidden
	p.mu.Unlock()
	if p.server != nil {
		p.server.SetHidden(hidden)
	}
}

func (p *page) event(kind string, data any) {
	p.mu.Lock()
	p.out.Events = append(p.out.Events, event{kind, data})
	p.mu.Unlock()
	p.wake()
}

// request implements tab.Page.Request. When the page starts a new server, it rejects the old one's unanswered calls. So
// that request waits for the answer to the call that caused it.
func (p *page) request(kind string, data any) {
	if kind != "again" {
		p.event(kind, data)
		return
	}
	p.mu.Lock()
	p.again = true
	p.mu.Unlock()
	p.wake()
}

func (p *page) countReplacing(delta int) {
	p.mu.Lock()
	p.replacing += delta
	p.mu.Unlock()
	p.wake()
}

// batchMessage queues a message event. Such events are batched, since even an idle cluster sends many messages.
func (p *page) batchMessage(message event) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.messages = append(p.messages, message)
	if len(p.messages) > 1 {
		return
	}
	time.AfterFunc(messagesGap, func() {
		p.mu.Lock()
		p.out.Events = append(p.out.Events, p.messages...)
		p.messages = nil
		p.mu.Unlock()
		p.wake()
	})
}

func (p *page) answer(a answer) {
	p.mu.Lock()
	p.out.Answers = append(p.out.Answers, a)
	p.mu.Unlock()
	p.wake()
}
