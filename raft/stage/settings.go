package stage

import (
	"cmp"
	"fmt"
	"slices"
	"sync"

	"tabraft/raft"
)

// settings.go: the options of all servers, and how they differ from the playground's.

// entryBytes is the size that raft.Config counts for an empty entry.
const entryBytes = 64

// configOf reads the options of the commands "new" and "configure".
func configOf(a args) raft.Config {
	off := func(name string) bool { return a.text(name, "on") == "off" }
	return raft.Config{
		ElectionTimeout: duration(a.text("timeout", "0")), HeartbeatInterval: duration(a.text("heartbeat", "0")),
		DisablePreVote: off("prevote"), DisableCheckQuorum: off("checkquorum"), DisableStickiness: off("stickiness"),
		MaxAppendBytes: a.number("append") * entryBytes, MaxInflightMessages: a.number("inflight"),
		MaxSaves:           a.number("saves"),
		SnapshotChunkBytes: a.number("chunk"), RetainedBytes: cmp.Or(a.number("retain")*entryBytes, -1),
		LeaseReads: a.text("lease", "off") == "on",
	}
}

// configure replaces all options but the extensions. A core reads them when it starts, so the servers restart.
func (w *World) configure(a args) {
	cfg := configOf(a)
	cfg.DisablePreVote, cfg.DisableCheckQuorum = w.cfg.DisablePreVote, w.cfg.DisableCheckQuorum
	cfg.DisableStickiness = w.cfg.DisableStickiness
	w.beginInput(0)
	w.cfg, w.fixedLatency = cfg, false
	for _, h := range w.hosts {
		h.cfg, h.manual = cfg, false
		h.cfg.ID = h.id
		if h.core != nil {
			w.crash(h)
			w.begin(h)
		}
	}
}

var playgroundConfig = sync.OnceValue(func() raft.Config {
	options, _ := parse(resetSettings)
	return configOf(options).WithDefaults()
})

// inheritedSettings describes the options that differ from the playground's, because it continues a lesson or a story.
func (w *World) inheritedSettings() (settings []string) {
	own, cfg := playgroundConfig(), w.cfg.WithDefaults()
	add := func(isInherited bool, format string, args ...any) {
		if isInherited {
			settings = append(settings, fmt.Sprintf(format, args...))
		}
	}
	add(cfg.ElectionTimeout != own.ElectionTimeout, "an election timeout of %g s", cfg.ElectionTimeout.Seconds())
	add(cfg.HeartbeatInterval != own.HeartbeatInterval, "a heartbeat every %g s", cfg.HeartbeatInterval.Seconds())
	add(cfg.MaxAppendBytes != own.MaxAppendBytes, "several entries in a message")
	add(cfg.MaxInflightMessages != own.MaxInflightMessages || cfg.MaxSaves != own.MaxSaves ||
		cfg.SnapshotChunkBytes != own.SnapshotChunkBytes, "a test's limits on messages or saves")
	add(cfg.LeaseReads, "lease reads")
	add(w.fixedLatency, "constant latencies")
	add(slices.ContainsFunc(w.hosts, func(h *host) bool { return h.manual }), "disks that do not finish a save")
	return settings
}
