package disk

import (
	"slices"
	"strings"
	"syscall/js"
	"time"

	"tabraft/raft"
	"tabraft/wasm/internal/browser"
)

// This file discovers which servers are running in other tabs when there are no file locks, that is, with IndexedDB.
// The tabs exchange two-word messages on a BroadcastChannel:
//
//	who runs  asks which servers are running
//	runs ID   the sender runs this server
//	took ID   the sender has taken this server over, so its previous tab has lost it

const (
	// After asking which servers are running, a tab polls maxPolls times for answers. It counts polls rather than time,
	// because a busy machine delays answers and polls alike.
	pollInterval = 10 * time.Millisecond
	maxPolls     = 100
)

// claims tracks which tab runs which server.
type claims struct {
	channel js.Value
	id      raft.ID          // the server of this tab
	others  map[raft.ID]bool // the servers that other tabs have announced
	lost    func(error)      // called when another tab has taken this tab's server
}

func newClaims(name string, lost func(error)) *claims {
	c := &claims{channel: js.Global().Get("BroadcastChannel").New(name + "/servers"), others: map[raft.ID]bool{},
		lost: lost}
	browser.On(c.channel, "onmessage", func(event js.Value) {
		verb, word, _ := strings.Cut(event.Get("data").String(), " ")
		id, _ := raft.ParseID(word)
		switch {
		case verb != "who":
			c.others[id] = true
			if verb == "took" && id == c.id {
				c.id = raft.None
				c.lost(ErrTaken)
			}
		case c.id != raft.None:
			c.post("runs " + c.id.String())
		}
	})
	return c
}

func (c *claims) post(message string) { c.channel.Call("postMessage", message) }

// unclaimed returns the known servers that no other tab runs.
func (c *claims) unclaimed(known []Server) []Server {
	clear(c.others)
	c.post("who runs")
	for i := 0; i < maxPolls && len(known) > 0; i++ {
		time.Sleep(pollInterval)
		known = slices.DeleteFunc(known, func(s Server) bool { return c.others[s.ID] })
	}
	return known
}

// claim tells the other tabs that this tab has taken a server.
func (c *claims) claim(id raft.ID) {
	c.id = id
	c.post("took " + id.String())
}

// release records that this tab no longer runs a server.
func (c *claims) release(id raft.ID) {
	if id == c.id {
		c.id = raft.None
	}
}
