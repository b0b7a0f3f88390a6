package stage

import (
	"slices"
	"strings"

	"tabraft/raft"
)

// links.go: the links between servers, the commands that cut and restore them, and what "cut off" means.

// link is the one-way connection from one server to another.
type link struct{ from, to raft.ID }

// cut describes a link that loses its messages. A link is always cut in both directions.
type cut struct {
	// isUnplugged is set if "cut 3" has unplugged the sender's end. The link then stays cut when the receiver is healed.
	isUnplugged bool
}

func (w *World) isCut(a, b raft.ID) bool {
	_, isCut := w.cutLinks[link{a, b}]
	return isCut
}

// setCut cuts or restores both directions of the link between two servers.
func (w *World) setCut(a, b raft.ID, apart bool) {
	if a == b {
		return
	}
	for _, l := range [2]link{{a, b}, {b, a}} {
		if !apart {
			delete(w.cutLinks, l)
		} else if !w.isCut(l.from, l.to) {
			w.cutLinks[l] = cut{}
		}
	}
}

// unplug cuts the link between two servers at the first one's end.
func (w *World) unplug(id, from raft.ID) {
	if id != from {
		w.setCut(id, from, true)
		w.cutLinks[link{id, from}] = cut{isUnplugged: true}
	}
}

// plugIn lets the other ends of a server's cut links restore them.
func (w *World) plugIn(id raft.ID) {
	for l := range w.cutLinks {
		if l.from == id {
			w.cutLinks[l] = cut{}
		}
	}
}

func (w *World) isUnplugged(h *host) bool {
	return slices.ContainsFunc(w.hosts, func(other *host) bool { return w.cutLinks[link{h.id, other.id}].isUnplugged })
}

// isCutOff reports whether a server reaches no majority of all servers, voters or not: it describes the network, and
// hasQuorum the cluster. A server that misses only unplugged servers is not cut off, because the picture shows those as
// the cause.
func (w *World) isCutOff(h *host) bool {
	isApart := func(other *host) bool { return w.isCut(h.id, other.id) }
	isPartitioned := slices.ContainsFunc(w.hosts, func(other *host) bool {
		return isApart(other) && !w.isUnplugged(other)
	})
	return w.isUnplugged(h) || isPartitioned && 2*w.countHosts(isApart) >= len(w.hosts)
}

// connectNew cuts the links of a new server to those that are unplugged, and to the listed ones.
func (w *World) connectNew(id raft.ID, apart []raft.ID) {
	for _, other := range w.hosts {
		if w.isUnplugged(other) {
			w.unplug(other.id, id)
		} else if slices.Contains(apart, other.id) {
			w.setCut(other.id, id, true)
		}
	}
}

func (w *World) partition(a args) {
	group := map[raft.ID]int{}
	for i, words := range a.words {
		for _, id := range numbers(strings.Split(words, ",")) {
			group[id] = i
		}
	}
	w.beginInput(0)
	clear(w.cutLinks)
	for _, x := range w.hosts {
		for _, y := range w.hosts {
			w.setCut(x.id, y.id, group[x.id] != group[y.id])
		}
	}
	w.showAll()
	w.printf("ok")
}

func (w *World) cut(a args) {
	a.word(0)
	w.beginInput(0)
	for _, word := range a.words {
		if from, to, isLink := strings.Cut(word, "-"); isLink {
			w.setCut(number(from), number(to), true)
			continue
		}
		for _, other := range w.hosts {
			w.unplug(number(word), other.id)
		}
	}
	w.showAll()
	w.printf("ok")
}

func (w *World) heal(a args) {
	if len(a.words) == 0 {
		w.partition(a) // without groups, all servers are in the same one
		return
	}
	w.beginInput(0)
	for _, word := range a.words {
		if from, to, isLink := strings.Cut(word, "-"); isLink {
			w.setCut(number(from), number(to), false)
			w.plugIn(number(from))
			w.plugIn(number(to))
			continue
		}
		w.plugIn(number(word))
		for _, other := range w.hosts {
			w.setCut(number(word), other.id, w.isUnplugged(other))
		}
	}
	w.showAll()
	w.printf("ok")
}
