package stage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tabraft/raft"
)

// quorum.go: whether the cluster has a quorum, and how to regain one. Only the voters of a configuration count.

// hasQuorum reports whether some running server reaches a quorum of the configuration in its own log. Servers can
// differ in that while the membership changes.
func (w *World) hasQuorum() bool {
	return slices.ContainsFunc(w.runningHosts(nil), func(h *host) bool {
		return len(h.seen.conf.Voters) > 0 && h.seen.conf.HasQuorum(func(id raft.ID) bool {
			other := w.host(id)
			return other != nil && other.core != nil && !w.isCut(h.id, id)
		})
	})
}

// configuration returns the configuration in the most up-to-date log.
func (w *World) configuration() *raft.Configuration {
	return &slices.MaxFunc(w.hosts, func(a, b *host) int { return compareLogs(&a.seen.log, &b.seen.log) }).seen.conf
}

// compareLogs returns a positive number if log a is more up-to-date than log b (section 5.4.1).
func compareLogs(a, b *log) int {
	return cmp.Or(cmp.Compare(a.term(a.last()), b.term(b.last())), cmp.Compare(a.last(), b.last()))
}

// regainQuorum says that there is no quorum, and returns the action that brings back enough voters. Both results are
// zero if there is a quorum, or if no such action is known.
func (w *World) regainQuorum() (reason string, regain action) {
	if w.hasQuorum() {
		return "", action{}
	}
	conf := w.configuration()
	var stopped, cutOff, both []*host
	for _, h := range w.hosts {
		switch {
		case !conf.IsVoter(h.id):
		case h.core == nil && w.isCutOff(h):
			both = append(both, h)
		case h.core == nil:
			stopped = append(stopped, h)
		case w.isCutOff(h):
			cutOff = append(cutOff, h)
		}
	}
	for _, way := range []struct {
		verb string
		away []*host
	}{{"Restart", stopped}, {"Reconnect", cutOff}, {"Bring back", slices.Concat(stopped, cutOff, both)}} {
		for n := 1; n <= len(way.away); n++ {
			back := way.away[:n]
			if conf.HasQuorum(func(id raft.ID) bool {
				h := w.host(id)
				return h != nil && (w.isPresent(h) || slices.Contains(back, h))
			}) {
				return "No quorum: elections and commits need " + w.quorumText(conf) + ".", w.bringBack(way.verb, back)
			}
		}
	}
	return "", action{}
}

// regainAll names the servers that are stopped or cut off, and returns the action that brings them back. Both results
// are zero if there are none.
func (w *World) regainAll() (reason string, regain action) {
	away := slices.DeleteFunc(slices.Clone(w.hosts), w.isPresent)
	if len(away) == 0 {
		return "", action{}
	}
	names := w.names(func(h *host) bool { return !w.isPresent(h) })
	return "The lesson can go on with " + enumerate(names) + " back.", w.bringBack("Bring back", away)
}

// quorumText says how many servers are a quorum.
func (w *World) quorumText(conf *raft.Configuration) string {
	majority := func(voters []raft.ID) string { return fmt.Sprintf("%d of the %d", len(voters)/2+1, len(voters)) }
	switch {
	case conf.Joint():
		return majority(conf.Outgoing) + " old voters, and " + majority(conf.Voters) + " new ones"
	case len(conf.Voters) < len(w.hosts):
		return majority(conf.Voters) + " voters"
	}
	return majority(conf.Voters) + " servers"
}

// bringBack returns the action that restarts and reconnects servers.
func (w *World) bringBack(verb string, away []*host) action {
	var names, commands []string
	for _, h := range away {
		names = append(names, serverName(h.id))
		if h.core == nil {
			commands = append(commands, fmt.Sprintf("restart %d", h.id))
		}
		if w.isCutOff(h) {
			commands = append(commands, fmt.Sprintf("heal %d", h.id))
		}
	}
	return action{verb + " " + enumerate(names), strings.Join(commands, "\n")}
}
