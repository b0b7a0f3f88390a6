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
//
// A tab that does not answer may be closed, suspended or only slow. Without Web Locks, all three look the same. With
// them, a tab holds a lock while it has a server, so nobody waits for the answer of a closed tab. The lock is shared,
// because a suspended tab must not keep its server from the others. A slow tab gets more time, and its page answers
// as well as its Worker (www/src/client/claims.ts).

const (
	whoRuns = "who runs"
	// After asking which servers are running, a tab polls maxPolls times for answers, or maxLockedPolls times if it
	// knows from a lock that the other tab exists. It counts polls rather than time, because a busy machine delays
	// answers and polls alike.
	pollInterval   = 10 * time.Millisecond
	maxPolls       = 100
	maxLockedPolls = 500
	// serverLock and a server's ID form the name of its lock.
	serverLock = "tabraft/server/"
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
				c.release(id)
				c.lost(ErrTaken)
			}
		case c.id != raft.None:
			c.post("runs " + c.id.String())
		}
	})
	return c
}

func (c *claims) post(message string) { c.channel.Call("postMessage", message) }

// unclaimed returns the known servers that no other tab runs, or only a suspended one.
func (c *claims) unclaimed(known []Server) []Server {
	if _, ok := heldLocks(); !ok {
		return c.unanswered(known)
	}
	return c.poll(known, maxLockedPolls, isAnyLocked)
}

// unanswered returns the known servers for which no tab answers. Unlike unclaimed, it waits for tabs without a lock.
func (c *claims) unanswered(known []Server) []Server {
	return c.poll(known, maxPolls, func([]Server) bool { return true })
}

// isAnyClaimed reports whether a tab has one of the servers. With Web Locks, that includes a suspended tab.
func (c *claims) isAnyClaimed(servers []Server) bool {
	if _, ok := heldLocks(); ok && isAnyLocked(servers) {
		return true
	}
	return len(c.unanswered(slices.Clone(servers))) < len(servers)
}

// poll asks which servers are running, and returns those without an answer. It waits for up to maxCount polls, while
// mayAnswer is true of those servers.
func (c *claims) poll(silent []Server, maxCount int, mayAnswer func([]Server) bool) []Server {
	clear(c.others)
	c.post(whoRuns)
	for i := 0; i < maxCount && len(silent) > 0 && mayAnswer(silent); i++ {
		time.Sleep(pollInterval)
		silent = slices.DeleteFunc(silent, func(s Server) bool { return c.others[s.ID] })
	}
	return silent
}

// lockServer shows the other tabs that this tab has a server, until unlock is called or the tab ends.
func lockServer(id raft.ID) (unlock func()) { return acquireLock(serverLock+id.String(), "shared") }

// isAnyLocked reports whether a tab may hold a lock of one of the servers.
func isAnyLocked(servers []Server) bool {
	held, ok := heldLocks()
	if !ok {
		return true
	}
	return slices.ContainsFunc(servers, func(s Server) bool { return slices.Contains(held, serverLock+s.ID.String()) })
}

// claim tells the other tabs that this tab has taken a server.
func (c *claims) claim(id raft.ID) {
	c.id = id
	c.post("took " + id.String())
	tellPage(map[string]any{"channel": c.channel.Get("name"), "question": whoRuns, "answer": "runs " + id.String()})
}

// release records that this tab no longer runs a server.
func (c *claims) release(id raft.ID) {
	if id == c.id {
		c.id = raft.None
		tellPage(nil)
	}
}

// tellPage sets the claim with which the page answers for this Worker. A nil claim withdraws it.
func tellPage(claim any) {
	if set := js.Global().Get("tabraftClaim"); set.Truthy() && webLocks().Truthy() {
		set.Invoke(claim)
	}
}
