package stage

import (
	"slices"
	"strings"

	"tabraft/raft"
	linear "tabraft/raft/linearizability"
)

// conditions.go: the conditions for the goals of lessons.

type condition func(*World) bool

// conditions maps each condition's name to a constructor, which receives the text after the name.
var conditions = map[string]func(what string) condition{
	// leaders 2: at least two terms have had a leader.
	"leaders": func(n string) condition {
		return func(w *World) bool { return len(w.leaders) >= int(number(n)) }
	},
	// leads 2: server 2 leads.
	"leads": func(id string) condition {
		return func(w *World) bool { return w.host(number(id)).leads() }
	},
	// newest down: the most recent leader is down.
	"newest down": func(string) condition {
		return func(w *World) bool {
			newest := w.lastLedTerm()
			return newest > 0 && w.host(w.leaders[newest].ID).core == nil
		}
	},
	// leader crashes 2: a server was stopped at least twice while it was the most recent leader.
	"leader crashes": func(n string) condition {
		return func(w *World) bool { return w.leaderCrashes >= int(number(n)) }
	},
	// led: the most recent leader still leads.
	"led": func(string) condition { return func(w *World) bool { return w.newestLeader() != nil } },
	// two leaders: two servers lead at the same time.
	"two leaders": func(string) condition {
		return func(w *World) bool { return w.countHosts((*host).leads) >= 2 }
	},
	// united: all servers are up and follow one leader.
	"united": func(string) condition {
		return func(w *World) bool {
			first := w.hosts[0]
			return w.countHosts((*host).leads) == 1 && w.countHosts(func(h *host) bool {
				return h.core != nil && h.seen.Leader == first.seen.Leader
			}) == len(w.hosts)
		}
	},
	// safe: the last entry of the newest leader is a command, and is committed.
	"safe": func(string) condition {
		return func(w *World) bool {
			h := w.currentLeader()
			return h != nil && h.seen.LastIndex == h.seen.CommitIndex && h.lastIsCommand()
		}
	},
	// stranded write: an older leader's log ends with a command that the newest leader lacks.
	"stranded write": func(string) condition {
		return func(w *World) bool {
			newest := w.newestLeader()
			return newest != nil && w.countHosts(func(h *host) bool {
				return h.leads() && h.lastIsCommand() && !w.diskHasEntry(&newest.disk, h.lastEntry())
			}) > 0
		}
	},
	// new write: the newest leader's log ends with a command.
	"new write": func(string) condition {
		return func(w *World) bool { h := w.newestLeader(); return h != nil && h.lastIsCommand() }
	},
	// written: a write has been confirmed to a client.
	"written": func(string) condition { return func(w *World) bool { return w.written } },
	// committed on 3: the last committed entry is a command, and exactly three servers have it on
	// disk.
	"committed on": func(n string) condition {
		return func(w *World) bool {
			if len(w.commits) == 0 || w.commits[len(w.commits)-1].Kind != raft.EntryCommand {
				return false
			}
			last := w.commits[len(w.commits)-1].Entry
			return w.countHosts(func(h *host) bool { return w.diskHasEntry(&h.disk, last) }) == int(number(n))
		}
	},
	// same logs: all servers are up and have the same log, all of it committed.
	"same logs": func(string) condition {
		return func(w *World) bool {
			return w.countHosts(func(h *host) bool {
				return h.core != nil && h.seen.LastIndex == w.committed() && h.seen.CommitIndex == w.committed()
			}) == len(w.hosts)
		}
	},
	// candidates 2: at least two servers are candidates.
	"candidates": func(n string) condition {
		return func(w *World) bool {
			return w.countHosts(func(h *host) bool {
				return h.core != nil &&
					h.seen.Role == raft.Candidate
			}) >= int(number(n))
		}
	},
	// split vote: in some term two servers have half of the votes each.
	"split vote": func(string) condition {
		return func(w *World) bool {
			got := map[voteKey]int{} // by candidate and term, not counting the candidate's own vote
			for key, candidate := range w.received {
				got[voteKey{candidate, key.term}]++
			}
			halves := map[uint64]int{}
			for key, votes := range got {
				if 2*(votes+1) == len(w.hosts) {
					halves[key.term]++
				}
			}
			for _, n := range halves {
				if n == 2 {
					return true
				}
			}
			return false
		}
	},
	// campaigning 3: a vote request from server 3, or a reply to one, is in flight.
	"campaigning": func(id string) condition {
		return func(w *World) bool {
			return slices.ContainsFunc(w.net, func(f flight) bool {
				return f.Type == raft.RequestVote && f.From == number(id) ||
					f.Type == raft.RequestVoteReply && f.To == number(id)
			})
		}
	},
	// away 2: at least two servers are down or cut off.
	"away": func(n string) condition {
		return func(w *World) bool { return len(w.hosts)-w.countHosts(w.isPresent) >= int(number(n)) }
	},
	// following 3: server 3 is up and connected, and does not lead.
	"following": func(id string) condition {
		return func(w *World) bool { h := w.host(number(id)); return w.isPresent(h) && !h.leads() }
	},
	// few: no server reaches a quorum.
	"few": func(string) condition { return func(w *World) bool { return !w.hasQuorum() } },
	// waits: a leader has a command that no quorum has stored, and it cannot reach one.
	"waits": func(string) condition {
		return func(w *World) bool {
			return !w.hasQuorum() && w.countHosts(func(h *host) bool {
				return h.leads() && h.lastIsCommand() && !w.onQuorumOfDisks(h.seen.conf.Voters, h.lastEntry())
			}) > 0
		}
	},
	// replaced: a command was deleted from a log, because a new leader has a different entry at that index.
	// replaced t2: the last such command was t2.
	"replaced": func(command string) condition {
		return func(w *World) bool {
			return w.lastDiscard != discard{} && (command == "" || command == w.lastDiscard.command)
		}
	},
	// refuses outdated 2 3: server 2 has refused its vote to server 3, because its own log is more up-to-date.
	"refuses outdated": func(ids string) condition { return hasRefused(ids, outdatedLog) },
	// refuses second 3 2: server 3 has refused its vote to server 2, because it has voted for a third server.
	"refuses second": func(ids string) condition { return hasRefused(ids, votedForAnother) },
	// conflicts 7 1: server 7 has rejected an AppendEntries of server 1, because its entry has another term.
	"conflicts": func(ids string) condition { return hasRefused(ids, conflictingEntry) },
	// outdated 3: every other server's log is more up-to-date than that of server 3.
	"outdated": func(id string) condition {
		return func(w *World) bool {
			log := &w.host(number(id)).seen.log
			return w.countHosts(func(h *host) bool { return compareLogs(&h.seen.log, log) > 0 }) == len(w.hosts)-1
		}
	},
	// stores 5 t3: the log of server 5 has the command t3.
	"stores": func(what string) condition {
		id, command, _ := strings.Cut(what, " ")
		return func(w *World) bool {
			return slices.ContainsFunc(w.host(number(id)).seen.log.entries, func(e raft.Entry) bool {
				return string(e.Data) == command
			})
		}
	},
	// unanswered 1: a read waits at server 1, whose value is out of date.
	"unanswered": func(id string) condition {
		return func(w *World) bool {
			h := w.host(number(id))
			return h.core != nil && len(h.clients.asked) > 0 && w.valueAt(h.seen.applied) != w.valueAt(w.committed())
		}
	},
	// answered 2: client 2 has the reply to its last request.
	"answered": func(client string) condition {
		return func(w *World) bool {
			op, known := w.last[int(number(client))]
			return known && w.ops.Ops()[op].Return > 0
		}
	},
	// has read 2: the last request of client 2 was a read, and the client has the reply.
	"has read": func(client string) condition {
		return func(w *World) bool {
			op, known := w.last[int(number(client))]
			return known && w.ops.Ops()[op].Kind == linear.Get && w.ops.Ops()[op].Return > 0
		}
	},
	// overlaps: a client read the old value while another one was writing.
	"overlaps": func(string) condition { return func(w *World) bool { return w.overlaps } },
	// once: a write that is in the log twice took effect once.
	"once": func(string) condition { return func(w *World) bool { return w.repeated } },
	// voters 5: a majority of the servers have a committed, non-joint configuration of 5 voters.
	"voters": func(n string) condition {
		return func(w *World) bool {
			return 2*w.countHosts(func(h *host) bool {
				return len(h.seen.conf.Voters) == int(number(n)) && !h.seen.conf.Joint() &&
					h.seen.ConfigurationIndex <= h.seen.CommitIndex
			}) > len(w.hosts)
		}
	},
	// lags 3: the leader has discarded an entry that server 3 lacks.
	"lags": func(id string) condition {
		return func(w *World) bool {
			leader := w.currentLeader()
			return leader != nil && leader.seen.log.base > w.host(number(id)).seen.log.last()
		}
	},
	// snapshot on 3: server 3 has a snapshot.
	"snapshot on": func(id string) condition {
		return func(w *World) bool { return w.host(number(id)).seen.log.base > 0 }
	},
	// command on 3: the log of server 3 ends with a command.
	"command on": func(id string) condition {
		return func(w *World) bool { return w.host(number(id)).lastIsCommand() }
	},
	// joint: both majorities have stored a joint configuration.
	"joint": func(string) condition {
		return func(w *World) bool {
			before, after := w.jointTallies()
			return before.isQuorum() && after.isQuorum()
		}
	},
	// changing: the leader is in a joint configuration.
	"changing": func(string) condition {
		return func(w *World) bool { h := w.currentLeader(); return h != nil && h.seen.conf.Joint() }
	},
	// pending: the leader has entries that are not committed yet.
	"pending": func(string) condition {
		return func(w *World) bool { h := w.currentLeader(); return h != nil && h.seen.LastIndex > h.seen.CommitIndex }
	},
	// retried: the leader's log has a command twice.
	"retried": func(string) condition {
		return func(w *World) bool {
			h := w.currentLeader()
			return h != nil && slices.ContainsFunc(h.seen.log.entries, func(e raft.Entry) bool {
				return e.Kind == raft.EntryCommand && slices.ContainsFunc(h.seen.log.entries, func(f raft.Entry) bool {
					return f.Index < e.Index && slices.Equal(f.Data, e.Data)
				})
			})
		}
	},
	// up 3, cut 3, candidate 3: server 3 is running, is cut off, is a candidate.
	"up": func(id string) condition { return func(w *World) bool { return w.host(number(id)).core != nil } },
	"cut": func(id string) condition {
		return func(w *World) bool { return w.isCutOff(w.host(number(id))) }
	},
	"candidate": func(id string) condition {
		return func(w *World) bool { return w.host(number(id)).seen.Role == raft.Candidate }
	},
	// stopped 1: at least one server is down.
	"stopped": func(n string) condition {
		return func(w *World) bool {
			return w.countHosts(func(h *host) bool { return h.core == nil }) >= int(number(n))
		}
	},
	// bug run-twice: this bug is injected.
	"bug": func(name string) condition {
		return func(w *World) bool {
			for i, b := range bugs {
				if b.name == name {
					return w.bugs[i]
				}
			}
			return false
		}
	},
	// broken Linearizable or Fresh reads: one of these properties has been violated.
	"broken": func(names string) condition {
		return func(w *World) bool {
			return w.broken != nil && slices.Contains(strings.Split(names, " or "), w.broken.Rule)
		}
	},
}

// parseCondition reads the name of a condition and the text after it. A leading "not" negates it.
func parseCondition(text string) (condition, error) {
	if rest, negated := strings.CutPrefix(text, "not "); negated {
		holds, err := parseCondition(rest)
		return func(w *World) bool { return !holds(w) }, err
	}
	for name, of := range conditions {
		if what, ok := strings.CutPrefix(text, name); ok && (what == "" || what[0] == ' ') {
			return of(strings.TrimSpace(what)), nil
		}
	}
	return nil, usagef("there is no condition %q", text)
}

// hasRefused returns the condition that the first of two servers has rejected a request of the second for this cause.
func hasRefused(ids string, why cause) condition {
	voter, candidate, _ := strings.Cut(ids, " ")
	return func(w *World) bool { return w.refusals[refusal{number(voter), number(candidate), why}] }
}

func (h *host) leads() bool { return h != nil && h.core != nil && h.seen.Role == raft.Leader }

func (h *host) lastIsCommand() bool {
	n := len(h.seen.log.entries)
	return n > 0 && h.seen.log.entries[n-1].Kind == raft.EntryCommand
}

// lastEntry returns the last entry of a log that is not empty.
func (h *host) lastEntry() raft.Entry { return h.seen.log.entries[len(h.seen.log.entries)-1] }

// newestLeader returns the leader of the newest term that had one, or nil if it no longer leads.
func (w *World) newestLeader() *host {
	if h := w.currentLeader(); h != nil && h.seen.Term == w.lastLedTerm() {
		return h
	}
	return nil
}

func (w *World) isPresent(h *host) bool { return h.core != nil && !w.isCutOff(h) }

func (w *World) countHosts(is func(*host) bool) (n int) {
	for _, h := range w.hosts {
		if is(h) {
			n++
		}
	}
	return n
}
