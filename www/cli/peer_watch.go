//go:build !live

package cli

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

// peer_watch.go: the calls entries and watch of `tabraft peer -calls`. After a watch, and after each change of
// the keys that begin with its text, the program gets a line with all of them. Such a line may come before the
// answer to another call, and is known by its field watch:
//
//	["watch", "item/"]        {}
//	                          {"watch":"item/","values":{"item/1":"milk"}}
//	["delete", "item/1"]      {"value":"milk","index":12,"term":3}
//	                          {"watch":"item/","values":{}}

// maxWatches is how many texts a program can watch.
const maxWatches = 64

// watches are the beginnings of keys that the program watches, and whether it has to get their keys again.
// Changes that come while it reads a line make one line together.
type watches struct {
	mu    sync.Mutex
	stale map[string]bool
	wake  chan struct{} // holds a value while one of them is stale
}

// note takes an event of the server.
func (w *watches) note(e view.Event) {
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

// set is called with the lock.
func (w *watches) set(prefix string) {
	w.stale[prefix] = true
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// take returns what has changed since its last call.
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

// keysLine has keys and their values. Watch is nil in the answer to entries.
type keysLine struct {
	Watch  *string           `json:"watch,omitempty"`
	Values map[string]string `json:"values"`
}

// follow writes a line for each change, until ctx ends.
func (p *peerCalls) follow(ctx context.Context, to *answers) {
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

// entries returns the keys that begin with prefix, as the server has applied them.
func entries(server *tab.Server, prefix string) map[string]string {
	values := map[string]string{}
	for _, e := range server.Map().Entries() {
		if strings.HasPrefix(e.Key, prefix) {
			values[e.Key] = e.Value
		}
	}
	return values
}

// look executes entries or watch.
func (p *peerCalls) look(server *tab.Server, call string, arguments []json.RawMessage) (any, *node.Failure) {
	var prefix string
	if len(arguments) != 1 || json.Unmarshal(arguments[0], &prefix) != nil {
		return nil, wrongCall(fmt.Sprintf("write: [%q, HOW THE KEYS BEGIN], with \"\" for all keys", call))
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
