package disk

import (
	"slices"
	"strings"
	"syscall/js"
	"time"

	"tabraft/raft"
	"tabraft/wasm/internal/browser"
)

// claims_js.go: finds out which servers other tabs run, where there are no files that tell. Tabs
// use a BroadcastChannel, on which no tab receives its own messages. A message is two words:
//
//	who runs  asks for the servers that run
//	runs ID   this tab runs the server
//	took ID   this tab runs the server from now on. If another tab had it, that tab has lost it

const (
	// A tab that asks checks answerLooks times, with a pause in between, whether another tab has
	// claimed a server. It counts the checks, not the time, since on a busy computer both answers
	// and checks are late.
	answerPause = 10 * time.Millisecond
	answerLooks = 100
)

// claims are the servers that tabs run.
type claims struct {
	channel js.Value
	id      raft.ID          // the server of this tab
	others  map[raft.ID]bool // the servers of other tabs, as far as heard
	lost    func(error)      // called when another tab has taken this tab's server
}

func newClaims(name string, lost func(error)) *claims {
	c := &claims{channel: js.Global().Get("BroadcastChannel").New(name + "/servers"), others: map[raft.ID]bool{}, lost: lost}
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
	for look := 0; look < answerLooks && len(known) > 0; look++ {
		time.Sleep(answerPause)
		known = slices.DeleteFunc(known, func(s Server) bool { return c.others[s.ID] })
	}
	return known
}

// claim tells the other tabs that this one has taken a server.
func (c *claims) claim(id raft.ID) {
	c.id = id
	c.post("took " + id.String())
}

// release notes that this tab does not run a server any more.
func (c *claims) release(id raft.ID) {
	if id == c.id {
		c.id = raft.None
	}
}
