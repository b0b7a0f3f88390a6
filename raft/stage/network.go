package stage

import (
	"slices"

	"tabraft/raft"
)

// network.go: the commands for messages in flight.

// selectMessages returns the messages in flight that have the given numbers and match the command's filters.
func (w *World) selectMessages(a args) []flight {
	first := a.has("first")
	var ids []raft.ID
	for _, word := range a.words {
		if word != "first" {
			ids = append(ids, number(word))
		}
	}
	var chosen []flight
	for _, f := range w.net {
		if a.values["from"] != "" && raft.ID(a.number("from")) != f.From || a.values["to"] != "" &&
			raft.ID(a.number("to")) != f.To ||
			a.values["type"] != "" && a.values["type"] != f.Type.String() || len(ids) > 0 &&
			!slices.Contains(ids, raft.ID(f.number)) {
			continue
		}
		chosen = append(chosen, f)
		if first {
			break
		}
	}
	if len(chosen) == 0 && len(ids) == 1 {
		panic(usageError("That message is not in flight."))
	}
	if len(chosen) < len(ids) {
		panic(usagef("not all of the messages %d are in flight", ids))
	}
	return chosen
}

func (w *World) deliver(a args) {
	for _, f := range w.selectMessages(a) {
		if a.name == "drop" {
			w.beginInput(0)
			w.take(&f)
			w.printf("dropped: %s", messageText(&f.Message))
			w.showLost(&f, "dropped")
			continue
		}
		w.beginInput(f.sent + manualLatency)
		w.take(&f)
		if a.name == "repeat" {
			w.send(f.Message, f.reason)
		}
		w.arrive(&f)
	}
}

func (w *World) delay(a args) {
	d := duration(a.word(max(0, len(a.words)-1)))
	a.words = a.words[:len(a.words)-1]
	for _, f := range w.selectMessages(a) {
		w.beginInput(0)
		i := slices.IndexFunc(w.net, func(g flight) bool { return g.number == f.number })
		w.net[i].due += d
		w.showSent(&w.net[i])
		w.printf("delayed: %s", messageText(&f.Message))
	}
}

// arrive delivers a message, if the receiver is up and can be reached.
func (w *World) arrive(f *flight) {
	h := w.host(f.To)
	if h == nil || h.core == nil || w.isCut(f.From, f.To) {
		if !w.quiet {
			w.printf("lost: %s", messageText(&f.Message))
		}
		if h == nil || h.core == nil {
			w.showLost(f, "the server is down")
		} else {
			w.showLost(f, "the link is cut")
		}
		return
	}
	if !w.quiet {
		w.printf("%d receives %s from %d", f.To, f.Type, f.From)
	}
	w.showReceived(f)
	w.noteRequest(h, &f.Message)
	if f.Type == raft.RequestVoteReply && !f.Reject && f.Term == h.seen.Term && w.leaders[f.Term].ID != h.id {
		w.received[voteKey{f.From, f.Term}] = f.To
	}
	w.act(h, func(c *raft.Core) {
		if err := c.Step(h.now, w.asReceived(h, f.Message)); err != nil {
			w.printf("  %v", err)
		}
	})
}

func (w *World) settle(a args) {
	w.quiet = a.has("quiet")
	w.deliverAll()
	for w.propagateCommit() {
		w.deliverAll()
	}
}

// propagateCommit advances time to a leader's next heartbeat, which carries its commit index to the followers. It
// returns false if the followers already have that index.
func (w *World) propagateCommit() bool {
	for _, h := range w.runningHosts(nil) {
		untold := func(p raft.ProgressStatus) bool { return p.State == raft.Replicate && p.Commit < h.seen.CommitIndex }
		if h.seen.Role == raft.Leader && slices.ContainsFunc(h.core.Status().Progress, untold) {
			w.advance(max(0, h.core.NextDeadline()-h.now))
			w.beginInput(0)
			w.act(h, func(c *raft.Core) { c.Tick(h.now) })
			return true
		}
	}
	return false
}

func (w *World) deliverAll() {
	for range 10000 {
		if len(w.net) > 0 {
			f := w.net[0]
			w.beginInput(f.sent + manualLatency)
			w.take(&f)
			w.arrive(&f)
			continue
		}
		idle := true
		for _, h := range w.runningHosts(nil) {
			if len(h.writing)+len(h.unreported) > 0 {
				idle = false
				w.beginInput(0)
				w.completeSaves(h, nil)
				w.output(h)
			}
		}
		if idle {
			return
		}
	}
	panic(usageError("the cluster does not settle"))
}

func (w *World) network(args) {
	for i := range w.net {
		w.printf("%s", messageText(&w.net[i].Message))
	}
}
