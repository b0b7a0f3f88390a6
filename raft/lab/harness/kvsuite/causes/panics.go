package causes

import (
	"regexp"

	"tabraft/raft/lab/harness/rules"
)

var NotRegistered = rules.Define("type-not-registered",
	"The type of every command is registered with labgob before Raft starts.",
	"the lab's requirements: Raft stores commands as any, so gob must know their types",
	"How can gob know which type to create when it decodes an any?",
	"Call labgob.Register with a value of each type that you pass to Start.")

// Panicked finds the one panic that is the service's fault even if it occurs in the Raft.
func Panicked(message string) *rules.Finding {
	if m := unregistered.FindStringSubmatch(message); m != nil {
		return newFinding(NotRegistered, 0, -1, "", "the type %s is not registered", m[1])
	}
	return nil
}

var unregistered = regexp.MustCompile(`type not registered for interface: ([^\s,]+)`)
