package view

import (
	"fmt"
	"slices"
	"strings"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/node"
)

// This file describes log entries and configurations in words.

// Log converts log entries to their displayed form. The callback earlier returns the preceding entries; it is
// expensive, so Log calls it only for a configuration entry. The callback repeated reports whether the command at an
// index was a duplicate: see kv.Map.Repeated.
func Log(entries []raft.Entry, earlier func() []raft.Entry, repeated func(index uint64) bool) []LogEntry {
	var before *raft.Configuration // the previous configuration; nil until it is needed
	out := make([]LogEntry, len(entries))
	for i, e := range entries {
		out[i] = LogEntry{Index: e.Index, Term: e.Term, Kind: e.Kind.String()}
		switch e.Kind {
		case raft.EntryCommand:
			isRepeated := repeated(e.Index)
			out[i].Text = commandText(e.Data, isRepeated)
			if !isRepeated {
				out[i].Write = writeOf(e.Data)
			}
		case raft.EntryNoop:
			out[i].Text = "no-op from a new leader"
		case raft.EntryUpgrade:
			out[i].Kind = raft.EntryCommand.String() // the JavaScript API has no kind for upgrades
			out[i].Text = fmt.Sprintf("commands of version %d may follow", e.Data[0])
		case raft.EntryConfiguration:
			c, err := raft.DecodeConfiguration(e.Data)
			if err != nil {
				out[i].Text = err.Error()
				continue
			}
			if before == nil {
				before = configurationBefore(e.Index, earlier())
			}
			out[i].Text = changeText(before, &c)
			before = &c
		}
	}
	return out
}

func commandText(command []byte, repeated bool) string {
	switch text := kv.Describe(command); {
	case text == kv.OpenSession.String():
		return "client session opened"
	case repeated:
		return text + " (repeated, no effect)"
	default:
		return text
	}
}

// writeOf returns the write in a command, or nil if no user has asked for it.
func writeOf(command []byte) *LogWrite {
	c, err := kv.DecodeCommand(command)
	if err != nil {
		return nil
	}
	w := &LogWrite{ID: fmt.Sprint(c.Session, c.Seq), Op: c.Op.String()}
	switch c.Op {
	case kv.Append: // also the actions of a machine, whose key is hidden
		return w
	case kv.Update:
		writes := c.Batch.Writes
		if slices.ContainsFunc(writes, func(w kv.Write) bool { return isInternal(w.Key) }) {
			return nil
		}
		if len(writes) == 1 && !strings.HasPrefix(writes[0].Key, kv.Hidden) {
			w.Key = writes[0].Key
		}
		return w
	case kv.Put, kv.CAS, kv.Delete:
		if strings.HasPrefix(c.Key, kv.Hidden) {
			return nil
		}
		w.Key, w.Value = c.Key, firstRunes(c.Value)
		w.ValueTruncated = len(w.Value) < len(c.Value)
		if c.Op == kv.CAS && !c.OldAbsent {
			old := firstRunes(c.Old)
			w.Old, w.OldTruncated = &old, len(old) < len(c.Old)
		}
		return w
	}
	return nil
}

// isInternal reports whether a key is the room's own. A lock's key is hidden, too, but a user has asked for the lock.
func isInternal(key string) bool {
	locks := strings.TrimSuffix(kv.LockKey("", ""), "\x00")
	return strings.HasPrefix(key, kv.Hidden) && !strings.HasPrefix(key, locks)
}

// firstRunes shortens a value, because the newest entries accompany many updates of the state.
func firstRunes(value string) string { return fmt.Sprintf("%.40s", value) }

// configurationBefore returns the configuration in force before the entry at index. It returns an empty configuration
// for the first entry of the log, and nil if the earlier configuration has been compacted.
func configurationBefore(index uint64, earlier []raft.Entry) *raft.Configuration {
	if index == 1 {
		return &raft.Configuration{}
	}
	for _, e := range slices.Backward(earlier) {
		if e.Kind == raft.EntryConfiguration {
			if c, err := raft.DecodeConfiguration(e.Data); err == nil {
				return &c
			}
		}
	}
	return nil
}

// changeText describes the difference between two configurations or, if before is nil, the whole of c.
func changeText(before, c *raft.Configuration) string {
	switch {
	case before == nil && c.Joint():
		before = &raft.Configuration{Voters: c.Outgoing}
	case before == nil:
		return "voters: " + Names(c.Voters)
	case len(before.Voters) == 0 && len(c.Voters) == 1:
		return Name(c.Voters[0]) + " bootstraps the cluster"
	case len(c.Voters) == 1 && !before.IsMember(c.Voters[0]): // a forced cluster: see force_cluster.go in package tab
		return Name(c.Voters[0]) + " forces a new cluster"
	case before.Joint() && !c.Joint():
		return "configuration: " + voters(len(c.Voters))
	}
	var changes []string
	for _, id := range c.Members() {
		switch {
		case !before.IsMember(id) && c.IsVoter(id):
			changes = append(changes, "+ "+Name(id))
		case !before.IsMember(id):
			changes = append(changes, "+ "+Name(id)+" (learner)")
		case !before.IsVoter(id) && c.IsVoter(id):
			changes = append(changes, Name(id)+" votes")
		}
	}
	for _, id := range before.Members() {
		if !slices.Contains(c.Voters, id) && !slices.Contains(c.Learners, id) {
			changes = append(changes, "− "+Name(id))
		}
	}
	text := strings.Join(changes, ", ")
	if c.Joint() {
		return "joint: " + text
	}
	return text
}

func voters(n int) string {
	if n == 1 {
		return "1 voter"
	}
	return fmt.Sprintf("%d voters", n)
}

// Names returns the names of servers, with commas between them.
func Names(ids []raft.ID) string {
	all := make([]string, len(ids))
	for i, id := range ids {
		all[i] = Name(id)
	}
	return strings.Join(all, ", ")
}

// configurationState describes the configuration in force.
func configurationState(st node.Status) ConfigurationState {
	c := st.Configuration
	text := ""
	switch {
	case c.Joint():
		text = fmt.Sprintf("Joint majority: %d of %s and %d of %s",
			len(c.Outgoing)/2+1, Names(c.Outgoing), len(c.Voters)/2+1, Names(c.Voters))
	case len(c.Voters) > 0:
		text = fmt.Sprintf("Majority: %d of %s", len(c.Voters)/2+1, Names(c.Voters))
	}
	if len(c.Learners) > 0 {
		text += "; learners: " + Names(c.Learners)
	}
	return ConfigurationState{Index: st.ConfigurationIndex, Committed: st.ConfigurationIndex <= st.CommitIndex,
		Voters: list(c.Voters), Outgoing: list(c.Outgoing), Learners: list(c.Learners), Text: text}
}

// list copies ids so that an empty list is encoded as [] and not as null.
func list(ids []raft.ID) []raft.ID { return append([]raft.ID{}, ids...) }
