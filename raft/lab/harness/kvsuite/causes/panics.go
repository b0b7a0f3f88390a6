package causes

import (
	"cmp"
	"strings"

	"tabraft/raft/lab/harness/rules"
)

var NotRegistered = rules.Define("type-not-registered",
	"The type of a command is registered with labgob before Raft starts.",
	"the lab's rule: Raft keeps commands as any, and gob must know what can be in it",
	"How can gob know which type to make when it decodes an any?",
	"Call labgob.Register with a value of each type that you give to Start.")

var BeyondLast = rules.Define("server-beyond-the-last",
	"After the last server the client asks the first one again.",
	"section 8 of the paper: clients try again until they find the leader",
	"How many servers are there, and which number does the last one have?",
	"Take the number modulo the number of servers.")

var ClosedChannel = rules.Define("answer-on-closed-channel",
	"A handler that stops waiting leaves its channel open: the answer may still come.",
	"the lab's advice: give the channel room for one answer, and never close it",
	"The handler has given up waiting. What does the loop over applyCh still know of it?",
	"Delete the channel from your map under the lock, and do not close it.")

// Panicked explains a panic by its message.
func Panicked(message string) *rules.Finding {
	first, _, _ := strings.Cut(message, "\n")
	first, _, _ = strings.Cut(first, ", at ")
	who, what, called := strings.Cut(first, " panicked ")
	if !called {
		who, what, _ = strings.Cut(first, ": panic: ") // in a goroutine of the student's
	}
	for _, p := range []struct {
		who, says, text string
		rule            rules.Rule
	}{
		{"", "type not registered for interface: ", "nobody has registered the type %s", NotRegistered},
		{"client ", "index out of range ", who + " asks a server that does not exist: %s", BeyondLast},
		{"", "send on closed channel", "an answer is sent on a channel that was closed%s", ClosedChannel},
	} {
		if _, rest, ok := strings.Cut(cmp.Or(what, first), p.says); ok && strings.HasPrefix(who, p.who) {
			return found(p.rule, 0, -1, "", p.text, rest)
		}
	}
	return nil
}
