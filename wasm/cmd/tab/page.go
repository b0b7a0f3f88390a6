package main

import (
	"encoding/json"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/node"
	"tabraft/wasm/tab"
	"tabraft/wasm/tab/view"
)

// page is the page of this server, which is its client. www/src/client/client.ts is the page's end. Both
// ends send batches, as JSON, since a message costs more than most of its contents.
type page struct {
	tell  func(text string)
	flush chan struct{}
	// server is nil if tab.Open returned no server. Then failed has the reason.
	server *tab.Server
	failed view.State
	// isExtra is set if the server runs beside the page's own one. Then the page wants no pictures.
	isExtra bool
	watches watches
	parted  bool        // the last message had an incomplete round of watches; only run uses this
	resting atomic.Bool // changesGap has not passed

	mu      sync.Mutex
	out     batch
	late    []event         // sent after messagesGap
	roles   []event         // sent with the next picture, which shows the same
	wanted  map[string]bool // frequent events that the page listens to
	term    uint64
	leader  raft.ID
	hidden  bool
	changed bool        // since the last picture of the state
	hurry   bool        // the next message has a picture
	elects  bool        // the leader was lost since the last picture
	news    time.Time   // when the last picture of a change was made
	due     time.Time   // when the next picture is made if nothing changes
	logged  logMark     // of the newest entries that the page has; only run uses this
	timer   *time.Timer // for the next picture
}

// batch is one message to the page.
type batch struct {
	Events  []event         `json:"events,omitempty"`
	State   *view.State     `json:"state,omitempty"`
	Log     []view.LogEntry `json:"log,omitempty"` // the newest entries, if the log has changed
	Map     *changes        `json:"map,omitempty"`
	Answers []answer        `json:"answers,omitempty"`
}

type event struct {
	Kind string `json:"kind"`
	Data any    `json:"data"`
}

// answer is the answer to a call: a command has a Result, any other call may return something. A Failure
// replaces both.
type answer struct {
	ID uint64 `json:"id"`
	tab.Result
	Returned any  `json:"result,omitempty"`
	More     bool `json:"more,omitempty"` // another part of Returned follows
	*node.Failure
}

// logMark changes whenever the log does, or what is known of it.
type logMark struct {
	cluster            string
	term, last, commit uint64
	names              string // of the members, which are in its texts
}

// newest is how many log entries come with a picture. So the page need not ask for them first.
const newest = 8

// The page gets a picture of the state after a change, but not before pictureGap has passed since
// the last change, or hiddenGap if the page is hidden. After pictureAfter a visible page gets another one, with
// what the other servers have told about the same change. Then it gets one every pictureIdle, since timers and
// ages change. Messages wait for others up to messagesGap.
//
// The first picture of an election comes pictureGap after the leader was lost, also to a hidden page, whose title
// shows the role. Mostly the election is over by then. The processor is needed for it, and for the commands
// that wait for the new leader.
const (
	pictureGap   = 80 * time.Millisecond
	hiddenGap    = time.Second
	pictureIdle  = time.Second
	pictureAfter = 300 * time.Millisecond
	messagesGap  = 50 * time.Millisecond
)

// changesGap is the least time between two messages that have only changes of watched keys. It is less than a frame.
const changesGap = 12 * time.Millisecond

func newPage(tell func(string)) *page {
	return &page{tell: tell, flush: make(chan struct{}, 1), wanted: map[string]bool{}, changed: true, hurry: true,
		watches: watches{byID: map[uint64]*watch{}}}
}

// open sets the server or, if there is none, the state that explains why.
func (p *page) open(server *tab.Server, failed view.State) {
	p.server, p.failed = server, failed
	p.poke()
}

func (p *page) state() view.State {
	if p.server == nil {
		return p.failed
	}
	return p.server.State()
}

func (p *page) poke() {
	select {
	case p.flush <- struct{}{}:
	default:
	}
}

// run sends messages to the page. It runs when all other goroutines wait, so one message has
// everything that a round of the server changed. A picture takes more time than all else, so
// answers to commands are sent before it. Events, and answers to calls that changed the state, are
// sent with it.
func (p *page) run() {
	p.timer = time.AfterFunc(pictureIdle, p.poke)
	for range p.flush {
		p.mu.Lock()
		out, hurry := p.out, p.hurry
		picture := p.picture() // resets hurry
		p.out = batch{}
		var roles []event
		if picture {
			roles, p.roles = p.roles, nil
		}
		p.mu.Unlock()
		out.Map = p.changes(picture || out.Answers != nil || out.Events != nil)
		if picture && !hurry && out.Events == nil {
			p.say(out)
			out = batch{}
		}
		if picture {
			state := p.state()
			out.State, out.Log, out.Events = &state, p.log(state), append(out.Events, roles...)
		}
		p.say(out)
	}
}

// changes returns what the next message says of the watched keys, or nil. Unless there is a message
// anyway, changes wait for others until changesGap has passed since the last ones.
func (p *page) changes(anyway bool) *changes {
	if !anyway && !p.parted && p.resting.Load() {
		return nil
	}
	var values *kv.Map
	if p.server != nil && p.watches.needMap() && p.server.CaughtUp() { // otherwise the room's keys would seem absent
		values = p.server.Map()
	}
	part := p.watches.next(values)
	if part != nil && (part.More || p.parted) { // after a long round, there may be another one
		time.AfterFunc(partPause, p.poke)
	}
	p.parted = part != nil && part.More
	if part != nil && p.resting.CompareAndSwap(false, true) {
		time.AfterFunc(changesGap, func() {
			p.resting.Store(false)
			p.poke()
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
	return p.server.Log(max(s.LastIndex, newest)-newest+1, s.LastIndex)
}

func (p *page) say(out batch) {
	if out.State == nil && out.Map == nil && out.Events == nil && out.Answers == nil {
		return // the previous message had everything
	}
	text, err := json.Marshal(out)
	if err != nil {
		panic(err) // our own types
	}
	p.tell(string(text))
}

// draw has a picture in the next message.
func (p *page) draw() {
	p.mu.Lock()
	p.hurry = true
	p.mu.Unlock()
}

// picture reports whether it is time for a picture, and sets the timer for the next one.
func (p *page) picture() bool {
	if p.isExtra {
		return false
	}
	now, gap := time.Now(), pictureGap
	if p.hidden && !p.elects {
		gap = hiddenGap
	}
	wait := gap - now.Sub(p.news)
	switch {
	case p.hurry, p.changed && wait <= 0:
		p.news, p.due = now, now.Add(pictureAfter)
	case !now.Before(p.due):
		p.due = now.Add(pictureIdle)
	case p.changed:
		p.timer.Reset(wait)
		return false
	default:
		return false
	}
	if p.hidden {
		p.due = now.Add(time.Hour)
	}
	p.changed, p.hurry, p.elects = false, false, false
	p.timer.Reset(p.due.Sub(now))
	return true
}

// observe takes the server's events.
func (p *page) observe(e view.Event) {
	switch data := e.Data.(type) {
	case view.MessageEvent:
		p.later(event{e.Kind, data})
		return
	case view.AppliedEvent:
		p.watches.written(data.Index, data.Keys, data.Map)
	case view.SnapshotEvent:
		if data.Restored {
			p.watches.restored(data.Index)
		}
	case view.RoleEvent:
		p.role(e, data)
		return
	}
	p.mu.Lock()
	p.changed = true
	p.mu.Unlock()
	if frequent[e.Kind] && !p.wants(e.Kind) {
		p.poke()
		return
	}
	p.event(e.Kind, e.Data)
}

// role takes an event of kind role, and makes those of the kinds term and leader.
func (p *page) role(e view.Event, data view.RoleEvent) {
	p.mu.Lock()
	if data.Term != p.term {
		p.roles = append(p.roles, event{"term", data})
	}
	if data.Leader != p.leader {
		p.roles = append(p.roles, event{"leader", data})
	}
	p.roles = append(p.roles, event{e.Kind, data})
	switch {
	case data.Role == view.RoleStopped, data.Leader != raft.None && !p.elects:
		p.hurry = true
	case !p.elects:
		p.elects, p.news = p.leader != raft.None, time.Now()
	}
	p.term, p.leader, p.changed = data.Term, data.Leader, true
	p.mu.Unlock()
	p.poke()
}

// listen notes whether the page wants events of a kind that is frequent.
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

// hide notes whether the page is hidden.
func (p *page) hide(hidden bool) {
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
	p.poke()
}

// later does the same as event for messages between servers. They wait for others, since even an
// idle cluster has many.
func (p *page) later(message event) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.late = append(p.late, message)
	if len(p.late) > 1 {
		return
	}
	time.AfterFunc(messagesGap, func() {
		p.mu.Lock()
		p.out.Events = append(p.out.Events, p.late...)
		p.late = nil
		p.mu.Unlock()
		p.poke()
	})
}

func (p *page) answer(a answer) {
	p.mu.Lock()
	p.out.Answers = append(p.out.Answers, a)
	p.mu.Unlock()
	p.poke()
}
