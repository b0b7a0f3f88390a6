package causes

import (
	"fmt"
	"slices"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/linearizability"
)

var RefusalBelieved = rules.Define("refusal-taken-for-answer",
	"A refusal is no answer: the client asks another server.",
	"section 8 of the paper: a server that does not lead rejects a client's request",
	"What does your client do with a reply that says that this server does not lead?",
	"Look at the condition under which Get, Put or Append returns.")

var SilenceBelieved = rules.Define("silence-taken-for-answer",
	"A request without a reply is sent again.",
	"section 8 of the paper: if a client's request times out, it tries again",
	"Call returns false if no reply has come. Has the request been carried out then?",
	"Look at the condition under which Get, Put or Append returns.")

var NobodyAsked = rules.Define("answer-without-asking",
	"A client keeps no values: others can change them at any time.",
	"section 8 of the paper: linearizable semantics",
	"Where does your client have this answer from?",
	"Every call of Get, Put or Append has to ask the servers.")

// believed looks for a client that was not answered, and returned nevertheless.
func (l *look) believed(op int) *rules.Finding {
	o := &l.ops[op]
	if o.Return == 0 || o.Err == linearizability.Maybe || l.answer(op) != nil {
		return nil
	}
	calls := l.of[op]
	if len(calls) == 0 {
		return found(NobodyAsked, o.Return, -1, "No server was asked.", "%s ends %v without asking any server", l.client(op), o)
	}
	why := ""
	for _, c := range slices.Backward(calls) {
		if c.ended == 0 || c.ended > o.Return {
			continue
		}
		if c.why == 0 {
			return found(RefusalBelieved, o.Return, -1, "No server has answered this request in another way.",
				"%s takes a refusal of server %d (%s) for the answer to %v", l.client(op), c.server, refusal(c), o)
		}
		why = fmt.Sprintf(" (%v)", c.why)
		break
	}
	return found(SilenceBelieved, o.Return, -1, "No server has answered this request.",
		"%s ends %v although no reply to it has come%s", l.client(op), o, why)
}

// refusal returns the words with which a server refused a call.
func refusal(c *call) string {
	for _, l := range leaves(c.reply) {
		if read(struct{ Err string }{l.text}) == refused {
			return l.text
		}
	}
	return "it does not lead"
}

// anyBelieved looks at these operations first, and then at all.
func (l *look) anyBelieved(first []int) *rules.Finding {
	for _, op := range first {
		if f := l.believed(op); f != nil {
			return f
		}
	}
	for op := range l.ops {
		if f := l.believed(op); f != nil {
			return f
		}
	}
	return nil
}
