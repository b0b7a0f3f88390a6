package rules

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// The limits of a text diagram.
const (
	maxRows      = 60
	diagramWidth = 150
	timeWidth    = 12
)

// text describes an event in the few characters that fit in a column. "7:T2" is the entry at index 7 with term 2.
func (e *event) text() string {
	switch e.kind {
	case sent, handled, replied:
		return e.rpcText()
	case lost:
		return fmt.Sprintf("×%d %v: %v", e.peer, e.args.kind, e.why)
	case started:
		return fmt.Sprintf("Start %s = %d:T%d", e.command, e.index, e.term)
	case applied:
		return fmt.Sprintf("applies %d: %s", e.index, e.command)
	case snapshotApplied:
		return fmt.Sprintf("applies snapshot %d", e.index)
	case snapshotTaken:
		return fmt.Sprintf("Snapshot(%d)", e.index)
	case stateSeen:
		if e.isLeader {
			return fmt.Sprintf("leads T%d", e.term)
		}
		return fmt.Sprintf("not leader T%d", e.term)
	case saved:
		if e.hasSnapshot {
			return fmt.Sprintf("saves %d bytes, snapshot", e.stateSize)
		}
		return fmt.Sprintf("saves %d bytes, no snapshot", e.stateSize)
	case noted:
		return e.note
	}
	return eventLabels[e.kind]
}

var eventLabels = map[eventKind]string{
	crashed: "CRASH", restarted: "START", disconnected: "DISCONNECTED", connected: "CONNECTED",
}

func (e *event) rpcText() string {
	a := e.args
	index := a.ownIndex()
	switch {
	case e.is(sent, unknownRPC): // its term is unknown too
		return "RPC"
	case e.is(handled, unknownRPC):
		return fmt.Sprintf("%d's RPC", e.peer)
	case a.kind == unknownRPC:
		return fmt.Sprintf("←%d RPC%s", e.peer, e.outcome("ok"))
	case e.is(sent, requestVote) && a.hasLog:
		return fmt.Sprintf("T%d vote? %d:T%d", a.term, index, a.rawTerm)
	case e.is(sent, appendEntries) && a.hasLog:
		return fmt.Sprintf("T%d %d:T%d+%d c%d", a.term, index, a.rawTerm, a.count, a.ownCommit())
	case e.is(sent, installSnapshot):
		return fmt.Sprintf("T%d snapshot %d:T%d", a.term, index, a.rawTerm)
	case e.kind == sent:
		return fmt.Sprintf("T%d %v", a.term, a.kind)
	case e.is(handled, requestVote):
		return fmt.Sprintf("vote for %d T%d%s", e.peer, a.term, e.outcome("yes"))
	case e.is(handled, appendEntries) && a.hasLog:
		return fmt.Sprintf("%d's %d+%d T%d%s", e.peer, index, a.count, a.term, e.outcome("ok"))
	case e.is(handled, appendEntries):
		return fmt.Sprintf("%d's append T%d%s", e.peer, a.term, e.outcome("ok"))
	case e.is(handled, installSnapshot):
		return fmt.Sprintf("%d's snapshot %d T%d%s", e.peer, index, a.term, e.outcome("ok"))
	case e.kind == handled:
		return fmt.Sprintf("%d's %v T%d", e.peer, a.kind, a.term)
	case a.kind == requestVote:
		return fmt.Sprintf("←%d vote T%d%s", e.peer, a.term, e.outcome("yes"))
	case a.kind == appendEntries && e.reply.yes && a.hasLog:
		return fmt.Sprintf("←%d has %d T%d", e.peer, a.numbering.toOwn(a.lastIndex()), a.term)
	case a.kind == appendEntries:
		return fmt.Sprintf("←%d %d T%d%s", e.peer, index, a.term, e.outcome("ok"))
	}
	return fmt.Sprintf("←%d %v T%d%s", e.peer, e.args.kind, e.args.term, e.outcome("ok"))
}

// outcome describes the reply, with its term if that differs from the request's.
func (e *event) outcome(positive string) (text string) {
	if e.reply.yes {
		text = ": " + positive
	} else if e.reply.no {
		text = ": no"
	}
	if t := e.reply.term; t != 0 && t != e.args.term {
		text += fmt.Sprintf(" (T%d)", t)
	}
	return text
}

// diagram draws the events before the finding f if f is certain, or else the last events of the run, with one column
// for each server.
func (c *cluster) diagram(f *Finding) string {
	events, where, when := c.events.forDisplay(), "", "at the end of the run (times in seconds)"
	if f != nil && f.Certain {
		events = events[:max(0, f.position-c.events.first())]
		when = fmt.Sprintf("before the violation at %.4f s", f.At.Seconds())
	}
	if c.cfg.Name != "" {
		where = " in " + c.cfg.Name
	}
	width := min(max(18, (diagramWidth-timeWidth)/len(c.servers)), 40)
	rows, commands := diagramRows(events[max(0, len(events)-maxShown):], len(c.servers), width)
	if len(rows) == 0 {
		return ""
	}
	maps.DeleteFunc(commands, func(row int, _ string) bool { return row < len(rows)-maxRows })
	var b strings.Builder
	fmt.Fprintf(&b, "  What happened%s %s:\n%*s", where, when, timeWidth, "")
	for id := range c.servers {
		fmt.Fprintf(&b, "%-*s", width, fmt.Sprintf("server %d", id))
	}
	b.WriteString("\n" + strings.Join(rows[max(0, len(rows)-maxRows):], "\n") + "\n")
	legend := c.events.names.legend(slices.Collect(maps.Values(commands)))
	if lines := legend.lines(diagramWidth - timeWidth); lines != nil {
		fmt.Fprintf(&b, "  Commands: %s\n", strings.Join(lines, "\n            "))
	}
	return b.String()
}

// diagramRows formats events as rows. Heartbeats, broadcasts and consecutive applies are folded into one row each. It
// also returns the command that each row mentions.
func diagramRows(events []event, servers, width int) (rows []string, commands map[int]string) {
	type applyRun struct{ row, first, last int }
	applies, commands, heartbeats := map[int8]*applyRun{}, map[int]string{}, 0
	flushHeartbeats := func() {
		if heartbeats > 0 {
			rows, heartbeats = append(rows, fmt.Sprintf("%*s(%s)", timeWidth, "", plural(heartbeats, "heartbeat event"))), 0
		}
	}
	for i := 0; i < len(events); i++ {
		e := &events[i]
		if e.isHeartbeat() {
			heartbeats++
		}
		if e.isHeartbeat() || e.kind == saved {
			continue
		}
		flushHeartbeats()
		text := e.text()
		if run := applies[e.server]; e.kind != applied {
			clear(applies)
		} else if run != nil && e.index == run.last+1 {
			run.last++
			indent, _, _ := strings.Cut(rows[run.row], "applies")
			rows[run.row] = fmt.Sprintf("%sapplies %d to %d", indent, run.first, run.last)
			delete(commands, run.row)
			continue
		} else {
			applies[e.server] = &applyRun{len(rows), e.index, e.index}
		}
		switch e.kind {
		case started, applied:
			commands[len(rows)] = e.command
		case sent:
			to := []string{strconv.Itoa(int(e.peer))}
			for ; i+1 < len(events) && sameBroadcast(e, &events[i+1]); i++ {
				to = append(to, strconv.Itoa(int(events[i+1].peer)))
			}
			if len(to) > 1 && len(to) == servers-1 {
				to = []string{"all"}
			}
			text = "→" + strings.Join(to, ",") + " " + text
		}
		row := fmt.Sprintf("%10.4f  %*s%s", e.at.Seconds(), width*max(0, int(e.server)), "", shorten(text, width-1))
		rows = append(rows, strings.TrimRight(row, " "))
	}
	flushHeartbeats()
	return rows, commands
}

func sameBroadcast(a, b *event) bool {
	sentTogether := b.kind == sent && b.server == a.server && b.at == a.at
	return sentTogether && !b.isHeartbeat() && b.text() == a.text()
}

func shorten(s string, width int) string {
	if r := []rune(s); len(r) > width {
		return string(r[:width-1]) + "…"
	}
	return s
}
