package causes

import (
	"cmp"
	"strings"

	"tabraft/raft/lab/harness/rules"
)

var NotRegistered = rules.Define("type-not-registered",
	"The type of every command is registered with labgob before Raft starts.",
	"the lab's requirements: Raft stores commands as any, so gob must know their types",
	"How can gob know which type to create when it decodes an any?",
	"Call labgob.Register with a value of each type that you pass to Start.")

var ServerIndexOutOfRange = rules.Define("server-index-out-of-range",
	"After the last server, a client wraps around to the first.",
	"section 8 of the paper: clients try again until they find the leader",
	"How many servers are there, and what is the index of the last one?",
	"Take the index modulo the number of servers.")

var ClosedChannel = rules.Define("send-on-closed-channel",
	"A handler that stops waiting leaves its channel open, because the result may still arrive.",
	"the lab's advice: use a channel with a buffer of one, and never close it",
	"The handler has timed out. Does the loop that reads applyCh still have its channel?",
	"Delete the channel from your map under the lock, and do not close it.")

// Panicked explains a panic from its message.
func Panicked(message string) *rules.Finding {
	first, _, _ := strings.Cut(message, "\n")
	first, where, _ := strings.Cut(first, ", at ")
	who, what, called := strings.Cut(first, " panicked ")
	if !called {
		who, what, _ = strings.Cut(first, ": panic: ") // the panic is in a goroutine that the student's code started
	}
	for _, p := range []struct {
		who, says, text string
		rule            rules.Rule
	}{
		{"", "type not registered for interface: ", "the type %s is not registered", NotRegistered},
		{"client ", "index out of range ", who + " used a server index that does not exist: %s", ServerIndexOutOfRange},
		{"", "send on closed channel", "a result was sent on a closed channel%s", ClosedChannel},
	} {
		if _, rest, ok := strings.Cut(cmp.Or(what, first), p.says); ok && strings.HasPrefix(who, p.who) &&
			(p.rule == NotRegistered || !rules.IsInRaft(where)) {
			return newFinding(p.rule, 0, -1, "", p.text, rest)
		}
	}
	return nil
}
