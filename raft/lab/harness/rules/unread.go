package rules

import (
	"fmt"
	"slices"
	"strings"

	"tabraft/raft/lab/labrpc"
)

// An unreadField is a field that the lab needs to check a method's messages, but did not find.
type unreadField struct {
	method string
	name   string // the paper's name: Term, VoteGranted or Success
}

// noteWithoutTerm remembers the method of a request in which no field is named like a term.
func (o *Observer) noteWithoutTerm(e labrpc.Event) {
	if _, l := structOf(e.Args); l == nil || l.term < 0 {
		o.noteUnread(unreadField{e.Method, "Term"})
	}
}

// noteWithoutAnswer remembers the method of a reply whose answer is unknown.
func (o *Observer) noteWithoutAnswer(kind rpcKind, e labrpc.Event) {
	switch v, l := structOf(e.Reply); {
	case l.term >= 0 && v.NumField() == 1: // the reply has no answer yet, as is usual in part A
	case kind == requestVote:
		o.noteUnread(unreadField{e.Method, "VoteGranted"})
	case kind == appendEntries:
		o.noteUnread(unreadField{e.Method, "Success"})
	}
}

func (o *Observer) noteUnread(field unreadField) {
	const maxFields = 4
	if len(o.unread) < maxFields && !slices.Contains(o.unread, field) {
		o.unread = append(o.unread, field)
	}
}

// unreadText tells the student which names would let the lab check all messages. It returns "" if none is missing.
func (o *Observer) unreadText() string {
	var withoutTerm, withoutAnswer, names []string
	for _, field := range o.unread {
		if field.name == "Term" {
			withoutTerm = append(withoutTerm, field.method)
		} else {
			withoutAnswer = append(withoutAnswer, field.method)
			names = append(names, field.name)
		}
	}
	const format = "the lab cannot tell which field of the %s of %s is the %s, so it cannot check those messages. %s."
	switch or := func(words []string) string { return strings.Join(words, " or ") }; {
	case len(withoutTerm) > 0:
		return fmt.Sprintf(format, "arguments", or(withoutTerm), "term", "Name that field Term")
	case len(withoutAnswer) > 0:
		return fmt.Sprintf(format, "reply", or(withoutAnswer), "answer",
			"Use a bool named "+or(slices.Compact(names))+" that is true for yes")
	}
	return ""
}
