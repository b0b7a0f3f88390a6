package peer

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/node"
	"tabraft/wasm/tab"
)

// This file implements `tabraft peer -calls`, through which a program in any language uses the key-value store with
// the same calls as pages. Each line of standard input is a call, answered in order by a line of standard output.
//
//	["put", "color", "green"]                 {"index":12,"term":3}
//	["cas", "color", "red", "blue"]           {"code":"mismatch","message":"the value is …"}
//	["updateAll", {"a": "1"}, {"a": "2"}]     the first object has the expected values, null for an absent key
//	["lock", "printer"]                       {"fence":17}, once this server holds the lock
//	["updateAll", {}, {"a": "3"}, "printer"]  {"code":"lost",…} if this server no longer holds it
//	["lock", "printer", {"waitMs": 0}]        {"code":"taken",…} if another server holds it
//	["entries", "item/"]                      {"values":{"item/1":"milk"}}
//	["watch", "item/"]                        {}, followed by notifications: see watch.go
//	["state"]                                 what state() returns to a page
//	["found"]                                 {}, once the room has continued without its missing voters
//	["read", ID], ["choose", ID]              the values of a history in the state's conflicts; keeps that history

// catchUpInterval is the interval for checking whether the server has caught up.
const catchUpInterval = 50 * time.Millisecond

// roomWait is how long a call waits for a room that seems to be gone, because a script may start before its room.
const roomWait = 30 * time.Second

// peerCalls executes calls on the current server.
type peerCalls struct {
	server  atomic.Pointer[tab.Server]
	locks   map[string]*tab.Lock // keyed by lock name
	watches watches
	input   *callInput
	// unfinished is set while a call runs, and stays set if the peer is stopped meanwhile.
	unfinished atomic.Bool
}

func newPeerCalls() *peerCalls {
	return &peerCalls{
		locks:   map[string]*tab.Lock{},
		watches: watches{stale: map[string]bool{}, wake: make(chan struct{}, 1)},
	}
}

// callAnswer is the answer to a successful call.
type callAnswer struct {
	Value *string `json:"value,omitempty"` // the value that a get or delete found
	Index uint64  `json:"index,omitempty"`
	Term  uint64  `json:"term,omitempty"`
	Fence uint64  `json:"fence,omitempty"` // the fencing token of an acquired lock
}

// serve reads calls from in and writes the answers to out, until the input ends or ctx is done.
func (p *peerCalls) serve(ctx context.Context, in io.Reader, out io.Writer) error {
	answers := &answerWriter{to: json.NewEncoder(out)}
	answers.to.SetEscapeHTML(false)
	ctx, end := context.WithCancel(ctx)
	defer end()
	go p.notifyLoop(ctx, answers)
	p.input = readCalls(ctx, in)
	for line := range p.input.lines {
		p.unfinished.Store(true)
		answer := p.answer(ctx, line)
		p.unfinished.Store(ctx.Err() != nil)
		if err := answers.write(answer); err != nil {
			return fmt.Errorf("writing an answer: %w", err)
		}
	}
	return p.input.err
}

// answerWriter serializes the lines of standard output, because replies and watch notifications come from two
// goroutines.
type answerWriter struct {
	mu sync.Mutex
	to *json.Encoder
}

func (a *answerWriter) write(line any) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.to.Encode(line)
}

func (p *peerCalls) answer(ctx context.Context, line []byte) any {
	a, err := p.execute(ctx, line)
	if err != nil {
		return err
	}
	return a
}

// execute waits until the server has caught up, and executes a call.
func (p *peerCalls) execute(ctx context.Context, line []byte) (any, *node.Failure) {
	var call []json.RawMessage
	var name string
	if !isText(line) {
		return nil, invalidCall("this line is not UTF-8, or has half a character in it; nothing was changed")
	}
	if err := json.Unmarshal(line, &call); err != nil || len(call) == 0 || json.Unmarshal(call[0], &name) != nil {
		return nil, invalidCall(`write a call as a list, such as ["put", "color", "green"]`)
	}
	if name == "found" {
		return p.found(ctx, call[1:])
	}
	began := time.Now()
	server := p.await(ctx, func(s *tab.Server) bool {
		return name == "state" || s.CaughtUp() || time.Since(began) >= roomWait && waitsInVain(s)
	})
	if server == nil {
		return nil, stoppedPeer
	}
	// The notifications of a watch begin whenever the room appears.
	if name != "state" && name != "watch" && time.Since(began) >= roomWait && !server.CaughtUp() {
		return nil, &node.Failure{Code: tab.CodeNoLeader, Message: server.State().Reason}
	}
	switch name {
	case "lock":
		return p.lock(ctx, server, call[1:])
	case "unlock":
		return p.unlock(call[1:])
	case "entries", "watch":
		return p.query(server, name, call[1:])
	case "state":
		return server.State(), nil
	case "read", "choose":
		return conflictCall(server, name, call[1:])
	}
	c, wrong := p.readCall(name, call[1:])
	if wrong != nil {
		return nil, wrong
	}
	type result struct {
		tab.Result
		err *node.Failure
	}
	done := make(chan result, 1)
	server.Do(c, func(a tab.Result, err *node.Failure) { done <- result{a, err} })
	r := <-done
	return callAnswer{Value: r.Value, Index: r.Index, Term: r.Term}, r.err
}

var stoppedPeer = &node.Failure{Code: tab.CodeStopped, Message: "this server is stopped"}

// waitsInVain reports whether a running server cannot commit, and waiting is unlikely to help.
func waitsInVain(s *tab.Server) bool {
	state := s.State()
	return s.Err() == nil && state.Waiting != nil && !state.Waiting.Helps
}

func canCommit(s *tab.Server) bool { return s.CaughtUp() && s.State().Waiting == nil }

// found forces a new cluster as soon as waiting does not help, and returns when that cluster can commit.
func (p *peerCalls) found(ctx context.Context, arguments []json.RawMessage) (any, *node.Failure) {
	if len(arguments) > 0 {
		return nil, invalidCall(`write: ["found"]`)
	}
	server := p.await(ctx, func(s *tab.Server) bool { return canCommit(s) || waitsInVain(s) })
	if server == nil {
		return nil, stoppedPeer
	}
	if err := server.ForceNewCluster(raft.None); err != nil {
		return nil, tab.FailureOf(err, tab.CodeFailed)
	}
	ctx, cancel := context.WithTimeout(ctx, roomWait)
	defer cancel()
	if p.await(ctx, canCommit) == nil {
		return nil, &node.Failure{Code: tab.CodeUncertain, Message: "the room has not continued yet"}
	}
	return callAnswer{}, nil
}

// conflictCall reads or chooses one of the room's histories.
func conflictCall(server *tab.Server, name string, args []json.RawMessage) (any, *node.Failure) {
	var id raft.ID
	if len(args) != 1 || json.Unmarshal(args[0], &id) != nil {
		return nil, invalidCall(fmt.Sprintf(`write [%q, ID], with the cluster or a conflict's id from ["state"]`, name))
	}
	if name == "choose" {
		if err := server.Choose(id); err != nil {
			return nil, tab.FailureOf(err, tab.CodeFailed)
		}
		return callAnswer{}, nil
	}
	store, err := server.ReadHistory(id)
	if err != nil {
		return nil, tab.FailureOf(err, tab.CodeFailed)
	}
	values := map[string]string{}
	for _, e := range tab.DurableEntries(store, "") {
		values[e.Key] = e.Value
	}
	return map[string]any{"values": values}, nil
}

// await returns the current server once it is ready, or nil when ctx is done.
func (p *peerCalls) await(ctx context.Context, isReady func(*tab.Server) bool) *tab.Server {
	for {
		if s := p.server.Load(); s != nil && isReady(s) {
			return s
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(catchUpInterval):
		}
	}
}

func invalidCall(text string) *node.Failure {
	return &node.Failure{Code: tab.CodeInvalid, Message: text}
}

// callForm describes the syntax of a key-value call. Its function command converts the call's arguments to a
// kv.Command. A nil argument is a JSON null.
type callForm struct {
	arguments string
	count     int
	command   func(a []*string) kv.Command
}

var callForms = map[string]callForm{
	"put": {"KEY, VALUE", 2, func(a []*string) kv.Command {
		return kv.Command{Op: kv.Put, Key: *a[0],
			Value: *a[1]}
	}},
	"get":    {"KEY", 1, func(a []*string) kv.Command { return kv.Command{Op: kv.Get, Key: *a[0]} }},
	"delete": {"KEY", 1, func(a []*string) kv.Command { return kv.Command{Op: kv.Delete, Key: *a[0]} }},
	"cas": {"KEY, OLD or null, VALUE", 3, func(a []*string) kv.Command {
		c := kv.Command{Op: kv.CAS, Key: *a[0], Value: *a[2], OldAbsent: a[1] == nil}
		if a[1] != nil {
			c.Old = *a[1]
		}
		return c
	}},
	"putWhileOpen": {"KEY, VALUE", 2, func(a []*string) kv.Command {
		return kv.Command{Op: kv.Update, Batch: kv.NewBatch(nil, map[string]*string{*a[0]: a[1]}, true)}
	}},
}

// readCall returns the command of a call.
func (p *peerCalls) readCall(name string, arguments []json.RawMessage) (kv.Command, *node.Failure) {
	if name == "updateAll" {
		return p.readUpdate(arguments)
	}
	form, known := callForms[name]
	if !known {
		return kv.Command{}, invalidCall(fmt.Sprintf("there is no call %q; there are put, get, cas, delete, "+
			"updateAll, putWhileOpen, lock, unlock, entries, watch, state, found, read and choose", name))
	}
	var options struct{ WhileOpen bool }
	if name == "cas" {
		arguments = withoutOptions(arguments, form.count, &options)
	}
	texts := make([]*string, len(arguments))
	wrong := len(texts) != form.count
	for i := range texts {
		mayBeNull := name == "cas" && i == 1
		wrong = wrong || json.Unmarshal(arguments[i], &texts[i]) != nil || texts[i] == nil && !mayBeNull
	}
	if wrong {
		return kv.Command{}, invalidCall(fmt.Sprintf("write: [%q, %s], with all values in quotes", name,
			form.arguments))
	}
	c := form.command(texts)
	if options.WhileOpen {
		is, becomes := map[string]*string{c.Key: texts[1]}, map[string]*string{c.Key: texts[2]}
		c = kv.Command{Op: kv.Update, Batch: kv.NewBatch(is, becomes, true)}
	}
	return c, nil
}

// withoutOptions decodes the optional object after the first count arguments into options, and returns the arguments
// without that object.
func withoutOptions(arguments []json.RawMessage, count int, options any) []json.RawMessage {
	if len(arguments) == count+1 {
		decoder := json.NewDecoder(bytes.NewReader(arguments[count]))
		decoder.DisallowUnknownFields()
		if decoder.Decode(options) == nil {
			return arguments[:count]
		}
	}
	return arguments
}

// readUpdate returns the command of updateAll. The name of a lock may follow its two objects.
func (p *peerCalls) readUpdate(arguments []json.RawMessage) (kv.Command, *node.Failure) {
	var checks, writes map[string]*string
	var lock string
	to := []any{&checks, &writes, &lock}
	wrong := len(arguments) < 2 || len(arguments) > len(to)
	for i := 0; i < len(arguments) && !wrong; i++ {
		wrong = json.Unmarshal(arguments[i], to[i]) != nil
	}
	if wrong {
		return kv.Command{}, invalidCall(`write: ["updateAll", {KEY: OLD or null}, {KEY: VALUE or null}], ` +
			`and the name of a lock if this server must hold it`)
	}
	batch := kv.NewBatch(checks, writes, false)
	if len(arguments) == len(to) {
		l := p.locks[lock]
		if l == nil || isClosed(l.Lost()) {
			return kv.Command{}, lostLock
		}
		batch.Checks = append(batch.Checks, l.Check())
	}
	return kv.Command{Op: kv.Update, Batch: batch}, nil
}

var lostLock = &node.Failure{Code: tab.CodeLost, Message: "this server does not have the lock; nothing was changed"}

func isClosed(ch <-chan struct{}) bool {
	select {
	case <-ch:
		return true
	default:
		return false
	}
}

// lock acquires a lock, within the call's timeout.
func (p *peerCalls) lock(ctx context.Context, server *tab.Server, arguments []json.RawMessage) (any, *node.Failure) {
	var options struct{ WaitMs *float64 }
	name, wrong := p.release("lock", withoutOptions(arguments, 1, &options))
	if wrong != nil {
		return nil, wrong
	}
	l, err := server.Lock(name)
	if err != nil {
		return nil, err
	}
	ctx, giveUp := context.WithCancel(ctx)
	defer giveUp()
	go p.input.abandonAtEnd(ctx, slices.Collect(maps.Values(p.locks)), giveUp)
	p.locks[name] = l
	fence, failed := l.Wait(ctx, tab.LockTimeout(options.WaitMs))
	if failed != nil {
		return nil, tab.FailureOf(failed, tab.CodeLost)
	}
	return callAnswer{Fence: fence}, nil
}

func (p *peerCalls) unlock(arguments []json.RawMessage) (any, *node.Failure) {
	_, wrong := p.release("unlock", arguments)
	return callAnswer{}, wrong
}

// release parses the name of a lock, and releases the lock if this server holds it.
func (p *peerCalls) release(call string, arguments []json.RawMessage) (name string, wrong *node.Failure) {
	if len(arguments) != 1 || json.Unmarshal(arguments[0], &name) != nil {
		return "", invalidCall(fmt.Sprintf("write: [%q, NAME]", call))
	}
	if l := p.locks[name]; l != nil {
		l.Unlock()
		delete(p.locks, name)
	}
	return name, nil
}
