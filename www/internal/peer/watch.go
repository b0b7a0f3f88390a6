package peer

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	"tabraft/raft/node"
	"tabraft/wasm/tab"
	"tabraft/wasm/tab/view"
)

// This file implements the calls entries and watch of `tabraft peer -calls`. After a watch, and after each change of
// its keys, the server writes a notification with all of those keys:
//
//	["watch", "item/"]        {}
//	                          {"watch":"item/","values":{"item/1":"milk"}}
//	["delete", "item/1"]      {"value":"milk","index":12,"term":3}
//	                          {"watch":"item/","values":{}}

// maxWatches limits the number of prefixes that a program can watch.
const maxWatches = 64

// watches holds the watched prefixes, and whether each needs a notification. Changes that happen while the program is
// not reading are coalesced.
type watches struct {
	mu    sync.Mutex
	stale map[string]bool
	wake  chan struct{} // signaled when a prefix becomes stale
}

// observe marks the watched prefixes that a server event has changed as stale.
func (w *watches) observe(e view.Event) {
	written := func(string) bool { return false }
	switch data := e.Data.(type) {
	case view.AppliedEvent:
		written = func(prefix string) bool {
			return slices.ContainsFunc(data.Keys, func(key string) bool { return strings.HasPrefix(key, prefix) })
		}
	case view.SnapshotEvent:
		written = func(string) bool { return data.Restored }
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for prefix, isStale := range w.stale {
		if !isStale && written(prefix) {
			w.set(prefix)
		}
	}
}

// set marks a prefix as stale. The caller holds the lock.
func (w *watches) set(prefix string) {
	w.stale[prefix] = true
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// take returns the prefixes that have changed since its last call.
func (w *watches) take() (changed []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for prefix, isStale := range w.stale {
		if isStale {
			w.stale[prefix], changed = false, append(changed, prefix)
		}
	}
	slices.Sort(changed)
	return changed
}

// keysLine is an output line with keys and their values. Watch is the watched prefix, or nil in an answer to entries.
type keysLine struct {
	Watch  *string           `json:"watch,omitempty"`
	Values map[string]string `json:"values"`
}

// notifyLoop writes a line for each change, until ctx is done.
func (p *peerCalls) notifyLoop(ctx context.Context, to *answerWriter) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-p.watches.wake:
		}
		server := p.await(ctx, (*tab.Server).CaughtUp)
		if server == nil {
			return
		}
		for _, prefix := range p.watches.take() {
			if to.write(keysLine{&prefix, entries(server, prefix)}) != nil {
				return
			}
		}
	}
}

// entries returns the keys that begin with prefix, and their values, from the server's applied state.
func entries(server *tab.Server, prefix string) map[string]string {
	values := map[string]string{}
	for _, e := range server.Map().Entries() {
		if strings.HasPrefix(e.Key, prefix) {
			values[e.Key] = e.Value
		}
	}
	return values
}

// query handles the call "entries", which returns the keys and values with a prefix, and the call "watch", which
// subscribes to them.
func (p *peerCalls) query(server *tab.Server, call string, arguments []json.RawMessage) (any, *node.Failure) {
	var prefix string
	if len(arguments) != 1 || json.Unmarshal(arguments[0], &prefix) != nil {
		return nil, invalidCall(fmt.Sprintf("write: [%q, PREFIX], with \"\" for all keys", call))
	}
	if call == "entries" {
		return keysLine{nil, entries(server, prefix)}, nil
	}
	w := &p.watches
	w.mu.Lock()
	defer w.mu.Unlock()
	if _, known := w.stale[prefix]; !known && len(w.stale) >= maxWatches {
		why := fmt.Sprintf("at most %d watches are possible", maxWatches)
		return nil, &node.Failure{Code: tab.CodeOverloaded, Message: why}
	}
	w.set(prefix)
	return callAnswer{}, nil
}
