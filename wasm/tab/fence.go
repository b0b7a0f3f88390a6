package tab

import "tabraft/raft/lineage"

// This file keeps fencing tokens from falling when a room changes its history.
//
// A token is the log index of the lock's entry, plus the history's lineage.Record.Fence. A forced cluster raises that
// base above the tokens of its predecessor. A history that another one joins raises it above the tokens of that one,
// which waits for this before it joins. Locks that were granted under a lower base are lost, because the resources that
// they protect may refuse their tokens.
//
// Two histories that run at the same time cannot order their tokens.

// fenceStep is the distance of a new base from the highest known token. It leaves room for the entries that the other
// history gets later. Tokens stay exact in JavaScript, below 1<<53, for two million changes of history.
const fenceStep = 1 << 32

// outranks reports whether all tokens of a history are higher than those that another has granted, or soon will.
func outranks(r, other lineage.Record) bool {
	return r.Fence > other.Fence+other.Last.Index+fenceStep/2
}

// outrank makes this history's tokens higher than those of another, and reports whether that needed a change.
func (h *storedHistory) outrank(other lineage.Record) bool {
	if outranks(h.Record, other) {
		return false
	}
	h.Fence = other.Fence + other.Last.Index + fenceStep
	return true
}

// fenceBase returns the base of the tokens in this server's copy of the store. The caller holds mu.
func (p *ephemeralKeys) fenceBase(cluster uint64) uint64 {
	if text, _ := p.inc.machine.Get(historyKey); text != p.history {
		p.history, p.base = text, decodeHistory(text, cluster).Fence
	}
	return p.base
}
