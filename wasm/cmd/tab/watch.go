package main

import (
	"slices"
	"strings"
	"sync"

	"tabraft/raft/kv"
)

// This file tracks the keys that the page watches; www/src/client/watch.ts is the page's end.
//
// Changes are sent in rounds. A round covers whole commands, so the page never sees part of a transaction. A large
// round spans several messages, and the page applies it when the last one arrives.

// watches are the prefixes that the page watches.
type watches struct {
	mu      sync.Mutex
	byID    map[uint64]*watch // the page chooses the ids
	applied uint64            // index of the last applied entry
	unsent  []change          // the changes of the current round that have not been sent to the page
}

type watch struct {
	prefix string
	// changed holds the keys that were written since the last round. A nil value marks a deleted key. The map itself is
	// nil if the page needs all keys.
	changed map[string]*string
	// shown is the log index up to which the page has seen the watched keys. A restarted server replays its log, and
	// the page must not see older values in the meantime.
	shown uint64
}

// changes holds the key changes that one message to the page carries: a whole round, or a part of it.
type changes struct {
	Of   []change `json:"of"`
	More bool     `json:"more,omitempty"` // the next message continues the round
}

// change lists the changed keys of one watch.
type change struct {
	ID     uint64             `json:"id"`
	All    bool               `json:"all,omitempty"` // the round contains all of the watch's keys
	Values map[string]*string `json:"values"`        // by key; a nil value means that the key was deleted
	rest   []keyValue         // values not sent yet
}

type keyValue struct {
	key   string
	value *string
}

func (ws *watches) add(id uint64, prefix string) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	ws.byID[id] = &watch{prefix: prefix}
}

func (ws *watches) remove(id uint64) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	delete(ws.byID, id)
}

// recordWrites records the values of the keys written by the entries up to index. It is called between commands.
func (ws *watches) recordWrites(index uint64, keys []string, values *kv.Map) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	ws.applied = index
	for _, w := range ws.byID {
		for _, key := range keys {
			if w.changed == nil || !strings.HasPrefix(key, w.prefix) || w.prefix == "" &&
				strings.HasPrefix(key, kv.Hidden) {
				continue
			}
			w.changed[key] = nil
			if value, found := values.Get(key); found {
				w.changed[key] = &value
			}
		}
	}
}

// recordSnapshot records that a snapshot up to index has replaced the key-value store.
func (ws *watches) recordSnapshot(index uint64) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	ws.applied = index
	for _, w := range ws.byID {
		w.changed = nil
	}
}

// any reports whether the page watches any keys.
func (ws *watches) any() bool {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	return len(ws.byID) > 0
}

// needMap reports whether a watch is waiting for all of its keys.
func (ws *watches) needMap() bool {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	for _, w := range ws.byID {
		if w.changed == nil {
			return true
		}
	}
	return false
}

// hasAppliedAny reports whether one of the answers is the result of a command whose entry the watches have seen.
func (ws *watches) hasAppliedAny(answers []answer) bool {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	return slices.ContainsFunc(answers, func(a answer) bool { return a.Index > 0 && a.Index <= ws.applied })
}

// next returns the changes for the next message, or nil. If values is nil, watches that need all their keys keep
// waiting.
func (ws *watches) next(values *kv.Map) *changes {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	if len(ws.unsent) == 0 {
		ws.beginRound(values)
	}
	if len(ws.unsent) == 0 {
		return nil
	}
	part := &changes{}
	for bytes := 0; len(ws.unsent) > 0 && bytes < partBytes; {
		c := &ws.unsent[0]
		sent := change{ID: c.ID, All: c.All, Values: map[string]*string{}}
		for ; len(c.rest) > 0 && bytes < partBytes; c.rest = c.rest[1:] {
			e := c.rest[0]
			sent.Values[e.key] = e.value
			bytes += len(e.key)
			if e.value != nil {
				bytes += len(*e.value)
			}
		}
		part.Of = append(part.Of, sent)
		if len(c.rest) == 0 {
			*c, ws.unsent = change{}, ws.unsent[1:]
		}
	}
	part.More = len(ws.unsent) > 0
	return part
}

// beginRound starts a round by collecting the pending changes of all watches.
func (ws *watches) beginRound(values *kv.Map) {
	for id, w := range ws.byID {
		c := change{ID: id, All: w.changed == nil}
		if ws.applied < w.shown || c.All && values == nil || !c.All && len(w.changed) == 0 {
			continue
		}
		if c.All {
			entries := values.Prefixed(w.prefix)
			for i := range entries {
				c.rest = append(c.rest, keyValue{entries[i].Key, &entries[i].Value})
			}
		}
		for key, value := range w.changed {
			c.rest = append(c.rest, keyValue{key, value})
		}
		w.changed, w.shown = map[string]*string{}, ws.applied
		ws.unsent = append(ws.unsent, c)
	}
}

// heldResults are results of commands that wait for a round of several messages. A page's watches must have a write
// when its call resolves.
type heldResults struct {
	all     []answer
	inRound int // how many of them came before the current round began, which therefore has their writes
}

// pass returns the answers for a message. continues is set if the message continues a round, and isUnfinished if the
// round goes on after it.
func (h *heldResults) pass(answers []answer, continues, isUnfinished bool) (due []answer) {
	if !continues && !isUnfinished && len(h.all) == 0 {
		return answers
	}
	for _, a := range answers {
		if a.Index > 0 {
			h.all = append(h.all, a)
		} else {
			due = append(due, a)
		}
	}
	if !continues {
		h.inRound = len(h.all)
	}
	if !isUnfinished {
		due = append(due, h.all[:h.inRound]...)
		h.all, h.inRound = slices.Delete(h.all, 0, h.inRound), 0
	}
	return due
}
