package stage

import (
	"slices"
	"strings"

	"tabraft/raft"
)

// label describes a command's action (not its outcome) in a few words, and returns the server if the command concerns
// exactly one. It returns "" for commands that only print or only let the simulation proceed.
func (w *World) label(a args) (what string, server raft.ID) {
	of := strings.Join(slices.Compact(slices.Clone(a.words)), ", S")
	if len(of) == 1 {
		server = raft.ID(of[0] - '0')
	}
	switch a.name {
	case "", "new", "stored", "play", "run", "settle", "deliver", "elapse", "storage", "save", "status", "log",
		"network":
		return "", raft.None
	case "drop", "repeat", "delay":
		if of == "" {
			return "", raft.None // scenario files drop messages in bulk only for brevity
		}
		return "message " + map[string]string{"drop": "dropped", "repeat": "duplicated",
			"delay": "delayed"}[a.name], raft.None
	case "bug":
		if a.has("off") {
			return "rule restored", raft.None
		}
		return "rule removed", raft.None
	case "extension":
		if a.has("off") {
			return a.word(0) + " switched off", raft.None
		}
		return a.word(0) + " switched on", raft.None
	case "join":
		return "S" + of + " started", server
	case "crash":
		return "S" + of + " stopped", server
	case "tick":
		if w.host(server).leads() {
			return "S" + of + " sends heartbeats", server
		}
		return "timeout on S" + of, server
	case "cut":
		return "S" + of + " cut off", server
	case "reconfigure":
		return "membership change requested", raft.None
	case "compact":
		return "snapshot requested", raft.None
	case "impose":
		return "members changed at once", raft.None
	case "configure":
		return "settings changed", raft.None
	case "partition":
		if len(a.words) < 2 {
			return "all servers reconnected", raft.None
		}
		if len(w.cutLinks) > 0 {
			return "partition changed", raft.None
		}
		return "network partitioned", raft.None
	case "read":
		return "read sent to S" + of, server
	case "heal", "restart":
		verb := map[string]string{"heal": " reconnected", "restart": " restarted"}[a.name]
		if of == "" {
			return "all servers" + verb, raft.None
		}
		return "S" + of + verb, server
	case "ask":
		if len(a.words) < 2 || len(a.words[0]) != 1 {
			return a.line, raft.None
		}
		verb := "reads from"
		if text := strings.Join(a.words[2:], " "); text == "again" {
			verb = "retries at"
		} else if text != "" {
			verb = "writes " + text + " to"
		}
		return "client " + a.words[1] + " " + verb + " S" + a.words[0], raft.ID(a.words[0][0] - '0')
	case "propose":
		if to, texts, found := strings.Cut(strings.Join(a.words, " "), " "); found && len(to) == 1 {
			return texts + " sent to S" + to, raft.ID(to[0] - '0')
		}
	}
	return a.line, raft.None
}
