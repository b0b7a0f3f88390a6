package causes

import (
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
		return newFinding(NoRequestSent, o.Return, -1, "Only the servers have the current values.",
			"%s returned from %v without sending a request for it", l.client(op), o)
	}
	if last := calls[len(calls)-1]; last.lossReason == 0 && 0 < last.returned && last.returned <= o.Return {
		return newFinding(RejectionTreatedAsResult, o.Return, -1, "It had received no result.",
			"%s returned from %v after the reply {%s}", l.client(op), o, describe(leaves(last.reply)))
	}
	return newFinding(TimeoutTreatedAsResult, o.Return, -1, "It had received no result.",
		"%s returned from %v without a reply to its last request", l.client(op), o)
}

// anyReturnedWithoutResult returns the first finding of returnedWithoutResult, or nil.
func (l *analysis) anyReturnedWithoutResult() *rules.Finding {
	for op := range l.ops {
		if f := l.returnedWithoutResult(op); f != nil {
			return f
		}
	}
	return nil
}
