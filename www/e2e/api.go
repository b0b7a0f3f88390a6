package e2e

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"
)

// State is the part of window.tabraft.state() that the tests use.
type State struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	Room struct {
		Name string `json:"name"`
		Link string `json:"link"`
	} `json:"room"`
	Cluster       string   `json:"cluster"`
	Role          string   `json:"role"`
	Term          uint64   `json:"term"`
	Leader        string   `json:"leader"`
	CommitIndex   uint64   `json:"commitIndex"`
	LastApplied   uint64   `json:"lastApplied"`
	LastIndex     uint64   `json:"lastIndex"`
	FirstIndex    uint64   `json:"firstIndex"`
	SnapshotIndex uint64   `json:"snapshotIndex"`
	Members       []Member `json:"members"`
	Signaling     string   `json:"signaling"`
	Refused       string   `json:"refused"`
	Storage       struct {
		Cause string `json:"cause"`
	} `json:"storage"`
	Quorum struct {
		Alive  int `json:"alive"`
		Needed int `json:"needed"`
		Voters int `json:"voters"`
	} `json:"quorum"`
	Reason  string `json:"reason"`
	Problem string `json:"problem"`
}

// Member is a server of the cluster, as one tab sees it.
type Member struct {
	ID         string  `json:"id"`
	Name       string  `json:"name"`
	Role       string  `json:"role"`
	Voter      bool    `json:"voter"`
	Self       bool    `json:"self"`
	Host       string  `json:"host"`
	Reachable  bool    `json:"reachable"`
	MatchIndex *uint64 `json:"matchIndex"`
	NextIndex  *uint64 `json:"nextIndex"`
	RemovalMs  *int64  `json:"removalMs"`
	Link       string  `json:"link"`
	Transport  string  `json:"transport"`
	// The following fields are what the member itself reported, AgeMs ago.
	Term        uint64 `json:"term"`
	CommitIndex uint64 `json:"commitIndex"`
	LastApplied uint64 `json:"lastApplied"`
	LastIndex   uint64 `json:"lastIndex"`
	AgeMs       *int64 `json:"ageMs"`
	Stale       bool   `json:"stale"`
}

// LogEntry is an element of window.tabraft.log().
type LogEntry struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
	Kind  string `json:"kind"`
	Text  string `json:"text"`
}

// Result is the value of a command's promise. Value is nil for null.
type Result struct {
	Value *string `json:"value"`
	Index uint64  `json:"index"`
	Term  uint64  `json:"term"`
}

// Failure is the error of a rejected command.
type Failure struct {
	Code    string `json:"code"`
	Message string `json:"message"`
}

func (f *Failure) Error() string { return f.Code + ": " + f.Message }

// commandTimeout bounds a command. It is longer than the page's own limit for commands that find no
// leader.
const commandTimeout = 40 * time.Second

// An evaluator runs JavaScript in a tab of any browser.
type evaluator interface {
	fmt.Stringer
	// evalWithin evaluates an expression in the page, waits for a promise, and decodes the value into
	// out unless out is nil.
	evalWithin(limit time.Duration, expression string, out any) error
}

// A pageAPI has the methods that need only JavaScript in the page. A tab of any browser embeds one.
type pageAPI struct {
	t   testing.TB
	tab driver
}

// A driver is a browser's own way to use a tab.
type driver interface {
	evaluator
	// front makes the tab visible.
	front()
	clickAt(at point)
	// press types keys into the element that has the focus.
	press(keys string)
	// pressWithControl presses a key while Control is down.
	pressWithControl(key string)
}

// An anyTab is a tab of any browser, for tests that mix them.
type anyTab interface {
	driver
	eval(expression string, out any)
	tryEval(expression string, out any) error
	leaveBy(script string)
	tryState() (State, error)
	state() State
	log(from, to uint64) []LogEntry
	entries() (map[string]string, error)
	command(name string, arguments ...any) (Result, error)
	must(name string, arguments ...any) Result
	get(key string) Result
	find(css string) locator
	button(name string) locator
	field(label string) locator
	hidden() bool
}

var _ anyTab = (*tab)(nil)

// eval evaluates JavaScript, waits for a promise, and decodes the value into out unless out is nil.
func (p *pageAPI) eval(expression string, out any) {
	p.t.Helper()
	if err := p.tryEval(expression, out); err != nil {
		p.t.Fatalf("%v: %s: %v", p.tab, shorten(expression), err)
	}
}

func (p *pageAPI) tryEval(expression string, out any) error {
	return p.tab.evalWithin(callTimeout, expression, out)
}

// leaveBy runs JavaScript that may load another document. Chromium can lose the answer together with the old document,
// so that is no failure. The caller waits for the page that it expects.
func (p *pageAPI) leaveBy(script string) {
	p.t.Helper()
	err := p.tryEval(script, nil)
	if err != nil && !documentIsGone.MatchString(err.Error()) {
		p.t.Fatalf("%v: %s: %v", p.tab, shorten(script), err)
	}
}

var documentIsGone = regexp.MustCompile("Inspected target navigated or closed|Execution context was destroyed")

// tryState returns the tab's state, or an error if the tab's program is not running.
func (p *pageAPI) tryState() (State, error) {
	var s State
	err := p.tryEval("window.tabraft.fresh()", &s)
	return s, err
}

// state returns the tab's state, and fails the test if its program is not running.
func (p *pageAPI) state() State {
	p.t.Helper()
	s, err := p.tryState()
	if err != nil {
		p.t.Fatalf("%v: state: %v", p.tab, err)
	}
	return s
}

// log returns the tab's log entries in the given range of indexes.
func (p *pageAPI) log(from, to uint64) []LogEntry {
	p.t.Helper()
	var entries []LogEntry
	p.eval(fmt.Sprintf("tabraft.log(%d, %d)", from, to), &entries)
	return entries
}

// entries returns the contents of the tab's copy of the key-value store.
func (p *pageAPI) entries() (map[string]string, error) {
	var entries map[string]string
	err := p.tryEval("tabraft.entries()", &entries)
	return entries, err
}

// command calls a function of window.tabraft that returns a command's promise. If the promise is
// rejected, the error is a *Failure.
func (p *pageAPI) command(name string, arguments ...any) (Result, error) {
	encoded, err := json.Marshal(append([]any{}, arguments...))
	if err != nil {
		return Result{}, err
	}
	var a answer
	if err := p.tab.evalWithin(commandTimeout, fmt.Sprintf(`tabraft.%s(...%s)`, name, encoded)+settled, &a); err != nil {
		return Result{}, err
	}
	if a.Failure != nil {
		return Result{}, a.Failure
	}
	return a.Result, nil
}

// answer is the page's answer to a command.
type answer struct {
	Result  Result   `json:"result"`
	Failure *Failure `json:"failure"`
}

// settled is JavaScript that, appended to a command's promise, converts the outcome into the type answer.
const settled = `.then((result) => ({result}),
	(e) => ({failure: {code: String(e?.code ?? ""), message: String(e?.message ?? e)}}))`

// get reads a key, and fails the test on an error.
func (p *pageAPI) get(key string) Result {
	p.t.Helper()
	return p.must("get", key)
}

// must runs a command, and fails the test on an error.
func (p *pageAPI) must(name string, arguments ...any) Result {
	p.t.Helper()
	result, err := p.command(name, arguments...)
	if err != nil {
		p.t.Fatalf("%v: %s%v: %v", p.tab, name, arguments, err)
	}
	return result
}

// value returns a result's value, or "null" for an absent key.
func (r Result) value() string {
	if r.Value == nil {
		return "null"
	}
	return *r.Value
}

// hidden reports whether the page is hidden, like a background tab.
func (p *pageAPI) hidden() bool {
	p.t.Helper()
	var state string
	p.eval("document.visibilityState", &state)
	return state == "hidden"
}

// shorten truncates an expression to one line.
func shorten(s string) string {
	s = strings.Join(strings.Fields(s), " ")
	if len(s) > 120 {
		return s[:120] + "..."
	}
	return s
}
