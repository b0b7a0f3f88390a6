package causes

import (
	"fmt"
	"slices"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/linearizability"
)

var RejectionTreatedAsResult = rules.Define("rejection-treated-as-result",
	"A rejection is not a result: the client retries with another server.",
	"section 8 of the paper: a server that is not leader rejects client requests",
	"What does your client do when a server replies that it is not the leader?",
	"Look at the condition under which Get, Put or Append returns.")

var TimeoutTreatedAsResult = rules.Define("timeout-treated-as-result",
	"A client retries a request that gets no reply.",
	"section 8 of the paper: if a client's request times out, it tries again",
	"Call returns false if no reply arrives. Has the request been executed in that case?",
	"Look at the condition under which Get, Put or Append returns.")

var NoRequestSent = rules.Define("result-without-rpc",
	"A client sends every operation to the servers, because only they have the current values.",
	"section 8 of the paper: linearizable semantics",
	"Is this method of your Clerk written yet? If so, where did it get this result?",
	"Every call to Get, Put or Append must contact the servers.")

// returnedWithoutResult finds a client that returned from an operation although no server had executed it.
func (l *analysis) returnedWithoutResult(op int) *rules.Finding {
	o := &l.ops[op]
	if o.Return == 0 || o.Err == linearizability.Maybe || l.answer(op) != nil {
		return nil
	}
	calls := l.callsOf[op]
	if len(calls) == 0 {
		return newFinding(NoRequestSent, o.Return, -1, "The client sent no RPC.",
			"%s returned from %v without contacting any server", l.client(op), o)
	}
	why := ""
	for _, c := range slices.Backward(calls) {
		if c.returned == 0 || c.returned > o.Return {
			continue
		}
		if c.lossReason == 0 {
			return newFinding(RejectionTreatedAsResult, o.Return, -1, "No server sent any other reply to this request.",
				"%s treated a rejection by server %d (%s) as the result of %v", l.client(op), c.server, rejectionText(c), o)
		}
		why = fmt.Sprintf(" (%v)", c.lossReason)
		break
	}
	return newFinding(TimeoutTreatedAsResult, o.Return, -1, "No server replied to this request.",
		"%s returned from %v without receiving a reply%s", l.client(op), o, why)
}

// rejectionText returns the error with which a server rejected a call.
func rejectionText(c *call) string {
	for _, l := range leaves(c.reply) {
		if outcomeOf(struct{ Err string }{l.text}) == refused {
			return l.text
		}
	}
	return "wrong leader"
}

// anyReturnedWithoutResult applies returnedWithoutResult to the operations in first, and then to all operations. It
// returns the first finding.
func (l *analysis) anyReturnedWithoutResult(first []int) *rules.Finding {
	for _, op := range first {
		if f := l.returnedWithoutResult(op); f != nil {
			return f
		}
	}
	for op := range l.ops {
		if f := l.returnedWithoutResult(op); f != nil {
			return f
		}
	}
	return nil
}
